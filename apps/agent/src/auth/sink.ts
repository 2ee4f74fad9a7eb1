/** A file that receives each new token. */
import type { Delivery } from "@strongroom/delivery";
import { asError, utf8 } from "@strongroom/runtime";
import type { SinkConfig } from "../config/auto-auth-config.ts";
import { writeOutput } from "../host/output-file.ts";
import type { Parts } from "../parts.ts";
import { readClientKey, sealToken } from "./token-envelope.ts";
import { wrapToken } from "./wrapping.ts";

export class Sink {
  readonly #config: SinkConfig;
  readonly #parts: Parts;
  /** The first key is trusted for as long as the agent runs, as in Vault. */
  #clientKey: Buffer | undefined;
  #written: string | undefined;
  #error: Error | undefined;

  constructor(config: SinkConfig, parts: Parts) {
    this.#config = config;
    this.#parts = parts;
  }

  get status(): { readonly name: string; readonly written: boolean; readonly error: Error | undefined } {
    return { name: this.#config.path, written: this.#written !== undefined, error: this.#error };
  }

  /** Does nothing for the token that was written last. Throws `AgentError` or `CallError`. */
  async write(token: string, delivery: Delivery): Promise<void> {
    if (token === this.#written) return;
    const { path, mode, user, group, wrapTtlSeconds, encryption } = this.#config;
    try {
      if (encryption !== undefined) this.#clientKey ??= readClientKey(encryption.publicKeyFile);
      const key = this.#clientKey;
      const plain = wrapTtlSeconds === undefined ? token : await wrapToken(delivery, token, wrapTtlSeconds);
      const text = encryption && key ? sealToken(plain, key, encryption, this.#parts.entropy) : plain;
      writeOutput({ path, mode, user, group, bytes: utf8(text) });
    } catch (error) {
      this.#error = asError(error);
      throw error;
    }
    this.#written = token;
    this.#error = undefined;
    this.#parts.logger.info("token written", { path });
  }
}
