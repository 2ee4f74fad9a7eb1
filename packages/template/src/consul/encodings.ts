/** consul-template's functions that encode, decode and hash. An empty string parses as the zero of its type. */
import { createHmac } from "node:crypto";
import { toBase64 } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { parseJson, toJson } from "../format/json.ts";
import { fitsInt64, parseDecimal, parseFloat64 } from "../format/numbers.ts";
import { toToml } from "../format/toml-writer.ts";
import { toYaml } from "../format/yaml-writer.ts";
import { decodeBase64, hexDigest, trimSpace } from "../helpers/strings.ts";
import { type Functions, fn, type TemplateFunction } from "../values/function.ts";
import type { Value } from "../values/value.ts";

export const ENCODING_FUNCTIONS: Functions = {
  base64Encode: fn(["bytes"], (_call, bytes) => toBase64(bytes)),
  base64Decode: fn(["string"], (_call, text) => decodeBase64(text)),
  base64URLEncode: fn(["bytes"], (_call, bytes) => toBase64(bytes).replaceAll("+", "-").replaceAll("/", "_")),
  base64URLDecode: fn(["string"], (_call, text) => decodeBase64(text.replaceAll("-", "+").replaceAll("_", "/"))),
  sha256Hex: hexDigest("sha256"),
  md5sum: hexDigest("md5"),
  hmacSHA256Hex: fn(["bytes", "bytes"], (_call, message, key) =>
    createHmac("sha256", key).update(message).digest("hex"),
  ),
  toJSON: fn(["any"], ({ budget }, value) => toJson(value, budget)),
  toJSONPretty: fn(["any"], ({ budget }, value) => toJson(value, budget, { pretty: true })),
  toUnescapedJSON: fn(["any"], ({ budget }, value) => toJson(value, budget, { unescaped: true })),
  toUnescapedJSONPretty: fn(["any"], ({ budget }, value) => toJson(value, budget, { unescaped: true, pretty: true })),
  toYAML: fn(["any"], ({ budget }, value) => trimSpace(toYaml(value, budget))),
  toTOML: fn(["any"], ({ budget }, value) => trimSpace(toToml(value, budget))),
  parseJSON: fn(["string"], ({ budget }, text) => {
    budget.spend(text.length / 8);
    return text === "" ? new Map() : parseJson(text, "float");
  }),
  parseYAML: fn(["string"], async ({ budget }, text) => {
    const { parseYaml } = await import("../format/yaml-reader.ts");
    return text === "" ? new Map() : parseYaml(text, budget);
  }),
  parseBool: parser(
    "a boolean",
    (text) => /^(?:1|[tT](?:rue)?|TRUE)$/.test(text) || (/^(?:0|[fF](?:alse)?|FALSE)$/.test(text) ? false : undefined),
  ),
  parseFloat: parser("a number", parseFloat64),
  parseInt: parser("an integer of 64 bits", (text) => {
    const value = parseDecimal(text);
    return value !== undefined && fitsInt64(value) ? value : undefined;
  }),
  parseUint: parser("an unsigned integer of 64 bits", (text) => {
    const value = parseDecimal(text);
    return value !== undefined && value >> 64n === 0n ? value : undefined;
  }),
};

function parser(noun: string, parse: (text: string) => Value | undefined): TemplateFunction {
  return fn(["string"], (_call, text) => {
    const value = parse(text || "0");
    if (value === undefined) throw new FunctionError(`the text is not ${noun}`);
    return value;
  });
}
