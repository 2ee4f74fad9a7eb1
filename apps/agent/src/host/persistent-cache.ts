/** The encrypted file from which a restarted agent takes its token and leases. See docs/formats/agent-cache.md. */

import { hkdfSync } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type CacheKey, decryptCache, encryptCache } from "@strongroom/delivery/host";
import { MODE, writePrivateFile } from "@strongroom/os";
import { replaceFile } from "@strongroom/os/files";
import { asError, type Entropy, type Logger } from "@strongroom/runtime";
import type { PersistConfig } from "../config/proxy-config.ts";
import { AgentError, orFail } from "../errors.ts";

/** The parts of the agent that save their state, each as one text. */
export type CachePart = "delivery" | "files" | "proxy" | "reactions" | "variables";

/** The saved state of one part. */
export interface SavedText {
  readonly restored: string | undefined;
  /** Throws `AgentError`. */
  save(text: string): void;
}

const FILE_NAME = "strongroom-agent-cache";
const HEADER = Buffer.from(`${FILE_NAME} 1\n`);
const BYTES = { salt: 32, key: 32 } as const;

export class PersistentCache {
  readonly #config: PersistConfig;
  readonly #path: string;
  readonly #entropy: Entropy;
  #parts: Partial<Record<CachePart, string>> = {};
  #key: Buffer;

  /** Reads the file, if there is one. Throws `AgentError` without a key, and for a bad file if `exit_on_err` is set. */
  constructor(config: PersistConfig, { entropy, logger }: { readonly entropy: Entropy; readonly logger: Logger }) {
    this.#config = config;
    this.#path = join(config.directory, FILE_NAME);
    this.#entropy = entropy;
    this.#key = orFail(`cannot use the cache in ${config.directory}`, () => {
      mkdirSync(config.directory, { recursive: true, mode: MODE.privateScript });
      if (!config.keyRotates && !existsSync(config.keyFile) && !existsSync(this.#path)) this.#createKey();
      return this.#readKey();
    });
    try {
      if (existsSync(this.#path)) this.#parts = this.#decrypt(readFileSync(this.#path));
    } catch (cause) {
      const problem = `cannot restore the cache ${this.#path}: ${asError(cause).message}`;
      // Kubernetes may have replaced the token while the agent was down. An exit would then repeat for ever.
      if (config.exitsOnError && !config.keyRotates) throw new AgentError(`${problem}. Remove it to start anew`);
      logger.warn(`${problem}. The agent starts without it`);
    }
  }

  part(name: CachePart): SavedText {
    return {
      restored: this.#parts[name],
      save: (text) => {
        this.#parts[name] = text;
        this.#write(this.#key);
      },
    };
  }

  /** Writes the file again if it is gone, or the key has been replaced. Throws `AgentError` or an error of the file system. */
  followKey(): void {
    const key = this.#readKey();
    if (key.equals(this.#key) && existsSync(this.#path)) return;
    mkdirSync(this.#config.directory, { recursive: true, mode: MODE.privateScript });
    this.#write(key);
    this.#key = key;
  }

  #createKey(): void {
    const { keyFile } = this.#config;
    mkdirSync(dirname(keyFile), { recursive: true, mode: MODE.privateScript });
    const text = `${Buffer.from(this.#entropy.bytes(BYTES.key)).toString("base64")}\n`;
    writePrivateFile(keyFile, text, { flush: true });
  }

  #readKey(): Buffer {
    const key = readFileSync(this.#config.keyFile);
    if (key.length < BYTES.key) throw new Error(`${this.#config.keyFile} must hold at least ${BYTES.key} random bytes`);
    return key;
  }

  #write(key: Buffer): void {
    const file = Buffer.concat([HEADER, encryptCache(this.#parts, cacheKey(key), this.#entropy)]);
    orFail(`cannot write the cache ${this.#path}`, () => replaceFile(this.#path, file, MODE.private, { flush: true }));
  }

  #decrypt(file: Buffer): Partial<Record<CachePart, string>> {
    if (!file.subarray(0, HEADER.length).equals(HEADER)) throw new Error("its format is unknown");
    const parts = decryptCache(file.subarray(HEADER.length), cacheKey(this.#key));
    if (parts === undefined) throw new Error("it is damaged, or was written with another key");
    return parts as Partial<Record<CachePart, string>>;
  }
}

function cacheKey(key: Uint8Array): CacheKey {
  const derive: CacheKey["derive"] = (salt, length) => Buffer.from(hkdfSync("sha256", key, salt, FILE_NAME, length));
  return { saltBytes: BYTES.salt, associated: HEADER, derive };
}
