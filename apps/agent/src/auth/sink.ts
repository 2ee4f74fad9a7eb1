/** A file that receives each new token. */
import type { Delivery } from "@strongroom/delivery";
import { asError, utf8 } from "@strongroom/runtime";
import type { SinkConfig } from "../config/auto-auth-config.ts";
import type { OutputStatus } from "../health.ts";
import type { KeptFiles } from "../host/kept-files.ts";
import type { Parts } from "../parts.ts";
import { readClientKey, sealToken } from "./token-envelope.ts";
import { wrapToken } from "./wrapping.ts";

interface SinkParts extends Parts {
  readonly kept: KeptFiles;
}

export class Sink {
  readonly #config: SinkConfig;
  readonly #parts: SinkParts;
  /** The first key is trusted for as long as the agent runs, as in Vault. */
  #clientKey: Buffer | undefined;
  #written: string | undefined;
  #isResumed = false;
  #isRewrapping = false;
  #error: Error | undefined;

  constructor(config: SinkConfig, parts: SinkParts) {
    this.#config = config;
    this.#parts = parts;
  }

  get status(): OutputStatus {
    const { path: name } = this.#config;
    const written = this.#written !== undefined || this.#isResumed;
    const error = this.#error ?? this.#parts.kept.damageOf(this.#key);
    if (error !== undefined) return { name, written, state: "failing", error };
    return { name, written, state: this.#written === undefined ? "pending" : "current", error };
  }

  get #key(): string {
    return `sink ${this.#config.path}`;
  }

  /** Takes the file of an earlier run, because the cluster is unavailable. */
  resume(): void {
    if (!this.status.written) this.#isResumed = this.#parts.kept.resume(this.#key);
  }

  /** Writes the file again if it was removed or changed. A wrapping token may have been used, so a new one is made. */
  repair(delivery: Delivery): void {
    const { kept } = this.#parts;
    if (this.#config.wrapTtlSeconds === undefined) kept.repair(this.#key);
    else if (this.#written !== undefined && !this.#isRewrapping && kept.damageOf(this.#key) !== undefined) {
      this.#isRewrapping = true;
      const done = (): void => {
        this.#isRewrapping = false;
      };
      this.#write(this.#written, delivery).then(done, done);
    }
  }

  /** Does nothing for the token that was written last. Throws `AgentError` or `CallError`. */
  async write(token: string, delivery: Delivery): Promise<void> {
    if (token !== this.#written) await this.#write(token, delivery);
  }

  async #write(token: string, delivery: Delivery): Promise<void> {
    const { path, mode, user, group, wrapTtlSeconds, encryption } = this.#config;
    try {
      if (encryption !== undefined) this.#clientKey ??= readClientKey(encryption.publicKeyFile);
      const key = this.#clientKey;
      const plain = wrapTtlSeconds === undefined ? token : await wrapToken(delivery, token, wrapTtlSeconds);
      const text = encryption && key ? sealToken(plain, key, encryption, this.#parts.entropy) : plain;
      if (token !== (delivery.token ?? token)) return;
      this.#parts.kept.write(new Map([[this.#key, [{ path, mode, user, group, bytes: utf8(text) }]]]));
    } catch (error) {
      this.#error = asError(error);
      throw error;
    }
    this.#written = token;
    this.#error = undefined;
    this.#parts.logger.info("token written", { path });
  }
}
