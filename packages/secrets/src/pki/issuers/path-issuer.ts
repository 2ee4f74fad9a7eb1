/** `issuer/:issuer_ref`: the settings of an issuer, and its deletion. */

import {
  definePath,
  type Fields,
  invalid,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { algorithmNamed, publicObjectOf } from "@strongroom/x509";
import { checkUrls, TEMPLATING_FIELD, URL_FIELDS } from "../config/urls.ts";
import { republish } from "../revocation/crl-state.ts";
import { revocationTimes } from "../revocation/revocation-row.ts";
import { withGiven } from "../settings.ts";
import { ISSUERS, namedIssuer } from "./directory.ts";
import { deleteIssuer } from "./former-issuers.ts";
import { possibleUsages } from "./import.ts";
import {
  chainOf,
  DEFAULT_SETTINGS,
  findIssuer,
  ISSUER_REF,
  type Issuer,
  type IssuerSettings,
  readIssuer,
  writeIssuer,
} from "./issuer-row.ts";
import { TRASHED_ISSUER } from "./trashed-issuers.ts";

const BEHAVIORS = ["err", "truncate", "permit", "always_enforce_err"];

const FIELDS = {
  issuer_ref: ISSUER_REF,
  issuer_name: { type: "string", description: "A name that can be used in place of the id." },
  leaf_not_after_behavior: {
    type: "string",
    choices: BEHAVIORS,
    description: `What happens to a certificate that would outlive the issuer: ${BEHAVIORS.join(", ")}.`,
    default: "err",
  },
  manual_chain: { type: "comma-string-slice", description: 'The issuers of ca_chain, beginning with "self".' },
  usage: {
    type: "comma-string-slice",
    description: "Any of read-only, issuing-certificates, crl-signing and ocsp-signing.",
  },
  revocation_signature_algorithm: {
    type: "string",
    meaning: (text: string) => text.toLowerCase().replace(/^pure/, ""),
    description: "The signature algorithm of CRLs and OCSP, such as SHA384WithRSA.",
  },
  ...URL_FIELDS,
  enable_aia_url_templating: TEMPLATING_FIELD,
} as const;

export const pathIssuer: PathDefinition = definePath({
  pattern: "issuer/:issuer_ref",
  object: { noun: "issuer", list: "issuers" },
  trash: TRASHED_ISSUER,
  effect: { names: namedIssuer },
  form: { common: ["issuer_name", "leaf_not_after_behavior", "usage"] },
  fields: FIELDS,
  operations: {
    read: {
      summary: "Read an issuer.",
      handler: ({ storage }, _request, fields) => issuerReply(storage, fields.get("issuer_ref")),
    },
    update: { summary: "Replace the name and all settings of an issuer.", handler: write },
    patch: { summary: "Change some settings of an issuer.", handler: write },
    delete: {
      summary: "Delete an issuer. Its key and its revocations are kept.",
      handler(context, _request, fields) {
        const issuer = findIssuer(context.storage, fields.get("issuer_ref"));
        if (issuer === undefined) return { kind: "empty" };
        const wasDefault = ISSUERS.read(context.storage).defaultId === issuer.id;
        deleteIssuer(context.storage, issuer.id);
        republish(context, issuer.authority);
        return {
          kind: "empty",
          warnings: wasDefault ? ["The default issuer was deleted. Choose another in config/issuers."] : [],
        };
      },
    },
  },
  synopsis: "Manages an issuer.",
  description: "A write resets the fields that it omits; a patch keeps them.",
});

/** Builds the response for an issuer. Throws `LogicalError` if there is no such issuer. */
export function issuerReply(storage: RowReader, reference: string): LogicalResponse {
  const { id, name } = ISSUERS.require(storage, reference, "legacy_refusal");
  const issuer = readIssuer(storage, id);
  const { settings, revokedMs } = issuer;
  const data = {
    ...publicData(storage, issuer, name),
    ...settings,
    key_id: issuer.keyId,
    manual_chain: settings.manual_chain.length === 0 ? null : settings.manual_chain,
    usage: settings.usage.join(","),
    revoked: revokedMs !== undefined,
    ...(revokedMs !== undefined && revocationTimes(revokedMs)),
  };
  return { kind: "data", data };
}

/** The part of an issuer that needs no token. */
export function publicData(storage: RowReader, issuer: Issuer, name: string): Record<string, string | string[]> {
  const ca_chain = chainOf(storage, issuer).map(({ pem }) => `${pem}\n`);
  return { issuer_id: issuer.id, issuer_name: name, certificate: `${issuer.pem}\n`, ca_chain };
}

function write(context: RequestContext, { operation }: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage } = context;
  const { id, name } = ISSUERS.require(storage, fields.get("issuer_ref"));
  const issuer = readIssuer(storage, id);
  const defaults = { ...DEFAULT_SETTINGS, usage: possibleUsages(issuer) as readonly string[], issuer_name: "" };
  const manual_chain = issuer.settings.manual_chain.filter((link) => ISSUERS.find(storage, link) !== undefined);
  const before = operation === "patch" ? { ...issuer.settings, manual_chain, issuer_name: name } : defaults;
  const { issuer_name, ...settings } = withGiven(before, fields, defaults);
  writeIssuer(storage, { ...issuer, settings: checked(storage, issuer, settings) });
  ISSUERS.put(storage, { id, name: issuer_name });
  republish(context, issuer.authority);
  return issuerReply(storage, id);
}

function checked(storage: RowReader, issuer: Issuer, settings: IssuerSettings): IssuerSettings {
  if (!BEHAVIORS.includes(settings.leaf_not_after_behavior))
    throw invalid(`leaf_not_after_behavior must be one of ${BEHAVIORS.join(", ")}`);
  checkUrls(settings, settings.enable_aia_url_templating);
  const possible: readonly string[] = possibleUsages(issuer);
  const impossible = settings.usage.find((usage) => !possible.includes(usage));
  if (impossible !== undefined)
    throw refused(`this issuer cannot have the usage ${impossible}; it can have ${possible.join(", ")}`);
  const chain = settings.manual_chain.map((link) => (link === "self" ? issuer.id : ISSUERS.require(storage, link).id));
  if ((chain[0] ?? issuer.id) !== issuer.id) throw refused("manual_chain must begin with the issuer itself");
  const named = settings.revocation_signature_algorithm;
  const algorithm = named === "" ? undefined : algorithmNamed(named);
  if (algorithm !== undefined && algorithm.keyType !== publicObjectOf(issuer.parts.spki).asymmetricKeyType) {
    throw refused(`the issuer's key cannot sign with ${algorithm.name}`);
  }
  return {
    ...settings,
    usage: possible.filter((usage) => usage === "read-only" || settings.usage.includes(usage)),
    manual_chain: [...new Set(chain)],
    revocation_signature_algorithm: algorithm?.name ?? "",
  };
}
