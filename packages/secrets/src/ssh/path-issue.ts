/** `issue/:role`: a new key pair with its certificate. */
import type { KeyObject } from "node:crypto";
import { definePath, type PathDefinition } from "@strongroom/logical";
import { checkKey } from "./allowed-keys.ts";
import { certify, REQUEST_FIELDS } from "./certificate-request.ts";
import { generateKey, keySpecOf } from "./new-key.ts";
import { privateKeyText } from "./private-key.ts";
import { publicKeyOf } from "./public-key.ts";
import { requireRole } from "./role-row.ts";

export const pathIssue: PathDefinition = definePath({
  pattern: "issue/:role",
  effect: { class: "certificate", sameAs: "sign/:role" },
  returnsSecrets: ["private_key"],
  form: { common: ["key_type", "valid_principals", "ttl"] },
  emptyIsAbsent: true,
  fields: {
    ...REQUEST_FIELDS,
    key_type: {
      type: "string",
      choices: ["rsa", "ec", "ed25519"],
      description: "The type of the key: rsa, ec or ed25519.",
      default: "rsa",
    },
    key_bits: { type: "int", description: "The bits of an rsa or ec key; 0 for the default.", default: 0 },
  },
  operations: {
    update: {
      summary: "Generate a key pair and sign it.",
      prepare: async ({ storage }, _request, given) => {
        const spec = keySpecOf(given.get("key_type"), given.get("key_bits"));
        checkKey(requireRole(storage, given.get("role") ?? "", "ca"), { ...spec, type: given.get("key_type") });
        return generateKey(spec);
      },
      handler(context, request, given) {
        const role = requireRole(context.storage, given.get("role") ?? "", "ca");
        const key = context.prepared as KeyObject;
        const { data, warnings } = certify(context, request, { role, given, key: publicKeyOf(key) });
        const secret = { private_key: privateKeyText(key, context.entropy), private_key_type: given.get("key_type") };
        return { kind: "data", data: { ...data, ...secret }, ...(warnings.length > 0 && { warnings }) };
      },
    },
  },
  synopsis: "Issues an SSH key with its certificate.",
  description: "The private key is returned once and not stored. sign/ needs only the public key.",
});
