/**
 * One replica as a synchronous step machine around Raft. Events go into an inbox. A turn processes all of them, in an
 * order that favours liveness (disk results, peers, one tick, workers), and returns the effects to perform. It has no
 * clock, no waiting and no I/O, so that a simulator can run whole replicas; `ReplicaShell` is the real world.
 */
import {
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type Message,
  NO_NODE,
  type NodeId,
  RawNode,
  toNodeId,
} from "@strongroom/raft";
import { assert, type LogFields } from "@strongroom/runtime";
import { KEY_KIND } from "@strongroom/storage";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { WorkerToReplica } from "../port/messages.ts";
import { packKeys } from "../port/packed.ts";
import type { ScrubResult } from "../scrub/scrub-pass.ts";
import { type Instant, LogClock } from "../state/log-clock.ts";
import type { ApplyResult } from "../state/types.ts";
import { isDriverMessage, type PeerMessage } from "../transport/message.ts";
import type { ReceivedGeneration } from "./applied-state.ts";
import { ClockWatch } from "./clock-watch.ts";
import { CommitNotices } from "./commit-notices.ts";
import { Control } from "./control.ts";
import { DiskGuard } from "./disk-guard.ts";
import type { Effect } from "./effects.ts";
import { Leadership } from "./leadership.ts";
import { LogTail } from "./log-tail.ts";
import { type ReplicaOptions, type ReplicaParts, raftConfig } from "./options.ts";
import { PeerOutbox } from "./peer-outbox.ts";
import { PeerRegistry } from "./peer-registry.ts";
import { Proposals } from "./proposals.ts";
import { ReadWitnesses } from "./read-witnesses.ts";
import { Reads } from "./reads.ts";
import { StateAgreement } from "./state-agreement.ts";
import { StorageDriver } from "./storage-driver.ts";
import { TimeKeeper } from "./time-keeper.ts";
import { believedAppend, isFromPeer, type VerificationRules } from "./verification.ts";
import { VerifiedEntries } from "./verified-entries.ts";
import { WorkerInput } from "./worker-input.ts";
import { WorkerRegistry } from "./worker-registry.ts";

/** A turn that does not finish is a bug. */
const MAX_ROUNDS = 10_000;
/** A follower sleeps for this much longer than a heartbeat takes. After that it counts each tick of silence. */
const LATE_HEARTBEAT_TICKS = 2;

export class Replica {
  readonly #options: ReplicaOptions;
  readonly #parts: ReplicaParts;
  readonly #raft: RawNode;
  readonly #storage: StorageDriver;
  readonly #proposals: Proposals;
  readonly #control: Control;
  readonly #agreement: StateAgreement;
  readonly #reads: Reads;
  readonly #workerInput: WorkerInput;
  readonly #clock: LogClock;
  readonly #time: TimeKeeper;
  readonly #clocks: ClockWatch;
  readonly #peers: PeerRegistry;
  readonly #disk: DiskGuard;
  readonly #leadership: Leadership;
  readonly #workers = new WorkerRegistry();
  readonly #rules: VerificationRules;
  readonly #verified = new VerifiedEntries();
  readonly #inbox: (() => void)[] = [];
  readonly #outbox = new PeerOutbox(
    new ReadWitnesses(() => this.#storage.state.confState),
    new CommitNotices({
      nowMs: () => this.#now.monotonicMs,
      isWatched: (peer) => this.#peers.statusOf(peer)?.watched !== false,
    }),
  );
  #effects: Effect[] = [];
  #now: Instant;
  #ticks = 0;
  #sleptTicks = 0;
  #tickDue = false;
  #statusDue = true;

  constructor(options: ReplicaOptions, parts: ReplicaParts, now: Instant) {
    const { timings, id } = options;
    this.#options = options;
    this.#parts = parts;
    this.#now = now;
    const { appliedIndex, appliedTerm, confState, logTimeMs } = parts.state;
    const written = { index: appliedIndex, term: appliedTerm, confState };
    const tail = new LogTail(parts.log, options.tailLimits, written);
    this.#raft = new RawNode(raftConfig(options, parts, tail));
    this.#storage = new StorageDriver(options, {
      raft: this.#raft,
      tail,
      state: parts.state,
      generation: parts.generation,
      written,
      gate: parts.gate,
      verified: this.#verified,
      emit: (effect) => this.#effects.push(effect),
      deliver: (responses) => this.#deliver(responses),
      onApplied: (result) => this.#reads.applied(result),
      onWritten: (result) => this.#batchWritten(result),
      onSwitched: (received) => this.#switched(received),
    });
    this.#clock = new LogClock({ self: id, voters: () => this.#storage.state.confState, logTimeMs }, now);
    this.#time = new TimeKeeper({ clock: this.#clock, workers: this.#workers });
    this.#clocks = new ClockWatch({ clock: this.#clock, log: this.#log.bind(this) });
    this.#peers = new PeerRegistry({ self: id, seeds: options.seeds, removed: parts.removed });
    this.#readMembers();
    this.#rules = {
      authenticator: parts.gate,
      unsignedAllowed: (command) => this.#storage.state.unsignedAllowed(command),
    };
    this.#disk = new DiskGuard({
      id,
      voters: () => this.#storage.state.confState.voters,
      isPeerLow: (peer) => this.#peers.statusOf(toNodeId(peer))?.diskLow === true,
    });
    this.#leadership = new Leadership(timings, {
      raft: this.#raft,
      isUp: (peer) => this.#peers.isUp(peer),
      isRemoved: () => this.#peers.isRemoved(id),
      isDamaged: () => this.#agreement.isUnfit,
      broadcast: (message) => this.#workers.broadcast(message),
      log: (level, text, fields) => this.#log(level, text, fields),
    });
    const shared = {
      id,
      raft: this.#raft,
      clock: this.#clock,
      storage: this.#storage,
      leadership: this.#leadership,
      workers: this.#workers,
      post: (to: NodeId, message: PeerMessage) => this.#outbox.post(to, message),
    };
    this.#proposals = new Proposals(timings, {
      ...shared,
      rules: this.#rules,
      refusesGrowth: () => this.#disk.refusesGrowth,
    });
    this.#reads = new Reads(timings, { ...shared, random: parts.random, state: () => this.#storage.state });
    this.#agreement = new StateAgreement(
      { patienceTicks: timings.electionTicks },
      {
        id,
        voters: () => this.#storage.state.confState.voters,
        refuseWrites: () => this.#proposals.refuseAll(),
        handOver: () => this.#control.handOver(this.#now.monotonicMs),
        emit: (effect) => this.#effects.push(effect),
        alarm: (text, fields) => this.#log("error", text, fields),
      },
    );
    this.#control = new Control({
      ...shared,
      options,
      peers: this.#peers,
      gate: parts.gate,
      disk: this.#disk,
      clocks: this.#clocks,
      reads: this.#reads,
      agreement: this.#agreement,
      emit: (effect) => this.#effects.push(effect),
    });
    this.#workerInput = new WorkerInput({
      ...shared,
      timings,
      proposals: this.#proposals,
      reads: this.#reads,
      control: this.#control,
      time: this.#time,
      onStatusChange: () => (this.#statusDue = true),
    });
    this.#agreement.passed(parts.state.milestones);
  }

  // Events. Each is queued for the next turn. They are processed in the order of their arrival, except that the tick
  // comes after peer messages: a heartbeat that has arrived must count before time does.

  attachWorker(worker: number, incarnation: number): void {
    this.#inbox.push(() => this.#workerInput.attach(worker, incarnation, this.#now));
  }

  detachWorker(worker: number): void {
    this.#inbox.push(() => this.#workerInput.detach(worker));
  }

  fromWorker(worker: number, messages: readonly WorkerToReplica[]): void {
    this.#inbox.push(() => {
      for (const message of messages) this.#workerInput.handle(worker, message, this.#now);
    });
  }

  receive(from: NodeId, senderWallMs: number, messages: readonly PeerMessage[]): void {
    this.#inbox.push(() => {
      if (this.#peers.isRemoved(from)) return;
      this.#clock.sample(from, senderWallMs, this.#now);
      this.#peers.heard(from, this.#now.monotonicMs);
      for (const message of messages) this.#fromPeer(from, senderWallMs, message);
    });
  }

  peerUp(id: NodeId): void {
    this.#inbox.push(() => {
      this.#peers.linkUp(id);
      this.#statusDue = true;
    });
  }

  peerDown(id: NodeId): void {
    this.#inbox.push(() => {
      this.#peers.linkDown(id);
      this.#raft.reportUnreachable(id);
    });
  }

  /** A member rejects this node's connection because the cluster removed this node. */
  toldRemoved(): void {
    this.#inbox.push(() => this.#leadership.toldRemoved());
  }

  /** A message to `id` was dropped before it was sent. */
  peerUnreachable(id: NodeId): void {
    this.#inbox.push(() => this.#raft.reportUnreachable(id));
  }

  synced(token: number): void {
    this.#inbox.push(() => this.#storage.synced(token));
  }

  written(token: number): void {
    this.#inbox.push(() => this.#storage.batchWritten(token));
  }

  flushed(token: number): void {
    this.#inbox.push(() => this.#storage.flushed(token));
  }

  snapshotReceived(received: ReceivedGeneration): void {
    this.#inbox.push(() => this.#storage.snapshotReceived(received));
  }

  /** Result of a check of this node's disk space. */
  diskLooked(isLow: boolean): void {
    this.#inbox.push(() => {
      this.#statusDue ||= isLow !== this.#disk.isLow;
      this.#disk.isLow = isLow;
    });
  }

  /** Result of reading this node's rows back from its disk. */
  scrubbed(result: ScrubResult): void {
    this.#inbox.push(() => {
      this.#agreement.scrubbed(result);
      this.#statusDue = true;
    });
  }

  snapshotSent(to: NodeId, ok: boolean): void {
    this.#inbox.push(() => this.#raft.reportSnapshot(to, ok));
  }

  /** One tick, however late it is. Missed ticks are not made up for. */
  tick(): void {
    this.#tickDue = true;
  }

  /** Reports ticks at which nothing was due. They come before the events of the next turn. */
  sleptFor(ticks: number): void {
    this.#sleptTicks += ticks;
  }

  /** Processes all events and returns the effects to perform. Throws only errors that must end the process. */
  turn(now: Instant): readonly Effect[] {
    this.#now = now;
    this.#effects = [];
    for (; this.#sleptTicks > 0; this.#sleptTicks--) this.#tick();
    // Events that are added meanwhile belong to the next turn.
    for (const event of this.#inbox.splice(0)) event();
    if (this.#tickDue) this.#tick();
    this.#tickDue = false;
    // Before the workers are notified of the leader: background work then starts, and needs the time.
    this.#time.tellIfDue(now);
    this.#work();
    if (this.#statusDue) this.#sendStatus();
    this.#maintain();
    this.#reads.publish(now.monotonicMs);
    return this.#drain();
  }

  /** The monotonic time at which a turn is due even without an event or a tick. Each turn may change it. */
  get deadlineMs(): number | undefined {
    const proposalsMs = this.#proposals.deadlineMs(this.#now.monotonicMs) ?? Number.POSITIVE_INFINITY;
    const deadlineMs = Math.min(proposalsMs, this.#reads.deadlineMs);
    return deadlineMs === Number.POSITIVE_INFINITY ? undefined : deadlineMs;
  }

  /** The number of ticks up to the first that needs a turn; at least 1. Each turn may change it. */
  get ticksUntilDue(): number {
    const sleep = this.#options.timings.heartbeatTicks + LATE_HEARTBEAT_TICKS - this.#leadership.silentTicks;
    return Math.min(this.#raft.ticksUntilDue, Math.max(1, sleep));
  }

  /** Ends the read lease of a replica that gets no more turns: its successor acknowledges entries without it. */
  stop(): void {
    this.#reads.holder.drop();
  }

  status(): ClusterStatus {
    return this.#control.status(this.#now);
  }

  /** Asks the most advanced follower to take over leadership, as before a stop. False if there is none to ask. */
  handOver(): boolean {
    return this.#control.handOver(this.#now.monotonicMs);
  }

  // Peers

  #fromPeer(from: NodeId, senderWallMs: number, message: PeerMessage): void {
    if (!isDriverMessage(message)) {
      if (isFromPeer(from, message)) this.#step(from, message);
      return;
    }
    this.#outbox.heard(from, message);
    switch (message.type) {
      case "propose":
      case "propose-membership":
        this.#proposals.fromPeer(from, senderWallMs, message, this.#now);
        return;
      case "proposal-dropped":
        this.#proposals.dropped(message);
        return;
      case "lease-request":
        this.#reads.fromPeer(from, message, this.#now.monotonicMs);
        return;
      case "node-status":
        this.#peers.status(from, message);
        this.#agreement.heard(from, { index: message.digestIndex, digest: message.digest });
        return;
    }
  }

  #step(from: NodeId, message: Message): void {
    const checks = message.type === "MsgApp" && this.#parts.gate.isOpen;
    const believed = checks ? believedAppend(message, this.#rules, this.#verified) : message;
    if (believed.type !== "forged") {
      this.#outbox.heard(from, believed);
      this.#raft.step(believed);
      this.#leadership.heard(from, believed.type);
      return;
    }
    const text = "an append contains a command that no node of this cluster signed; its sender was disconnected";
    this.#log("error", text, { from, index: believed.index });
    this.#effects.push({ type: "disconnect", peer: from });
  }

  #tick(): void {
    this.#ticks++;
    const { timings } = this.#options;
    this.#raft.tick();
    this.#outbox.tick();
    this.#leadership.tick(this.#reads.rounds.isWaiting);
    this.#proposals.tick(this.#now.monotonicMs, this.#leadership.contact === "ok");
    this.#reads.rounds.retryOld(this.#now.monotonicMs);
    this.#agreement.tick(this.#leadership.seen.state === "StateLeader");
    this.#control.watchDisk(this.#now.monotonicMs);
    if (this.#ticks % timings.statusTicks === 0) this.#statusDue = true;
    if (this.#ticks % timings.handoverTicks !== 0) return;
    this.#clocks.look(this.#now);
    this.#control.handOverIfUnfit(this.#now);
  }

  // Raft's work

  /** Runs everything until only outside input can make progress: a won election may release waiting proposals. */
  #work(): void {
    for (let rounds = 0; ; rounds++) {
      assert(rounds < MAX_ROUNDS, "a turn finishes");
      if (this.#leadership.notice(this.#now.wallMs)) this.#reads.roleChanged(this.#now.monotonicMs);
      const { lead, term } = this.#leadership.seen;
      const reachable = lead === this.#options.id || this.#peers.isUp(lead);
      this.#proposals.send(reachable ? lead : NO_NODE, term, this.#now.monotonicMs);
      this.#proposals.append(this.#storage.state, this.#now);
      this.#reads.advance(this.#now);
      if (!this.#settle()) break;
    }
  }

  /** One round of Raft, log and state machine. True if anything changed. */
  #settle(): boolean {
    let moved = false;
    while (this.#raft.hasReady()) {
      moved = true;
      const ready = this.#raft.ready();
      for (const state of ready.readStates) this.#reads.answer(state, this.#now.monotonicMs);
      for (const message of ready.messages) this.#dispatch(message);
    }
    return this.#storage.advance() || moved;
  }

  #dispatch(message: Message): void {
    if (message.to === LOCAL_APPEND_THREAD) {
      assert(message.type === "MsgStorageAppend", "the message is for the log");
      this.#reads.holder.appending(message);
      this.#storage.append(message);
    } else if (message.to === LOCAL_APPLY_THREAD) {
      assert(message.type === "MsgStorageApply", "the message is for the state machine");
      this.#storage.apply(message);
    } else if (message.type === "MsgSnap") {
      // A node with wrong rows must not send them to others.
      if (this.#agreement.isDoubted) this.snapshotSent(message.to, false);
      else this.#effects.push({ type: "send-snapshot", to: message.to, term: message.term });
    } else if (message.from === this.#options.id || message.type === "MsgTransferLeader") {
      // A former leader does not forward other nodes' read requests: they repeat them, and peers send their own.
      this.#outbox.post(message.to, message);
    }
  }

  #deliver(responses: readonly Message[]): void {
    for (const response of responses) {
      if (response.to === this.#options.id) this.#raft.step(response);
      else this.#outbox.post(response.to, response);
    }
  }

  /** The table has a batch, so workers can see it: they get the changed keys before the verdicts. */
  #batchWritten(result: ApplyResult): void {
    this.#clock.applied(result.logTimeMs);
    for (const { change, accepted } of result.membership) if (accepted) this.#peers.applied(change);
    this.#agreement.passed(result.milestones);
    this.#statusDue ||= result.milestones.length > 0;
    const concernsNodes = (key: Uint8Array) => key[0] === KEY_KIND.node || key[0] === KEY_KIND.removedNode;
    if (result.membership.length > 0 || result.changedKeys.some(concernsNodes)) this.#readMembers();
    this.#workers.broadcast({ type: "applied", index: result.appliedIndex, keys: packKeys(result.changedKeys) });
    this.#proposals.applied(result.verdicts);
  }

  #readMembers(): void {
    const { state } = this.#storage;
    this.#peers.refresh(state.confState, (key) => state.get(key));
  }

  #switched({ state, generation, removed, metadata }: ReceivedGeneration): void {
    this.#clock.applied(state.logTimeMs);
    for (const id of removed) this.#peers.remove(id);
    this.#readMembers();
    this.#reads.stateReplaced();
    const { index } = metadata;
    this.#workers.broadcast({ type: "generation", generation, index });
    this.#proposals.lookUp(state);
    this.#log("info", "a snapshot has replaced the state", { index, generation });
  }

  // Upkeep

  #sendStatus(): void {
    this.#statusDue = false;
    this.#storage.trimShared(this.#peers.appliedByOthers());
    const status = this.#control.report();
    for (const id of this.#peers.up()) this.#outbox.post(id, status);
  }

  #maintain(): void {
    this.#storage.maintain(this.#disk.isLow);
    const announcement = this.#peers.announcement(this.#storage.state.confState, this.#leadership.isRetired);
    if (announcement !== undefined) this.#effects.push(announcement);
  }

  #log(level: "info" | "warn" | "error", text: string, fields: LogFields): void {
    this.#effects.push({ type: "log", level, text, fields });
  }

  /** Messages first: a leader's entries travel while its own disk writes them. */
  #drain(): readonly Effect[] {
    this.#workers.drain(this.#effects);
    return [...this.#outbox.drain(), ...this.#effects];
  }
}
