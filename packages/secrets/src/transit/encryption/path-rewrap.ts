/** `rewrap/:name`: encrypts anew with the latest version, without showing the plaintext to the client. */
import { definePath, type FieldSchemas, type PathDefinition } from "@strongroom/logical";
import { answerItems, BATCH_INPUT, type Item, itemsOf } from "../batch.ts";
import { ASSOCIATED_DATA, CONTEXT, KEY_VERSION, NAME, nameOf } from "../fields.ts";
import { prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { Encryption } from "./encryption.ts";
import { requireCiphertexts } from "./path-decrypt.ts";

const FIELDS = {
  name: NAME,
  ciphertext: { type: "string", size: "body", description: "The ciphertext, as encryption returned it." },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  nonce: { type: "string", description: "Refused: nonces are made here." },
  key_version: KEY_VERSION,
  batch_input: BATCH_INPUT,
} as const satisfies FieldSchemas;

export const pathRewrap: PathDefinition = definePath({
  pattern: "rewrap/:name",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Encrypt anew with the latest version.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage, entropy, timers } = context;
        const name = nameOf(fields);
        const items = itemsOf(fields, fields.get("batch_input"), [
          "ciphertext",
          "context",
          "associated_data",
          "nonce",
          "key_version",
        ]);
        requireCiphertexts(items);
        const settings = settingsForUse(context, name, "encryption key not found");
        const encryption = new Encryption({ storage, name, settings });
        const rewrap = (item: Item): ReturnType<Encryption["encrypt"]> => {
          const plaintext = encryption.decrypt(item.ciphertext ?? "", item);
          const result = encryption.encrypt(plaintext, item.key_version ?? 0, item, entropy);
          plaintext.fill(0);
          return result;
        };
        return answerItems(items, { failureStatus: 200, timers, isSlow: settings.type.family !== "aead" }, rewrap);
      },
    },
  },
  synopsis: "Encrypts ciphertexts anew with the latest version.",
  description: "The client does not see the plaintext, so it needs no access to decryption.",
});
