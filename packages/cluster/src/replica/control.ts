/** Workers' requests to the replica itself: status, leadership transfer, the state of the keys. */
import { type NodeId, type RawNode, toNodeId } from "@strongroom/raft";
import { decodeRow, KEYRING_KEY } from "@strongroom/storage";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { ControlReply, ControlRequest } from "../port/messages.ts";
import { packEntries } from "../port/packed.ts";
import type { Instant, LogClock } from "../state/log-clock.ts";
import { ORIGIN_KEY } from "../state/origin.ts";
import type { NodeStatusMessage } from "../transport/message.ts";
import type { AppliedState } from "./applied-state.ts";
import type { AuthenticatorGate } from "./authenticator-gate.ts";
import type { ClockWatch } from "./clock-watch.ts";
import { milestoneDigest } from "./digest-watch.ts";
import type { DiskGuard } from "./disk-guard.ts";
import type { Effect } from "./effects.ts";
import type { Leadership } from "./leadership.ts";
import type { ReplicaOptions } from "./options.ts";
import type { PeerRegistry } from "./peer-registry.ts";
import type { Reads } from "./reads.ts";
import type { StateAgreement } from "./state-agreement.ts";
import type { StorageDriver } from "./storage-driver.ts";
import { successor, successorNow } from "./succession.ts";

export interface ControlParts {
  readonly options: Pick<
    ReplicaOptions,
    "id" | "clusterId" | "clusterAddress" | "roundTripMsTo" | "supportedVersion" | "timings"
  >;
  readonly raft: RawNode;
  readonly peers: PeerRegistry;
  readonly gate: AuthenticatorGate;
  readonly disk: DiskGuard;
  readonly clock: LogClock;
  readonly clocks: ClockWatch;
  readonly storage: StorageDriver;
  readonly leadership: Leadership;
  readonly reads: Reads;
  readonly agreement: StateAgreement;
  readonly emit: (effect: Effect) => void;
}

type AuthenticatorRequest = Extract<ControlRequest, { type: "authenticator" }>;

const STATE_NAMES = {
  StateLeader: "leader",
  StateFollower: "follower",
  StateCandidate: "candidate",
  StatePreCandidate: "pre-candidate",
} as const;

const HAND_OVER_TEXTS = {
  damaged: "this leader's data is damaged; transferring leadership to another voter",
  sealed: "this leader is sealed; transferring leadership to an unsealed voter",
  disk: "this leader's disk is nearly full; transferring leadership to a voter with free space",
  clock: "this leader's clock is wrong; transferring leadership to a voter with a correct clock",
} as const;

export class Control {
  readonly #parts: ControlParts;
  /** The wall time at which `status` first saw each present fault. The metrics call it all the time. */
  #faultsSinceMs = new Map<string, number>();
  /** The worker that paused applying while it proves the state. */
  #prover: number | undefined;
  /** The workers whose clients wait for the writes of other nodes. */
  readonly #watching = new Set<number>();
  #isReportedWatched = false;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  answer(worker: number, request: ControlRequest, now: Instant): ControlReply {
    const { state } = this.#parts.storage;
    switch (request.type) {
      case "status":
        return { ok: true, status: this.status(now) };
      case "transfer-leadership":
        return this.#transfer(request.to, now.monotonicMs);
      case "digest": {
        const milestone = state.milestone();
        return { ok: true, digest: { index: milestone.index, sha256: milestoneDigest(milestone) } };
      }
      case "milestone": {
        const milestone = this.#parts.agreement.agreed;
        return { ok: true, ...(milestone === undefined ? {} : { milestone }) };
      }
      case "committed": {
        const { archive } = this.#parts.storage;
        const applied = { index: state.appliedIndex, chain: state.chain, logTimeMs: state.logTimeMs };
        const packed = packEntries(archive.read({ index: request.afterIndex, upTo: applied.index }, request.maxBytes));
        return { ok: true, committed: { keptAfter: archive.keptAfter, applied, packed } };
      }
      case "keep-committed":
        this.#parts.storage.archive.keepAfter(request.afterIndex);
        return { ok: true };
      case "quarantine":
        this.#parts.emit({ type: "quarantine", index: state.appliedIndex, reason: request.reason });
        return { ok: true };
      case "authenticator":
        return this.#authenticator(worker, request, state);
    }
  }

  /** Notes whether a worker has watches. Returns true if the peers do not know yet that this node has one. */
  watching(worker: number, isWatching: boolean): boolean {
    if (isWatching) this.#watching.add(worker);
    else this.#watching.delete(worker);
    return isWatching && !this.#isReportedWatched;
  }

  /** Ends what the worker had requested. */
  workerGone(worker: number): void {
    this.#watching.delete(worker);
    if (this.#prover === worker) this.#endProof();
  }

  status(now: Instant): ClusterStatus {
    const { options, raft, peers, disk, clock, leadership, storage } = this.#parts;
    const { id } = options;
    const { leaderId, contact, tenure } = leadership;
    const clusterId = options.clusterId();
    const status = raft.status();
    const before = this.#faultsSinceMs;
    this.#faultsSinceMs = new Map();
    const startOf = (fault: string): number => {
      const sinceMs = before.get(fault) ?? now.wallMs;
      this.#faultsSinceMs.set(fault, sinceMs);
      return sinceMs;
    };
    const offsetMs = this.#parts.clocks.isWrong(id, now) ? clock.offsetMs(id, now) : undefined;
    return {
      nodeId: id,
      ...(clusterId === undefined ? {} : { clusterId }),
      leaderId,
      contact,
      ...(contact === "ok" ? {} : { contactSinceMs: startOf(contact) }),
      ...(offsetMs === undefined ? {} : { wrongClock: { offsetMs, sinceMs: startOf("clock") } }),
      ...(this.#parts.clocks.isLogAhead && { logAhead: { ...clock.lead(now), sinceMs: startOf("log time") } }),
      ...tenure,
      term: status.term,
      state: STATE_NAMES[status.state],
      commitIndex: status.commit,
      appliedIndex: storage.written.index,
      logTimeMs: clock.nowMs(now),
      logTimeAheadMs: clock.aheadMs(now),
      clusterVersion: storage.state.clusterVersion,
      dataDamaged: this.#parts.agreement.isDoubted,
      diskLow: disk.isLow,
      refusesGrowth: disk.refusesGrowth,
      readLeases: this.#parts.reads.status(),
      members: peers
        .members({ ...status, lead: toNodeId(leaderId) }, now.monotonicMs, this.#nodeStatus())
        .map((known) => {
          const { nodeId } = known;
          const clockOffsetMs = clock.offsetMs(nodeId, now);
          const roundTripMs = options.roundTripMsTo?.(toNodeId(nodeId));
          const isTooDistant = roundTripMs !== undefined && roundTripMs > options.timings.roundTripMs;
          return {
            ...known,
            ...(known.sealed ? { sealedSinceMs: startOf(`sealed ${nodeId}`) } : {}),
            ...(clockOffsetMs === undefined ? {} : { clockOffsetMs }),
            ...(roundTripMs === undefined ? {} : { roundTripMs }),
            ...(isTooDistant ? { tooDistantSinceMs: startOf(`distant ${nodeId}`) } : {}),
          };
        }),
    };
  }

  /** This node's status, for a report that is sent to its peers now. */
  report(): NodeStatusMessage {
    const status = this.#nodeStatus();
    this.#isReportedWatched = status.watched;
    return status;
  }

  #nodeStatus(): NodeStatusMessage {
    const { options, gate, storage } = this.#parts;
    const { newest } = this.#parts.agreement;
    return {
      type: "node-status",
      clusterAddress: options.clusterAddress,
      sealed: !gate.isOpen,
      diskLow: this.#parts.disk.isLow,
      watched: this.#watching.size > 0,
      appliedIndex: storage.written.index,
      supportedVersion: options.supportedVersion,
      digestIndex: newest.index,
      digest: newest.digest,
    };
  }

  /** Asks the most advanced voter to take over leadership. False if there is none or this node does not lead. */
  handOver(nowMs: number): boolean {
    return this.#transfer(0, nowMs).ok;
  }

  /**
   * Called once a second. Transfers leadership if this node leads while it is sealed, its data is damaged, its disk is
   * low or its clock is wrong. The successor must be unsealed, online and have everything committed; for the last two
   * reasons its disk must also have room, and for the last one its clock must be right. Without such a voter this node
   * keeps leading.
   */
  handOverIfUnfit(now: Instant): void {
    const { options, raft, peers, gate, disk, clock, clocks, emit } = this.#parts;
    const isClockWrong = clocks.isWrong(options.id, now);
    const reason = !gate.isOpen
      ? "sealed"
      : this.#parts.agreement.isUnfit
        ? "damaged"
        : disk.isLow
          ? "disk"
          : isClockWrong
            ? "clock"
            : undefined;
    if (reason === undefined || raft.basicStatus().state !== "StateLeader") return;
    const status = raft.status();
    const suits = (id: NodeId) => {
      const status = peers.statusOf(id);
      if (status?.sealed !== false || !peers.isOnline(id, now.monotonicMs)) return false;
      if (reason === "sealed" || reason === "damaged") return true;
      return !status.diskLow && (reason === "disk" || !clock.isNodeWrong(id, now));
    };
    const to = successor(status, suits);
    const match = to === undefined ? undefined : status.progress.get(to)?.match;
    if (to === undefined || match === undefined || match < status.commit) return;
    raft.transferLeadership(to);
    emit({ type: "log", level: "info", text: HAND_OVER_TEXTS[reason], fields: { to } });
  }

  /** Called once a tick: a leader whose disk has not responded for an election timeout steps down. */
  watchDisk(nowMs: number): void {
    const { options, raft, storage, emit } = this.#parts;
    storage.tick();
    if (storage.silentTicks !== options.timings.electionTicks || raft.basicStatus().state !== "StateLeader") return;
    const text = "this leader's disk does not respond; transferring leadership if another voter can take over";
    emit({ type: "log", level: "warn", text, fields: {} });
    this.handOver(nowMs);
  }

  #transfer(to: number, nowMs: number): ControlReply {
    const { raft, peers } = this.#parts;
    const status = raft.status();
    if (status.lead === 0) {
      return {
        ok: false,
        code: "unavailable",
        message: "there is no leader at the moment; try again after the election",
      };
    }
    const target =
      to === 0 ? successorNow(status, (id) => peers.isOnline(id, nowMs)) : status.conf.voters.find((id) => id === to);
    if (target === undefined) {
      const message =
        to !== 0
          ? "leadership can only be transferred to a voter; see the list of peers"
          : status.lead === status.id
            ? "no other voter can take over leadership"
            : "only the leader can choose a successor; name one, or send the request to the leader";
      return { ok: false, code: "bad_target", message };
    }
    raft.transferLeadership(target);
    return { ok: true };
  }

  #authenticator(worker: number, request: AuthenticatorRequest, state: AppliedState): ControlReply {
    switch (request.state) {
      case "proving":
        this.#prover = worker;
        return { ok: true, index: this.#parts.storage.applies.hold(request.upTo) };
      case "unproven":
        this.#endProof();
        return { ok: true };
      case "open":
        return this.#open(request, state);
      case "sealed":
        this.#parts.gate.close();
        this.#endProof();
        this.#parts.storage.applies.resume(Number.POSITIVE_INFINITY);
        return { ok: true };
    }
  }

  #open(request: Extract<AuthenticatorRequest, { state: "open" }>, state: AppliedState): ControlReply {
    const { keyringIndex, provenIndex, origin } = request;
    const { gate, storage, emit } = this.#parts;
    const bytes = state.get(KEYRING_KEY);
    const newest = bytes === undefined ? 0 : decodeRow(bytes).revision.index;
    if (keyringIndex < newest) {
      return {
        ok: false,
        code: "stale_keyring",
        message: "the keyring has changed meanwhile; the newer one must be opened",
      };
    }
    // An unsealed node verified everything that it applied; a sealed node only what was proven.
    if (!gate.isOpen && (state.appliedIndex > provenIndex || storage.isInstalling)) {
      return { ok: false, code: "unproven", message: "the state changed while it was being proven; try again" };
    }
    gate.open();
    if (origin !== undefined) emit({ type: "write-local", op: { type: "put", key: ORIGIN_KEY, value: origin } });
    this.#endProof();
    storage.applies.resume(keyringIndex);
    return { ok: true };
  }

  #endProof(): void {
    this.#prover = undefined;
    this.#parts.storage.applies.release();
  }
}
