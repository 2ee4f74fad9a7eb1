/** Checks what a plugin puts into the HTTP response itself: headers, and a body without an envelope. */
import type { JsonNode } from "@strongroom/json";
import type { PluginAnswer } from "@strongroom/logical";
import type { Response } from "@strongroom/proto/plugins";
import { check } from "./checks.ts";

const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]{1,256}$/;
const HEADER_VALUE = /^[\t\x20-\x7e]{0,8192}$/;
const MAX_HEADERS = 64;

/** The members of the data that become headers. */
const PROTOCOL_HEADERS = {
  http_raw_cache_control: "cache-control",
  http_raw_pragma: "pragma",
  http_www_authenticate: "www-authenticate",
} as const;

export function headersOf({ headers }: Response): Record<string, string> | undefined {
  const given = Object.entries(headers);
  if (given.length === 0) return undefined;
  check(given.length <= MAX_HEADERS, `it has more than ${MAX_HEADERS} headers`);
  return Object.fromEntries(
    given.map(([name, { header }]) => {
      check(HEADER_NAME.test(name), "the name of a header is not valid in HTTP");
      return [name.toLowerCase(), headerValue(header.join(", "))];
    }),
  );
}

export function headerValue(value: string | undefined): string {
  check(value !== undefined && HEADER_VALUE.test(value), "the value of a header is not valid in HTTP");
  return value;
}

/** Returns undefined unless the data asks for a response without an envelope. */
export function rawAnswerIn(data: JsonNode): Extract<PluginAnswer, { kind: "raw" }> | undefined {
  const code = data.get("http_status_code");
  if (code === undefined) return undefined;
  const status = code.asInteger() ?? 0;
  check(status >= 200 && status <= 599, "http_status_code is not a status from 200 to 599");
  const type = data.get("http_content_type");
  const protocolHeaders: Record<string, string> = {};
  for (const [member, header] of Object.entries(PROTOCOL_HEADERS)) {
    const value = data.get(member);
    if (value !== undefined) protocolHeaders[header] = headerValue(value.asString());
  }
  return {
    kind: "raw",
    status,
    ...(type && { contentType: headerValue(type.asString()) }),
    body: status === 204 || status === 304 ? "" : bodyIn(data),
    protocolHeaders,
  };
}

/** Go writes bytes as base64 and a string as it is. As in Vault, a text that is valid base64 counts as bytes. */
function bodyIn(data: JsonNode): string {
  const body = data.get("http_raw_body");
  if (body === undefined || body.isNull()) return "";
  const text = body.asString();
  check(text !== undefined, "http_raw_body is not a string");
  const mayBeBytes = data.get("http_raw_body_already_json_decoded") === undefined;
  const isBytes = mayBeBytes && Buffer.from(text, "base64").toString("base64") === text;
  return isBytes ? text : Buffer.from(text).toString("base64");
}
