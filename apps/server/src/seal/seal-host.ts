/**
 * Handles a node's seal, in its first worker only: takes part in ceremonies for the node, unseals the barrier for all
 * its threads, and updates the published keys when the keyring changes. The node's other workers send it their key
 * shares encrypted to its own key, so that no message between threads contains a share in clear text.
 */
import {
  Barrier,
  createKeyWrap,
  decodeClusterRecord,
  IntegrityError,
  SharedCommandAuthenticator,
  SharedKeys,
} from "@strongroom/barrier";
import {
  type ClusterClient,
  caFingerprint,
  type NodeIdentity,
  type ProvenState,
  type StateProver,
  signNodeCertificate,
} from "@strongroom/cluster";
import { generateRootToken } from "@strongroom/core";
import {
  asError,
  assert,
  ByteReader,
  ByteWriter,
  fromUtf8,
  type RuntimeParts,
  StrongroomError,
  silentLogger,
  sleep,
  toUuid,
  utf8,
} from "@strongroom/runtime";
import {
  type AnswerMessage,
  CEREMONY_METHOD,
  CeremonyService,
  type CeremonyStep,
  type CollectorQuestion,
  createEphemeralKey,
  decodeCustodians,
  decodeRequest,
  decodeSealRecord,
  type EphemeralKey,
  encodeReply,
  type KeyServices,
  openSealed,
  type SealFilter,
  StateUnprovenError,
} from "@strongroom/seal";
import {
  CLUSTER_KEY,
  CUSTODIANS_KEY,
  KEYRING_KEY,
  limitMs,
  localRow,
  SEAL_RECORD_KEY,
  type TimeLimit,
  UnavailableError,
} from "@strongroom/storage";
import { hasForeignCa } from "../wiring/cluster-ca.ts";
import type { NodeDirectory } from "../wiring/node-directory.ts";
import { callServed } from "./call-served.ts";
import { encodeOwnReply, openOwnGiven } from "./operation-messages.ts";
import { RekeyHost } from "./rekey-host.ts";
import { foundRestoredCluster, type RestoredClusterParts } from "./restored-cluster.ts";
import { storedSealRecord } from "./stored-seal-record.ts";
import type { WorkerTurnover } from "./worker-turnover.ts";

export interface SealHostParts extends RuntimeParts, RestoredClusterParts {
  readonly cluster: ClusterClient;
  readonly identity: NodeIdentity;
  readonly nodes: NodeDirectory;
  readonly prover: StateProver;
  readonly keyServices: KeyServices;
  /** The reason why key services have not unsealed this node yet. */
  readonly problem: () => string | undefined;
  /** The identity was just certified, so the cluster port can be opened. */
  readonly onCertified: () => void;
  /** Removes the keys from all threads of this node. */
  readonly sealNode: () => Promise<void>;
  /** Records a step of a ceremony that this node collects the shares for. */
  readonly recordStep: (step: CeremonyStep) => void;
  /** While it is in progress, this worker and its successor take part in no ceremony. */
  readonly turnover: WorkerTurnover;
}

/** Methods that only the node's own workers can call. */
export const OWN_METHOD = {
  key: "own.seal-key",
  share: "own.seal-share",
  status: "own.seal-status",
  reset: "own.seal-reset",
  ask: "own.ceremony-ask",
  give: "own.ceremony-give",
} as const;

export const SHARE_CONTEXT: Uint8Array = utf8("strongroom share within its node v1");

/** Before it answers the last share, the collector calls each member twice, which may ask for an attestation. */
const CALL_LIMIT: TimeLimit = { leastMs: 5_000, roundTrips: 20 };
const PUBLISH_ATTEMPTS = 50;
/** Shorter than `CALL_LIMIT`. The leader must connect, find out that the log is empty, and send a snapshot. */
const RECORD_WAIT: TimeLimit = { leastMs: 4_000, roundTrips: 10 };
const PAUSE_MS = 20;

/** Sent between a node's own workers. */
export interface OwnCeremonyStatus {
  readonly sealed: boolean;
  readonly progress: number;
  readonly problem?: string | undefined;
  /** The reason why a share did not replace the seal. */
  readonly migration?: string | undefined;
}

class ForeignCallerError extends StrongroomError {
  readonly code = "permission_denied";
}

/** Has the code of a method that is not served, so that the caller repeats the call. */
class TurnoverError extends StrongroomError {
  readonly code = "unserved";

  constructor() {
    super("this node was just sealed and is replacing its workers; try again in a moment");
  }
}

export class SealHost {
  readonly #parts: SealHostParts;
  readonly #ceremonies: CeremonyService;
  readonly #rekey: RekeyHost;
  readonly #shareKey: EphemeralKey;
  #publishing: Promise<void> = Promise.resolve();

  constructor(parts: SealHostParts) {
    this.#parts = parts;
    this.#shareKey = createEphemeralKey(parts.entropy);
    this.#rekey = new RekeyHost(parts);
    this.#ceremonies = new CeremonyService(this.#ceremonyParts());
    this.#serve();
    parts.store.onLeader(() => this.#ceremonies.collectorChanged());
    parts.store.onInvalidation((event) => {
      const concerned = event.type === "all" || event.keys.some((key) => key.length === 1 && key[0] === KEYRING_KEY[0]);
      if (concerned && !parts.barrier.sealed) this.#refresh();
    });
  }

  /**
   * Call it when this worker starts; others may already be unsealed. Tells the replica whether there are keys. This
   * also corrects the replica after a sealing, if another worker's report of keys arrived last.
   */
  async announce(): Promise<void> {
    const { barrier, cluster, turnover } = this.#parts;
    if (!barrier.sealed) await this.#publishKeys();
    else if (turnover.number > 0) await cluster.keysWithdrawn();
  }

  /** Like `CeremonyService.renewSeal`. */
  renewSeal(isDue: SealFilter): Promise<void> {
    return this.#ceremonies.renewSeal(isDue);
  }

  close(): void {
    this.#ceremonies.close();
    this.#rekey.close();
  }

  #serve(): void {
    const { cluster, store } = this.#parts;
    cluster.serve(CEREMONY_METHOD, async (payload, caller) => {
      if (caller.nodeId === undefined) throw new ForeignCallerError("only members can take part in a ceremony");
      this.#assertSettled();
      return this.#ceremonies.handle(payload, caller.nodeId);
    });
    const own = (method: string, handler: (payload: Uint8Array) => Promise<Uint8Array>) =>
      cluster.serve(method, async (payload, caller) => {
        if (caller.nodeId !== store.nodeId) throw new ForeignCallerError("only the node's own workers can call this");
        return handler(payload);
      });
    own(OWN_METHOD.key, async () => this.#shareKey.publicKey);
    own(OWN_METHOD.status, async () => {
      const problem = this.#parts.problem();
      // Without a leader the progress is unknown, but not the problem.
      const status = await this.#ceremonies.status().catch((error: unknown) => {
        if (problem === undefined) throw error;
        return { sealed: true, progress: 0 };
      });
      return encodeStatus({ ...status, problem });
    });
    own(OWN_METHOD.reset, async (client) => encodeStatus(await this.#ceremonies.withdrawShares(fromUtf8(client))));
    own(OWN_METHOD.ask, async (request) =>
      encodeReply(await this.#ceremonies.ask(decodeRequest(request) as CollectorQuestion | AnswerMessage)),
    );
    own(OWN_METHOD.give, (payload) => this.#takeGiven(payload));
    own(OWN_METHOD.share, async (payload) => {
      this.#assertSettled();
      const { client, migrate, sealed } = decodeOwnShare(payload);
      const share = openSealed({ recipient: this.#shareKey, context: SHARE_CONTEXT, sealed });
      try {
        return encodeStatus(await this.#ceremonies.submitShare(share, client, migrate));
      } finally {
        share.fill(0);
      }
    });
  }

  /** Like the shares of an unsealing; new shares in the response are encrypted to the requesting worker's key. */
  async #takeGiven(payload: Uint8Array): Promise<Uint8Array> {
    const { phase, nonce, share, replyKey } = openOwnGiven(this.#shareKey, payload);
    try {
      return encodeOwnReply(await this.#ceremonies.give(phase, nonce, share), replyKey, this.#parts.entropy);
    } finally {
      share.fill(0);
    }
  }

  #assertSettled(): void {
    if (this.#parts.turnover.underWay) throw new TurnoverError();
  }

  #ceremonyParts(): ConstructorParameters<typeof CeremonyService>[0] {
    const { store, barrier, identity, nodes, clock, entropy } = this.#parts;
    return {
      ...this.#parts,
      nodeId: store.nodeId,
      bootCounter: store.incarnation,
      peers: {
        call: (to, method, payload, timeoutMs = limitMs(CALL_LIMIT, store.timings)) =>
          callServed(this.#parts, { to, method, payload, timeoutMs }),
      },
      collector: () => (store.leaderId === 0 ? undefined : store.leaderId),
      members: () => nodes.nodes,
      sealRecord: () => localRow(store, SEAL_RECORD_KEY)?.value,
      isOpen: () => !barrier.sealed,
      rootKey: () => barrier.rootKey(),
      onOpened: (rootKey) => this.open(rootKey),
      stageRootKey: (rootKey) => this.#rekey.stage(rootKey),
      commitRekey: (change) => this.#rekey.commit(change),
      createRootToken: () => generateRootToken({ store, barrier, clock, entropy }),
      custodianLabels: () => {
        const record = storedSealRecord(store);
        if (record === undefined) return [];
        return decodeCustodians(localRow(store, CUSTODIANS_KEY)?.value, record).map(({ label }) => label);
      },
      sign: (message) => identity.sign(message),
      keyWrap: createKeyWrap({ entropy }),
    };
  }

  /** The only node of a restored cluster creates a new CA; if that fails, the node is sealed again. */
  async #found(proven: ProvenState): Promise<void> {
    const { barrier, sealNode, logger } = this.#parts;
    try {
      await this.#publishKeys(proven);
      await foundRestoredCluster(this.#parts);
      await this.#publishKeys();
      assert(!hasForeignCa(barrier), "what was committed is in force here");
      logger.info("this cluster was restored from a snapshot and now has a new cluster CA");
    } catch (error) {
      await sealNode();
      throw error;
    }
  }

  /**
   * Unseals this node's barrier for all its threads, once its state is proven. The caller wipes `rootKey`. Throws
   * `StateUnprovenError`, and `StateWrongError` on a node that stops because of it.
   */
  async open(rootKey: Uint8Array): Promise<void> {
    const { cluster, barrier, prover, turnover } = this.#parts;
    // It began after the ceremony was checked.
    if (turnover.underWay) throw new StateUnprovenError();
    if (!barrier.sealed) return this.#publishKeys();
    // A node that has just joined may not have them yet.
    await this.#records();
    const held = await prover.hold();
    try {
      const { sealRecord, keyringRecord, clusterRecord } = await this.#records();
      const { barrierId } = decodeSealRecord(sealRecord);
      const { clusterId } = decodeClusterRecord(clusterRecord);
      const keys = { rootKey, barrierId, clusterId, keyringRecord };
      const proven = await this.#withKeys(keys, (authenticator) => prover.prove(held, authenticator));
      barrier.open({ ...keys, keyringRecord: (await this.#records()).keyringRecord });
      if (hasForeignCa(barrier)) await this.#found(proven);
      this.#certify(clusterId);
      await this.#publishKeys(proven);
    } finally {
      held.close();
      await cluster.endProof();
    }
  }

  /** Opens the keys for this thread only, while `use` runs: the node stays sealed. */
  async #withKeys<T>(
    keys: Parameters<Barrier["open"]>[0],
    use: (authenticator: SharedCommandAuthenticator) => Promise<T>,
  ): Promise<T> {
    const shared = SharedKeys.create();
    const barrier = new Barrier({}, { keys: shared, entropy: this.#parts.entropy, logger: silentLogger });
    try {
      barrier.open(keys);
      return await use(new SharedCommandAuthenticator(shared));
    } finally {
      barrier.seal();
    }
  }

  /** The rows that are needed for unsealing; a node that has just joined may not have them yet. */
  async #records(): Promise<{ sealRecord: Uint8Array; keyringRecord: Uint8Array; clusterRecord: Uint8Array }> {
    const { store, timers } = this.#parts;
    for (let leftMs = limitMs(RECORD_WAIT, store.timings); leftMs > 0; leftMs -= PAUSE_MS) {
      const sealRecord = localRow(store, SEAL_RECORD_KEY)?.value;
      const keyringRecord = localRow(store, KEYRING_KEY)?.value;
      const clusterRecord = localRow(store, CLUSTER_KEY)?.value;
      if (sealRecord !== undefined && keyringRecord !== undefined && clusterRecord !== undefined) {
        return { sealRecord, keyringRecord, clusterRecord };
      }
      await sleep(timers, PAUSE_MS);
    }
    throw new UnavailableError(
      "this node has joined the cluster but does not have its state yet; submit the key shares again in a moment",
    );
  }

  /** Certifies the first node of a cluster: once unsealed, it has the CA's key itself. */
  #certify(clusterId: Uint8Array): void {
    const { identity, barrier, store, self, entropy, logger } = this.#parts;
    if (identity.membership !== undefined) return;
    const ca = barrier.clusterCa();
    try {
      const id = toUuid(clusterId);
      const certificateDer = signNodeCertificate(
        { certificateDer: ca.certificateDer, privateKeyPkcs8: ca.privateKeyPkcs8.expose() },
        { clusterId: id, nodeId: store.nodeId, publicKeySpki: identity.publicKeySpki, entropy },
      );
      identity.adopt({
        clusterId: id,
        nodeId: store.nodeId,
        certificateDer,
        caCertificateDer: ca.certificateDer,
        ...self,
      });
      logger.info("this node has a cluster certificate", {
        clusterId: id,
        caFingerprint: caFingerprint(ca.certificateDer),
      });
    } finally {
      ca.privateKeyPkcs8.wipe();
    }
    this.#parts.onCertified();
  }

  /**
   * Tells the replica that it can verify MACs; repeats it with the newer keys if the keyring has changed meanwhile. If
   * the replica does not consider its state proven, the node stays sealed.
   */
  async #publishKeys(proven?: ProvenState): Promise<void> {
    const { store, cluster, barrier, timers } = this.#parts;
    for (let attempt = 1; !barrier.sealed; attempt++) {
      const row = localRow(store, KEYRING_KEY);
      if (row === undefined) return;
      await this.#refreshKeyring(row.value);
      try {
        await cluster.keysPublished(row.revision.index, proven);
        return;
      } catch (error) {
        if (error instanceof StrongroomError && error.code === "unproven") barrier.seal();
        const stale = error instanceof StrongroomError && error.code === "stale_keyring";
        if (!stale || attempt === PUBLISH_ATTEMPTS) throw error;
        await sleep(timers, PAUSE_MS);
      }
    }
  }

  /** A node that did not get the new root key gets it from the key services, if the cluster has any. */
  async #refreshKeyring(keyringRecord: Uint8Array): Promise<void> {
    const { store, barrier, keyServices, logger } = this.#parts;
    try {
      this.#rekey.refresh(keyringRecord);
    } catch (error) {
      const record = storedSealRecord(store);
      if (!(error instanceof IntegrityError) || record?.type !== "auto") throw error;
      try {
        const { unsealKey, rootKey } = await keyServices.open(record);
        unsealKey.wipe();
        barrier.refresh(keyringRecord, rootKey.expose());
        rootKey.wipe();
      } catch (cause) {
        logger.warn("the key services did not open the changed keyring", { cause: String(cause) });
        throw error;
      }
    }
  }

  #refresh(): void {
    this.#publishing = this.#publishing
      .then(() => this.#publishKeys())
      .catch((error: unknown) => this.#keyringLost(asError(error)));
  }

  /** With keys that the cluster no longer uses, a node could only serve old data. */
  async #keyringLost(error: Error): Promise<void> {
    const { logger, barrier, sealNode } = this.#parts;
    logger.error("the changed keyring could not be opened", { error });
    if (!(error instanceof IntegrityError) || barrier.sealed) return;
    logger.error("sealing this node: it missed a rekey of the cluster; unseal it with the new key shares");
    await sealNode().catch((cause: unknown) =>
      logger.error("this node could not be sealed", { error: asError(cause) }),
    );
  }
}

function encodeStatus({ sealed, progress, problem, migration }: OwnCeremonyStatus): Uint8Array {
  return utf8(JSON.stringify({ sealed, progress, problem, migration } satisfies OwnCeremonyStatus));
}

export function decodeStatus(bytes: Uint8Array): OwnCeremonyStatus {
  return JSON.parse(fromUtf8(bytes)) as OwnCeremonyStatus;
}

/** A share within the node: the client's address, and the share encrypted to the host's key. */
interface OwnShare {
  readonly client: string;
  readonly migrate: boolean;
  readonly sealed: Uint8Array;
}

export function encodeOwnShare({ client, migrate, sealed }: OwnShare): Uint8Array {
  return new ByteWriter()
    .bytes(utf8(client))
    .u8(migrate ? 1 : 0)
    .bytes(sealed)
    .finish();
}

export function decodeOwnShare(bytes: Uint8Array): OwnShare {
  const reader = new ByteReader(bytes);
  return { client: fromUtf8(reader.bytes()), migrate: reader.u8() === 1, sealed: reader.bytes() };
}
