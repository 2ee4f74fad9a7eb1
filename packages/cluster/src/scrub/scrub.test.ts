import { setImmediate as nextTurn } from "node:timers/promises";
import { EMPTY_CONF_STATE, toIndex, toTerm } from "@strongroom/raft";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import {
  encodeRow,
  KEY_KIND,
  makeKey,
  type Table,
  type TableImage,
  type TableOp,
  TableOpenError,
  TableReadError,
} from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import { CHAIN_START } from "../state/entry-chain.ts";
import { KeyFilter } from "../state/key-filter.ts";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { encodeReplicaState } from "../state/replica-state.ts";
import { hashRow, RowDigest } from "../state/row-digest.ts";
import { TestCluster, type TestNode } from "../testing/nodes.ts";
import { type ScrubResult, scrubPass } from "./scrub-pass.ts";
import { Scrubber } from "./scrubber.ts";

const key = (i: number) => makeKey(KEY_KIND.barrier, utf8(`row ${i}`));

/** Rows, and the state's own row with their digest. */
function tableOf(rows: number, seed = 1): MemoryTable {
  const random = new SeededRandom(seed);
  const table = new MemoryTable();
  const digest = new RowDigest();
  const ops: TableOp[] = [];
  for (let i = 0; i < rows; i++) {
    const value = encodeRow({
      revision: { index: 1 + i, position: 0 },
      term: 1,
      value: random.bytes(random.below(80)),
    });
    digest.add(hashRow(key(i), value));
    ops.push({ type: "put", key: key(i), value });
  }
  const state = {
    appliedIndex: toIndex(rows + 1),
    appliedTerm: toTerm(1),
    logTimeMs: 0,
    chain: CHAIN_START,
    digest: digest.bytes(),
    epochRevision: { index: 0, position: 0 },
    confState: EMPTY_CONF_STATE,
  };
  table.writeSync([...ops, { type: "put", key: REPLICA_STATE_KEY, value: encodeReplicaState(state) }]);
  return table;
}

const noPause = async () => {};

describe("a scrub", () => {
  it("completes the filter of keys, unless rows are missing", async () => {
    const table = tableOf(100);
    const denied = async () => {
      const filter = new KeyFilter(101);
      await scrubPass(await table.image(), noPause, filter);
      return [0, 99, 100].filter((i) => filter.isAbsent(key(i)));
    };
    expect(await denied()).toEqual([100]);
    table.writeSync([{ type: "delete", key: key(0) }]);
    expect(await denied()).toEqual([]);
  });

  it("accepts a table with what was applied, and detects any changed, lost or added row", async () => {
    await fc.assert(
      fc.asyncProperty(fc.nat(200), fc.nat(), async (rows, seed) => {
        const table = tableOf(rows, seed);
        const index = rows + 1;
        expect(await scrubPass(await table.image(), noPause)).toEqual({ index, rows, difference: undefined });
        const random = new SeededRandom(seed);
        const at = random.below(Math.max(1, rows));
        const before = table.getSync(key(at));
        if (before !== undefined && random.below(3) === 0) table.writeSync([{ type: "delete", key: key(at) }]);
        else {
          const value =
            before?.slice() ?? encodeRow({ revision: { index: 1, position: 0 }, term: 0, value: utf8("x") });
          const byte = random.below(value.length);
          value[byte] = (value[byte] as number) ^ (1 << random.below(8));
          table.writeSync([{ type: "put", key: key(at), value }]);
        }
        expect((await scrubPass(await table.image(), noPause))?.difference).toHaveLength(32);
      }),
      { numRuns: 60 },
    );
  });

  it("reads one moment, whatever is written meanwhile, and pauses every 64 rows", async () => {
    const table = tableOf(1_000);
    const image = await table.image();
    let pauses = 0;
    const result = await scrubPass(image, async () => {
      pauses++;
      table.writeSync([{ type: "put", key: key(pauses), value: utf8("anything") }]);
    });
    expect(result).toMatchObject({ rows: 1_000, difference: undefined });
    expect(pauses).toBe(Math.ceil(1_000 / 64));
  });
});

describe("the scrubber", () => {
  function started(table: Pick<Table, "image">, share = 0.05) {
    const time = new VirtualTime();
    const results: ScrubResult[] = [];
    const errors: Error[] = [];
    const putOff: Error[] = [];
    let open = 0;
    const counted = {
      image: async (): Promise<TableImage> => {
        const image = await table.image();
        open++;
        return {
          get: (asked) => image.get(asked),
          iterator: (range) => image.iterator(range),
          close: () => {
            open--;
            return image.close();
          },
        };
      },
    };
    const options = { delayMs: 1_000, intervalMs: 3_600_000, share };
    const scrubber = new Scrubber(options, {
      clock: time,
      timers: time,
      table: () => counted,
      onResult: (result) => results.push(result),
      onPutOff: (error) => putOff.push(error),
      onError: (error) => errors.push(error),
    });
    scrubber.start();
    const advance = async (ms: number, steps = 1) => {
      for (let i = 0; i < steps; i++) {
        time.advance(ms);
        for (let turn = 0; turn < 20; turn++) await nextTurn();
      }
    };
    return { scrubber, results, errors, putOff, advance, images: () => open };
  }

  it("runs some time after the start and then hourly, and holds an image only while it runs", async () => {
    const { results, errors, advance, images } = started(tableOf(130));
    await advance(999);
    expect(images()).toBe(0);
    await advance(1);
    expect(images()).toBe(1);
    await advance(1, 5);
    expect([results.length, images()]).toEqual([1, 0]);
    await advance(3_599_000);
    expect(results).toHaveLength(1);
    await advance(1, 1_100);
    expect([results.length, errors.length, images()]).toEqual([2, 0, 0]);
  });

  it("runs at once when a row could not be read, but not repeatedly", async () => {
    const { scrubber, results, advance } = started(tableOf(10), 1);
    await advance(10);
    scrubber.hurry();
    await advance(30, 5);
    expect(results).toHaveLength(1);
    scrubber.hurry();
    await advance(500);
    expect(results).toHaveLength(1);
    await advance(500);
    await advance(30, 5);
    expect(results).toHaveLength(2);
  });

  it("checks a new node's table when its state has arrived, and soon afterwards", async () => {
    const table = new MemoryTable();
    const { results, errors, advance, images } = started(table);
    await advance(1_000, 3);
    expect([results.length, errors.length, images()]).toEqual([0, 0, 0]);
    const filled = await tableOf(10)
      .snapshot()
      .iterator({ gte: new Uint8Array(0), lt: Uint8Array.of(0xff) })
      .next(100);
    table.writeSync(filled.map(({ key: at, value }) => ({ type: "put", key: at, value })));
    await advance(1_000, 3);
    expect([results.map(({ rows }) => rows), errors.length]).toEqual([[10], 0]);
  });

  it("reports a table whose files are damaged, without delay", async () => {
    const image = () => Promise.reject(new TableReadError("Corruption: 1 missing files"));
    const { results, errors, putOff, advance } = started({ image });
    await advance(1_000, 2);
    expect([results.length, errors.length, putOff.length]).toEqual([0, 1, 0]);
  });

  it("postpones a scrub if the disk has no space for an image", async () => {
    const table = tableOf(10);
    let full = true;
    const image = () => (full ? Promise.reject(new TableOpenError("ENOSPC: no space left on device")) : table.image());
    const { results, errors, putOff, advance } = started({ image });
    await advance(1_000, 2);
    expect([results.length, errors.length, putOff.length]).toEqual([0, 0, 2]);
    full = false;
    await advance(1_000, 2);
    expect([results.map(({ rows }) => rows), errors.length]).toEqual([[10], 0]);
  });

  it("releases the table if it is stopped during a scrub, and reports no partial result", async () => {
    const { scrubber, results, errors, advance, images } = started(tableOf(500));
    await advance(1_000);
    await advance(1);
    expect(images()).toBe(1);
    await scrubber.stop();
    await scrubber.stop();
    expect([results.length, errors.length, images()]).toEqual([0, 0, 0]);
    await advance(86_400_000, 3);
    expect(images()).toBe(0);
    scrubber.start();
    await advance(1_000);
    await advance(1, 20);
    expect(results).toHaveLength(1);
  });
});

describe("damaged rows on a disk", () => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  const scrub = { delayMs: 20, intervalMs: 20, share: 1 };
  const never = { delayMs: 1e9, intervalMs: 1e9, share: 1 };

  const put = (node: TestNode, name: string) =>
    node.store.commit(
      {
        guards: [],
        mutations: [{ kind: "put", key: makeKey(KEY_KIND.barrier, utf8(name)), term: 1, value: utf8("v") }],
      },
      cluster.within(10_000),
    );

  /** Damages one row of the node. */
  async function rot(id: number): Promise<void> {
    const table = await cluster.table(id);
    const value = encodeRow({ revision: { index: 3, position: 0 }, term: 1, value: utf8("rotten") });
    await table.write([{ type: "put", key: makeKey(KEY_KIND.barrier, utf8("old")), value }]);
  }

  async function threeWithMilestone(scrubbed: number): Promise<void> {
    for (let id = 1; id <= 3; id++) {
      await cluster.start(id, { bootstrap: id === 1, scrub: never });
      if (id === 1) await cluster.leader();
      else {
        await cluster.join(id);
        await cluster.promote(id);
      }
    }
    const leader = await cluster.leader();
    await put(leader, "old");
    while (leader.shell.status().appliedIndex < 64) await put(leader, "new");
    for (const node of cluster.nodes)
      await cluster.until(async () => (await node.client.agreedMilestone())?.index === 64);
    await rot(scrubbed);
    await cluster.stop(scrubbed);
    // Sealed: it may stop before it could be unsealed.
    await cluster.start(scrubbed, { scrub, sealed: true });
  }

  it("do not quarantine a follower, which can get the state from a member; the others continue", async () => {
    cluster = new TestCluster();
    await threeWithMilestone(3);
    const third = cluster.node(3);
    const leader = await cluster.leader();
    await cluster.until(async () => third.shell.status().dataDamaged);
    while (leader.shell.status().appliedIndex < 200) expect((await put(leader, "after")).outcome).toBe("applied");
    expect(third.fatal).toEqual([]);
  });

  it("take a follower out of service", async () => {
    cluster = new TestCluster();
    // There is no milestone, so the others have nothing to compare.
    cluster.milestoneEvery = 1e6;
    for (let id = 1; id <= 3; id++) {
      await cluster.start(id, { bootstrap: id === 1, scrub: { ...never, delayMs: id === 3 ? 0 : 1e9 } });
      if (id === 1) await cluster.leader();
      else {
        await cluster.join(id);
        await cluster.promote(id);
      }
    }
    const third = cluster.node(3);
    await put(third, "old");
    await rot(3);
    third.client.damageMet();
    await cluster.until(async () => (await third.client.status()).contact === "damaged");
    expect((await third.client.status()).dataDamaged).toBe(true);
    await expect(third.store.linearizableSnapshot(cluster.within(5_000))).rejects.toThrow(/use another node/);
    await expect(put(third, "new")).rejects.toThrow(/use another node/);
    expect((await put(cluster.node(2), "new")).outcome).toBe("applied");
    expect(third.fatal).toEqual([]);
  });

  it("make a single voter refuse writes", async () => {
    cluster = new TestCluster();
    const only = await cluster.start(1, { bootstrap: true, scrub });
    await cluster.leader();
    await put(only, "old");
    await rot(1);
    await cluster.until(async () => {
      const verdict = await only.store
        .commit({ guards: [], mutations: [] }, cluster.within(100))
        .catch((error: { readonly code: string }) => error.code);
      return verdict === "not_committed";
    });
    expect(await only.client.status()).toMatchObject({ dataDamaged: true, contact: "ok" });
    expect(only.fatal).toEqual([]);
  });
});
