/** `decrypt/:name`. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  NEEDS_PREPARE,
  type PathDefinition,
} from "@strongroom/logical";
import { answerItems, BATCH_INPUT, type Items, itemsOf, PARTIAL_FAILURE } from "../batch.ts";
import { askForPlaintexts, decrypter, type OldPlaintexts } from "../bridge/old-ciphertexts.ts";
import { ASSOCIATED_DATA, CONTEXT, NAME, nameOf, PADDING_SCHEME } from "../fields.ts";
import { requireUsable } from "../keys/key-rows.ts";
import { Encryption } from "./encryption.ts";

const FIELDS = {
  name: NAME,
  ciphertext: { type: "string", secret: true, size: "body", description: "The ciphertext, as encryption returned it." },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  nonce: { type: "string", description: "Ignored: the ciphertext holds its nonce." },
  padding_scheme: PADDING_SCHEME,
  batch_input: BATCH_INPUT,
  partial_failure_response_code: PARTIAL_FAILURE,
} as const satisfies FieldSchemas;

export const pathDecrypt: PathDefinition = definePath({
  pattern: "decrypt/:name",
  task: { title: "Decrypt", names: "keys" },
  effect: "none",
  returnsSecrets: ["plaintext"],
  form: { common: ["ciphertext"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Decrypt data.",
      prepare: (context, _request, fields) => askForPlaintexts(context, nameOf(fields), itemsIn(fields).items),
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage } = context;
        const name = nameOf(fields);
        const items = itemsIn(fields);
        requireCiphertexts(items);
        const settings = requireUsable(storage, name, "encryption key not found");
        const encryption = new Encryption({ storage, name, settings });
        const options = {
          pacer: storage.pacer,
          failed: { plaintext: "" },
          failureStatus: 400,
          partialStatus: fields.get("partial_failure_response_code"),
        } as const;
        const prepared = context.prepared as OldPlaintexts | undefined;
        const open = decrypter(context, { name, settings, items: items.items, prepared }, encryption);
        if (open === undefined) return NEEDS_PREPARE;
        return answerItems(items, options, (item) => ({ plaintext: open(item).toString("base64") }));
      },
    },
  },
  synopsis: "Decrypts data.",
  description: "Returns the plaintext in base64.",
});

function itemsIn(fields: Fields<typeof FIELDS>): Items {
  return itemsOf(fields, ["ciphertext", "context", "associated_data", "nonce", "padding_scheme"]);
}

/** Throws `LogicalError` if the request lacks a ciphertext. */
export function requireCiphertexts({ items, isBatch }: Items): void {
  const incomplete = items.findIndex(({ ciphertext = "" }) => ciphertext === "");
  if (incomplete === -1) return;
  const where = isBatch ? `batch_input[${incomplete}]: ` : "";
  throw invalid(`${where}missing ciphertext to decrypt`);
}
