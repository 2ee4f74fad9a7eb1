/** Opens the values of one SealedSecret. Only session keys pass through Strongroom, never the values. */
import { ResponseError } from "@strongroom/delivery";
import { StrongroomError, utf8 } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { TextMap } from "../cluster/objects.ts";
import type { Scope } from "./definition.ts";
import { type Envelope, openEnvelope, parseEnvelope } from "./envelope.ts";
import type { SealingKeys, SealingVersion } from "./sealing-keys.ts";

export class UnsealError extends StrongroomError {
  readonly code = "unseal_failed";
}

export interface Unsealed {
  readonly values: ReadonlyMap<string, Buffer>;
  /** The session keys, which only a party that may see the values knows. */
  readonly sessionKeys: readonly Buffer[];
}

/** What is known about one wrapped key. */
interface Knowledge {
  sessionKey?: Buffer;
  /** The fingerprints of the versions that cannot decrypt it. */
  readonly failed: Set<string>;
}

/** A value does not name its key, so each version may have to be tried, at the cost of one RSA operation. */
const MAX_ATTEMPTS = 2000;
const MAX_VALUES = 1000;
const BATCH_SIZE = 16;
const WRONG_KEY = "failed to RSA decrypt the ciphertext";

/** Remembers its results, so that repeating a call costs nothing until the values or the keys change. */
export class Unsealer {
  /** The RSA operations of the last call. */
  attempts = 0;
  readonly #keys: Pick<SealingKeys, "current">;
  #known = new Map<string, Knowledge>();
  /** The version that opened the last value, and probably opens the next. */
  #likely: string | undefined;

  constructor(keys: Pick<SealingKeys, "current">) {
    this.#keys = keys;
  }

  /** Throws `UnsealError` at the first value that cannot be opened, and the errors of `SealingKeys`. */
  async unseal(encryptedData: TextMap, scope: Scope): Promise<Unsealed> {
    if (Object.keys(encryptedData).length > MAX_VALUES) {
      throw new SetupError(`spec.encryptedData has more than ${MAX_VALUES} values`);
    }
    const earlier = this.#known;
    this.#known = new Map();
    this.attempts = 0;
    const items = Object.entries(encryptedData).map(([name, text]) => {
      const envelope = parseEnvelope(text);
      if (envelope === undefined) throw new UnsealError(`spec.encryptedData.${name} is not a sealed value in base64`);
      const id = `${envelope.wrappedKey.toString("base64")} ${scope.label}`;
      const knowledge = this.#known.getOrInsertComputed(id, () => earlier.get(id) ?? { failed: new Set<string>() });
      return { name, envelope, knowledge };
    });
    const values = new Map<string, Buffer>();
    const sessionKeys: Buffer[] = [];
    for (const { name, envelope, knowledge } of items) {
      const sessionKey = knowledge.sessionKey ?? (await this.#unwrap(name, envelope, { knowledge, scope }));
      knowledge.sessionKey = sessionKey;
      const value = openEnvelope(envelope, sessionKey);
      if (value === undefined) throw new UnsealError(`spec.encryptedData.${name} was changed after it was sealed`);
      values.set(name, value);
      sessionKeys.push(sessionKey);
    }
    return { values, sessionKeys };
  }

  async #unwrap(
    name: string,
    { wrappedKey }: Envelope,
    { knowledge, scope }: { readonly knowledge: Knowledge; readonly scope: Scope },
  ): Promise<Buffer> {
    const versions = await this.#keys.current();
    const candidates = versions.filter(
      ({ modulusBytes, fingerprint }) => modulusBytes === wrappedKey.length && !knowledge.failed.has(fingerprint),
    );
    for (const batch of this.#batches(candidates)) {
      this.attempts += batch.length;
      if (this.attempts > MAX_ATTEMPTS) throw new SetupError(`the values need more than ${MAX_ATTEMPTS} decryptions`);
      const ciphertexts = batch.map(({ version }) => `vault:v${version}:${wrappedKey.toString("base64")}`);
      const results = (await batch[0]?.key.decryptEach(ciphertexts, utf8(scope.label))) ?? [];
      for (const [i, { key, fingerprint }] of batch.entries()) {
        const result = results[i] ?? { error: "the response lacks a result" };
        if ("plaintext" in result) {
          this.#likely = fingerprint;
          return result.plaintext;
        }
        // Another refusal says nothing about the key.
        if (result.error !== WRONG_KEY) throw new ResponseError(`${key.path}: ${result.error}`);
        knowledge.failed.add(fingerprint);
      }
    }
    const paths = [...new Set(versions.map(({ key }) => key.path))].join(", ");
    throw new UnsealError(
      `no key could decrypt spec.encryptedData.${name} in ${scope.description}: it was sealed for another name, namespace or scope, or with a key that is not in ${paths}`,
    );
  }

  /** The likeliest version comes first and alone. Each further batch has versions of one key. */
  *#batches(candidates: readonly SealingVersion[]): Generator<readonly SealingVersion[]> {
    const first = candidates.find(({ fingerprint }) => fingerprint === this.#likely) ?? candidates[0];
    if (first === undefined) return;
    yield [first];
    const others = candidates.filter((version) => version !== first);
    for (const versions of Map.groupBy(others, ({ key }) => key).values()) {
      for (let at = 0; at < versions.length; at += BATCH_SIZE) yield versions.slice(at, at + BATCH_SIZE);
    }
  }
}
