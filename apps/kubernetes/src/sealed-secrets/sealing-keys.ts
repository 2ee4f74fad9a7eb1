/** The public halves of the sealing key's versions and of the imported keys. The private halves stay in transit. */
import { createHash, createPublicKey } from "node:crypto";
import { type Delivery, replyOf } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { Program } from "../cluster/program.ts";
import { type KeyDescription, type KeyName, type KeyVersion, TransitKey } from "../upstream/transit-key.ts";
import { IMPORTED_BITS, importedKeyName } from "./key-names.ts";

export interface SealingVersion extends KeyVersion {
  readonly key: TransitKey;
  /** Identifies the key material, even if a number is used again after a restore. */
  readonly fingerprint: string;
  readonly modulusBytes: number;
}

/** The first version seals. The others follow from new to old, and the imported ones come last. */
export type Versions = readonly [SealingVersion, ...SealingVersion[]];

interface KeyParts extends Pick<Program, "clock" | "logger"> {
  readonly delivery: Pick<Delivery, "call">;
}

/** Callers within this time share one read, which bounds the requests that strangers can cause. */
const FRESH_MS = 1000;

export class SealingKeys {
  readonly #parts: KeyParts;
  readonly #main: TransitKey;
  readonly #imported: readonly TransitKey[];
  #reading: Promise<Versions> | undefined;
  #staleAtMs = 0;
  #last: Versions | undefined;
  #reported = "";

  constructor(parts: KeyParts, { mount, name }: KeyName) {
    this.#parts = parts;
    this.#main = new TransitKey(parts.delivery, { mount, name });
    this.#imported = IMPORTED_BITS.map(
      (bits) => new TransitKey(parts.delivery, { mount, name: importedKeyName(name, bits) }),
    );
  }

  /** The result of the last read that succeeded. */
  get last(): Versions | undefined {
    return this.#last;
  }

  /** Throws `SetupError` or `CallError`. */
  current(): Promise<Versions> {
    const { clock } = this.#parts;
    if (this.#reading === undefined || clock.monotonicMs() >= this.#staleAtMs) {
      this.#staleAtMs = Number.POSITIVE_INFINITY;
      this.#reading = this.#read().finally(() => {
        this.#staleAtMs = clock.monotonicMs() + FRESH_MS;
      });
    }
    return this.#reading;
  }

  async #read(): Promise<Versions> {
    const [main, ...imported] = await Promise.all([this.#describeMain(), ...this.#imported.map(versionsIfAny)]);
    const [newest, ...older] = versionsOf(this.#main, main);
    if (newest === undefined) throw new SetupError(`the sealing key ${this.#main.path} must have the type rsa-4096`);
    this.#last = [newest, ...older, ...imported.flat()];
    return this.#last;
  }

  /** Transit rotates a key when it encrypts, which kubeseal never asks of it. Several clusters cause one rotation. */
  async #describeMain(): Promise<KeyDescription> {
    const description = await this.#main.describe();
    const { rotationMs, versions } = description;
    if (rotationMs === 0 || this.#parts.clock.wallMs() < (versions[0]?.createdMs ?? 0) + rotationMs) return description;
    try {
      await this.#main.encrypt(new Uint8Array(0));
    } catch (thrown) {
      const error = asError(thrown);
      if (error.message !== this.#reported) this.#parts.logger.warn("the sealing key cannot be rotated", { error });
      this.#reported = error.message;
    }
    return this.#main.describe();
  }
}

/** A policy need not mention imported keys if there are none. */
async function versionsIfAny(key: TransitKey): Promise<SealingVersion[]> {
  try {
    return versionsOf(key, await key.describe());
  } catch (error) {
    if ([403, 404].includes(replyOf(error)?.status ?? 0)) return [];
    throw error;
  }
}

function versionsOf(key: TransitKey, { type, versions }: KeyDescription): SealingVersion[] {
  if (!type.startsWith("rsa-")) return [];
  return versions.map((version) => ({
    ...version,
    key,
    fingerprint: createHash("sha256").update(version.publicKey).digest("base64"),
    modulusBytes: (createPublicKey(version.publicKey).asymmetricKeyDetails?.modulusLength ?? 0) / 8,
  }));
}
