/** The endpoints that generate the CSR of an intermediate CA. */
import { definePath, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { algorithmFor, caConstraints, keyUsage, usageMask, writeCsr } from "@strongroom/x509";
import { documentData, outputOf } from "../issuance/output.ts";
import { CA_KEY_CONDITIONS, CA_KEY_FIELDS, caKey, KEY_SOURCE_FIELD, prepareCaKey, revealsKey } from "./ca-key.ts";
import { CA_FIELDS, caNames, caRequestOf } from "./ca-template.ts";

const CROSS_SIGN = "intermediate/cross-sign";

export const intermediatePaths: readonly PathDefinition[] = [
  "intermediate/generate/:exported",
  "issuers/generate/intermediate/:exported",
  CROSS_SIGN,
].map((pattern) =>
  definePath({
    pattern,
    effect: {
      class: "key",
      sameAs: "intermediate/generate/:exported",
      sharesRows: "one row lists all keys",
      names: () => [pattern === CROSS_SIGN ? { exported: "existing" } : {}],
      revealsKey,
    },
    returnsSecrets: ["private_key"],
    form: {
      common: ["common_name", "key_type", "key_ref"],
      conditions: CA_KEY_CONDITIONS,
    },
    emptyIsAbsent: true,
    fields: {
      ...CA_FIELDS,
      ...CA_KEY_FIELDS,
      exported: KEY_SOURCE_FIELD,
      add_basic_constraints: {
        type: "bool",
        description: "Mark the CSR as that of a CA, which some signers require.",
        default: false,
      },
    },
    operations: {
      update: {
        summary: "Generate the CSR of an intermediate CA.",
        preparesOnDemand: true,
        prepare: (_context, _request, fields) => prepareCaKey(fields),
        async handler(context, _request, fields) {
          const request = caRequestOf(fields);
          const output = outputOf(fields);
          const { subject, extensions: names } = caNames(request);
          const constraints = fields.get("add_basic_constraints") ? caConstraints(request.max_path_length) : undefined;
          const extensions = [...names, constraints, keyUsage(usageMask(request.key_usage))];
          const made = await caKey(context, pattern === CROSS_SIGN ? "existing" : fields.get("exported"), fields);
          if (made === undefined) return NEEDS_PREPARE;
          const { key, exported } = made;
          const der = writeCsr(
            { subject, spki: key.spki, extensions },
            { key: key.privateKey, algorithm: algorithmFor(key, request) },
          );
          const data = documentData("csr", { label: "CERTIFICATE REQUEST", der }, { output, key: exported });
          return { kind: "data", data: { ...data, key_id: key.id } };
        },
      },
    },
    synopsis: "Generates the CSR of an intermediate CA.",
    description: "Have the parent CA sign it, and write the certificate to intermediate/set-signed.",
  }),
);
