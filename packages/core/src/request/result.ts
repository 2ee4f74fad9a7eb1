/** Converts an engine's response into core's result, which the listeners format. */
import { type LogicalResponse, RawJson } from "@strongroom/logical";
import { assert, utf8 } from "@strongroom/runtime";
import { jsonBytes } from "../budgets/json-bytes.ts";
import type { CoreResult } from "./request.ts";

/**
 * The form of a system response. `envelope`: Vault's envelope. `top-level`: the same with the members of `data`
 * repeated outside. `plain`: JSON without an envelope. `text`: only the member `text`. `verbatim`: stored JSON,
 * unchanged.
 */
export type ReplyForm = "envelope" | "top-level" | "plain" | "text" | "verbatim";

/** The characters of a header value: RFC 9110 §5.5 without bytes above ASCII, which programs interpret differently. */
export const FIELD_VALUE: RegExp = /^[\t\x20-\x7e]*$/;

/** Returns about the memory of a result. A stream is counted while it is sent. */
export function resultBytes(result: CoreResult): number {
  if (result.kind === "data") return jsonBytes(result.data);
  if (result.kind === "plain") return jsonBytes(result.body);
  return result.kind === "raw" ? result.body.length : 0;
}

export function engineResult(response: LogicalResponse, mountType: string): CoreResult {
  const { warnings } = response;
  const warned = warnings === undefined || warnings.length === 0 ? undefined : warnings;
  const rest = warned === undefined ? { mountType } : { mountType, warnings: warned };
  switch (response.kind) {
    case "data": {
      const { status = 200, data, wrappedAccessor } = response;
      const result = { kind: "data", status, data, mountType } as const;
      if (wrappedAccessor !== undefined) return { ...result, ...rest, wrappedAccessor };
      return warned === undefined ? result : { ...result, ...rest };
    }
    case "list":
      return { kind: "data", status: 200, data: { keys: response.keys }, ...rest };
    case "empty":
      return warned === undefined
        ? { kind: "empty" }
        : { kind: "data", status: response.status ?? 200, data: null, ...rest };
    case "not-found":
      return warned === undefined ? { kind: "not-found" } : { kind: "data", status: 404, data: null, ...rest };
    case "raw": {
      const { status = 200, contentType = "application/octet-stream", body, headers = [] } = response;
      const valid = new Map([...headers].filter(([, value]) => FIELD_VALUE.test(value)));
      return { kind: "raw", status, contentType, body, ...(valid.size > 0 && { headers: valid }) };
    }
    case "stream":
      return { kind: "stream", contentType: response.contentType, body: response.body };
    case "auth":
    case "effect":
    case "need":
    case "refusal":
      assert(false, "a pending response is not a result");
  }
}

export function systemResult(response: LogicalResponse, mountType: string, reply: ReplyForm): CoreResult {
  if (response.kind !== "data" || reply === "envelope") return engineResult(response, mountType);
  const { data, status = 200 } = response;
  if (data instanceof RawJson) {
    assert(reply === "verbatim", "a system path answers in members");
    return { kind: "raw", status, contentType: "application/json", body: data.bytes };
  }
  assert(reply !== "verbatim", "a verbatim reply is stored JSON");
  switch (reply) {
    case "plain":
      return { kind: "plain", status, body: data, ...(response.headers && { headers: response.headers }) };
    case "text": {
      const text = data["text"];
      if (typeof text !== "string") return { kind: "plain", status, body: data };
      return { kind: "raw", status, contentType: "text/plain; version=0.0.4; charset=utf-8", body: utf8(text) };
    }
    case "top-level": {
      const { warnings = [] } = response;
      return { kind: "data", status, data, mountType, topLevel: true, ...(warnings.length > 0 && { warnings }) };
    }
  }
}
