/**
 * One replica whose disk, network and time the test controls: the real step machine and state machine over a table in
 * memory. Effects are performed at once and recorded, except for the kinds that a test holds back.
 */

import {
  type ConfState,
  type Entry,
  type Message,
  type MsgApp,
  type NodeId,
  toIndex,
  toNodeId,
  toTerm,
} from "@strongroom/raft";
import { type Command, encodeCommand, encodeEntryBody, SUPPORTED_VERSION } from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import { AuthenticatorGate } from "../replica/authenticator-gate.ts";
import type { Effect } from "../replica/effects.ts";
import type { LogTailLimits } from "../replica/log-tail.ts";
import { DEFAULT_TAIL_LIMITS, DEFAULT_TIMINGS } from "../replica/options.ts";
import { BOOTSTRAP_INDEX, bootstrapRows } from "../replica/recovered.ts";
import { Replica } from "../replica/replica.ts";
import type { Authenticity, CommandAuthenticator } from "../state/authenticator.ts";
import { StateMachine } from "../state/state-machine.ts";
import type { PeerMessage } from "../transport/message.ts";

/** The replica itself, and a peer that the test simulates. */
export const SELF: NodeId = toNodeId(1);
export const PEER: NodeId = toNodeId(2);

/** Key 1 is known, and its MACs begin with 9; key 2 is not known yet. */
export const KEYS: CommandAuthenticator = {
  verify: (keyId, _message, mac): Authenticity => (keyId !== 1 ? "unknown-key" : mac[0] === 9 ? "ok" : "bad"),
};

export interface ManualReplicaOptions {
  readonly voters: readonly NodeId[];
  readonly sealed?: boolean;
  readonly flushEveryBytes?: number;
  readonly tailLimits?: LogTailLimits;
  readonly removed?: readonly NodeId[];
}

type Held = "append" | "write" | "flush";

export class ManualReplica {
  readonly table: MemoryTable = new MemoryTable();
  readonly gate: AuthenticatorGate = new AuthenticatorGate(KEYS);
  readonly replica: Replica;
  readonly state: StateMachine;
  /** All effects so far, in order. */
  readonly effects: Effect[] = [];
  monotonicMs = 1_000;
  wallMs = 1_900_000_000_000;
  readonly #held = new Set<Held>();
  readonly #waiting: Effect[] = [];

  constructor(options: ManualReplicaOptions) {
    const confState: ConfState = {
      voters: [...options.voters],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    };
    this.table.writeSync(bootstrapRows(confState).map((row) => ({ type: "put", ...row })));
    if (options.sealed !== true) this.gate.open();
    this.state = StateMachine.open(this.table, { authenticator: this.gate });
    const base = { index: toIndex(BOOTSTRAP_INDEX), term: toTerm(1) };
    const hardState = { term: base.term, vote: toNodeId(0), commit: base.index };
    this.replica = new Replica(
      {
        id: SELF,
        clusterId: () => "manual",
        clusterAddress: "memory:1",
        timings: DEFAULT_TIMINGS,
        tailLimits: options.tailLimits ?? DEFAULT_TAIL_LIMITS,
        flushEveryBytes: options.flushEveryBytes ?? Number.POSITIVE_INFINITY,
        seeds: [],
        supportedVersion: SUPPORTED_VERSION,
      },
      {
        log: { hardState, confState, base, entries: [] },
        state: this.state,
        generation: "state-0-0",
        removed: options.removed ?? [],
        gate: this.gate,
        random: { below: () => 0 },
      },
      this,
    );
  }

  /** Runs turns until there are no more effects. */
  settle(): void {
    for (let effects = this.replica.turn(this); effects.length > 0; effects = this.replica.turn(this)) {
      for (const effect of effects) {
        this.effects.push(effect);
        if (this.#held.has(effect.type as Held)) this.#waiting.push(effect);
        else this.#finish(effect);
      }
    }
  }

  /** Withholds the results of such effects from the replica until `release`. */
  hold(kind: Held): void {
    this.#held.add(kind);
  }

  /** Completes the held effects and all that follow; with `once`, the following ones are held again. */
  release(kind: Held, { once = false }: { readonly once?: boolean } = {}): void {
    if (!once) this.#held.delete(kind);
    for (const effect of this.#waiting.splice(0)) {
      if (effect.type === kind) this.#finish(effect);
      else this.#waiting.push(effect);
    }
    this.settle();
  }

  tick(times: number): void {
    for (let i = 0; i < times; i++) {
      this.monotonicMs += 25;
      this.wallMs += 25;
      this.replica.tick();
      this.settle();
    }
  }

  /** Alone, it becomes leader after its election timeout. */
  lead(): void {
    this.tick(DEFAULT_TIMINGS.electionTicks);
  }

  /** Delivers a frame of the peer, whose clock is `skewMs` ahead of this one. */
  hear(messages: readonly PeerMessage[], skewMs = 0): void {
    this.replica.receive(PEER, this.wallMs + skewMs, messages);
    this.settle();
  }

  /** The peer leads term 2 and appends these entries after its earlier ones. */
  hearAppend(entries: readonly Entry[], commit: number): void {
    const before = (entries[0]?.index ?? 2) - 1;
    const message: MsgApp = {
      type: "MsgApp",
      from: PEER,
      to: SELF,
      term: toTerm(2),
      logTerm: toTerm(before === BOOTSTRAP_INDEX ? 1 : 2),
      index: toIndex(before),
      commit: toIndex(commit),
      entries,
    };
    this.hear([message]);
  }

  of<T extends Effect["type"]>(type: T): Extract<Effect, { readonly type: T }>[] {
    return this.effects.filter((effect): effect is Extract<Effect, { readonly type: T }> => effect.type === type);
  }

  /** All entries that it appended. */
  get appended(): readonly Entry[] {
    return this.of("append").flatMap(({ group }) => group.entries);
  }

  /** Its messages to the peer, of one type. */
  said<T extends PeerMessage["type"]>(type: T): Extract<PeerMessage, { readonly type: T }>[] {
    const messages: readonly (PeerMessage | Message)[] = this.of("send").flatMap((effect) => effect.messages);
    return messages.filter((message): message is Extract<PeerMessage, { readonly type: T }> => message.type === type);
  }

  #finish(effect: Effect): void {
    if (effect.type === "append") this.replica.synced(effect.group.token);
    if (effect.type === "flush") this.replica.flushed(effect.token);
    if (effect.type !== "write") return;
    this.table.writeSync(effect.ops);
    this.replica.written(effect.token);
  }
}

/** A well-formed, correctly signed command of the peer's only worker. */
export function peerCommand(sequence: number, parts: Partial<Command> = {}): Uint8Array {
  return encodeCommand({
    version: 1,
    proposer: { node: PEER, incarnation: 1 },
    sequence,
    floor: 1,
    proposerTimeMs: 0,
    guards: [],
    mutations: [],
    keyId: 1,
    mac: new Uint8Array(32).fill(9),
    ...parts,
  });
}

/** An entry of term 2 with the given commands, or empty. */
export function entryOf(index: number, ...commands: readonly Uint8Array[]): Entry {
  const body = { kind: "commands", version: 1, logTimeMs: 1, commands } as const;
  const data = commands.length === 0 ? new Uint8Array(0) : encodeEntryBody(body);
  return { index: toIndex(index), term: toTerm(2), type: "EntryNormal", data };
}
