/**
 * Responses as bytes, one buffer each. The core builds the envelope, because a wrapped response contains it as well.
 */
import { type CoreResult, envelopeJson } from "@strongroom/core";
import { encodeJson } from "@strongroom/logical";

export interface Reply {
  readonly status: number;
  /** Undefined for status 204. */
  readonly contentType?: string;
  readonly body?: Buffer;
  /** Headers of the engine, in addition to the listener's. */
  readonly headers?: ReadonlyMap<string, string>;
  /** `no-store` by default. */
  readonly cacheControl?: string;
  /** Sent instead of a body, as the data arrives. */
  readonly stream?: AsyncIterable<Uint8Array>;
}

const JSON_TYPE = "application/json";

const NOT_FOUND: Reply = { status: 404, contentType: JSON_TYPE, body: Buffer.from('{"errors":[]}\n') };
const NO_CONTENT: Reply = { status: 204 };

export function resultReply(result: CoreResult, requestId: string): Reply {
  switch (result.kind) {
    case "data":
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
  return { status, contentType: JSON_TYPE, body: Buffer.from(`{"errors":${JSON.stringify(texts)}${id}}\n`) };
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
