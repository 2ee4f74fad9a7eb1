/** `hash`, with the hash function in the path too. */
import { definePath, type FieldSchemas, invalid, type PathDefinition } from "@strongroom/logical";
import { fromBase64 } from "./base64.ts";
import { digestOf, HASH_NAMES, requireHash } from "./hashes.ts";
import { segmentOf, withHashSegment } from "./optional-segment.ts";
import { encodingOf } from "./path-random.ts";

const FIELDS = {
  input: { type: "string", secret: true, size: "body", description: "The data in base64." },
  algorithm: {
    type: "string",
    choices: HASH_NAMES,
    description: "The hash function: sha2-224, sha2-256, sha2-384, sha2-512 or the same of sha3.",
    default: "sha2-256",
  },
  format: {
    type: "string",
    choices: ["hex", "base64"],
    description: "The encoding of the result: hex or base64.",
    default: "hex",
  },
} as const satisfies FieldSchemas;

export const pathHash: PathDefinition = definePath({
  pattern: "hash",
  effect: "none",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Hash data.",
      handler: (_context, _request, fields) => {
        const algorithm = segmentOf(fields, "urlalgorithm") ?? fields.get("algorithm");
        const text = fields.get("input");
        if (text === undefined) throw invalid("input missing");
        const input = fromBase64(text, "unable to decode input as base64: ");
        if (algorithm === "sha1") throw invalid("unsupported algorithm sha1");
        const sum = digestOf(requireHash(algorithm), input).toString(encodingOf(fields.get("format")));
        return { kind: "data", data: { sum } };
      },
    },
  },
  synopsis: "Hashes data.",
  description: "No key is involved, and nothing is stored.",
});

export const pathHashWith: PathDefinition = withHashSegment(pathHash, "algorithm");
