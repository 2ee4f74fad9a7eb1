/** `datakey/:plaintext/:name`: a new random key, encrypted with the named one. */
import {
  definePath,
  type FieldSchemas,
  invalid,
  isChoice,
  NEEDS_PREPARE,
  type PathDefinition,
} from "@strongroom/logical";
import { singleItem } from "../batch.ts";
import { ASSOCIATED_DATA, CONTEXT, KEY_VERSION, NAME, nameOf, PADDING_SCHEME } from "../fields.ts";
import { prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { Encryption } from "./encryption.ts";

const FIELDS = {
  name: NAME,
  plaintext: {
    type: "string",
    choices: ["plaintext", "wrapped"],
    description: "`plaintext` to return the new key in clear too, or `wrapped`.",
  },
  bits: {
    type: "int",
    choices: [128, 256, 512],
    description: "The length of the new key: 128, 256 or 512.",
    default: 256,
  },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  nonce: { type: "string", description: "Refused: nonces are made here." },
  padding_scheme: PADDING_SCHEME,
  key_version: KEY_VERSION,
} as const satisfies FieldSchemas;

export const pathDatakey: PathDefinition = definePath({
  pattern: "datakey/:plaintext/:name",
  effect: "session",
  returnsSecrets: ["plaintext"],
  fields: FIELDS,
  operations: {
    update: {
      summary: "Make a key for the client's own encryption.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage, entropy } = context;
        const name = nameOf(fields);
        const form = fields.get("plaintext");
        if (form !== "plaintext" && form !== "wrapped") throw invalid("Invalid path, must be 'plaintext' or 'wrapped'");
        const bits = fields.get("bits");
        if (!isChoice(FIELDS.bits, bits)) throw invalid("invalid bit length");
        const settings = settingsForUse(context, name, "encryption key not found");
        if (settings === undefined) return NEEDS_PREPARE;
        const key = entropy.bytes(bits / 8);
        const circumstances = singleItem(fields, ["context", "associated_data", "nonce", "padding_scheme"]);
        const encryption = new Encryption({ storage, name, settings });
        const sealed = encryption.encrypt(key, fields.get("key_version") ?? 0, circumstances, entropy);
        const plaintext = form === "plaintext" ? { plaintext: Buffer.from(key).toString("base64") } : undefined;
        key.fill(0);
        return { kind: "data", data: { ...sealed, ...plaintext } };
      },
    },
  },
  synopsis: "Makes data keys.",
  description:
    "Use this for data that is too large to send. The client encrypts it with the data key, and stores the key's ciphertext beside it.",
});
