/**
 * Secrets that all workers need and no disk may hold: the keys of unsealed namespaces, and the key shares submitted so
 * far. The replicated state names a secret by an id, and a worker fetches it from any other that has it (ADR 21).
 */
import { createHmac } from "node:crypto";
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { ByteReader, ByteWriter, copyBytes, type Entropy, fromHex, NO_BYTES, toHex, utf8 } from "@strongroom/runtime";
import { createEphemeralKey, openSealed, SealedMessageError, sealTo } from "@strongroom/seal";
import { type ReplicatedStore, runTransaction, type Transaction, type WaitOptions } from "@strongroom/storage";
import type { ClusterView } from "../node/cluster-view.ts";
import type { WorkerCalls } from "../node/worker-calls.ts";

const PURPOSE = "volatile-secret";
const SALT_BYTES = 16;

export interface SecretRef {
  readonly id: string;
  /** The log index of a state that names the secret. */
  readonly index: number;
}

/** `lost`: all workers of all members have replied that they do not have it. `unknown`: some have not replied. */
type FetchOutcome = "held" | "lost" | "unknown";

/** Keeps a copy of a secret, and returns the id that the transaction stores in its place. */
export type Hold = (secret: Uint8Array) => string;

type Message =
  | { readonly type: "fetch"; readonly id: string; readonly publicKey: string }
  | ({ readonly type: "announce" } & SecretRef);

const MESSAGE = new JsonRow<Message>("a message between workers", { version: 1 });

interface VolatileSecretsParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly cluster: Pick<ClusterView, "status">;
  readonly workers: WorkerCalls;
  readonly entropy: Entropy;
}

export class VolatileSecrets {
  readonly #parts: VolatileSecretsParts;
  /** By id. The index is infinite until the transaction that names the secret has committed. */
  readonly #held = new Map<string, { readonly secret: Uint8Array; index: number }>();
  readonly #fetching = new Map<string, Promise<FetchOutcome>>();
  #onAdded = (): void => {};

  constructor(parts: VolatileSecretsParts) {
    this.#parts = parts;
    parts.workers.serve((payload) => this.#answer(payload));
  }

  /** Sets the listener for new secrets, which a newer state may have dropped already. */
  onAdded(listener: () => void): void {
    this.#onAdded = listener;
  }

  /** The bytes may be wiped after the next `await`. */
  get(id: string): Uint8Array | undefined {
    return this.#held.get(id)?.secret;
  }

  /** Gets the secret from another worker, unless this one has it. */
  async fetch(ref: SecretRef): Promise<FetchOutcome> {
    if (this.#held.has(ref.id)) return "held";
    return this.#fetching.getOrInsertComputed(ref.id, () =>
      this.#request(ref).finally(() => this.#fetching.delete(ref.id)),
    );
  }

  /**
   * Runs a transaction that may name new secrets. Resolves when the reachable members have them, so that they outlive
   * this node. Throws like `runTransaction`.
   */
  async commit<T>(
    { deadlineMs, signal }: WaitOptions,
    body: (tx: Transaction, hold: Hold) => Promise<T> | T,
  ): Promise<T> {
    const { store, entropy } = this.#parts;
    const uncommitted: string[] = [];
    const hold: Hold = (secret) => {
      const id = idOf(secret, toHex(entropy.bytes(SALT_BYTES)));
      this.#held.set(id, { secret: copyBytes(secret), index: Number.POSITIVE_INFINITY });
      uncommitted.push(id);
      return id;
    };
    const rollBack = (): void => {
      for (const id of uncommitted.splice(0)) this.#wipe(id);
    };
    const attempt = (tx: Transaction): Promise<T> | T => {
      rollBack();
      return body(tx, hold);
    };
    try {
      const { result, revision } = await runTransaction(store, attempt, {
        deadlineMs,
        signal,
        mode: "write",
        fresh: true,
      });
      if (revision !== undefined)
        await Promise.all(uncommitted.splice(0).map((id) => this.#announce({ id, index: revision.index })));
      return result;
    } finally {
      rollBack();
    }
  }

  /** Wipes the secrets that the state at `index` no longer names. True if some are too new for that state to tell. */
  retain(named: ReadonlySet<string>, index: number): boolean {
    let undecided = false;
    for (const [id, held] of this.#held) {
      if (held.index > index) undecided = true;
      else if (!named.has(id)) this.#wipe(id);
    }
    return undecided;
  }

  clear(): void {
    for (const id of this.#held.keys()) this.#wipe(id);
  }

  #wipe(id: string): void {
    this.get(id)?.fill(0);
    this.#held.delete(id);
  }

  async #announce(ref: SecretRef): Promise<void> {
    const held = this.#held.get(ref.id);
    if (held === undefined) return;
    held.index = ref.index;
    this.#onAdded();
    await Promise.allSettled(await this.#callMembers({ type: "announce", ...ref }));
  }

  async #request({ id, index }: SecretRef): Promise<FetchOutcome> {
    const recipient = createEphemeralKey(this.#parts.entropy);
    const calls = await this.#callMembers({ type: "fetch", id, publicKey: toHex(recipient.publicKey) });
    const found = Promise.withResolvers<FetchOutcome>();
    const receive = (sealed: Uint8Array): void => {
      if (sealed.length === 0 || this.#held.has(id)) return;
      const secret = openSealed({ recipient, context: utf8(id), sealed });
      if (idOf(secret, id.slice(0, 2 * SALT_BYTES)) !== id) throw new SealedMessageError();
      this.#held.set(id, { secret, index });
      this.#onAdded();
      found.resolve("held");
    };
    const notFound = Promise.allSettled(calls.map((call) => call.then(receive))).then((replies) =>
      replies.every(({ status }) => status === "fulfilled") ? "lost" : "unknown",
    );
    return Promise.race([found.promise, notFound]);
  }

  /** The keyring encrypts the message, so a sealed member cannot request a secret. */
  async #callMembers(message: Message): Promise<readonly Promise<Uint8Array>[]> {
    const { barrier, cluster, workers } = this.#parts;
    const { members } = await cluster.status();
    const { term, value } = barrier.sealValue(NO_BYTES, PURPOSE, MESSAGE.encode(message));
    const payload = new ByteWriter().u32(term).raw(value).finish();
    return members.map(({ nodeId }) => workers.call(nodeId, payload));
  }

  async #answer(payload: Uint8Array): Promise<Uint8Array> {
    const { barrier, entropy } = this.#parts;
    if (barrier.sealed) return NO_BYTES;
    const reader = new ByteReader(payload);
    const row = { term: reader.u32(), value: reader.raw(reader.remaining) };
    const message = MESSAGE.decode(barrier.openValue(NO_BYTES, PURPOSE, row));
    if (message.type === "announce") {
      await this.fetch(message);
      return NO_BYTES;
    }
    const plaintext = this.get(message.id);
    if (plaintext === undefined) return NO_BYTES;
    return sealTo({ recipientPublicKey: fromHex(message.publicKey), context: utf8(message.id), plaintext }, entropy);
  }
}

/** The id commits to the secret. The salt gives the same key a new id at each unsealing. */
function idOf(secret: Uint8Array, salt: string): string {
  return salt + createHmac("sha256", salt).update(secret).digest("hex");
}
