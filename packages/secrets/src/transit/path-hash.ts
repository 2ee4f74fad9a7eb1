/** `hash`, with the hash function in the path too. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalResponse,
  type PathDefinition,
} from "@strongroom/logical";
import { fromBase64 } from "./base64.ts";
import { HASH_IN_PATH } from "./fields.ts";
import { digestOf, HASH_NAMES, requireHash } from "./hashes.ts";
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

const DESCRIPTION = { synopsis: "Hashes data.", description: "No key is involved, and nothing is stored." } as const;

export const pathHash: PathDefinition = definePath({
  pattern: "hash",
  effect: "none",
  fields: FIELDS,
  operations: {
    update: { summary: "Hash data.", handler: (_context, _request, fields) => hash(fields, fields.get("algorithm")) },
  },
  ...DESCRIPTION,
});

export const pathHashWith: PathDefinition = definePath({
  pattern: "hash/:urlalgorithm",
  effect: { class: "none", sameAs: "hash" },
  fields: { ...FIELDS, urlalgorithm: { ...HASH_IN_PATH, aliases: ["algorithm"] } },
  operations: {
    update: {
      summary: "Hash data.",
      handler: (_context, _request, fields) => hash(fields, fields.get("urlalgorithm") ?? ""),
    },
  },
  ...DESCRIPTION,
});

function hash(fields: Fields<typeof FIELDS>, algorithm: string): LogicalResponse {
  const text = fields.get("input");
  if (text === undefined) throw new LogicalError("invalid_request", "input missing");
  const input = fromBase64(text, "unable to decode input as base64: ");
  if (algorithm === "sha1") throw new LogicalError("invalid_request", "unsupported algorithm sha1");
  const sum = digestOf(requireHash(algorithm), input).toString(encodingOf(fields.get("format")));
  return { kind: "data", data: { sum } };
}
