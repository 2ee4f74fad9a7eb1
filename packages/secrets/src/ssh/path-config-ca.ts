/** `config/ca`: the key that signs the certificates of this mount. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { definePath, type FieldSchemas, type Fields, LogicalError, type PathDefinition } from "@strongroom/logical";
import { refused } from "../common/refused.ts";
import { deleteCa, readCa, requireCa, writeCa } from "./ca-row.ts";
import { generateKey, keySpecOf } from "./new-key.ts";
import { parsePrivateKey } from "./private-key.ts";
import { isSameKey, parsePublicKey, publicKeyOf, publicKeyText } from "./public-key.ts";

const FIELDS = {
  private_key: { type: "string", description: "The private key to import, without a passphrase." },
  public_key: { type: "string", description: "The public key that belongs to it." },
  generate_signing_key: {
    type: "bool",
    description: "Generate a key pair (default: unless one is given).",
  },
  key_type: {
    type: "string",
    description: "For a new key: rsa, ec or ed25519, or OpenSSH's name.",
    default: "ssh-rsa",
  },
  key_bits: { type: "int", description: "For a new rsa or ec key: its bits; 0 for the default.", default: 0 },
} as const satisfies FieldSchemas;

export const pathConfigCa: PathDefinition = definePath({
  pattern: "config/ca",
  emptyIsAbsent: true,
  fields: FIELDS,
  operations: {
    read: {
      summary: "Show the CA's public key.",
      handler: ({ storage }) => ({ kind: "data", data: { public_key: textOf(requireCa(storage)) } }),
    },
    update: {
      summary: "Generate or import the CA's key.",
      prepare: async (_context, _request, fields) =>
        givenKey(fields) ?? generateKey(keySpecOf(fields.get("key_type"), fields.get("key_bits"))),
      handler({ storage, prepared }, _request, fields) {
        if (readCa(storage) !== undefined) {
          throw refused("keys are already configured; delete them before reconfiguring");
        }
        const key = prepared as KeyObject;
        writeCa(storage, key);
        return fields.has("private_key") ? { kind: "empty" } : { kind: "data", data: { public_key: textOf(key) } };
      },
    },
    delete: {
      summary: "Delete the CA's key. Its certificates stay valid until they expire.",
      handler({ storage }) {
        deleteCa(storage);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages the key that signs certificates.",
  description: "The private key cannot be read.",
});

/** Undefined if the server generates the key. Throws `LogicalError`. */
function givenKey(fields: Fields<typeof FIELDS>): KeyObject | undefined {
  const [secret, shown] = [fields.get("private_key") ?? "", fields.get("public_key") ?? ""];
  const generate = fields.get("generate_signing_key") ?? (secret === "" && shown === "");
  if (generate) {
    if (secret === "" && shown === "") return undefined;
    throw new LogicalError(
      "invalid_request",
      "public_key and private_key must not be set when generate_signing_key is true",
    );
  }
  if (secret === "") throw new LogicalError("invalid_request", "missing private_key");
  if (shown === "") throw new LogicalError("invalid_request", "missing public_key");
  const key = parsePrivateKey(secret);
  if (!isSameKey(parsePublicKey(shown), publicKeyOf(createPublicKey(key)))) {
    throw new LogicalError("invalid_request", "public_key does not belong to private_key");
  }
  return key;
}

function textOf(key: KeyObject): string {
  return publicKeyText(publicKeyOf(key));
}
