/** A leader's record of the nodes that may hold a read lease. It commits nothing that they lack (ADR 57). */
import { type ConfState, type Entry, type Index, NO_NODE, type NodeId, type RawNode } from "@strongroom/raft";
import { equalBytes } from "@strongroom/runtime";
import { decodeCommand, decodeEntryBody, isMalformed, READ_LEASES_KEY } from "@strongroom/storage";
import { READ_LEASE_MS } from "../port/shared-read-lease.ts";
import type { LeaseRequestMessage } from "../transport/message.ts";

/** A leader respects a lease for this long. The margin covers a clock that runs 10 % faster than the holder's. */
const RESPECTED_MS: number = READ_LEASE_MS + 100;
/** A renewal after this long is late. Together with `RESPECTED_MS`, it keeps a write's wait for a holder below a second. */
const LATE_RENEWAL_MS = 275;

/** The applied state of a node that has just become leader. */
export interface Inheritance {
  readonly isEnabled: boolean;
  readonly appliedIndex: Index;
  readonly confState: ConfState;
}

interface Holder {
  readonly untilMs: number;
  /** The leader's last index at the grant, which the holder needs for a renewal; undefined for an assumed lease. */
  readonly owedIndex?: Index;
}

export class LeaseGrantor {
  readonly #raft: RawNode;
  readonly #holders = new Map<NodeId, Holder>();
  /** When the next lease ends, on the monotonic clock. */
  deadlineMs: number = Number.POSITIVE_INFINITY;
  /** The number of leases that ended while a commit waited for their holder. */
  waitedOut = 0;

  constructor(raft: RawNode) {
    this.#raft = raft;
  }

  /** The nodes to which this leader has granted a lease that may still be valid. */
  get holders(): readonly NodeId[] {
    return [...this.#holders].flatMap(([id, { owedIndex }]) => (owedIndex === undefined ? [] : [id]));
  }

  /** Call it after each change of role or term. A new leader assumes all leases that earlier leaders may have granted. */
  roleChanged(state: Inheritance, nowMs: number): void {
    this.#holders.clear();
    const { id: self, state: role } = this.#raft.basicStatus();
    const assumed = role === "StateLeader" ? possibleHolders(state, this.#raft.entriesAfter(state.appliedIndex)) : [];
    for (const id of assumed) if (id !== self) this.#holders.set(id, { untilMs: nowMs + RESPECTED_MS });
    this.#changed();
  }

  /** Grants a lease by answering the request as one for a read index. A refused request gets no answer. */
  request(from: NodeId, { leaderTerm, context }: LeaseRequestMessage, nowMs: number): void {
    const { id, term, commit, lastIndex, progress } = this.#raft.status();
    // Only a leader has records of progress.
    const member = progress.get(from);
    if (member === undefined || member.isLearner || leaderTerm !== term) return;
    if (member.match < commit) return;
    const held = this.#holders.get(from);
    const isLate = held !== undefined && nowMs > held.untilMs - RESPECTED_MS + LATE_RENEWAL_MS;
    if (member.match < (isLate ? lastIndex : (held?.owedIndex ?? 0))) return;
    this.#holders.set(from, { untilMs: nowMs + RESPECTED_MS, owedIndex: lastIndex });
    this.#changed();
    this.#raft.step({ type: "MsgReadIndex", from, to: id, term, context });
  }

  /** Forgets the leases that have ended. */
  expire(nowMs: number): void {
    if (nowMs < this.deadlineMs) return;
    const before = this.#raft.basicStatus().commit;
    for (const [id, { untilMs }] of this.#holders) if (untilMs <= nowMs) this.#holders.delete(id);
    this.#changed();
    if (this.#raft.basicStatus().commit > before) this.waitedOut++;
  }

  #changed(): void {
    this.deadlineMs = Math.min(...[...this.#holders.values()].map(({ untilMs }) => untilMs));
    this.#raft.requireForCommit([...this.#holders.keys()]);
  }
}

/** `NO_NODE` stands for holders that the applied state does not show. It acknowledges nothing. */
function possibleHolders({ isEnabled, confState }: Inheritance, unapplied: readonly Entry[]): readonly NodeId[] {
  if (unapplied.some(changesSetting)) return [NO_NODE];
  if (!isEnabled) return [];
  if (unapplied.some(({ type }) => type !== "EntryNormal")) return [NO_NODE];
  return confState.voters;
}

function changesSetting({ type, data }: Entry): boolean {
  const body = type === "EntryNormal" ? decodeEntryBody(data) : undefined;
  if (body?.kind !== "commands") return false;
  return body.commands.some((bytes) => {
    const command = decodeCommand(bytes);
    return !isMalformed(command) && command.mutations.some(({ key }) => equalBytes(key, READ_LEASES_KEY));
  });
}
