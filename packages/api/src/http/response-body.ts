/**
 * Responses as bytes, one buffer each. The core builds the envelope, because a wrapped response contains it as well.
 */
import { type CoreResult, envelopeJson, HELD_STATUS } from "@strongroom/core";
import { encodeJson } from "@strongroom/logical";
import type { WireStatus } from "../status.ts";

export interface Reply {
  readonly status: number;
  /** Undefined for status 204. */
  readonly contentType?: string;
  readonly body?: Buffer;
  /** Headers of the engine, in addition to the listener's. */
  readonly headers?: ReadonlyMap<string, string>;
  /** The stable names of an error. They are headers, because the body must remain Vault's. */
  readonly error?: Pick<WireStatus, "code" | "subcode">;
  /** `no-store` by default. */
  readonly cacheControl?: string;
  /** Sent instead of a body, as the data arrives. */
  readonly stream?: AsyncIterable<Uint8Array>;
}

const JSON_TYPE = "application/json";

/** The codes of the listener's own refusals, which have only a status. */
const CODES: Readonly<Record<number, string>> = {
  403: "permission_denied",
  404: "not_found",
  405: "unsupported_operation",
  413: "too_large",
  429: "overloaded",
  431: "too_large",
  503: "unavailable",
};

const NOT_FOUND: Reply = { status: 404, contentType: JSON_TYPE, body: Buffer.from('{"errors":[]}\n') };
const NO_CONTENT: Reply = { status: 204 };

export function resultReply(result: CoreResult, requestId: string): Reply {
  switch (result.kind) {
    case "data":
      if (result.status === HELD_STATUS && result.wrap !== undefined)
        return heldReply(result.wrap.accessor, result.warnings ?? [], requestId);
      return {
        status: result.status,
        contentType: JSON_TYPE,
        body: asBuffer(envelopeJson(result, requestId)),
        ...(result.headers && { headers: result.headers }),
      };
    case "empty":
      return NO_CONTENT;
    case "not-found":
      return NOT_FOUND;
    case "plain":
      return {
        status: result.status,
        contentType: JSON_TYPE,
        body: asBuffer(encodeJson(result.body, { head: "", tail: "\n" })),
        ...(result.headers && { headers: result.headers }),
      };
    case "raw":
      return {
        status: result.status,
        contentType: result.contentType,
        body: asBuffer(result.body),
        ...(result.headers && { headers: result.headers }),
      };
    case "stream":
      return { status: 200, contentType: result.contentType, stream: result.body };
  }
}

/**
 * Builds `{"errors":[…],"request_id":"…"}`, so that an operator can find the request in the audit. Where Vault has no
 * text the list is empty and the id is missing, because clients recognize exactly this body as "not found".
 */
export function errorReply(status: number, texts: readonly string[], requestId: string): Reply {
  const id = texts.length === 0 ? "" : `,"request_id":"${requestId}"`;
  const error = { code: CODES[status] ?? "invalid_request", ...(status === 403 && { subcode: "denied" }) };
  return { status, error, contentType: JSON_TYPE, body: Buffer.from(`{"errors":${JSON.stringify(texts)}${id}}\n`) };
}

/** Returns the names and values of the headers with an error's code; none for another reply. */
export function codeHeaders({ status, error }: Reply): readonly (readonly [string, string])[] {
  const code = error?.code ?? (status === 404 ? "not_found" : undefined);
  if (code === undefined) return [];
  return [["Strongroom-Code", code], ...(error?.subcode ? [["Strongroom-Subcode", error.subcode] as const] : [])];
}

/** Names the request where the response to a held read does. It lacks the wrapping token, because clients log errors. */
function heldReply(accessor: string, texts: readonly string[], requestId: string): Reply {
  const body = { errors: texts, request_id: requestId, wrap_info: { accessor }, warnings: texts };
  return {
    status: HELD_STATUS,
    error: { code: "permission_denied", subcode: "request_held" },
    contentType: JSON_TYPE,
    body: Buffer.from(`${JSON.stringify(body)}\n`),
  };
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
