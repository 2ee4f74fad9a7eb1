/**
 * Runs a replica in the real world: connects the step machine with the WAL, the table, the network, the clock and the
 * workers' channels. All input becomes events for the next turn. A turn, a tick included, runs after all input that has
 * arrived was read (`timers.immediate`): a heartbeat that waits in a socket must be processed before time counts
 * against its sender. Any failure that could leave the replica inconsistent ends it permanently, through `onFatal`.
 */
import type { Readable } from "node:stream";
import type { NodeId, Term } from "@strongroom/raft";
import { Alarm, asError, assert, sleep } from "@strongroom/runtime";
import { decodeRow, SUCCESSION_KEY, type Table, TableReadError } from "@strongroom/storage";
import { DISK_LOW } from "../disk/disk-conditions.ts";
import { withDiskAdvice } from "../disk/disk-failure.ts";
import { DiskKeeper } from "../disk/disk-keeper.ts";
import { serveStateRequests } from "../heal/state-request.ts";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { ReplicaToWorker, WorkerToReplica } from "../port/messages.ts";
import type { ReplicaChannel } from "../port/worker-port.ts";
import { type ScrubResult, UNREADABLE } from "../scrub/scrub-pass.ts";
import { Scrubber } from "../scrub/scrubber.ts";
import { receiveSnapshot, sendSnapshot } from "../snapshot/snapshot-transfer.ts";
import type { ReceivedSnapshot } from "../snapshot/types.ts";
import { NewerClusterError } from "../state/cluster-version.ts";
import { INITIAL_GENERATION } from "../state/generation-store.ts";
import type { KeyScan } from "../state/key-filter.ts";
import type { Instant } from "../state/log-clock.ts";
import { StateMachine, type StateMachineOptions } from "../state/state-machine.ts";
import type { WalHandle } from "../wal/types.ts";
import { AuthenticatorGate } from "./authenticator-gate.ts";
import { ControlPlane } from "./control-plane.ts";
import type { Effect } from "./effects.ts";
import { asQuarantine, QuarantineError } from "./quarantine.ts";
import { logStart, readRemoved } from "./recovered.ts";
import { Replica } from "./replica.ts";
import { ReplicaMetrics } from "./replica-metrics.ts";
import type { ReplicaShellOptions, ReplicaShellParts, Standby, Worker } from "./shell-options.ts";
import { SignedSnapshots } from "./signed-snapshots.ts";
import { StallWarning } from "./stall-warning.ts";
import { Ticker } from "./ticker.ts";

const STALL_TICKS = 4;
const HAND_OVER_POLL_MS = 10;

export class ReplicaShell {
  readonly #options: ReplicaShellOptions;
  readonly #parts: ReplicaShellParts;
  readonly #replica: Replica;
  readonly #metrics: ReplicaMetrics;
  readonly #stallWarning: StallWarning;
  readonly #alarm: Alarm;
  readonly #ticker: Ticker;
  readonly #gate: AuthenticatorGate;
  readonly #snapshots: SignedSnapshots;
  readonly #wal: WalHandle;
  readonly #scrubber: Scrubber;
  readonly #disk: DiskKeeper;
  readonly #control: ControlPlane;
  readonly #workers = new Map<number, Worker>();
  #generation: string;
  #table: Table;
  #keyScan: KeyScan;
  #standby: Standby | undefined;
  /** The previous generation, until every reader has closed it and it is removed. */
  #retired: Table | undefined;
  #retiring = false;
  #receiving = false;
  #nextWorker = 1;
  #scheduled = false;
  /** Running operations that use the table; closing waits for them. */
  #underWay = 0;
  #onQuiet: (() => void) | undefined;
  #ended = false;

  private constructor(
    options: ReplicaShellOptions,
    parts: ReplicaShellParts,
    open: { readonly table: Table; readonly generation: string; readonly removed: readonly NodeId[] },
  ) {
    this.#options = options;
    this.#stallWarning = new StallWarning(parts.logger, options.timings.electionTicks * options.tickMs);
    this.#parts = parts;
    this.#alarm = new Alarm(parts, () => this.#event(() => {}));
    this.#table = open.table;
    this.#generation = open.generation;
    this.#gate = new AuthenticatorGate(parts.authenticator);
    this.#snapshots = new SignedSnapshots(options, parts, this.#gate);
    const now = this.#now();
    const state = StateMachine.open(open.table, this.#stateOptions());
    this.#keyScan = state.keyScan;
    const log = logStart(parts.wal, state);
    const { random } = parts;
    const { generation, removed } = open;
    this.#replica = new Replica(options, { log, state, generation, removed, gate: this.#gate, random }, now);
    this.#ticker = new Ticker(this.#replica, { tickMs: options.tickMs, nowMs: now.monotonicMs });
    this.#metrics = new ReplicaMetrics(parts.metrics);
    this.#wal = parts.openWal(parts.wal, {
      onSynced: (token) => {
        this.#metrics.synced(token, parts.clock.monotonicMs());
        this.#event(() => this.#replica.synced(token));
      },
      onFatal: (error) => this.#fatal(error),
    });
    const { clock, timers, logger } = parts;
    this.#disk = new DiskKeeper(options.disk, {
      space: parts.diskSpace,
      timers,
      logger,
      condition: parts.metrics.condition(DISK_LOW, clock),
      onLook: (found) => {
        this.#metrics.diskLooked(found);
        this.#event(() => this.#replica.diskLooked(found.isLow));
      },
    });
    this.#scrubber = new Scrubber(options.scrub, {
      clock,
      timers,
      table: () => this.#table,
      keyScan: () => this.#keyScan,
      onResult: (result) => this.#scrubbed(result),
      onPutOff: (error) => logger.warn("the rows on the disk could not be checked; retrying", { error }),
      onError: (error) => this.#scrubFailed(error),
    });
    this.#control = new ControlPlane(options.id, parts.transport, (worker, message) => this.#post(worker, [message]));
  }

  /** Opens the state that the log names and starts the replica. */
  static async open(options: ReplicaShellOptions, parts: ReplicaShellParts): Promise<ReplicaShell> {
    const generation = parts.wal.installed?.generation ?? INITIAL_GENERATION;
    await parts.generations.retainOnly(generation);
    const table = await parts.generations.open(generation);
    const shell = new ReplicaShell(options, parts, { table, generation, removed: await readRemoved(table) });
    shell.#start();
    return shell;
  }

  /** Attaches a worker. Its first message is `attached`. */
  async attach(channel: ReplicaChannel): Promise<void> {
    const incarnation = await this.#parts.incarnations.next();
    if (this.#ended) return channel.close();
    const worker = this.#nextWorker++;
    this.#workers.set(worker, { channel, generation: this.#generation });
    this.#event(() => this.#replica.attachWorker(worker, incarnation));
    channel.onMessage((messages) => this.#fromWorker(worker, messages));
    channel.onClose(() => this.#detach(worker));
  }

  status(): ClusterStatus {
    return this.#replica.status();
  }

  /** Returns the notices for the nodes of earlier clusters. A row that cannot be read now is asked for again. */
  successionNotices(): Uint8Array | undefined {
    try {
      const row = this.#ended ? undefined : this.#table.getSync(SUCCESSION_KEY);
      return row && decodeRow(row).value;
    } catch {
      return undefined;
    }
  }

  /** Gives the gauges the present state. Without a call, they lag by a few ticks. */
  updateMetrics(): void {
    this.#metrics.look(this.status());
  }

  /** Reports a row that could not be read. Without a `proof`, such as a wrong checksum, a scrub decides. */
  damageMet(proof: string | undefined): void {
    if (proof === undefined) this.#scrubber.hurry();
    else this.#scrubFailed(new TableReadError(proof));
  }

  /** Transfers leadership before a planned stop if this node leads, and waits up to `timeoutMs` for it. */
  async handOver(timeoutMs: number): Promise<void> {
    if (this.status().state !== "leader" || !this.#replica.handOver()) return;
    this.#event(() => {});
    const deadlineMs = this.#parts.clock.monotonicMs() + timeoutMs;
    while (this.status().state === "leader" && this.#parts.clock.monotonicMs() < deadlineMs)
      await sleep(this.#parts.timers, HAND_OVER_POLL_MS);
  }

  /** Stops everything; appended entries are durable when it resolves. Idempotent. */
  async close(): Promise<void> {
    const wasRunning = !this.#ended;
    this.#end();
    if (!wasRunning) return;
    await this.#parts.transport.close();
    await this.#wal.close();
    await this.#scrubber.stop();
    if (this.#underWay > 0) await new Promise<void>((resolve) => (this.#onQuiet = resolve));
    await this.#table.close();
    await this.#standby?.table.close();
    await this.#retired?.close();
  }

  #start(): void {
    const { transport } = this.#parts;
    transport.listen({
      onMessages: (from, senderWallMs, messages) => {
        this.#metrics.received(from, messages, this.#parts.clock.monotonicMs());
        this.#event(() => this.#replica.receive(from, senderWallMs, messages));
      },
      onPeerUp: (id) => this.#event(() => this.#replica.peerUp(id)),
      onPeerDown: (id) => {
        this.#metrics.peerDown(id);
        this.#event(() => this.#replica.peerDown(id));
      },
      onRemoved: () => this.#event(() => this.#replica.toldRemoved()),
      onSnapshotStream: (from, stream) => void this.#receiveSnapshot(from, stream),
    });
    const sendSnapshot = (to: NodeId, term: number): void => void this.#sendSnapshot(to, term);
    serveStateRequests(transport, { status: () => this.status(), sendSnapshot });
    if (this.#options.damage !== undefined) this.damageMet(this.#options.damage);
    this.#scrubber.start();
    this.#disk.start();
    this.#event(() => {});
  }

  #stateOptions(): StateMachineOptions {
    const { supportedVersion, milestoneEvery } = this.#options;
    const every = milestoneEvery === undefined ? {} : { milestoneEvery };
    return { authenticator: this.#gate, supportedVersion, ...every };
  }

  #now(): Instant {
    const { clock } = this.#parts;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }

  #tick(nowMs: number): void {
    const { tickMs } = this.#options;
    const gapMs = Math.round(tickMs + this.#ticker.advance(nowMs));
    if (this.#metrics.isLookDue(nowMs, tickMs)) this.updateMetrics();
    if (gapMs <= STALL_TICKS * tickMs) return;
    this.#metrics.stalled(gapMs);
    this.#stallWarning.blocked(gapMs, nowMs);
  }

  /** Passes an event to the replica and schedules a turn. */
  #event(handle: () => void): void {
    if (this.#ended) return;
    handle();
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#parts.timers.immediate(() => this.#turn());
  }

  #turn(): void {
    this.#scheduled = false;
    if (this.#ended) return;
    try {
      const now = this.#now();
      this.#tick(now.monotonicMs);
      const effects = this.#replica.turn(now);
      // Before the effects, one of which may end the replica.
      this.#alarm.set(this.#ticker.plan());
      for (const effect of effects) this.#perform(effect);
    } catch (thrown) {
      this.#fatal(asQuarantine(asError(thrown), () => this.status().appliedIndex));
    }
  }

  #perform(effect: Effect): void {
    const { transport, logger, clock } = this.#parts;
    this.#metrics.performing(effect, clock.monotonicMs());
    switch (effect.type) {
      case "send":
        if (!transport.send(effect.to, effect.messages)) this.#event(() => this.#replica.peerUnreachable(effect.to));
        return;
      case "append":
        this.#wal.append(effect.group);
        this.#disk.wrote(effect.group.entries.reduce((bytes, { data }) => bytes + data.length, 0));
        return;
      case "cut":
        this.#wal.cut(effect.below);
        return;
      case "write":
        this.#work(this.#table.write(effect.ops), () => this.#replica.written(effect.token));
        return;
      case "write-local":
        this.#work(this.#table.write([effect.op]), () => {});
        return;
      case "flush":
        this.#work(this.#table.flush(), () => this.#replica.flushed(effect.token));
        return;
      case "post":
        this.#post(effect.worker, effect.messages);
        return;
      case "send-snapshot":
        void this.#sendSnapshot(effect.to, effect.term);
        return;
      case "switch-generation":
        this.#switchGeneration(effect.generation);
        return;
      case "discard-generation":
        void this.#discardStandby(effect.generation);
        return;
      case "set-peers":
        transport.setPeers(effect.peers);
        transport.setRemoved(effect.removed);
        return;
      case "disconnect":
        transport.disconnect(effect.peer);
        return;
      case "quarantine":
        this.#fatal(new QuarantineError(effect.index, effect.reason));
        return;
      case "log":
        logger[effect.level](effect.text, effect.fields);
        return;
    }
  }

  #scrubbed(result: ScrubResult, damage = "its rows differ from those that it applied"): void {
    this.#parts.onTableChecked?.(result.difference && damage);
    this.#metrics.scrubbed(result);
    this.#event(() => this.#replica.scrubbed(result));
  }

  /** Unreadable rows count as wrong ones. */
  #scrubFailed(error: Error): void {
    if (!(error instanceof TableReadError)) {
      this.#fatal(error);
      return;
    }
    if (this.status().dataDamaged) return;
    this.#parts.logger.error("rows on this node's disk cannot be read", { error });
    this.#scrubbed({ index: this.status().appliedIndex, rows: 0, difference: UNREADABLE }, error.message);
  }

  #work(promise: Promise<void>, done: () => void): void {
    this.#underWay++;
    promise.then(
      () => {
        this.#event(done);
        this.#workDone();
      },
      (error: unknown) => {
        this.#fatal(asError(error));
        this.#workDone();
      },
    );
  }

  #workDone(): void {
    this.#underWay--;
    if (this.#underWay === 0) this.#onQuiet?.();
  }

  // Workers

  #post(worker: number, messages: readonly ReplicaToWorker[]): void {
    this.#workers.get(worker)?.channel.post(messages);
  }

  #fromWorker(worker: number, messages: readonly WorkerToReplica[]): void {
    for (const message of messages) {
      if (message.type === "call") this.#control.call(worker, message);
      else if (message.type === "serve") this.#control.serve(worker, message.method);
      else if (message.type === "served") this.#control.served(message.id, message.outcome);
      else if (message.type === "damage-met") this.damageMet(message.proof);
      else if (message.type === "generation-opened") this.#generationOpened(worker, message.generation);
    }
    this.#event(() => this.#replica.fromWorker(worker, messages));
  }

  #detach(worker: number): void {
    if (!this.#workers.delete(worker)) return;
    this.#control.detach(worker);
    this.#event(() => this.#replica.detachWorker(worker));
    void this.#retireOld();
  }

  // Snapshots and generations

  async #sendSnapshot(to: NodeId, term: number): Promise<void> {
    const stream = this.#parts.transport.openSnapshotStream(to);
    let ok = false;
    this.#underWay++;
    try {
      await sendSnapshot(this.#snapshots.source(this.#table).stream(), term, stream);
      ok = true;
    } catch (error) {
      if (error instanceof TableReadError) this.#scrubFailed(error);
      this.#parts.logger.warn("a snapshot could not be sent; retrying", { to, error: asError(error) });
    }
    this.#event(() => this.#replica.snapshotSent(to, ok));
    this.#workDone();
  }

  async #receiveSnapshot(from: NodeId, stream: Readable): Promise<void> {
    // One at a time: a second sender is a newer leader, which tries again.
    if (this.#receiving || this.#standby !== undefined || this.#retired !== undefined || this.#ended) {
      stream.destroy();
      return;
    }
    this.#receiving = true;
    this.#underWay++;
    try {
      const { term, content } = await receiveSnapshot(stream);
      await this.#takeSnapshot(from, term, await this.#snapshots.buildGeneration(content));
    } catch (error) {
      stream.destroy();
      // Every snapshot in this cluster is too new for this version, so retrying cannot help.
      if (error instanceof NewerClusterError) this.#fatal(error);
      this.#parts.logger.warn("a snapshot was rejected; its sender will try again", { from, error: asError(error) });
    } finally {
      this.#receiving = false;
      this.#workDone();
    }
  }

  async #takeSnapshot(from: NodeId, term: Term, received: ReceivedSnapshot): Promise<void> {
    const { generations, logger } = this.#parts;
    // An unsealed node accepts only a snapshot that an unsealed node signed. A sealed node cannot verify it; its state
    // is proven when it is unsealed.
    if (this.#gate.isOpen && received.authenticity !== "ok") {
      logger.warn("rejected a snapshot that is not signed by this cluster", { from });
      await generations.retainOnly(this.#generation);
      return;
    }
    const { generation, header } = received;
    const table = await generations.open(generation);
    const removed = await readRemoved(table);
    const state = StateMachine.open(table, this.#stateOptions());
    assert(state.appliedIndex === header.metadata.index, "a snapshot's header tells its index");
    if (this.#ended) return table.close();
    this.#standby = { generation, table, keyScan: state.keyScan };
    const { metadata } = header;
    const unverified = received.authenticity !== "ok";
    this.#event(() => this.#replica.snapshotReceived({ from, term, metadata, generation, state, removed, unverified }));
  }

  #switchGeneration(generation: string): void {
    const standby = this.#standby;
    assert(standby?.generation === generation, "a generation was received before it is switched in");
    this.#standby = undefined;
    this.#retired = this.#table;
    this.#table = standby.table;
    this.#keyScan = standby.keyScan;
    this.#generation = generation;
    void this.#retireOld();
  }

  #generationOpened(worker: number, generation: string): void {
    const known = this.#workers.get(worker);
    if (known !== undefined) known.generation = generation;
    void this.#retireOld();
  }

  /** Closes and removes the old generation once every worker has closed it: the first opener must close it last. */
  async #retireOld(): Promise<void> {
    const old = this.#retired;
    if (old === undefined || this.#retiring) return;
    if ([...this.#workers.values()].some((worker) => worker.generation !== this.#generation)) return;
    this.#retiring = true;
    try {
      // A pass over the old table is useless now; the new table gets a pass of its own.
      await this.#scrubber.stop();
      if (!this.#ended) this.#scrubber.start();
      await old.close();
      await this.#parts.generations.retainOnly(this.#generation);
    } catch (error) {
      this.#fatal(asError(error));
    }
    this.#retired = undefined;
    this.#retiring = false;
  }

  async #discardStandby(generation: string): Promise<void> {
    const standby = this.#standby;
    assert(standby?.generation === generation, "a discarded generation was received before");
    try {
      await standby.table.close();
      await this.#parts.generations.retainOnly(this.#generation);
    } catch (error) {
      this.#parts.logger.warn("an unused generation could not be removed", { generation, error: asError(error) });
    }
    this.#standby = undefined;
  }

  #fatal(thrown: Error): void {
    if (this.#ended) return;
    this.#end();
    this.#parts.logger.error("stopping this replica: its state may be inconsistent", { error: thrown });
    this.#parts.onFatal(withDiskAdvice(thrown));
  }

  #end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#disk.stop();
    this.#replica.stop();
    this.#alarm.set(undefined);
    for (const { channel } of this.#workers.values()) channel.close();
    this.#workers.clear();
  }
}
