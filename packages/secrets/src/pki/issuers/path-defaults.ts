/** `config/issuers`, `root/replace` and `config/keys`: the issuer and the key that "default" refers to. */
import {
  definePath,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  withWarnings,
} from "@strongroom/logical";
import { republish } from "../revocation/crl-state.ts";
import { ISSUERS, KEYS } from "./directory.ts";
import { requireIssuer } from "./issuer-row.ts";

const pathConfigIssuers = definePath({
  pattern: "config/issuers",
  object: { noun: "issuer settings" },
  fields: {
    default: { type: "string", description: "The id or name of the default issuer." },
    default_follows_latest_issuer: { type: "bool", description: "Make each new issuer with a key the default." },
  },
  operations: {
    read: { summary: "Read the default issuer's id.", handler: issuersReply },
    update: {
      summary: "Choose the default issuer.",
      handler(context, _request, fields) {
        const followsLatest = fields.get("default_follows_latest_issuer");
        if (followsLatest !== undefined) ISSUERS.change(context.storage, { followsLatest });
        return followsLatest !== undefined && !fields.has("default")
          ? issuersReply(context)
          : chooseIssuer(context, fields.get("default"));
      },
    },
  },
  synopsis: "Configures the default issuer.",
  description: "Roles use it unless they name another. The paths ca and crl serve its certificate and its CRL.",
});

const pathReplaceRoot = definePath({
  pattern: "root/replace",
  effect: {
    class: "setting",
    sameAs: "config/issuers",
    sharesRows: "the row that lists all issuers names the default",
  },
  fields: { default: { type: "string", description: "The id or name of the new default issuer.", default: "next" } },
  operations: {
    update: {
      summary: "Make the next root the default.",
      handler: (context, _request, fields) => chooseIssuer(context, fields.get("default")),
    },
  },
  synopsis: "Completes the rotation of a root.",
  description: "The previous root remains an issuer, with its CRL and its OCSP responses.",
});

const pathConfigKeys = definePath({
  pattern: "config/keys",
  object: { noun: "key settings" },
  fields: { default: { type: "string", description: "The id or name of the default key." } },
  operations: {
    read: {
      summary: "Read the default key's id.",
      handler: ({ storage }) => ({ kind: "data", data: { default: KEYS.read(storage).defaultId } }),
    },
    update: {
      summary: "Choose the default key.",
      handler({ storage }, _request, fields) {
        const { id } = KEYS.require(storage, checkChoice(fields.get("default")));
        KEYS.change(storage, { defaultId: id });
        return { kind: "data", data: { default: id } };
      },
    },
  },
  synopsis: "Configures the default key.",
  description: 'Requests of the type "existing" use it unless they give key_ref.',
});

export const defaultPaths: readonly PathDefinition[] = [pathConfigIssuers, pathReplaceRoot, pathConfigKeys];

function chooseIssuer(context: RequestContext, reference: string | undefined): LogicalResponse {
  const { id, keyId, authority } = requireIssuer(context.storage, checkChoice(reference));
  ISSUERS.change(context.storage, { defaultId: id });
  // The path `crl` now serves another list, which must be newer than any cached one.
  republish(context, authority);
  return withWarnings(issuersReply(context), keyId === "" ? ["The default issuer has no key, so it cannot sign."] : []);
}

function issuersReply({ storage }: RequestContext): LogicalResponse {
  const { defaultId, followsLatest } = ISSUERS.read(storage);
  return { kind: "data", data: { default: defaultId, default_follows_latest_issuer: followsLatest } };
}

function checkChoice(reference = ""): string {
  if (reference === "" || reference === "default")
    throw invalid('default must be an id, or a name other than "default"');
  return reference;
}
