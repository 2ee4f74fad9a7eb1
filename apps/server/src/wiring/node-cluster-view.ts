/** Implements core's view of the cluster. */
import type { Barrier } from "@strongroom/barrier";
import {
  archiveSnapshot,
  type ClusterClient,
  caFingerprint,
  encodeJoinToken,
  encodeJoinTokenRow,
  imageSource,
  isTableDamage,
  joinTokenKey,
  type MembershipManager,
  newJoinToken,
  SnapshotSource,
  type WorkerStore,
} from "@strongroom/cluster";
import type { ClusterSummary, ClusterView, JoinTokenOptions } from "@strongroom/core";
import { toNodeId } from "@strongroom/raft";
import { type Clock, concatBytes, type Entropy, SecretBytes, StrongroomError, toHex, utf8 } from "@strongroom/runtime";
import { JoinVoucher, type KeyServices } from "@strongroom/seal";
import { runTransaction, type Transaction, UnavailableError } from "@strongroom/storage";
import { hasForeignCa } from "./cluster-ca.ts";

export interface NodeClusterViewParts {
  readonly store: WorkerStore;
  readonly cluster: ClusterClient;
  readonly barrier: Barrier;
  readonly manager: MembershipManager;
  readonly keyServices: KeyServices;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

const VOUCHED_TOKEN_TTL_SECONDS = 600;
const VOUCHED_TOKEN_TIMEOUT_MS = 10_000;

class UnknownNodeError extends StrongroomError {
  readonly code = "unknown_node";

  constructor(serverId: string) {
    super(`no member has the id or the name ${JSON.stringify(serverId)}; see \`operator raft list-peers\``);
  }
}

export class NodeClusterView implements ClusterView {
  readonly #parts: NodeClusterViewParts;
  readonly joinVoucher: JoinVoucher;

  constructor(parts: NodeClusterViewParts) {
    this.#parts = parts;
    this.joinVoucher = new JoinVoucher({
      ...parts,
      deriveSecret: (label) => parts.barrier.hashTokenId(label),
      createJoinToken: (nodeName) => this.#vouchedToken(nodeName),
      logTimeMs: () => parts.store.logTimeMs(),
    });
  }

  async leaderStatus(): Promise<ClusterSummary> {
    return this.#parts.cluster.leaderStatus();
  }

  async status(): Promise<ClusterSummary> {
    const { leadsSinceMs, ...status } = await this.#parts.cluster.status();
    return leadsSinceMs === undefined ? status : { ...status, leadingSinceMs: leadsSinceMs };
  }

  damageMet(): void {
    this.#parts.cluster.damageMet();
  }

  async digest(): Promise<{ readonly index: number; readonly sha256: string }> {
    const { index, sha256 } = await this.#parts.cluster.digest();
    return { index, sha256: toHex(sha256) };
  }

  async snapshot(deadlineMs: number): Promise<AsyncIterable<Uint8Array>> {
    const { store, barrier } = this.#parts;
    const signer = barrier.snapshotSigner();
    const failed = (error: unknown): never => {
      if (isTableDamage(error)) this.damageMet();
      throw error;
    };
    const proven = await store.linearizableSnapshot({ deadlineMs });
    const { appliedIndex } = proven;
    proven.release();
    const image = await imageSource(store.image("latest"), appliedIndex).catch(failed);
    const source = new SnapshotSource(image ?? (await store.stateAt(appliedIndex, { deadlineMs })), {
      clusterId: barrier.clusterId,
      nodeId: toNodeId(store.nodeId),
      signer,
    });
    const stream = archiveSnapshot(source);
    const end = async (): ReturnType<typeof stream.return> => {
      const ended = await stream.return();
      // The stream closes the table's snapshot itself, unless it was never started.
      source.close();
      return ended;
    };
    return { [Symbol.asyncIterator]: () => ({ next: () => stream.next().catch(failed), return: end }) };
  }

  async createJoinToken(
    options: JoinTokenOptions,
  ): Promise<{ readonly token: SecretBytes; readonly expiresAtMs: number }> {
    const { store, cluster, barrier, entropy } = this.#parts;
    // The token would have the old cluster's CA, and no address.
    if (hasForeignCa(barrier)) throw new UnavailableError("the restored cluster is still being set up; try again");
    const { members } = await cluster.status();
    const ca = barrier.clusterCa();
    ca.privateKeyPkcs8.wipe();
    const online = members.filter((member) => member.online).map(({ clusterAddress }) => clusterAddress);
    const nowMs = store.logTimeMs();
    const made = newJoinToken(
      {
        addresses: online,
        caFingerprint: caFingerprint(ca.certificateDer),
        nowMs,
        name: options.nodeName,
        cidr: options.cidr,
        open: options.open,
      },
      entropy,
    );
    const expiresAtMs = Math.min(made.row.expiresAtMs, nowMs + options.ttlSeconds * 1000);
    const secret = concatBytes([made.token.id, made.token.secret]);
    const key = joinTokenKey(barrier.hashTokenId(secret));
    secret.fill(0);
    const write = (tx: Transaction): void => {
      tx.put(key, 0, encodeJoinTokenRow({ ...made.row, expiresAtMs }));
      options.alongside?.(tx, { key, expiresAtMs });
    };
    await runTransaction(store, write, { mode: "write", deadlineMs: options.deadlineMs });
    const token = new SecretBytes(utf8(encodeJoinToken(made.token)));
    made.token.secret.fill(0);
    return { token, expiresAtMs };
  }

  async #vouchedToken(nodeName: string): Promise<SecretBytes> {
    const deadlineMs = this.#parts.clock.monotonicMs() + VOUCHED_TOKEN_TIMEOUT_MS;
    const options = { ttlSeconds: VOUCHED_TOKEN_TTL_SECONDS, nodeName, open: false, deadlineMs };
    return (await this.createJoinToken(options)).token;
  }

  async removePeer(serverId: string, deadlineMs: number): Promise<void> {
    await this.#parts.manager.removePeer(await this.#memberId(serverId), { deadlineMs });
  }

  async promote(serverId: string, deadlineMs: number): Promise<void> {
    await this.#parts.manager.promote(await this.#memberId(serverId), { deadlineMs });
  }

  async demote(serverId: string, deadlineMs: number): Promise<void> {
    await this.#parts.manager.demote(await this.#memberId(serverId), { deadlineMs });
  }

  async transferLeadership(serverId: string | undefined): Promise<void> {
    const target = serverId === undefined ? undefined : await this.#memberId(serverId);
    await this.#parts.manager.transferLeadership(target);
  }

  async stepDown(deadlineMs: number): Promise<void> {
    const { cluster, store, clock } = this.#parts;
    if (!store.isLeaderNode()) return;
    await cluster.transferLeadership(0, { timeoutMs: Math.max(0, deadlineMs - clock.monotonicMs()) });
  }

  async #memberId(serverId: string): Promise<number> {
    const { members } = await this.#parts.cluster.status();
    const member = members.find(({ nodeId, name }) => String(nodeId) === serverId || name === serverId);
    if (member === undefined) throw new UnknownNodeError(serverId);
    return member.nodeId;
  }
}
