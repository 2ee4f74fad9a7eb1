/**
 * Protects stored responses from anyone who can read the disk, the log and the keyring. A response is encrypted with a
 * key that is derived from the idempotency key and the whole request, including its token, and that is stored nowhere:
 * a client that repeats the request supplies it again. The same secret gives the check value that detects a different
 * request with the same idempotency key; with a plain hash of the request, short secrets could be guessed.
 */
import { createCipheriv, createDecipheriv, createHash, hkdfSync, timingSafeEqual } from "node:crypto";
import { assert, ByteReader, ByteWriter, concatBytes, type Entropy, NO_BYTES, utf8 } from "@strongroom/runtime";
import type { CoreRequest } from "../request/request.ts";

const FORMAT = 1;
const INFO = utf8("strongroom request id v1");
const SALT_BYTES = 16;
const CHECK_BYTES = 32;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = "chacha20-poly1305";
const OPTIONS = { authTagLength: TAG_BYTES } as const;

/** Everything that a request's effect depends on, to distinguish it from others. */
export type RequestContent = Pick<
  CoreRequest,
  | "token"
  | "namespace"
  | "operation"
  | "path"
  | "contentType"
  | "wrapTtlSeconds"
  | "query"
  | "body"
  | "clientCertificates"
>;

/** The parts of a request that routing determines. */
export interface ResolvedRequest {
  /** The request's path with its names as the handler gets them. */
  readonly path: string;
  /** The headers that the endpoint may authenticate by; undefined if none were sent. */
  readonly credentials: ReadonlyMap<string, readonly string[]> | undefined;
}

/** SHA-256 over the fields, each with its length before it. */
export function digestRequest(request: RequestContent, resolved?: ResolvedRequest): Uint8Array {
  const { token, namespace, operation, contentType = "", wrapTtlSeconds, query, body } = request;
  const { path } = resolved ?? request;
  const head = new ByteWriter().bytes(token ?? NO_BYTES);
  const wrap = wrapTtlSeconds === undefined ? "" : String(wrapTtlSeconds);
  for (const text of [namespace, operation, path, contentType, wrap]) head.bytes(utf8(text));
  let count = 0;
  const parameters = new ByteWriter();
  for (const [name, values] of query) {
    for (const value of values) {
      parameters.bytes(utf8(name)).bytes(utf8(value));
      count++;
    }
  }
  head.u32(count).raw(parameters.view());
  head.u32(body?.length ?? 0);
  // The credential of a login may be outside of its body, and the response must not be replayed without it.
  const certificate = path.endsWith("/login") ? request.clientCertificates?.()[0] : undefined;
  const digest = createHash("sha256")
    .update(head.view())
    .update(body ?? NO_BYTES)
    .update(certificate ?? NO_BYTES)
    .digest();
  if (resolved?.credentials === undefined) return digest;
  const credentials = JSON.stringify([...resolved.credentials]);
  return createHash("sha256").update(digest).update(credentials).digest();
}

/** Encrypts and decrypts the response of one request with one idempotency key. */
export class AnswerSeal {
  readonly #secret: Uint8Array;
  readonly #rowKey: Uint8Array;
  readonly #entropy: Entropy;

  /** `digest` is the request's; the response is bound to `rowKey`. */
  constructor(parts: { id: Uint8Array; digest: Uint8Array; rowKey: Uint8Array; entropy: Entropy }) {
    this.#secret = concatBytes([parts.id, parts.digest]);
    this.#rowKey = parts.rowKey;
    this.#entropy = parts.entropy;
  }

  /**
   * Uses a new salt each time, so that no key is used twice: a request that ran several times may have proposed several
   * responses, and the log keeps them all.
   */
  seal(answer: Uint8Array): Uint8Array {
    const salt = this.#entropy.bytes(SALT_BYTES);
    const { check, key, nonce } = this.#derive(salt);
    const cipher = createCipheriv(CIPHER, key, nonce, OPTIONS);
    key.fill(0);
    cipher.setAAD(this.#rowKey, { plaintextLength: answer.length });
    const sealed = cipher.update(answer);
    cipher.final();
    return new ByteWriter(1 + SALT_BYTES + CHECK_BYTES + answer.length + TAG_BYTES)
      .u8(FORMAT)
      .raw(salt)
      .raw(check)
      .raw(sealed)
      .raw(cipher.getAuthTag())
      .finish();
  }

  /** The response; undefined if it was encrypted for another request. */
  open(row: Uint8Array): Uint8Array | undefined {
    const reader = new ByteReader(row);
    assert(reader.u8() === FORMAT, "a stored answer has a known format");
    const { check, key, nonce } = this.#derive(reader.raw(SALT_BYTES));
    if (!timingSafeEqual(check, reader.raw(CHECK_BYTES))) return undefined;
    const sealed = reader.raw(reader.remaining - TAG_BYTES);
    const decipher = createDecipheriv(CIPHER, key, nonce, OPTIONS);
    key.fill(0);
    decipher.setAAD(this.#rowKey, { plaintextLength: sealed.length });
    decipher.setAuthTag(reader.raw(TAG_BYTES));
    const answer = decipher.update(sealed);
    // The barrier has already verified that the row is intact.
    decipher.final();
    return answer;
  }

  #derive(salt: Uint8Array): { check: Uint8Array; key: Uint8Array; nonce: Uint8Array } {
    const length = CHECK_BYTES + KEY_BYTES + NONCE_BYTES;
    const derived = new Uint8Array(hkdfSync("sha256", this.#secret, salt, INFO, length));
    const keyEnd = CHECK_BYTES + KEY_BYTES;
    return {
      check: derived.subarray(0, CHECK_BYTES),
      key: derived.subarray(CHECK_BYTES, keyEnd),
      nonce: derived.subarray(keyEnd),
    };
  }
}
