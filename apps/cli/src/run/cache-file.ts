/** The encrypted file from which `run` starts while the cluster is unavailable. See docs/formats/run-cache.md. */
import { createCipheriv, createDecipheriv, scryptSync } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { asError, type Clock, type Entropy } from "@strongroom/runtime";
import { replaceFile, writeTarget } from "@strongroom/runtime/files";
import { LocalError } from "../errors.ts";
import type { Variables } from "./sources.ts";

interface CacheOptions {
  readonly path: string;
  readonly key: string | Uint8Array;
  /** Identifies the server and the secrets. A file opens only with the same scope. */
  readonly scope: string;
  readonly maxAgeMs: number;
}

interface Contents {
  readonly saved_ms: number;
  readonly variables: readonly (readonly [string, string])[];
}

const MAGIC = "strongroom-run-cache";
const VERSION = "1";
const CIPHER = "aes-256-gcm";
const BYTES = { salt: 16, key: 32, nonce: 12, tag: 16 } as const;

export class CacheFile {
  readonly #options: CacheOptions;
  readonly #parts: { readonly clock: Clock; readonly entropy: Entropy };

  constructor(options: CacheOptions, parts: { readonly clock: Clock; readonly entropy: Entropy }) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Replaces the file atomically. Throws `LocalError`. */
  save(variables: Variables): void {
    const contents: Contents = { saved_ms: this.#parts.clock.wallMs(), variables: [...variables] };
    const salt = Buffer.from(this.#parts.entropy.bytes(BYTES.salt));
    const cipher = createCipheriv(CIPHER, ...this.#keyAndNonce(salt)).setAAD(Buffer.from(this.#options.scope));
    const sealed = Buffer.concat([salt, cipher.update(JSON.stringify(contents)), cipher.final(), cipher.getAuthTag()]);
    try {
      replaceFile(this.#find().path, `${MAGIC} ${VERSION} ${sealed.toString("base64")}\n`, 0o600, { flush: true });
    } catch (cause) {
      throw new LocalError(`Cannot write the cache ${this.#options.path}: ${asError(cause).message}.`, { cause });
    }
  }

  /** Reads the cached secrets. Throws `LocalError` if the file cannot be used. */
  load(): { readonly variables: Variables; readonly savedAt: Date } {
    try {
      const { saved_ms: savedMs, variables } = this.#decrypt(this.#find().text);
      if (this.#parts.clock.wallMs() - savedMs > this.#options.maxAgeMs)
        throw new Error("it is older than -cache-max-age");
      return { variables: new Map(variables), savedAt: new Date(savedMs) };
    } catch (cause) {
      throw new LocalError(`Cannot use the cache ${this.#options.path}: ${asError(cause).message}.`, { cause });
    }
  }

  /** Removes the file if this key and scope open it. Throws errors of the file system. */
  remove(): void {
    let file: { path: string; text: string };
    try {
      file = this.#find();
      this.#decrypt(file.text);
    } catch {
      return;
    }
    rmSync(file.path, { force: true });
  }

  /** Throws if the path names anything but a cache, so that a mistyped path destroys nothing. */
  #find(): { path: string; text: string } {
    const { kind, path, mode } = writeTarget(this.#options.path);
    if (kind !== "file") throw new Error("it is not a regular file");
    const text = mode === undefined ? "" : readFileSync(path, "latin1");
    if (text !== "" && !text.startsWith(`${MAGIC} `)) throw new Error("it is another kind of file");
    return { path, text };
  }

  #decrypt(text: string): Contents {
    if (text === "") throw new Error("it has not been written yet");
    const [, version, encoded = ""] = text.split(" ");
    if (version !== VERSION) throw new Error("its format version is unknown");
    try {
      const sealed = Buffer.from(encoded, "base64");
      const decipher = createDecipheriv(CIPHER, ...this.#keyAndNonce(sealed.subarray(0, BYTES.salt)), {
        authTagLength: BYTES.tag,
      });
      decipher.setAAD(Buffer.from(this.#options.scope)).setAuthTag(sealed.subarray(-BYTES.tag));
      const plain = Buffer.concat([decipher.update(sealed.subarray(BYTES.salt, -BYTES.tag)), decipher.final()]);
      return JSON.parse(plain.toString()) as Contents;
    } catch {
      throw new Error("it is damaged, or was written with another key, server or list of secrets");
    }
  }

  /** Uses scrypt because an operator may have chosen the token or key. Each save has a new salt, and so a new key. */
  #keyAndNonce(salt: Uint8Array): [Buffer, Buffer] {
    const derived = scryptSync(this.#options.key, salt, BYTES.key + BYTES.nonce, { N: 2 ** 14, r: 8, p: 1 });
    return [derived.subarray(0, BYTES.key), derived.subarray(BYTES.key)];
  }
}
