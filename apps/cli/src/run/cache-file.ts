/** The encrypted file from which `run` starts while the cluster is unavailable. See docs/formats/run-cache.md. */

import { scryptSync } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { type CacheKey, decryptCache, encryptCache } from "@strongroom/delivery/host";
import { MODE } from "@strongroom/os";
import { replaceFile, writeTarget } from "@strongroom/os/files";
import { type Clock, type Entropy, present } from "@strongroom/runtime";
import { variableText } from "@strongroom/variables";
import { attempt } from "../errors.ts";
import type { SourceValue, Values } from "./source-values.ts";

interface CacheOptions {
  readonly path: string;
  readonly key: string | Uint8Array;
  /** Each identifies a node and the secrets. A file is saved with the first, and opens only if its scope is listed. */
  readonly scopes: readonly string[];
  readonly maxAgeMs: number;
}

interface Contents {
  readonly saved_ms: number;
  readonly variables: readonly (readonly [string, string])[];
  /** Missing in a file of the first format. */
  readonly sources?: readonly (readonly [string, SourceValue])[];
}

const MAGIC = "strongroom-run-cache";
const VERSION = "1";
const SALT_BYTES = 16;

export class CacheFile {
  readonly #options: CacheOptions;
  readonly #parts: { readonly clock: Clock; readonly entropy: Entropy };

  constructor(options: CacheOptions, parts: { readonly clock: Clock; readonly entropy: Entropy }) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Replaces the file atomically. Throws `LocalError`. */
  save({ variables, bySource }: Values): void {
    const sources = Array.from(bySource, ([key, value]) => [key, savedForm(value)] as const);
    const contents: Contents = { saved_ms: this.#parts.clock.wallMs(), variables: [...variables], sources };
    const scope = present(this.#options.scopes[0], "a connection has an address");
    const sealed = encryptCache(contents, this.#key(scope), this.#parts.entropy);
    const text = `${MAGIC} ${VERSION} ${sealed.toString("base64")}\n`;
    const write = (): void => replaceFile(this.#find().path, text, MODE.private, { flush: true });
    attempt(`Cannot write the cache ${this.#options.path}`, write, ".");
  }

  /** Reads the cached secrets. Throws `LocalError` if the file cannot be used. */
  load(): Values & { readonly savedAt: Date } {
    const read = () => {
      const { saved_ms: savedMs, variables, sources } = this.#decrypt(this.#find().text);
      if (this.#parts.clock.wallMs() - savedMs > this.#options.maxAgeMs)
        throw new Error("it is older than -cache-max-age");
      return { variables: new Map(variables), bySource: new Map(sources), savedAt: new Date(savedMs) };
    };
    return attempt(`Cannot use the cache ${this.#options.path}`, read, ".");
  }

  /** Removes the file if this key and one of the scopes open it. Throws errors of the file system. */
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
    if (text === "") throw new Error("it has not been written yet, or was removed when a secret was denied or missing");
    const [, version, encoded = ""] = text.split(" ");
    if (version !== VERSION) throw new Error("its format version is unknown");
    for (const scope of this.#options.scopes) {
      const contents = decryptCache(Buffer.from(encoded, "base64"), this.#key(scope));
      if (contents !== undefined) return contents as Contents;
    }
    throw new Error("it is damaged, or was written with another key, server or list of secrets");
  }

  /** Uses scrypt because an operator may have chosen the token or key. */
  #key(scope: string): CacheKey {
    const { key } = this.#options;
    const derive: CacheKey["derive"] = (salt, length) => scryptSync(key, salt, length, { N: 2 ** 14, r: 8, p: 1 });
    return { saltBytes: SALT_BYTES, associated: Buffer.from(scope), derive };
  }
}

/** Values are saved as text, which keeps the exact digits of numbers. */
function savedForm({ secrets, reports }: SourceValue): SourceValue {
  const texts = secrets.map(({ path, data, report }) => ({
    path,
    report,
    data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, variableText(key, value)])),
  }));
  return { secrets: texts, reports };
}
