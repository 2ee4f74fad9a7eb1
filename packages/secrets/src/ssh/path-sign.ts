/** `sign/:role`: a certificate for a public key. */
import { definePath, LogicalError, type PathDefinition } from "@strongroom/logical";
import { certify, REQUEST_FIELDS } from "./certificate-request.ts";
import { parsePublicKey } from "./public-key.ts";
import { requireRole } from "./role-row.ts";

export const pathSign: PathDefinition = definePath({
  pattern: "sign/:role",
  task: { title: "Sign a key", names: "roles" },
  effect: "certificate",
  form: { required: ["public_key"], common: ["valid_principals", "ttl"] },
  emptyIsAbsent: true,
  fields: {
    ...REQUEST_FIELDS,
    public_key: {
      type: "string",
      meaning: "trimmed",
      size: "medium",
      description: "The public key, as in a .pub file.",
    },
  },
  operations: {
    update: {
      summary: "Sign a public key.",
      handler(context, request, given) {
        const role = requireRole(context.storage, given.get("role") ?? "", "ca");
        const text = given.get("public_key") ?? "";
        if (text === "") throw new LogicalError("invalid_request", "missing public_key");
        const { data, warnings } = certify(context, request, { role, given, key: parsePublicKey(text) });
        return { kind: "data", data, ...(warnings.length > 0 && { warnings }) };
      },
    },
  },
  synopsis: "Signs an SSH key.",
  description: "The role decides for which users or hosts, for how long, and with which options.",
});
