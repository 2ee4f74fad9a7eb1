/** `sign/:name`, with the hash function in the path too. */
import { definePath, type FieldSchemas, invalid, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { fromBase64 } from "../base64.ts";
import { answerItems, BATCH_INPUT, itemsOf } from "../batch.ts";
import { CONTEXT, KEY_VERSION, NAME, nameOf } from "../fields.ts";
import { prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { withHashSegment } from "../optional-segment.ts";
import { checkContexts } from "./context-check.ts";
import { SIGNATURE_FIELDS, Signing, signatureOptions } from "./signing.ts";

const FIELDS = {
  name: NAME,
  input: { type: "string", secret: true, size: "body", description: "What to sign, in base64." },
  context: CONTEXT,
  key_version: KEY_VERSION,
  batch_input: BATCH_INPUT,
  ...SIGNATURE_FIELDS,
} as const satisfies FieldSchemas;

export const pathSign: PathDefinition = definePath({
  pattern: "sign/:name",
  effect: "none",
  form: { common: ["input", "hash_algorithm"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Sign data.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: async (context, _request, fields) => {
        const { storage, entropy } = context;
        const name = nameOf(fields);
        const options = signatureOptions(fields);
        const items = itemsOf(fields, ["input", "context"]);
        const settings = settingsForUse(context, name, "signing key not found");
        if (settings === undefined) return NEEDS_PREPARE;
        const key = { storage, name, settings };
        const signing = await Signing.of(key, options, "signing");
        checkContexts(key, items, "signature");
        return answerItems(items, { failureStatus: 200, failed: { key_version: 0 }, pacer: storage.pacer }, (item) => {
          if (item.input === undefined && items.isBatch) throw invalid("missing input");
          const input = fromBase64(item.input ?? "", "unable to decode input as base64: ");
          const requested = item.key_version || (fields.get("key_version") ?? 0);
          const { publicKey, version, signature } = signing.sign(input, requested, item.context, entropy);
          // Vault names and orders the members differently in a batch.
          return items.isBatch
            ? { signature, key_version: version, ...(publicKey !== undefined && { publickey: publicKey }) }
            : { key_version: version, ...(publicKey !== undefined && { public_key: publicKey }), signature };
        });
      },
    },
  },
  synopsis: "Signs data.",
  description: "Returns text that begins with vault:v and the key's version.",
});

export const pathSignWith: PathDefinition = withHashSegment(pathSign, "hash_algorithm");
