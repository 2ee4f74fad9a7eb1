import {
  EMPTY_HARD_STATE,
  type Entry,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  MemoryLogStorage,
  RawNode,
  toIndex,
  toNodeId,
  toTerm,
} from "@strongroom/raft";
import { SUPPORTED_VERSION } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { KEYS } from "../testing/manual-replica.ts";
import type { AppliedState } from "./applied-state.ts";
import { AuthenticatorGate } from "./authenticator-gate.ts";
import type { Effect } from "./effects.ts";
import { LogTail, type LogTailLimits } from "./log-tail.ts";
import { StorageDriver } from "./storage-driver.ts";
import { VerifiedEntries } from "./verified-entries.ts";

const SELF = toNodeId(1);
const CONF = { voters: [SELF], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

function stateAt(index: number): AppliedState {
  return {
    appliedIndex: toIndex(index),
    appliedTerm: toTerm(1),
    confState: CONF,
    logTimeMs: 0,
    chain: new Uint8Array(32),
    milestone: () => {
      throw new Error("states are not compared here");
    },
    clusterVersion: SUPPORTED_VERSION,
    milestones: [],
    floor: () => 0,
    checkpointIndex: toIndex(index),
    // Each batch ends in a checkpoint.
    apply: (entries) => {
      const appliedIndex = entries.at(-1)?.index ?? toIndex(index);
      const nothing = { writes: [], verdicts: [], changedKeys: [], membership: [], milestones: [] };
      const result = { ...nothing, keyringChanged: false, logTimeMs: 0 };
      return { ...result, consumed: entries.length, appliedIndex, checkpointIndex: appliedIndex };
    },
    written: () => {},
    verdict: () => undefined,
    unsignedAllowed: () => false,
    get: () => undefined,
  };
}

function driver(
  tailLimits: LogTailLimits = { maxBytes: 1e6, maxEntries: 1e6 },
  flushEveryBytes = 10,
  recovered: readonly Entry[] = [],
): {
  readonly storage: StorageDriver;
  readonly effects: Effect[];
  readonly append: (index: number) => void;
  /**
   * Appends the entries from `first` to `last`, makes them durable at once, and applies and writes them as one batch.
   */
  readonly live: (first: number, last: number) => void;
  /** Does what Raft does when it accepts the received snapshot. */
  readonly install: (index: number) => void;
} {
  const written = { index: toIndex(0), term: toTerm(0), confState: CONF };
  const start = { hardState: EMPTY_HARD_STATE, confState: CONF, base: written, entries: recovered };
  const tail = new LogTail(start, tailLimits, written);
  const raft = new RawNode({
    id: SELF,
    storage: new MemoryLogStorage(),
    random: { below: () => 0 },
    electionTicks: 10,
    heartbeatTicks: 1,
    maxInflightMessages: 1,
  });
  const effects: Effect[] = [];
  const storage = new StorageDriver(
    { flushEveryBytes },
    {
      raft,
      tail,
      state: stateAt(0),
      generation: "state-0-0",
      written,
      verified: new VerifiedEntries(),
      gate: new AuthenticatorGate(KEYS),
      emit: (effect) => effects.push(effect),
      deliver: () => {},
      onApplied: () => {},
      onWritten: () => {},
      onSwitched: () => {},
    },
  );
  const envelope = { type: "MsgStorageAppend", from: SELF, to: LOCAL_APPEND_THREAD, term: toTerm(0) } as const;
  const message = { ...envelope, hardState: undefined, entries: [], snapshot: undefined, responses: [] };
  const entryAt = (index: number): Entry => {
    return { index: toIndex(index), term: toTerm(1), type: "EntryNormal", data: new Uint8Array(20) };
  };
  let batches = 0;
  return {
    storage,
    effects,
    append: (index) => storage.append({ ...message, entries: [entryAt(index)] }),
    live: (first, last) => {
      const entries = Array.from({ length: last - first + 1 }, (_, i) => entryAt(first + i));
      storage.append({ ...message, entries });
      storage.synced(Number.MAX_SAFE_INTEGER);
      storage.advance();
      storage.apply({ ...message, type: "MsgStorageApply", to: LOCAL_APPLY_THREAD, entries });
      storage.advance();
      storage.batchWritten(++batches);
      storage.maintain();
    },
    install: (index) => {
      const metadata = { index: toIndex(index), term: toTerm(1), confState: CONF };
      storage.append({ ...message, snapshot: { metadata, data: new Uint8Array(0) } });
    },
  };
}

describe("StorageDriver", () => {
  it("flushes after a certain amount of appended data, one flush at a time, and trims the log only afterwards", () => {
    const { storage, effects, append } = driver();
    append(1);
    storage.maintain();
    append(2);
    storage.maintain();
    expect(effects.map(({ type }) => type)).toEqual(["append", "flush", "append"]);
    const flush = effects.find((effect) => effect.type === "flush");
    storage.flushed(flush?.type === "flush" ? flush.token : 0);
    storage.maintain();
    expect(effects.map(({ type }) => type)).toEqual(["append", "flush", "append", "cut", "flush"]);
  });

  it("counts the log that it finds at its start towards the next flush", () => {
    const recovered = [{ index: toIndex(1), term: toTerm(1), type: "EntryNormal", data: new Uint8Array(890) }] as const;
    const { storage, effects, append } = driver(undefined, 1000, recovered);
    storage.maintain();
    append(2);
    storage.maintain();
    expect(effects.map(({ type }) => type)).toEqual(["append", "flush"]);
  });

  it("trims the log no further than the flush covers, however far table and checkpoints have advanced since", () => {
    const { storage, effects, live } = driver({ maxBytes: 0, maxEntries: 0 });
    const flushes = (): number[] => effects.flatMap((effect) => (effect.type === "flush" ? [effect.token] : []));
    const cuts = (): number[] => effects.flatMap((effect) => (effect.type === "cut" ? [effect.below] : []));
    live(1, 2);
    live(3, 5);
    expect(flushes()).toHaveLength(1);
    storage.flushed(flushes()[0] as number);
    expect(cuts()).toEqual([3]);
    storage.maintain();
    storage.flushed(flushes()[1] as number);
    expect(cuts()).toEqual([3, 6]);
  });

  it("flushes for each new checkpoint while the disk is low", () => {
    const { storage, effects, live } = driver({ maxBytes: 0, maxEntries: 0 }, 1e9);
    const flushes = (): number[] => effects.flatMap((effect) => (effect.type === "flush" ? [effect.token] : []));
    live(1, 2);
    expect(flushes()).toHaveLength(0);
    storage.maintain(true);
    storage.flushed(flushes()[0] as number);
    storage.maintain(true);
    expect(flushes()).toHaveLength(1);
    expect(effects.at(-1)).toEqual({ type: "cut", below: 3 });
  });

  it("ignores the end of another flush", () => {
    const { storage, effects, append } = driver();
    append(1);
    storage.maintain();
    const flush = effects.find((effect) => effect.type === "flush");
    const token = flush?.type === "flush" ? flush.token : 0;
    for (const other of [token - 1, token + 1]) storage.flushed(other);
    expect(effects.map(({ type }) => type)).toEqual(["append", "flush"]);
    storage.flushed(token);
    expect(effects.map(({ type }) => type)).toEqual(["append", "flush", "cut"]);
  });

  it("measures how long the disk has not responded", () => {
    const { storage, append } = driver();
    storage.tick();
    expect(storage.silentTicks).toBe(0);
    append(1);
    storage.tick();
    storage.tick();
    expect(storage.silentTicks).toBe(2);
    storage.synced(1);
    storage.advance();
    storage.tick();
    expect(storage.silentTicks).toBe(0);
  });

  it("creates one snapshot at a time", () => {
    const { storage, effects, install } = driver();
    const received = (index: number) => ({
      from: toNodeId(2),
      term: toTerm(1),
      metadata: { index: toIndex(index), term: toTerm(1), confState: CONF },
      generation: `state-${index}-0`,
      state: stateAt(index),
      removed: [],
    });
    storage.snapshotReceived(received(5));
    storage.snapshotReceived(received(6));
    expect(effects).toEqual([{ type: "discard-generation", generation: "state-6-0" }]);
    // Raft accepted the first snapshot, which is being recorded in the log.
    install(5);
    storage.snapshotReceived(received(7));
    expect(effects.filter(({ type }) => type !== "append")).toEqual([
      { type: "discard-generation", generation: "state-6-0" },
      { type: "discard-generation", generation: "state-7-0" },
    ]);
  });
});
