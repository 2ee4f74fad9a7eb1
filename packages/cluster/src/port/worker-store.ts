/**
 * The replicated store of one request worker. Reads use the shared table directly; writes and read indices go through
 * the port to the replica. `SnapshotShelf` decides what can be read, `PendingCommits` ensures exactly-once, and
 * `ProposalTracker` on the replica's side follows each proposal.
 */

import type { ConfChangeV2 } from "@strongroom/raft";
import { type Clock, copyBytes, type RuntimeParts, type Timers } from "@strongroom/runtime";
import {
  attachMac,
  type ClusterTimings,
  type CommandDraft,
  commandMacInput,
  encodeCommand,
  type Invalidation,
  type LeasedState,
  OutcomeUnknownError,
  type ReplicatedStore,
  type SnapshotReader,
  type Table,
  type TableImage,
  type TableSnapshot,
  UnavailableError,
  type Verdict,
  type WaitOptions,
} from "@strongroom/storage";
import type { CommandSigner } from "../state/authenticator.ts";
import { REGISTRATION_SEQUENCE, registrationMutation } from "../state/registration.ts";
import type { LeaderContact } from "./cluster-status.ts";
import { noLeader, noRoom, notCommitted, timeUnknown, unknownOutcome } from "./commit-errors.ts";
import { type LimitedWait, limitWait } from "./limited-wait.ts";
import type { ReplicaToWorker } from "./messages.ts";
import { type Outgoing, proposeMessage } from "./outgoing.ts";
import { unpackKeys } from "./packed.ts";
import { passFloor } from "./pass-floor.ts";
import { PendingCommits } from "./pending-commits.ts";
import { SharedReadLease } from "./shared-read-lease.ts";
import { SnapshotShelf } from "./snapshot-shelf.ts";
import { VersionFloor } from "./version-floor.ts";
import type { WorkerPort } from "./worker-port.ts";
import { WorkerReads } from "./worker-reads.ts";
import { WorkerRegistration } from "./worker-registration.ts";
import { WorkerTime } from "./worker-time.ts";

export interface WorkerStoreParts extends RuntimeParts {
  readonly port: WorkerPort;
  readonly signer: CommandSigner;
  /** Opens the table of a generation in this thread. */
  readonly openTable: (generation: string) => Promise<Table>;
  /** The state could not be opened after a snapshot was installed: this worker cannot serve any more. */
  readonly onFatal: (error: Error) => void;
}

type Attached = Extract<ReplicaToWorker, { type: "attached" }>;

/** How long a commit waits for the replica's answer after its deadline, before it reports an unknown outcome. */
const GRACE_MS = 500;

export class WorkerStore implements ReplicatedStore {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timings: ClusterTimings;
  readonly #parts: WorkerStoreParts;
  readonly #attached: Attached;
  readonly #shelf: SnapshotShelf;
  readonly #commits = new PendingCommits();
  readonly #time: WorkerTime;
  readonly #listeners = new Set<(event: Invalidation) => void>();
  /** The listeners that clients wait for. */
  readonly #awaited = new Set<(event: Invalidation) => void>();
  readonly #leaderListeners: (() => void)[] = [];
  readonly #lease: SharedReadLease;
  readonly #reads: WorkerReads;
  readonly #roomWaiters: (() => void)[] = [];
  #outgoing: Outgoing[] = [];
  readonly #registration: WorkerRegistration;
  readonly #versionFloor: VersionFloor;
  #leaderId = 0;
  #term = 0;
  /** Messages that wait while a new generation is being opened; undefined otherwise. */
  #held: ReplicaToWorker[] | undefined;
  #closed = false;

  private constructor(parts: WorkerStoreParts, attached: Attached, table: Table) {
    this.#parts = parts;
    this.clock = parts.clock;
    this.timers = parts.timers;
    this.timings = attached.timings;
    this.#time = new WorkerTime(parts.clock);
    this.#attached = attached;
    this.#lease = new SharedReadLease(attached.readLease);
    this.#shelf = new SnapshotShelf(table);
    this.#reads = new WorkerReads({
      port: parts.port,
      clock: parts.clock,
      shelf: this.#shelf,
      lease: this.#lease,
      limit: this.#limit.bind(this),
    });
    this.#registration = new WorkerRegistration({
      send: (timeoutMs) => {
        const draft = { guards: [], mutations: [registrationMutation(attached.nodeId, attached.alive)] };
        const command = this.#encode(draft, REGISTRATION_SEQUENCE, true);
        this.#send(REGISTRATION_SEQUENCE, command, this.clock.monotonicMs() + timeoutMs);
      },
      limit: (options, reject, atDeadline) => this.#limit(options, reject, atDeadline),
      onFatal: parts.onFatal,
    });
    this.#versionFloor = new VersionFloor({
      localSnapshot: () => this.localSnapshot(),
      commit: (draft, options) => this.#commit(draft, options, true),
      logger: parts.logger,
    });
  }

  /** Waits for the replica's first message and opens the table that it names. */
  static async open(parts: WorkerStoreParts): Promise<WorkerStore> {
    const early: ReplicaToWorker[] = [];
    let store: WorkerStore | undefined;
    const attached = await new Promise<Attached>((resolve, reject) => {
      parts.port.onMessage((message) => {
        if (store !== undefined) store.#hear(message);
        else if (message.type === "attached") resolve(message);
        else early.push(message);
      });
      parts.port.onClose(() => reject(new UnavailableError("this node's replica has stopped")));
    });
    const table = await parts.openTable(attached.generation);
    const opened = new WorkerStore(parts, attached, table);
    for (const message of early) opened.#hear(message);
    store = opened;
    parts.port.beforeFlush(() => opened.#collect());
    parts.port.onClose(() => opened.#replicaGone());
    return opened;
  }

  get nodeId(): number {
    return this.#attached.nodeId;
  }

  /** Incremented and synced at each start of a worker of this node. */
  get incarnation(): number {
    return this.#attached.incarnation;
  }

  /** 0 if unknown. */
  get leaderId(): number {
    return this.#leaderId;
  }

  localSnapshot(): SnapshotReader {
    return this.#shelf.take();
  }

  linearizableSnapshot(options: WaitOptions): Promise<SnapshotReader> {
    const known = this.whenTimeKnown(options);
    return known === undefined ? this.#reads.snapshot(options) : known.then(() => this.linearizableSnapshot(options));
  }

  leasedState(options: WaitOptions): LeasedState | undefined {
    return this.#lease.isSet && this.#time.isKnown() ? this.#reads.leasedState(options) : undefined;
  }

  image(which?: "latest"): Promise<TableImage> {
    return this.#shelf.image(which);
  }

  /**
   * The whole table at or above `index`, with the replica's own rows, for examining or copying it. The caller closes
   * it. Throws `UnavailableError` at the deadline.
   */
  stateAt(index: number, options: WaitOptions): Promise<TableSnapshot> {
    return new Promise((resolve, reject) => {
      let cancelShelf: (() => void) | undefined;
      const end = this.#limit(options, reject, () => {
        cancelShelf?.();
        return new UnavailableError(`this node did not reach index ${index} within the deadline; try again`);
      });
      if (end === undefined) return;
      cancelShelf = this.#shelf.whenAt(index, (snapshot) => {
        snapshot.release();
        if (end.close()) resolve(this.#shelf.whole());
      });
    });
  }

  async commit(draft: CommandDraft, options: WaitOptions): Promise<Verdict> {
    await this.#untilWritable(options);
    return this.#commit(draft, options, true);
  }

  /**
   * Commits a command without a MAC, for the first init, before there is a key to sign with. The state machine accepts
   * no other unsigned command.
   */
  commitUnsigned(draft: CommandDraft, options: WaitOptions): Promise<Verdict> {
    return this.#commit(draft, options, false);
  }

  /** Commits `draft` together with a membership change: both take effect, or neither. */
  async commitMembership(
    draft: CommandDraft,
    change: Omit<ConfChangeV2, "context">,
    options: WaitOptions,
  ): Promise<Verdict> {
    await this.#untilWritable(options);
    const send = (sequence: number, command: Uint8Array) => {
      const timeoutMs = Math.max(0, options.deadlineMs - this.clock.monotonicMs());
      const proposed = { ...change, context: copyBytes(command) };
      this.#parts.port.post({ type: "propose-membership", sequence, timeoutMs, change: proposed });
    };
    return this.#commit(draft, options, true, send);
  }

  logTimeMs(): number {
    return this.#time.logTimeMs();
  }

  presentMs(): number {
    return this.#time.presentMs();
  }

  whenTimeKnown(options: WaitOptions): Promise<void> | undefined {
    const known = this.#time.whenKnown((reject) => this.#limit(options, reject, timeUnknown));
    if (known !== undefined && this.#reads.contact !== "ok") this.#time.endWaits(noLeader(this.#reads.contact));
    return known;
  }

  isLeaderNode(): boolean {
    return this.#leaderId === this.#attached.nodeId;
  }

  raftTerm(): number {
    return this.#term;
  }

  /** Calls `listener` whenever `leaderId` may have changed. */
  onLeader(listener: () => void): void {
    this.#leaderListeners.push(listener);
  }

  onInvalidation(listener: (event: Invalidation) => void, urgency?: "awaited"): () => void {
    const { port } = this.#parts;
    this.#listeners.add(listener);
    if (urgency === "awaited" && this.#awaited.add(listener).size === 1)
      port.post({ type: "watching", isWatching: true });
    return () => {
      this.#listeners.delete(listener);
      if (this.#awaited.delete(listener) && this.#awaited.size === 0)
        port.post({ type: "watching", isWatching: false });
    };
  }

  /** Ends open commits with an unknown outcome and closes the table once its readers are done. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#commits.endAll();
    this.#parts.port.close();
    await this.#shelf.close();
  }

  /** Undefined if nothing has to precede a signed command. */
  #untilWritable(options: WaitOptions): Promise<void> | undefined {
    const registering = this.#registration.wait(options);
    return registering?.then(() => this.#versionFloor.wait(options)) ?? this.#versionFloor.wait(options);
  }

  async #commit(
    draft: CommandDraft,
    options: WaitOptions,
    signed: boolean,
    send = (sequence: number, command: Uint8Array) => this.#send(sequence, command, options.deadlineMs),
  ): Promise<Verdict> {
    // The rows that the transaction decides by may be wrong.
    if (this.#reads.contact === "damaged") throw noLeader(this.#reads.contact);
    while (!this.#commits.hasRoom) await this.#room(options);
    return new Promise((resolve, reject) => {
      let sequence: number | undefined;
      const graceful = { ...options, deadlineMs: options.deadlineMs + GRACE_MS };
      const end = this.#limit(graceful, reject, () => {
        if (sequence !== undefined) this.#commits.detachClient(sequence);
        return unknownOutcome();
      });
      if (end === undefined) return;
      const fail = (error: Error) => {
        if (end.close()) reject(error);
      };
      sequence = this.#commits.open({
        verdict: (verdict) => {
          this.#wakeRoom();
          // Waits until a snapshot of this worker shows the effect, so that its next read sees it.
          this.#shelf.whenAt(this.#shelf.delivered, (snapshot) => {
            snapshot.release();
            if (end.close()) resolve(verdict);
          });
        },
        notCommitted: (reason) => {
          this.#wakeRoom();
          fail(notCommitted(reason));
        },
        unknown: () => fail(unknownOutcome()),
      });
      try {
        send(sequence, this.#encode(draft, sequence, signed));
      } catch (error) {
        // The command is too large, or the node is sealed.
        this.#commits.cancel(sequence);
        if (end.close()) reject(error);
      }
    });
  }

  #encode(draft: CommandDraft, sequence: number, signed: boolean): Uint8Array {
    const { nodeId, incarnation } = this.#attached;
    const bytes = encodeCommand({
      version: 1,
      proposer: { node: nodeId, incarnation },
      sequence,
      floor: sequence === REGISTRATION_SEQUENCE ? 0 : this.#commits.floor,
      proposerTimeMs: Math.max(0, Math.floor(this.clock.wallMs())),
      guards: draft.guards,
      mutations: draft.mutations,
      keyId: 0,
      mac: new Uint8Array(0),
    });
    if (signed) attachMac(bytes, this.#parts.signer.sign(commandMacInput(bytes)));
    return bytes;
  }

  #send(sequence: number, command: Uint8Array, deadlineMs: number): void {
    this.#outgoing.push({ sequence, command, deadlineMs });
    this.#parts.port.schedule();
  }

  /** Posts what the turn collected, as one message of each kind. */
  #collect(): void {
    const read = this.#reads.pending.take();
    if (read !== undefined) this.#parts.port.post(read);
    if (this.#outgoing.length === 0) return;
    const outgoing = this.#outgoing;
    this.#outgoing = [];
    const message = proposeMessage(outgoing, this.clock.monotonicMs());
    this.#parts.port.post(message, message.packed.buffer as ArrayBuffer);
  }

  #hear(message: ReplicaToWorker): void {
    if (this.#closed) return;
    if (this.#held !== undefined) this.#held.push(message);
    else this.#handle(message);
  }

  #handle(message: ReplicaToWorker): void {
    switch (message.type) {
      case "applied":
        this.#invalidate({ type: "keys", keys: unpackKeys(message.keys), index: message.index });
        this.#shelf.deliver(message.index);
        return;
      case "time":
        this.#time.hear(message);
        return;
      case "generation":
        this.#exchange(message.generation, message.index);
        return;
      case "committed":
        for (const [i, sequence] of message.sequences.entries()) {
          const revision = { index: message.indices[i] ?? 0, position: message.positions[i] ?? 0 };
          this.#verdict(sequence, { outcome: "applied", revision });
        }
        return;
      case "verdicts":
        for (const [i, sequence] of message.sequences.entries()) {
          const verdict = message.verdicts[i];
          if (verdict !== undefined) this.#verdict(sequence, verdict);
        }
        return;
      case "not-committed":
        for (const sequence of message.sequences) {
          if (sequence === REGISTRATION_SEQUENCE) this.#registration.ended(notCommitted(message.reason));
          else this.#commits.notCommitted(sequence, message.reason);
        }
        return;
      case "unknown":
        for (const sequence of message.sequences) this.#commits.unknown(sequence);
        this.#wakeRoom();
        return;
      case "abandoned":
        for (const sequence of message.sequences) if (this.#commits.abandon(sequence)) passFloor(this);
        return;
      case "read-index":
        this.#reads.pending.confirmed(message.id, message.index);
        return;
      case "leader":
        this.#leaderId = message.leaderId;
        this.#term = message.term;
        this.#setContact(message.contact);
        for (const listener of this.#leaderListeners) listener();
        return;
      case "attached":
      case "control-reply":
      case "call-reply":
      case "serve-call":
        return;
    }
  }

  /** Without a leader, requests that wait for one fail at once; for proposed writes the replica decides. */
  #setContact(contact: LeaderContact): void {
    this.#reads.contact = contact;
    const error = contact === "ok" ? undefined : noLeader(contact);
    this.#registration.leaderLost(error);
    if (error === undefined) return;
    this.#time.endWaits(error);
    this.#reads.pending.failAll(error);
  }

  #verdict(sequence: number, verdict: Verdict): void {
    if (sequence !== REGISTRATION_SEQUENCE) this.#commits.verdict(sequence, verdict);
    else this.#registration.verdict(verdict);
  }

  #exchange(generation: string, index: number): void {
    this.#held = [];
    this.#parts.openTable(generation).then(
      (table) => {
        this.#invalidate({ type: "all", index });
        this.#shelf.exchange(table).then(
          () => this.#parts.port.post({ type: "generation-opened", generation }),
          (error: Error) => this.#parts.onFatal(error),
        );
        this.#release();
      },
      (error: Error) => this.#parts.onFatal(error),
    );
  }

  /** Processes the held messages, until another new generation holds them again. */
  #release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const message of held) this.#hear(message);
  }

  #invalidate(event: Invalidation): void {
    for (const listener of this.#listeners) listener(event);
  }

  #room(options: WaitOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = this.#limit(options, reject, noRoom);
      if (end === undefined) return;
      this.#roomWaiters.push(() => {
        if (end.close()) resolve();
        else this.#wakeRoom();
      });
    });
  }

  #wakeRoom(): void {
    this.#roomWaiters.shift()?.();
  }

  #replicaGone(): void {
    this.#commits.endAll();
    this.#registration.ended(new UnavailableError("this node's replica has stopped"));
    for (const wake of this.#roomWaiters.splice(0)) wake();
  }

  /**
   * Undefined if the wait was rejected before it started. An abort rejects with the signal's reason, after the clean-up
   * by `atDeadline`.
   */
  #limit(options: WaitOptions, reject: (error: unknown) => void, atDeadline: () => Error): LimitedWait | undefined {
    if (this.#closed || this.#parts.port.isClosed) {
      reject(new UnavailableError("the server is stopping"));
      return undefined;
    }
    const atAbort = (reason: unknown) => {
      const error = atDeadline();
      return error instanceof OutcomeUnknownError ? error : reason;
    };
    return limitWait(options, { atDeadline, atAbort, reject }, this.#parts);
  }
}
