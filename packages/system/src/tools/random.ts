/** `sys/tools/random`: random bytes from the server. */

import { base64Json, hexJson } from "@strongroom/core/common";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type FieldSchemas, type Fields, invalid, noEffect, type RawJson } from "@strongroom/logical";

const DEFAULT_BYTES = 32;
const MAX_BYTES = 128 * 1024;
const SOURCES = ["platform", "seal", "all"];

const BODY = {
  bytes: { type: "int", description: "Number of bytes.", default: DEFAULT_BYTES },
  format: {
    type: "string",
    choices: ["base64", "hex"],
    description: "The encoding of the result: base64 or hex.",
    default: "base64",
  },
  drbg: noEffect("string", "The bytes always come from a DRBG."),
} as const satisfies FieldSchemas;

const URL_BYTES = { type: "string", aliases: ["bytes"], description: "Number of bytes, or the source." } as const;
const SOURCE = {
  type: "string",
  description: "The source of the bytes: platform, seal or all. They are the same here.",
} as const;

export function randomPaths(): readonly SystemPath[] {
  return [
    pathOf("tools/random/:urlbytes", { urlbytes: URL_BYTES }),
    pathOf("tools/random/:source/:urlbytes", { source: SOURCE, urlbytes: URL_BYTES }),
    pathOf("tools/random", {}),
  ];
}

type Captures = { readonly source?: typeof SOURCE; readonly urlbytes?: typeof URL_BYTES };

function pathOf(pattern: string, captures: Captures): SystemPath {
  return defineSystemPath({
    pattern,
    effect: { class: "none", sameAs: "tools/random" },
    access: "policy",
    fields: { ...BODY, ...captures },
    operations: {
      update: {
        summary: "Generate random bytes.",
        handler: (context, fields: Fields<typeof BODY & FieldSchemas>) => {
          const captured = (name: keyof Captures) => captures[name] && (fields.get(name) as string);
          const source = captured("source") ?? "platform";
          if (!SOURCES.includes(source)) throw invalid(`unsupported entropy source "${source}"`);
          const bytes = lengthOf(captured("urlbytes")) ?? fields.get("bytes");
          if (bytes < 1) throw invalid('"bytes" cannot be less than 1');
          if (bytes > MAX_BYTES) throw invalid(`"bytes" should be less than or equal to ${MAX_BYTES}`);
          const random = context.entropy.bytes(bytes);
          return { kind: "data", data: { random_bytes: formatted(random, fields.get("format")) } };
        },
      },
    },
    synopsis: "Generate random bytes.",
    description: "The bytes come from the operating system's random number generator, like the server's own keys.",
  });
}

/** Undefined for the name of a source, which may take the place of a length. */
function lengthOf(text: string | undefined): number | undefined {
  if (text === undefined || SOURCES.includes(text)) return undefined;
  if (!/^[0-9]{1,9}$/.test(text)) throw invalid(`error parsing url-set byte count: ${text}`);
  return Number(text);
}

function formatted(bytes: Uint8Array, format: string): RawJson {
  if (format === "hex") return hexJson(bytes);
  if (format === "base64") return base64Json(bytes);
  throw invalid(`unsupported encoding format "${format}"; must be "hex" or "base64"`);
}
