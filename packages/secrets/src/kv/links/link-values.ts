/** Converts between a KV secret, which is a JSON object, and the bytes of a cloud's secret. */
import { isUtf8 } from "node:buffer";
import { JsonError, type JsonNode, parseJson, STORED_JSON_LIMITS } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import type { Link } from "./link-rows.ts";

/** A JSON object keeps its bytes, and so its large numbers. Other text goes under `value`, other bytes under `value_base64`. */
export function toLocal(bytes: Uint8Array, values: Link["values"]): Uint8Array {
  const buffer = Buffer.from(bytes);
  if (!isUtf8(buffer)) return utf8(JSON.stringify({ value_base64: buffer.toString("base64") }));
  const object = values === "text" ? undefined : objectIn(bytes);
  return object?.bytes() ?? utf8(JSON.stringify({ value: buffer.toString() }));
}

/** The reverse of `toLocal`. */
export function toRemote(json: Uint8Array, values: Link["values"]): Uint8Array {
  const { root } = parseJson(json, STORED_JSON_LIMITS);
  if (values === "json" || !root.isObject() || root.members().length !== 1) return json;
  const text = root.get("value")?.asString();
  if (text !== undefined) return utf8(text);
  const base64 = root.get("value_base64")?.asString();
  const bytes = Buffer.from(base64 ?? "", "base64");
  return bytes.toString("base64") === base64 ? bytes : json;
}

function objectIn(bytes: Uint8Array): JsonNode | undefined {
  try {
    return parseJson(bytes).object();
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}
