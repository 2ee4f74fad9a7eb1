/**
 * A worker's requests to its node's replica besides storage: cluster status, leadership transfer, the state of the
 * keys, and calls between nodes over the control plane.
 */
import type { Entry } from "@strongroom/raft";
import { asError, type Clock, fromUtf8, present, StrongroomError, sleep, type Timers, utf8 } from "@strongroom/runtime";
import { limitMs } from "@strongroom/storage";
import type { LogPosition } from "../state/log-position.ts";
import type { Milestone } from "../state/types.ts";
import type { CallOptions } from "../transport/transport.ts";
import type { ClusterStatus, StateDigest } from "./cluster-status.ts";
import type { CallOutcome, CallTarget, ControlReply, ControlRequest, ReplicaToWorker } from "./messages.ts";
import { unpackEntries } from "./packed.ts";
import type { WorkerPort } from "./worker-port.ts";

/** A request to the replica or to another node failed; `code` is the one of the side that failed, or `unavailable`. */
export class ClusterRequestError extends StrongroomError {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface ServedCaller {
  /** The member that called; undefined for a caller without a certificate. */
  readonly nodeId?: number;
  /** The caller's address without the port. It is empty for a worker of the same node. */
  readonly remoteAddress: string;
}

export type ServedMethod = (payload: Uint8Array, caller: ServedCaller) => Promise<Uint8Array>;

export interface ClusterClientParts {
  readonly port: WorkerPort;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Asked<Reply> {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
}

/** The replica normally answers within a turn; after this time it hangs. */
const CONTROL_TIMEOUT_MS = 10_000;
/** Added to a call's own deadline, which the transport enforces. */
const CALL_GRACE_MS = 1_000;
/** Five for a call on a new connection, and the rest for a read and a commit of the node that answers. */
const CALL_ROUND_TRIPS = 10;
const TRANSFER_POLL_MS = 5;
const STATUS_METHOD = "status";
const STATUS_TIMEOUT_MS = 5_000;

export class ClusterClient {
  readonly #parts: ClusterClientParts;
  readonly #controls = new Map<number, Asked<ControlReply>>();
  readonly #calls = new Map<number, Asked<CallOutcome>>();
  readonly #served = new Map<string, ServedMethod>();
  #nextId = 1;
  #attached: Extract<ReplicaToWorker, { type: "attached" }> | undefined;

  constructor(parts: ClusterClientParts) {
    this.#parts = parts;
    parts.port.onMessage((message) => this.#hear(message));
    parts.port.onClose(() => this.#gone());
  }

  async status(): Promise<ClusterStatus> {
    const reply = await this.#control({ type: "status" });
    if (reply.status === undefined) throw new ClusterRequestError("unavailable", "the replica sent no status");
    return reply.status;
  }

  /**
   * The status as the leader reports it, since only it knows each member's progress; this node's own without a leader.
   */
  async leaderStatus(): Promise<ClusterStatus> {
    const own = await this.status();
    if (own.leaderId === 0 || own.leaderId === own.nodeId) return own;
    const answer = await this.call(own.leaderId, STATUS_METHOD, new Uint8Array(0), { timeoutMs: STATUS_TIMEOUT_MS });
    return JSON.parse(fromUtf8(answer)) as ClusterStatus;
  }

  /** Serves `leaderStatus` of other members. */
  serveStatus(): void {
    this.serve(STATUS_METHOD, async (_payload, caller) => {
      if (caller.nodeId === undefined) throw new ClusterRequestError("permission_denied", "only members can call this");
      return utf8(JSON.stringify(await this.status()));
    });
  }

  /** Digest of this node's own state. */
  async digest(): Promise<StateDigest> {
    const reply = await this.#control({ type: "digest" });
    if (reply.digest === undefined) throw new ClusterRequestError("unavailable", "the replica sent no digest");
    return reply.digest;
  }

  /**
   * The applied entries after `afterIndex` that fit into `maxBytes`, but at least one unless that is 0. There are none if
   * `afterIndex` is below `keptAfter`.
   */
  async committed(
    afterIndex: number,
    maxBytes: number,
  ): Promise<{ readonly keptAfter: number; readonly applied: LogPosition; readonly entries: readonly Entry[] }> {
    const { committed } = await this.#control({ type: "committed", afterIndex, maxBytes });
    const { packed, ...rest } = present(committed, "the replica answers with its entries");
    return { ...rest, entries: unpackEntries(packed) };
  }

  /** Has the replica keep the entries after `afterIndex` for `committed`, in limited memory. Infinity keeps none. */
  async keepCommitted(afterIndex: number): Promise<void> {
    await this.#control({ type: "keep-committed", afterIndex });
  }

  /** Asks the leader to transfer leadership to `to` (0: the most advanced voter) and waits until another node leads. */
  async transferLeadership(to: number, options: { readonly timeoutMs: number }): Promise<void> {
    const before = await this.status();
    if (to !== 0 && before.leaderId === to) return;
    const deadlineMs = this.#parts.clock.monotonicMs() + options.timeoutMs;
    await this.#control({ type: "transfer-leadership", to });
    for (;;) {
      const { leaderId } = await this.status();
      if (leaderId !== 0 && leaderId !== before.leaderId) return;
      if (this.#parts.clock.monotonicMs() >= deadlineMs)
        throw new ClusterRequestError(
          "unavailable",
          "the leadership transfer timed out; the chosen node may be too far behind",
        );
      await sleep(this.#parts.timers, TRANSFER_POLL_MS);
    }
  }

  /**
   * Lets a sealed node apply the log up to `upTo`, or only as far as it already has, and then pauses applying until its
   * keys are published or `endProof` is called. Returns the index; the table may reach it a moment later.
   */
  async holdForProof(upTo: number): Promise<number> {
    const { index } = await this.#control({ type: "authenticator", state: "proving", upTo });
    return present(index, "the replica answers with the index of the pause");
  }

  async endProof(): Promise<void> {
    await this.#control({ type: "authenticator", state: "unproven" });
  }

  /**
   * Reports that the MAC keys of the keyring whose row has revision index `keyringIndex` are published and that the
   * state at `provenIndex` is proven. From now on this node verifies what it stores. Throws with code `stale_keyring`
   * if the state has a newer keyring, which must be opened instead, and with `unproven` if a sealed node's state is
   * beyond `provenIndex`.
   */
  async keysPublished(
    keyringIndex: number,
    proof: { readonly provenIndex: number; readonly origin?: Uint8Array | undefined } = { provenIndex: 0 },
  ): Promise<void> {
    const { provenIndex, origin } = proof;
    const proven = { provenIndex, ...(origin === undefined ? {} : { origin }) };
    await this.#control({ type: "authenticator", state: "open", keyringIndex, ...proven });
  }

  /** The newest milestone of this node that most voters agree on. */
  async agreedMilestone(): Promise<Milestone | undefined> {
    return (await this.#control({ type: "milestone" })).milestone;
  }

  /** Reports a stored row that could not be read: the replica now checks all of them, unless `proof` names a wrong checksum. */
  damageMet(proof?: string): void {
    if (!this.#parts.port.isClosed)
      this.#parts.port.post({ type: "damage-met", ...(proof === undefined ? {} : { proof }) });
  }

  /** Retires this node permanently because its state is wrong. */
  async quarantine(reason: string): Promise<void> {
    await this.#control({ type: "quarantine", reason });
  }

  /** Ends verification. When this resolves, the replica no longer reads any key, and they can be wiped. */
  async keysWithdrawn(): Promise<void> {
    await this.#control({ type: "authenticator", state: "sealed" });
  }

  /**
   * Calls `method` of a node. A call to another node gets more than `timeoutMs` if the distance needs it. Throws
   * `ClusterRequestError` with the code of the side that refused or failed.
   */
  async call(to: CallTarget, method: string, payload: Uint8Array, options: CallOptions): Promise<Uint8Array> {
    const { isFrequent } = options;
    const roundTripMs = to === this.#attached?.nodeId ? 0 : (this.#attached?.timings.roundTripMs ?? 0);
    const timeoutMs = limitMs({ leastMs: options.timeoutMs, roundTrips: CALL_ROUND_TRIPS }, { roundTripMs });
    const outcome = await this.#ask(this.#calls, timeoutMs + CALL_GRACE_MS, (id) =>
      // A copy: transferring a view would move the whole buffer behind it to the other thread.
      this.#parts.port.post({ type: "call", id, to, method, payload: new Uint8Array(payload), timeoutMs, isFrequent }),
    );
    if (outcome.ok) return outcome.payload;
    throw new ClusterRequestError(outcome.code, outcome.message);
  }

  /** Serves other nodes' calls of `method`. If several workers serve it, the latest gets the calls. */
  serve(method: string, handler: ServedMethod): void {
    this.#served.set(method, handler);
    this.#parts.port.post({ type: "serve", method });
  }

  async #control(request: ControlRequest): Promise<Extract<ControlReply, { ok: true }>> {
    const reply = await this.#ask(this.#controls, CONTROL_TIMEOUT_MS, (id) =>
      this.#parts.port.post({ type: "control", id, request }),
    );
    if (reply.ok) return reply;
    throw new ClusterRequestError(reply.code, reply.message);
  }

  #ask<Reply>(asked: Map<number, Asked<Reply>>, timeoutMs: number, post: (id: number) => void): Promise<Reply> {
    if (this.#parts.port.isClosed) return Promise.reject(replicaGone());
    const id = this.#nextId++;
    return new Promise<Reply>((resolve, reject) => {
      const cancel = this.#parts.timers.after(timeoutMs, () => {
        asked.delete(id);
        reject(new ClusterRequestError("unavailable", "the call timed out"));
      });
      asked.set(id, {
        resolve: (reply) => {
          cancel();
          resolve(reply);
        },
        reject: (error) => {
          cancel();
          reject(error);
        },
      });
      post(id);
    });
  }

  #hear(message: ReplicaToWorker): void {
    if (message.type === "control-reply") settle(this.#controls, message.id, message.reply);
    else if (message.type === "call-reply") settle(this.#calls, message.id, message.outcome);
    else if (message.type === "serve-call") void this.#serveCall(message);
    else if (message.type === "attached") this.#attached = message;
  }

  async #serveCall(message: Extract<ReplicaToWorker, { type: "serve-call" }>): Promise<void> {
    const handler = this.#served.get(message.method);
    const outcome = handler === undefined ? unserved(message.method) : await outcomeOf(handler, message);
    this.#parts.port.post({ type: "served", id: message.id, outcome });
  }

  #gone(): void {
    for (const asked of [this.#controls, this.#calls]) {
      for (const { reject } of asked.values()) reject(replicaGone());
      asked.clear();
    }
  }
}

function settle<Reply>(asked: Map<number, Asked<Reply>>, id: number, reply: Reply): void {
  asked.get(id)?.resolve(reply);
  asked.delete(id);
}

async function outcomeOf(
  handler: ServedMethod,
  message: Extract<ReplicaToWorker, { type: "serve-call" }>,
): Promise<CallOutcome> {
  const { callerNodeId, remoteAddress } = message;
  const caller = { remoteAddress, ...(callerNodeId === undefined ? {} : { nodeId: callerNodeId }) };
  try {
    return { ok: true, payload: new Uint8Array(await handler(message.payload, caller)) };
  } catch (thrown) {
    // An unexpected error may contain anything, so the other node learns that the call failed, but not why.
    if (thrown instanceof StrongroomError) return { ok: false, code: thrown.code, message: thrown.message };
    return { ok: false, code: "internal", message: `the node could not answer: ${asError(thrown).name}` };
  }
}

function unserved(method: string): CallOutcome {
  return { ok: false, code: "unserved", message: `this node does not serve ${method}` };
}

function replicaGone(): ClusterRequestError {
  return new ClusterRequestError("unavailable", "this node's replica has stopped");
}
