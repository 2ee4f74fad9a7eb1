/** Implements core's interface to the seal, with the replicated state and the node's `SealHost`. */
import { Barrier, createKeyWrap, decodeClusterRecord, SharedKeys } from "@strongroom/barrier";
import {
  CLUSTER_VERSION_KEY,
  createClusterCa,
  encodeClusterVersion,
  encodeNodeRecord,
  type NodeRecord,
  nodeKey,
  SUPPORTED_VERSION,
} from "@strongroom/cluster";
import {
  AlreadyInitializedError,
  type InitializeOptions,
  InitRefusedError,
  type SealGate,
  type SealStatus,
  type StaticKeyStatus,
} from "@strongroom/core";
import { fromUtf8, type RuntimeParts, type SecretBytes, silentLogger, toUuid, utf8 } from "@strongroom/runtime";
import {
  createEphemeralKey,
  createSeal,
  decodeReply,
  decodeSealRecord,
  encodeRequest,
  isStaticSeal,
  type NewSeal,
  type OperationPhase,
  type OperationReply,
  Operations,
  RESULT_WAIT_MS,
  sealTo,
} from "@strongroom/seal";
import { CLUSTER_KEY, limitMs, SEAL_RECORD_KEY, type TimeLimit, Transaction } from "@strongroom/storage";
import { callServed } from "./call-served.ts";
import { KEY_CHANGE_METHOD } from "./key-service-duty.ts";
import { encodeOwnGiven, openOwnReply } from "./operation-messages.ts";
import {
  decodeStatus,
  encodeOwnShare,
  OWN_METHOD,
  type OwnCeremonyStatus,
  type SealHostParts,
  SHARE_CONTEXT,
} from "./seal-host.ts";
import { STATIC_KEY_METHOD } from "./static-key-duty.ts";
import { storedSealRecord } from "./stored-seal-record.ts";

export interface NodeSealGateParts
  extends RuntimeParts,
    Pick<SealHostParts, "store" | "cluster" | "barrier" | "keyServices" | "turnover" | "entropy"> {
  /** The record of this node that init writes. */
  readonly self: NodeRecord;
  readonly clusterName: string;
  /** True on a node that is configured to join: it never creates a cluster. */
  readonly joins: boolean;
  /** Returns the sign that the cluster of this node exists already, if there is one. */
  readonly signOfCluster?: () => Promise<string | undefined>;
  /** Throws `InitRefusedError` if the new cluster would write beside the backups of another. */
  readonly refuseEarlierBackups?: () => Promise<void>;
  /** Runs before an operator's seal, while the node has its keys. It is bounded in time, and never rejects. */
  readonly beforeSeal?: () => Promise<void>;
  /** True if a cluster has certified this node. */
  readonly isMember: () => boolean;
  /**
   * Replaces every worker of this node, and ends the turnover. Resolves when only new ones accept connections; never
   * rejects.
   */
  readonly restartWorkers: () => Promise<void>;
}

/** The status does not wait longer for a key service that is silent. */
const KEY_CHANGE_TIMEOUT_MS = 2_000;
/** The worker that handles the seal may call the collector twice. */
const ASK_LIMIT: TimeLimit = { leastMs: 5_000, roundTrips: 25 };
const CLUSTER_ID_BYTES = 16;

export class NodeSealGate implements SealGate {
  readonly #parts: NodeSealGateParts;
  /** The replacement of the workers after the latest sealing. */
  #replaced: Promise<void> = Promise.resolve();
  /** The turnover at which this worker started. */
  readonly #turnover: number;
  /** Resolves when a new static key of this node is in use, as far as this node alone decides that. */
  #staticKeySettled: Promise<unknown> | undefined;
  readonly operations: Operations;

  constructor(parts: NodeSealGateParts) {
    this.#parts = parts;
    this.#turnover = parts.turnover.number;
    this.operations = new Operations({
      ask: async (request) => decodeReply(await this.#callHost(OWN_METHOD.ask, encodeRequest(request))),
      give: (phase, nonce, share) => this.#give(phase, nonce, share),
    });
  }

  async status(): Promise<SealStatus> {
    const status = this.#recorded();
    // An operator who sees a single node unsealed may remove its previous key at once.
    if (!status.sealed && this.#parts.keyServices.enabled.some(isStaticSeal)) {
      this.#staticKeySettled ??= this.#callHost(STATIC_KEY_METHOD.settle, new Uint8Array(0)).catch(() => {});
      await this.#staticKeySettled;
    }
    if (!status.initialized || !status.sealed) return status;
    // A sealed node may be unable to reach the collector; it then reports its own state.
    const own = await this.#ask(OWN_METHOD.status, new Uint8Array(0)).catch(() => undefined);
    return { ...status, progress: own?.progress ?? 0, problem: own?.problem };
  }

  async isKeyChanging(): Promise<boolean> {
    const { store, barrier, keyServices } = this.#parts;
    if (keyServices.enabled.length === 0 || storedSealRecord(store)?.type !== "auto") return false;
    const answer = barrier.sealed
      ? ""
      : await this.#callHost(KEY_CHANGE_METHOD, new Uint8Array(0), KEY_CHANGE_TIMEOUT_MS).then(fromUtf8, () => "");
    // If the keys cannot be compared, the configuration shows the operator's intent.
    return answer === "" ? keyServices.hasNamesakes : answer === "true";
  }

  async staticKeys(): Promise<readonly StaticKeyStatus[]> {
    const record = storedSealRecord(this.#parts.store);
    const seals = record?.type === "auto" ? record.sealedKeys.filter(isStaticSeal) : [];
    const inUse = seals.map(({ name, keyId }) => ({ name, keyId }));
    if (inUse.length === 0 || this.#parts.barrier.sealed) return inUse;
    return this.#callHost(STATIC_KEY_METHOD.status, new Uint8Array(0)).then(
      (reply) => JSON.parse(fromUtf8(reply)) as readonly StaticKeyStatus[],
      () => inUse,
    );
  }

  async initialize(options: InitializeOptions): Promise<{ readonly keys: readonly SecretBytes[] }> {
    const { store, self, clusterName, joins, clock, entropy } = this.#parts;
    if (joins) {
      throw new InitRefusedError(
        "this node is configured to join a cluster; initialise that cluster's first node, or start this one without a join token",
      );
    }
    const sign = options.force === true ? undefined : await this.#parts.signOfCluster?.();
    if (sign !== undefined) {
      throw new InitRefusedError(
        `this node must join its cluster, and init would create a second one: ${sign}. "strongroom status" says why it has not joined. If you want a separate cluster, run "strongroom operator init -force"`,
      );
    }
    using snapshot = store.localSnapshot();
    const tx = new Transaction(snapshot);
    if (tx.get(SEAL_RECORD_KEY) !== undefined) throw new AlreadyInitializedError();
    await this.#parts.refuseEarlierBackups?.();
    const clusterId = entropy.bytes(CLUSTER_ID_BYTES);
    const clusterCa = createClusterCa({ clusterId: toUuid(clusterId), entropy });
    const made = Barrier.initialize({ entropy, clock, clusterCa, clusterName, clusterId });
    clusterCa.privateKeyPkcs8.fill(0);
    const seal = await this.#createSeal(options, made);
    for (const mutation of made.mutations)
      if (mutation.kind === "put") tx.put(mutation.key, mutation.term, mutation.value);
    tx.put(SEAL_RECORD_KEY, 0, seal.record);
    // This node is the only member.
    tx.put(CLUSTER_VERSION_KEY, 0, encodeClusterVersion(SUPPORTED_VERSION));
    tx.put(nodeKey(store.nodeId), 0, encodeNodeRecord(self));
    this.#prepareRows(options, tx, made);
    const verdict = await store.commitUnsigned(tx.draft(), { deadlineMs: options.deadlineMs });
    if (verdict.outcome === "applied") return { keys: seal.shares };
    for (const share of seal.shares) share.wipe();
    throw new AlreadyInitializedError();
  }

  async submitShare(share: Uint8Array, client: string, migrate = false): Promise<SealStatus> {
    const { entropy } = this.#parts;
    try {
      const recipientPublicKey = await this.#callHost(OWN_METHOD.key, new Uint8Array(0));
      const sealed = sealTo({ recipientPublicKey, context: SHARE_CONTEXT, plaintext: share }, entropy);
      const { progress, migration } = await this.#ask(OWN_METHOD.share, encodeOwnShare({ client, migrate, sealed }));
      return { ...this.#recorded(), progress, migrationProblem: migration };
    } finally {
      share.fill(0);
    }
  }

  async reset(client: string): Promise<SealStatus> {
    const { progress } = await this.#ask(OWN_METHOD.reset, utf8(client));
    return { ...this.#recorded(), progress };
  }

  /** Resolves when new connections reach workers that accept key shares. */
  async seal(): Promise<void> {
    const { turnover, beforeSeal } = this.#parts;
    turnover.announce();
    try {
      await beforeSeal?.();
      await this.takeKeysAway({ byOperator: true });
    } finally {
      turnover.endAnnouncement();
    }
    await this.#replaced;
  }

  /** Seals like `seal`, for the node itself, which does not wait for the workers. */
  async takeKeysAway({ byOperator }: { readonly byOperator: boolean } = { byOperator: false }): Promise<void> {
    const { cluster, turnover, barrier, logger, restartWorkers } = this.#parts;
    await cluster.keysWithdrawn();
    turnover.begin({ byOperator });
    barrier.seal();
    logger.info("this node was sealed");
    this.#replaced = restartWorkers();
  }

  async #give(phase: OperationPhase, nonce: Uint8Array, share: Uint8Array): Promise<OperationReply> {
    const { entropy } = this.#parts;
    const hostKey = await this.#callHost(OWN_METHOD.key, new Uint8Array(0));
    const reply = createEphemeralKey(entropy);
    const payload = encodeOwnGiven({ phase, nonce, share }, { hostKey, replyKey: reply.publicKey }, entropy);
    const timeoutMs = RESULT_WAIT_MS + limitMs(ASK_LIMIT, this.#parts.store.timings);
    return openOwnReply(reply, await this.#callHost(OWN_METHOD.give, payload, timeoutMs));
  }

  async #ask(method: string, payload: Uint8Array): Promise<OwnCeremonyStatus> {
    return decodeStatus(await this.#callHost(method, payload));
  }

  /**
   * Just after the start of a node or its workers, the one that handles the seal may be ready a moment later, so the
   * call is repeated. A worker that is about to end does not wait for its successor.
   */
  #callHost(
    method: string,
    payload: Uint8Array,
    timeoutMs = limitMs(ASK_LIMIT, this.#parts.store.timings),
  ): Promise<Uint8Array> {
    const { cluster, store, turnover } = this.#parts;
    if (turnover.number === this.#turnover)
      return callServed(this.#parts, { to: store.nodeId, method, payload, timeoutMs });
    return cluster.call(store.nodeId, method, payload, { timeoutMs });
  }

  /** The status from this node's own state. */
  #recorded(): SealStatus {
    const { store, barrier } = this.#parts;
    using snapshot = store.localSnapshot();
    const record = snapshot.get(SEAL_RECORD_KEY);
    const sealed = barrier.sealed;
    // A node that has just joined belongs to an initialised cluster, although it has no state yet.
    const initialized = this.#parts.isMember();
    if (record === undefined) {
      const [first] = this.#parts.keyServices.enabled;
      const type = first?.type ?? "shamir";
      return { type, recoverySeal: first !== undefined, initialized, sealed, t: 0, n: 0, progress: 0, nonce: "" };
    }
    const seal = decodeSealRecord(record.value);
    const cluster = snapshot.get(CLUSTER_KEY);
    const named = cluster === undefined ? undefined : decodeClusterRecord(cluster.value);
    return {
      type: seal.type === "auto" ? (seal.sealedKeys[0]?.type ?? seal.type) : seal.type,
      recoverySeal: seal.type === "auto",
      initialized: true,
      sealed,
      migration: this.#parts.keyServices.differsFrom(seal),
      t: seal.threshold,
      n: seal.shares,
      progress: 0,
      nonce: "",
      ...(named === undefined ? {} : { clusterName: named.name, clusterId: toUuid(named.clusterId) }),
    };
  }

  /** Throws `KeyServiceError` if a key service does not encrypt the unseal key. */
  async #createSeal(
    { shares, threshold }: InitializeOptions,
    { barrierId, rootKey }: ReturnType<typeof Barrier.initialize>,
  ): Promise<NewSeal> {
    const { entropy, keyServices } = this.#parts;
    const auto = await keyServices.newSealKey(entropy);
    try {
      const options = { shares, threshold, barrierId, generation: 1, rootKey: rootKey.expose(), auto };
      return await createSeal(options, { keyWrap: createKeyWrap({ entropy }), entropy });
    } finally {
      auto?.unsealKey.fill(0);
    }
  }

  /** Core's rows are encrypted with the keys that this same command creates; the barrier is open only for that time. */
  #prepareRows(options: InitializeOptions, tx: Transaction, made: ReturnType<typeof Barrier.initialize>): void {
    const keys = SharedKeys.create();
    const barrier = new Barrier({}, { keys, entropy: this.#parts.entropy, logger: silentLogger });
    try {
      const { barrierId, clusterId, keyringRecord, rootKey } = made;
      barrier.open({ rootKey: rootKey.expose(), barrierId, clusterId, keyringRecord });
      options.prepare(tx, barrier);
    } finally {
      barrier.seal();
      made.rootKey.wipe();
    }
  }
}
