/** The endpoints that generate a self-signed root, and the deletion of all issuers. */

import {
  definePath,
  type Fields,
  invalid,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  type PathDefinition,
  type RequestContext,
} from "@strongroom/logical";
import { toUuid } from "@strongroom/runtime";
import {
  algorithmFor,
  isEmptySubject,
  keyHashOf,
  newSerial,
  parseCertificate,
  uselessConstraints,
  withColons,
  writeCertificate,
} from "@strongroom/x509";
import { storeCertificate } from "../certificates/certificate-row.ts";
import { urlExtensions } from "../config/urls.ts";
import { documentData, encoded, outputOf } from "../issuance/output.ts";
import { validityOf } from "../issuance/validity.ts";
import { UNLIMITED_ROLE } from "../roles/role-row.ts";
import { unixSeconds } from "../times.ts";
import { CA_KEY_CONDITIONS, CA_KEY_FIELDS, caKey, KEY_SOURCE_FIELD, prepareCaKey, revealsKey } from "./ca-key.ts";
import { CA_FIELDS, caExtensions, caNames, caRequestOf } from "./ca-template.ts";
import { ISSUERS, KEYS } from "./directory.ts";
import { deleteIssuer } from "./former-issuers.ts";
import { followLatest, importIssuer } from "./import.ts";
import { DEFAULT_SETTINGS, readIssuer } from "./issuer-row.ts";
import { TRASHED_ROOT } from "./trashed-issuers.ts";

const FIELDS = { ...CA_FIELDS, ...CA_KEY_FIELDS, exported: KEY_SOURCE_FIELD };

export const rootPaths: readonly PathDefinition[] = [
  ...["root/generate", "issuers/generate/root", "root/rotate"].map((prefix) =>
    definePath({
      pattern: `${prefix}/:exported`,
      effect: { class: "key", sameAs: "root/generate/:exported", sharesRows: "one row lists all issuers", revealsKey },
      returnsSecrets: ["private_key"],
      form: {
        required: ["common_name"],
        common: ["ttl", "issuer_name", "key_type", "key_ref"],
        conditions: CA_KEY_CONDITIONS,
      },
      emptyIsAbsent: true,
      fields: FIELDS,
      operations: {
        update: {
          summary: "Generate a root.",
          preparesOnDemand: true,
          prepare: (_context, _request, fields) => prepareCaKey(fields),
          handler: generateRoot,
        },
      },
      synopsis: "Generates a self-signed root.",
      description: 'Existing issuers are kept. root/rotate names the new issuer "next" if that name is free.',
    }),
  ),
  definePath({
    pattern: "root",
    trash: TRASHED_ROOT,
    effect: {
      class: "deletion",
      touches: ({ mount }) =>
        ["issuer", "key"].map((kind) => ({ operation: "delete", path: `${mount.path}${kind}/+` })),
    },
    sudo: true,
    fields: {},
    operations: {
      delete: {
        summary: "Delete all issuers and keys.",
        async handler({ storage }) {
          for (const { id } of ISSUERS.read(storage).entries) {
            deleteIssuer(storage, id);
            await storage.pacer.step();
          }
          for (const { id } of KEYS.read(storage).entries) {
            KEYS.delete(storage, id);
            await storage.pacer.step();
          }
          return { kind: "empty", warnings: ["All issuers and keys of the mount were deleted."] };
        },
      },
    },
    synopsis: "Deletes all issuers and keys.",
    description: "Roles, certificates and revocations are kept. To delete one issuer, use issuer/:issuer_ref.",
  }),
];

async function generateRoot(
  context: RequestContext,
  { path }: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const { storage, entropy } = context;
  const request = caRequestOf(fields);
  const output = outputOf(fields);
  const { subject, extensions: names } = caNames(request);
  if (isEmptySubject(subject)) throw invalid("the common_name field is required");
  const validity = validityOf(
    context,
    { ...UNLIMITED_ROLE, not_before_duration: request.not_before_duration },
    request,
  );
  const id = toUuid(entropy.bytes(16));
  const extensions = [
    ...caExtensions(request),
    ...names,
    ...urlExtensions(storage, { id, settings: DEFAULT_SETTINGS }),
  ];

  const made = await caKey(context, fields.get("exported"), fields);
  if (made === undefined) return NEEDS_PREPARE;
  const { key, exported } = made;
  const algorithm = algorithmFor(key, request);
  const serial = newSerial(entropy);
  const signer = { key: key.privateKey, algorithm, subject, keyIdentifier: keyHashOf(key.spki) };
  const der = writeCertificate(serial, { subject, spki: key.spki, validity, extensions }, signer);

  const isNext = path.startsWith("root/rotate/") && ISSUERS.find(storage, "next") === undefined;
  const name = request.issuer_name || (isNext ? "next" : "");
  await importIssuer(context, await parseCertificate(der), { id, name, algorithm: algorithm.name });
  followLatest(context, [id]);
  storeCertificate(storage, {
    serial,
    der,
    notAfterMs: validity.notAfterMs,
    authority: readIssuer(storage, id).authority,
  });

  const block = { label: "CERTIFICATE", der };
  const data = {
    ...documentData("certificate", block, { output, key: exported }),
    issuing_ca: encoded(block, output.format),
    expiration: unixSeconds(validity.notAfterMs),
    serial_number: withColons(serial),
    issuer_id: id,
    issuer_name: name,
    key_id: key.id,
    key_name: KEYS.require(storage, key.id).name,
  };
  return { kind: "data", data, warnings: [...validity.warnings, ...uselessConstraints(request, "permitted")] };
}
