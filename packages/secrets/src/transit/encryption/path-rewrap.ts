/** `rewrap/:name`: encrypts anew with the latest version, without showing the plaintext to the client. */
import { definePath, type FieldSchemas, type Fields, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { answerItems, BATCH_INPUT, type Item, type Items, itemsOf } from "../batch.ts";
import { askForPlaintexts, decrypter, type OldPlaintexts } from "../bridge/old-ciphertexts.ts";
import { ASSOCIATED_DATA, CONTEXT, KEY_VERSION, NAME, nameOf, PADDING_SCHEME } from "../fields.ts";
import { readSettings } from "../keys/key-rows.ts";
import { isDue, prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { Encryption } from "./encryption.ts";
import { requireCiphertexts } from "./path-decrypt.ts";

const FIELDS = {
  name: NAME,
  ciphertext: { type: "string", secret: true, size: "body", description: "The ciphertext, as encryption returned it." },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  nonce: { type: "string", description: "Refused: nonces are made here." },
  decrypt_padding_scheme: {
    ...PADDING_SCHEME,
    description: "The padding of an RSA ciphertext: oaep (default) or pkcs1v15.",
  },
  encrypt_padding_scheme: { ...PADDING_SCHEME, description: "The padding of the new one: oaep (default) or pkcs1v15." },
  key_version: KEY_VERSION,
  batch_input: BATCH_INPUT,
} as const satisfies FieldSchemas;

interface Prepared {
  readonly rotation: unknown;
  readonly plaintexts: OldPlaintexts;
}

export const pathRewrap: PathDefinition = definePath({
  pattern: "rewrap/:name",
  effect: "session",
  form: { common: ["ciphertext"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Encrypt anew with the latest version.",
      async prepare(context, request, fields): Promise<Prepared> {
        const name = nameOf(fields);
        const settings = readSettings(context.storage, name);
        const rotates = settings !== undefined && isDue(settings, context.nowMs);
        return {
          rotation: rotates ? await prepareRotation(context, request, fields) : undefined,
          plaintexts: await askForPlaintexts(context, name, itemsIn(fields).items),
        };
      },
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage, entropy } = context;
        const name = nameOf(fields);
        const items = itemsIn(fields);
        requireCiphertexts(items);
        const { rotation, plaintexts } = (context.prepared ?? {}) as Partial<Prepared>;
        const settings = settingsForUse({ ...context, prepared: rotation }, name, "encryption key not found");
        if (settings === undefined) return NEEDS_PREPARE;
        const encryption = new Encryption({ storage, name, settings });
        encryption.checkBatch(items);
        const open = decrypter(context, { name, settings, items: items.items, prepared: plaintexts }, encryption);
        if (open === undefined) return NEEDS_PREPARE;
        const rewrap = (item: Item): ReturnType<Encryption["encrypt"]> => {
          const plaintext = open(item);
          const padded = { ...item, padding_scheme: item.encrypt_padding_scheme ?? "" };
          const result = encryption.encrypt(plaintext, item.key_version ?? 0, padded, entropy);
          plaintext.fill(0);
          return result;
        };
        return answerItems(items, { failureStatus: 200, pacer: storage.pacer }, rewrap);
      },
    },
  },
  synopsis: "Encrypts ciphertexts anew with the latest version.",
  description: "The client does not see the plaintext, so it needs no access to decryption.",
});

/** The `padding_scheme` of each item is that of its ciphertext. */
function itemsIn(fields: Fields<typeof FIELDS>): Items {
  const { items, ...rest } = itemsOf(fields, [
    "ciphertext",
    "context",
    "associated_data",
    "nonce",
    "decrypt_padding_scheme",
    "encrypt_padding_scheme",
    "key_version",
  ]);
  return { items: items.map((item) => ({ ...item, padding_scheme: item.decrypt_padding_scheme ?? "" })), ...rest };
}
