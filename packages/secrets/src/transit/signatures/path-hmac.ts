/** `hmac/:name`, with the hash function in the path too. */

import { definePath, type FieldSchemas, invalid, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { fromBase64 } from "../base64.ts";
import { answerItems, BATCH_INPUT, itemsOf } from "../batch.ts";
import { comparableVersion } from "../encryption/encryption.ts";
import { CONTEXT, KEY_VERSION, NAME, nameOf } from "../fields.ts";
import { HASH_NAMES } from "../hashes.ts";
import { prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { segmentOf, withHashSegment } from "../optional-segment.ts";
import { checkContexts } from "./context-check.ts";
import { hmacHash, hmacText } from "./hmac.ts";

const FIELDS = {
  name: NAME,
  input: { type: "string", secret: true, size: "body", description: "The data in base64." },
  algorithm: {
    type: "string",
    choices: HASH_NAMES,
    description: "The hash function: sha2-256, another of the sha2 and sha3 family, or sha1.",
    default: "sha2-256",
  },
  context: { ...CONTEXT, description: "Refused unless the key has allow_unused_context: no HMAC depends on it." },
  key_version: KEY_VERSION,
  batch_input: BATCH_INPUT,
} as const satisfies FieldSchemas;

export const pathHmac: PathDefinition = definePath({
  pattern: "hmac/:name",
  effect: "none",
  form: { common: ["input", "algorithm"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Compute an HMAC.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage } = context;
        const name = nameOf(fields);
        const hash = hmacHash(segmentOf(fields, "urlalgorithm") ?? fields.get("algorithm"));
        const items = itemsOf(fields, ["input", "context"]);
        const settings = settingsForUse(context, name, "encryption key not found");
        if (settings === undefined) return NEEDS_PREPARE;
        const key = { storage, name, settings };
        checkContexts(key, items, "hmac");
        return answerItems(items, { failureStatus: 200, pacer: storage.pacer }, (item) => {
          if (item.input === undefined) throw invalid("missing input for HMAC");
          const input = fromBase64(item.input, "unable to decode input as base64: ");
          const version = comparableVersion(key, item.key_version || (fields.get("key_version") ?? 0), "HMAC");
          return { hmac: hmacText(key, version, hash, input) };
        });
      },
    },
  },
  synopsis: "Computes HMACs.",
  description: "Each version of a key, whatever its type, has a key of its own for HMACs. verify checks them.",
});

export const pathHmacWith: PathDefinition = withHashSegment(pathHmac, "algorithm");
