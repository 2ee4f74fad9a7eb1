/** `decrypt/:name`. */
import { definePath, type FieldSchemas, LogicalError, type PathDefinition } from "@strongroom/logical";
import { answerItems, BATCH_INPUT, type Item, type Items, itemsOf, PARTIAL_FAILURE } from "../batch.ts";
import { ASSOCIATED_DATA, CONTEXT, NAME, nameOf } from "../fields.ts";
import { requireSettings } from "../keys/key-rows.ts";
import { refuseSoftDeleted } from "../keys/rotation.ts";
import { Encryption } from "./encryption.ts";

const FIELDS = {
  name: NAME,
  ciphertext: { type: "string", size: "body", description: "The ciphertext, as encryption returned it." },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  nonce: { type: "string", description: "Ignored: the ciphertext holds its nonce." },
  batch_input: BATCH_INPUT,
  partial_failure_response_code: PARTIAL_FAILURE,
} as const satisfies FieldSchemas;

export const pathDecrypt: PathDefinition = definePath({
  pattern: "decrypt/:name",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Decrypt data.",
      handler: ({ storage, timers }, _request, fields) => {
        const name = nameOf(fields);
        const items = itemsOf(fields, fields.get("batch_input"), ["ciphertext", "context", "associated_data", "nonce"]);
        requireCiphertexts(items);
        const settings = requireSettings(storage, name, "encryption key not found");
        refuseSoftDeleted(settings);
        const encryption = new Encryption({ storage, name, settings });
        const options = {
          failed: { plaintext: "" },
          failureStatus: 400,
          partialStatus: fields.get("partial_failure_response_code"),
        } as const;
        const decrypt = (item: Item): { readonly plaintext: string } => ({
          plaintext: encryption.decrypt(item.ciphertext ?? "", item).toString("base64"),
        });
        return answerItems(items, { ...options, timers, isSlow: settings.type.family !== "aead" }, decrypt);
      },
    },
  },
  synopsis: "Decrypts data.",
  description: "Returns the plaintext in base64.",
});

/** Throws `LogicalError` if the request lacks a ciphertext. */
export function requireCiphertexts({ items, isBatch }: Items): void {
  const incomplete = items.findIndex(({ ciphertext = "" }) => ciphertext === "");
  if (incomplete === -1) return;
  const where = isBatch ? `batch_input[${incomplete}]: ` : "";
  throw new LogicalError("invalid_request", `${where}missing ciphertext to decrypt`);
}
