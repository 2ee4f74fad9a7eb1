/**
 * The other nodes: members, addresses and last contact. Members come from the configuration. A node's address is the
 * one that it last announced, since it may have moved; otherwise the one in its replicated row; otherwise the one from
 * the join. Raft, not this class, tracks who votes.
 */
import type { ConfChangeV2, ConfState, NodeId, Status } from "@strongroom/raft";
import { decodeRow } from "@strongroom/storage";
import type { ClusterMember } from "../port/cluster-status.ts";
import { decodeNodeRecord, demotedNodeKey, type NodeRecord, nodeKey } from "../state/node-record.ts";
import { isReachableAddress } from "../transport/address.ts";
import type { NodeStatusMessage } from "../transport/message.ts";
import type { Peer } from "../transport/transport.ts";
import type { Effect } from "./effects.ts";

export interface PeerRegistryOptions {
  readonly self: NodeId;
  /** Addresses from the join. */
  readonly seeds: readonly Peer[];
  readonly removed: readonly NodeId[];
}

/** A peer that was silent for this long is offline. */
const ONLINE_MS = 2_000;
/** Limit for remembered callers that are in no row and no seed; each has proven a certificate of this cluster. */
const MAX_LEARNED = 64;

export class PeerRegistry {
  readonly #self: NodeId;
  readonly #seeds: ReadonlyMap<NodeId, string>;
  readonly #learned = new Set<NodeId>();
  #records = new Map<NodeId, NodeRecord>();
  /** Removed nodes, and those that will be removed when a joint configuration is left. */
  readonly #removed: Set<NodeId>;
  #members: ReadonlySet<NodeId> = new Set();
  #nonVoters: ReadonlySet<NodeId> = new Set();
  readonly #up = new Set<NodeId>();
  readonly #heardAtMs = new Map<NodeId, number>();
  readonly #statuses = new Map<NodeId, NodeStatusMessage>();
  #changed = true;
  #wasRetired = false;
  /** The first check: silence counts from then on. */
  #sinceMs: number | undefined;

  constructor(options: PeerRegistryOptions) {
    this.#self = options.self;
    this.#seeds = new Map(options.seeds.map((peer) => [peer.id, peer.address]));
    this.#removed = new Set(options.removed);
  }

  /** Reads the members' rows again. */
  refresh(conf: ConfState, get: (key: Uint8Array) => Uint8Array | undefined): void {
    const records = new Map<NodeId, NodeRecord>();
    for (const id of members(conf)) {
      const bytes = get(nodeKey(id));
      const record = bytes === undefined ? undefined : decodeNodeRecord(decodeRow(bytes).value);
      if (record !== undefined) records.set(id, record);
    }
    this.#records = records;
    this.#nonVoters = new Set(conf.learners.filter((id) => get(demotedNodeKey(id)) !== undefined));
    this.#members = new Set(members(conf));
    this.#changed = true;
  }

  remove(id: NodeId): void {
    this.#removed.add(id);
    this.#learned.delete(id);
    this.#statuses.delete(id);
    this.#changed = true;
  }

  /** Removes the nodes that an accepted change removes. */
  applied({ changes }: ConfChangeV2): void {
    for (const { type, nodeId } of changes) if (type === "ConfChangeRemoveNode") this.remove(nodeId);
  }

  /** True if the node was removed and is not needed any more: it must still vote for leaving a joint configuration. */
  isRemoved(id: NodeId): boolean {
    return this.#removed.has(id) && !this.#members.has(id);
  }

  linkUp(id: NodeId): void {
    this.#up.add(id);
  }

  linkDown(id: NodeId): void {
    this.#up.delete(id);
  }

  isUp(id: NodeId): boolean {
    return this.#up.has(id);
  }

  /** Peers that messages can be sent to now, ascending. */
  up(): readonly NodeId[] {
    return [...this.#up].sort((a, b) => a - b);
  }

  /**
   * A frame from `id` arrived. Counts as contact only while `id` can also be reached: connections can work one way
   * only.
   */
  heard(id: NodeId, nowMs: number): void {
    if (this.#up.has(id)) this.#heardAtMs.set(id, nowMs);
  }

  status(id: NodeId, status: NodeStatusMessage): void {
    const before = this.#addressOf(id);
    this.#statuses.set(id, status);
    const address = this.#addressOf(id);
    if (address === before) return;
    if (before === undefined && this.#learned.size < MAX_LEARNED) this.#learned.add(id);
    this.#changed = true;
  }

  statusOf(id: NodeId): NodeStatusMessage | undefined {
    return this.#statuses.get(id);
  }

  /** The highest index that all other members have reported as applied; infinity if there are none. */
  appliedByOthers(): number {
    const others = [...this.#members].filter((id) => id !== this.#self);
    return Math.min(...others.map((id) => this.#statuses.get(id)?.appliedIndex ?? 0));
  }

  /** The transport's new peer list, if it may have changed since the last call. A retired node has no peers. */
  announcement(conf: ConfState, isRetired = false): Effect | undefined {
    if (!this.#changed && isRetired === this.#wasRetired) return undefined;
    this.#changed = false;
    this.#wasRetired = isRetired;
    const ids = new Set<NodeId>(isRetired ? [] : [...members(conf), ...this.#seeds.keys(), ...this.#learned]);
    const peers: Peer[] = [];
    for (const id of [...ids].sort((a, b) => a - b)) {
      const address = this.#addressOf(id);
      if (id !== this.#self && address !== undefined && !this.isRemoved(id)) peers.push({ id, address });
    }
    const removed = [...this.#removed].filter((id) => this.isRemoved(id)).sort((a, b) => a - b);
    return { type: "set-peers", peers, removed };
  }

  isOnline(id: NodeId, nowMs: number): boolean {
    return id === this.#self || nowMs - (this.#heardAtMs.get(id) ?? Number.NEGATIVE_INFINITY) <= ONLINE_MS;
  }

  /** The members for operators, by id. `self` is this node's own status. */
  members(status: Status, nowMs: number, self: NodeStatusMessage): readonly ClusterMember[] {
    this.#sinceMs ??= nowMs;
    const sinceMs = this.#sinceMs;
    const voters = new Set([...status.conf.voters, ...status.conf.votersOutgoing]);
    const all = members(status.conf).map((nodeId): ClusterMember => {
      const record = this.#records.get(nodeId);
      const progress = status.progress.get(nodeId);
      const reported = nodeId === this.#self ? self : this.#statuses.get(nodeId);
      return {
        nodeId,
        name: record?.name ?? "",
        voter: voters.has(nodeId),
        ...(this.#nonVoters.has(nodeId) ? { permanentNonVoter: true } : {}),
        clusterAddress: this.#addressOf(nodeId) ?? "",
        apiAddress: record?.apiAddress ?? "",
        grpcAddress: record?.grpcAddress ?? "",
        ...(progress === undefined ? {} : { match: progress.match }),
        leader: nodeId === status.lead,
        online: this.isOnline(nodeId, nowMs),
        lastContactMs: nodeId === this.#self ? 0 : nowMs - (this.#heardAtMs.get(nodeId) ?? sinceMs),
        ...(reported === undefined ? {} : { sealed: reported.sealed, supportedVersion: reported.supportedVersion }),
        diskLow: reported?.diskLow === true,
      };
    });
    // IDs are random, so their order means nothing to an operator.
    return all.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  }

  #addressOf(id: NodeId): string | undefined {
    const announced = this.#statuses.get(id)?.clusterAddress;
    if (announced !== undefined && isReachableAddress(announced)) return announced;
    return this.#records.get(id)?.clusterAddress ?? this.#seeds.get(id);
  }
}

/** All members of the configuration, ascending. */
function members(conf: ConfState): readonly NodeId[] {
  const ids = new Set([...conf.voters, ...conf.votersOutgoing, ...conf.learners, ...conf.learnersNext]);
  return [...ids].sort((a, b) => a - b);
}
