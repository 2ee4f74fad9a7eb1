/** `sys/tools/hash`: hashes the client's input. */
import { createHash } from "node:crypto";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type FieldSchemas, invalid } from "@strongroom/logical";

const ALGORITHMS = ["sha2", "sha3"].flatMap((family) => [224, 256, 384, 512].map((bits) => `${family}-${bits}`));

const BODY = {
  input: { type: "string", secret: true, size: "body", description: "The input in base64." },
  algorithm: {
    type: "string",
    choices: ALGORITHMS,
    description: "The hash function: sha2-224, -256, -384 or -512, or sha3-224, -256, -384 or -512.",
    default: "sha2-256",
  },
  format: {
    type: "string",
    choices: ["hex", "base64"],
    description: "The encoding of the result: hex or base64.",
    default: "hex",
  },
} as const satisfies FieldSchemas;

const URL_ALGORITHM = {
  type: "string",
  aliases: ["algorithm"],
  description: "The algorithm, if it is given in the path.",
} as const;

export function hashPaths(): readonly SystemPath[] {
  return [pathOf("tools/hash/:urlalgorithm", { urlalgorithm: URL_ALGORITHM }), pathOf("tools/hash", {})];
}

function pathOf(pattern: string, captures: FieldSchemas): SystemPath {
  const fields: typeof BODY & FieldSchemas = { ...BODY, ...captures };
  return defineSystemPath({
    pattern,
    effect: { class: "none", sameAs: "tools/hash" },
    access: "policy",
    fields,
    operations: {
      update: {
        summary: "Hash the input.",
        handler: (_context, given) => {
          const name = (given.get("urlalgorithm") ?? given.get("algorithm")) as string;
          if (!ALGORITHMS.includes(name)) throw invalid(`unsupported algorithm ${name}`);
          const format = given.get("format");
          if (format !== "hex" && format !== "base64") {
            throw invalid(`unsupported encoding format "${format}"; must be "hex" or "base64"`);
          }
          const input = inputOf(given.get("input"));
          const sum = createHash(name.replace("sha2-", "sha")).update(input).digest(format);
          return { kind: "data", data: { sum } };
        },
      },
    },
    synopsis: "Hash the input.",
    description: "Nothing is stored.",
  });
}

function inputOf(text: string | undefined): Uint8Array {
  if (text === undefined) return new Uint8Array(0);
  const bytes = Buffer.from(text, "base64");
  if (/^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0) return bytes;
  throw invalid("unable to decode input as base64");
}
