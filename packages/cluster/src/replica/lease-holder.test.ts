import type { BasicStatus, Entry, MsgStorageAppend } from "@strongroom/raft";
import { VirtualTime } from "@strongroom/runtime/testing";
import { encodeCommand, encodeEntryBody, KEY_KIND, mapKey } from "@strongroom/storage";
import fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { READ_LEASE_MS } from "../port/shared-read-lease.ts";
import { LeaseHolder } from "./lease-holder.ts";

const ROW = Uint8Array.of(KEY_KIND.barrier, 1, 2, 3, 4);
/** The last index of the log when the lease begins. */
const START = 10;

function command(...keys: readonly Uint8Array[]): Uint8Array {
  return encodeCommand({
    version: 1,
    proposer: { node: 1, incarnation: 1 },
    sequence: 1,
    floor: 1,
    proposerTimeMs: 0,
    guards: [],
    mutations: keys.map((key) => ({ kind: "delete", key })),
    keyId: 0,
    mac: new Uint8Array(0),
  });
}

const body = (commands: readonly Uint8Array[], kind: "commands" | "membership" = "commands") =>
  encodeEntryBody({ kind, version: 1, logTimeMs: 0, commands });

function follower() {
  const time = new VirtualTime();
  const holder = new LeaseHolder();
  const publish = (lastIndex: number) =>
    holder.publish({ state: "StateFollower", lastIndex } as BasicStatus, time.monotonicMs());
  const grant = (lastIndex: number) => {
    holder.asked(1, { monotonicMs: time.monotonicMs(), wallMs: time.wallMs() });
    holder.confirmed(1);
    publish(lastIndex);
  };
  const append = (index: number, data: Uint8Array, type: Entry["type"] = "EntryNormal") => {
    holder.appending({ entries: [{ type, index, term: 1, data }] } as unknown as MsgStorageAppend);
    publish(index);
  };
  /** What a worker learns whose state is at `appliedIndex`. */
  const pending = (appliedIndex = START) => holder.shared.pendingWrites(appliedIndex, time);
  grant(START);
  return { time, holder, publish, grant, append, pending };
}

describe("the marks of a lease holder", () => {
  it("cover every row that an entry writes, and never fall when the log is truncated", () => {
    const key = fc.uint8Array({ maxLength: 6 }).map((rest) => Uint8Array.of(KEY_KIND.barrier, ...rest));
    const entry = fc.record({
      index: fc.integer({ min: START + 1, max: START + 20 }),
      keys: fc.array(key, { minLength: 1, maxLength: 3 }),
    });
    fc.assert(
      fc.property(fc.array(entry, { maxLength: 10 }), (entries) => {
        const { append, pending } = follower();
        for (const { index, keys } of entries) append(index, body(keys.map((each) => command(each))));
        for (const { index, keys } of entries)
          for (const each of keys) expect(pending()?.lastWriteOf(mapKey(each))).toBeGreaterThanOrEqual(index);
      }),
    );
  });

  it("leave other rows alone, also after entries without writes", () => {
    const { append, pending } = follower();
    append(11, body([command(ROW, Uint8Array.of(KEY_KIND.checkpoint))]));
    append(12, body([command()]));
    append(13, new Uint8Array(0));
    const marks = [ROW, ROW.with(4, 5)].map((key) => pending()?.lastWriteOf(mapKey(key)));
    expect([pending()?.bound, ...marks]).toEqual([13, 11, 0]);
  });

  it.each<[string, Uint8Array, Entry["type"]?]>([
    ["a membership change", new Uint8Array(0), "EntryConfChangeV2"],
    ["the command of a membership change", body([command(ROW)], "membership")],
    ["a malformed entry", Uint8Array.of(1, 1)],
    ["a malformed command", body([command(ROW), Uint8Array.of(1)])],
    ["a write of an unknown kind", body([command(ROW, Uint8Array.of(0x7f))])],
    ...(["sealRecord", "keyring", "epoch", "cluster", "node", "removedNode"] as const).map(
      (kind): [string, Uint8Array] => [
        `a write of the kind ${kind}`,
        body([command(ROW, Uint8Array.of(KEY_KIND[kind]))]),
      ],
    ),
  ])("admit no read before %s is applied", (_, data, type) => {
    const { append, pending } = follower();
    append(11, data, type);
    append(12, body([command(ROW)]));
    expect([pending(10), pending(11)?.bound]).toEqual([undefined, 12]);
  });

  it("admit no read before a snapshot is installed", () => {
    const { holder, publish, pending } = follower();
    holder.appending({ entries: [], snapshot: { metadata: { index: 20 } } } as unknown as MsgStorageAppend);
    publish(21);
    expect([pending(19), pending(20)?.bound]).toEqual([undefined, 21]);
  });

  it("admit no read before the entries from before the lease are applied", () => {
    const { time, publish, grant, append, pending } = follower();
    expect([pending(START - 1), pending(START)?.bound]).toEqual([undefined, START]);
    time.advance(READ_LEASE_MS);
    expect(pending()).toBeUndefined();
    publish(START);
    append(11, body([command(ROW)]));
    grant(11);
    expect([pending(10), pending(11)?.lastWriteOf(mapKey(ROW))]).toEqual([undefined, 0]);
  });

  it("admit a current state although a truncated entry wrote all rows", () => {
    const { time, holder, publish, append } = follower();
    append(11, Uint8Array.of(1, 1));
    publish(START);
    expect(holder.shared.admits(START, time)).toBe(true);
  });
});

describe("a worker in another thread", () => {
  afterEach(() => void vi.restoreAllMocks());

  /** A follower whose lease has ended, and whose log has an entry without marks. */
  function withoutLease() {
    const node = follower();
    node.time.advance(READ_LEASE_MS);
    node.append(11, new Uint8Array(0));
    node.append(12, body([command(ROW)]));
    return node;
  }

  it("is not admitted between any two stores of a new lease", () => {
    const { grant, pending } = withoutLease();
    const store = Atomics.store.bind(Atomics);
    const admitted: boolean[] = [];
    vi.spyOn(Atomics, "store").mockImplementation((...args) => {
      const stored = store(...args);
      admitted.push(pending(11) !== undefined);
      return stored;
    });
    grant(12);
    expect([new Set(admitted), pending(12)?.bound]).toEqual([new Set([false]), 12]);
  });

  it.each([0, 1, 2])("is not admitted if a new lease arrives after %i of its loads", (count) => {
    const { grant, pending } = withoutLease();
    const load = Atomics.load.bind(Atomics);
    let loads = 0;
    vi.spyOn(Atomics, "load").mockImplementation((...args) => {
      if (loads++ === count) grant(12);
      return load(...args);
    });
    expect([pending(11), pending(12)?.bound]).toEqual([undefined, 12]);
  });
});
