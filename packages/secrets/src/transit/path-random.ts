/** `random`: random bytes from the server's source. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  noEffect,
  type PathDefinition,
  parseInteger,
  type RequestContext,
} from "@strongroom/logical";
import { segmentOf, withSegment } from "./optional-segment.ts";

const FIELDS = {
  bytes: { type: "int", description: "The number of bytes (default 32).", default: 32 },
  format: {
    type: "string",
    choices: ["base64", "hex"],
    description: "The encoding of the result: base64 or hex.",
    default: "base64",
  },
  drbg: noEffect("string", "The bytes always come from a DRBG."),
} as const satisfies FieldSchemas;

const URL_BYTES = { type: "string", aliases: ["bytes"], description: "The number of bytes, in the path." } as const;

const MAX_BYTES = 128 * 1024;

export const pathRandom: PathDefinition = definePath({
  pattern: "random",
  effect: "none",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Get random bytes.",
      handler: (context, _request, fields) => random(context, fields),
    },
  },
  synopsis: "Returns random bytes.",
  description: "They come from the operating system's generator.",
});

export const pathRandomBytes: PathDefinition = withSegment(pathRandom, { name: "urlbytes", field: URL_BYTES });

export const pathRandomSource: PathDefinition = definePath({
  pattern: "random/:source/:urlbytes",
  effect: { class: "none", sameAs: "random" },
  fields: {
    ...FIELDS,
    urlbytes: URL_BYTES,
    source: { type: "string", description: "The source of the bytes: platform, seal or all. They are the same here." },
  },
  operations: {
    update: {
      summary: "Get random bytes.",
      handler: (context, _request, fields) => {
        const source = fields.get("source") ?? "";
        if (!["platform", "seal", "all"].includes(source)) {
          const name = JSON.stringify(source.slice(0, 64));
          throw invalid(`unsupported entropy source ${name}; must be "platform" or "seal", or "all"`);
        }
        const response = random(context, fields);
        if (source !== "seal") return response;
        return { ...response, warnings: ["no seal/entropy augmentation available, using platform entropy source"] };
      },
    },
  },
  synopsis: pathRandom.synopsis,
  description: pathRandom.description,
});

function random({ entropy }: RequestContext, fields: Fields<typeof FIELDS>): LogicalResponse {
  const inPath = segmentOf(fields, "urlbytes");
  const length = inPath === undefined ? fields.get("bytes") : parseInteger(inPath);
  if (length === undefined) throw invalid("the number of bytes in the path is no number");
  if (length < 1) throw invalid("'bytes' cannot be less than 1");
  if (length > MAX_BYTES) throw invalid(`'bytes' cannot be more than ${MAX_BYTES}`);
  const format = encodingOf(fields.get("format"));
  return { kind: "data", data: { random_bytes: Buffer.from(entropy.bytes(length)).toString(format) } };
}

/** Returns the encoding that `format` names. Throws `LogicalError` for an unknown one. */
export function encodingOf(format: string): "hex" | "base64" {
  if (format === "hex" || format === "base64") return format;
  const name = JSON.stringify(format.slice(0, 64));
  throw invalid(`unsupported encoding format ${name}; must be "hex" or "base64"`);
}
