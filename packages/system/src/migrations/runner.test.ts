/** The runner with lists of its own. Their steps add a letter to each row of a folder in the identity store. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { BackgroundWork } from "@strongroom/core/background";
import { enterNamespace, type Namespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import { fromUtf8, present, statesIn, utf8 } from "@strongroom/runtime";
import { HOLD_KEY, runTransaction, SUPPORTED_VERSION, type Transaction } from "@strongroom/storage";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { sweepTenants } from "../testing/scenes/tenants.ts";
import { emptyTrash } from "../testing/scenes/trash.ts";
import { SealedNamespace } from "../testing/sealed-namespace.ts";
import { forgetMigrations } from "../testing/unmigrated.ts";
import type { Migration, MigrationWork } from "./migration.ts";
import { ProgressRows } from "./progress-rows.ts";
import { MigrationRunner } from "./runner.ts";

const ROWS = 3;

/** Takes one command for each row. A command that ran twice would show as a second letter. */
function adding(letter: string, before: (work: MigrationWork) => unknown = () => {}): Migration {
  return {
    name: `add-${letter}`,
    async run(work) {
      const { services, store, commit, cursor = "0" } = work;
      const textOf = (tx: Transaction, at: number) =>
        fromUtf8(services.identities.rows.view(tx).get(`row/${at}`) ?? utf8(""));
      await before(work);
      for (let at = Number(cursor); at < ROWS; at++) {
        const text = await store.read((tx) => textOf(tx, at));
        await commit((tx) => services.identities.rows.view(tx).put(`row/${at}`, utf8(text + letter)), `${at + 1}`);
      }
    },
  };
}

const write = async <T>({ store }: MemoryCluster, body: (tx: Transaction) => T): Promise<T> =>
  (await runTransaction(store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY })).result;

function textsIn(world: MemoryCluster, path: string): Promise<string> {
  const { namespaces, identities } = world.leader.services;
  return write(world, (tx) => {
    const view = identities.rows.view(enterNamespace(tx, present(namespaces.tree(tx, "read").at(path), "it exists")));
    return Array.from({ length: ROWS }, (_, at) => fromUtf8(view.get(`row/${at}`) ?? utf8("-"))).join(" ");
  });
}

/** Returns the pass of a new leader, which has nothing in memory. */
function leaderWith(world: MemoryCluster, steps: readonly Migration[]): () => Promise<void> {
  const work = new BackgroundWork(world.leader.dependencies);
  work.register(new MigrationRunner(world.leader.services, steps));
  return () => work.run("migrations");
}

async function oldCluster(...names: readonly string[]): Promise<MemoryCluster> {
  const world = await openCluster();
  for (const name of names) await world.write(`sys/namespaces/${name}`);
  await forgetMigrations(world.leader);
  return world;
}

const everywhere = (world: MemoryCluster) =>
  write(world, (tx) => new ProgressRows(world.leader.barrier).everywhere(tx));

const failing = async ({ leader }: MemoryCluster) =>
  statesIn(await leader.dependencies.allMetrics()).find(({ kind }) => kind.name === "migration_failing")?.subjects;

describe("the runner of migrations", () => {
  it("commits each command of each step once and in order, at whichever commands its leaders die", async () => {
    const death = fc.record({ after: fc.nat(8), isCommitted: fc.boolean() });
    await fc.assert(
      fc.asyncProperty(fc.array(death, { minLength: 1, maxLength: 12 }), async (deaths) => {
        const world = await oldCluster("a", "b");
        const { store } = world;
        const steps = [adding("x"), { name: "nothing", run: async () => {} }, adding("y")];
        const commit = store.commit.bind(store);
        for (const { after, isCommitted } of deaths) {
          let commands = 0;
          store.commit = async (...args) => {
            if (commands++ !== after) return commit(...args);
            if (isCommitted) await commit(...args);
            store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 });
            throw new Error("the leader has died");
          };
          await leaderWith(world, steps)();
        }
        store.commit = commit;
        await leaderWith(world, steps)();
        for (const path of ["", "a/", "b/"]) expect(await textsIn(world, path)).toBe("xy xy xy");
        expect(await everywhere(world)).toBe(3);
      }),
      { numRuns: 20, seed: 20_270_108 },
    );
  });

  it("needs one command for a namespace with nothing old, and each later leader reads a single row once", async () => {
    const world = await oldCluster("a", "b");
    const steps = ["one", "two", "three"].map((name) => ({ name, run: async () => {} }));
    const commit = vi.spyOn(world.store, "commit");
    await leaderWith(world, steps)();
    expect(commit).toHaveBeenCalledTimes(3 + 1);
    using read = vi.spyOn(ProgressRows.prototype, "of");
    using readOfAll = vi.spyOn(ProgressRows.prototype, "everywhere");
    const pass = leaderWith(world, steps);
    for (let passes = 0; passes < 3; passes++) await pass();
    expect([commit, read, readOfAll].map(({ mock }) => mock.calls.length)).toEqual([4, 0, 1]);
  });

  it("runs a step, and those after it, only from its cluster version on", async () => {
    const world = await oldCluster("a");
    const pass = leaderWith(world, [
      adding("x"),
      { ...adding("y"), clusterVersion: SUPPORTED_VERSION + 1 },
      adding("z"),
    ]);
    await pass();
    expect([await textsIn(world, "a/"), await everywhere(world)]).toEqual(["x x x", 1]);
    await world.raiseVersion(SUPPORTED_VERSION + 1);
    await pass();
    expect([await textsIn(world, "a/"), await everywhere(world)]).toEqual(["xyz xyz xyz", 3]);
  });

  it("runs while a restored cluster is on hold", async () => {
    const world = await oldCluster();
    await write(world, (tx) => tx.put(HOLD_KEY, 0, Uint8Array.of(1)));
    await leaderWith(world, [adding("x")])();
    expect(await textsIn(world, "")).toBe("x x x");
  });

  it("finishes the other namespaces while one hangs", async () => {
    const world = await oldCluster("a", "b");
    const hang = Promise.withResolvers<void>();
    const pass = leaderWith(world, [adding("x", ({ namespace }) => namespace === ROOT_NAMESPACE && hang.promise)])();
    await vi.waitFor(async () => expect(await textsIn(world, "b/")).toBe("x x x"));
    expect([await textsIn(world, ""), await everywhere(world)]).toEqual(["- - -", 0]);
    hang.resolve();
    await pass;
    expect(await everywhere(world)).toBe(1);
  });

  it("retries a failing namespace with a growing pause, and reports it from the third failure until it succeeds", async () => {
    const world = await oldCluster("a", "b");
    const [startMs, seconds] = [world.time.monotonicMs(), [] as number[]];
    const pass = leaderWith(world, [
      adding("x", ({ namespace }) => {
        if (namespace.path === "a/" && seconds.push((world.time.monotonicMs() - startMs) / 1000) <= 6)
          throw new Error("the row is broken");
      }),
    ]);
    const reported = [];
    for (let turn = 0; turn < 40; turn++) {
      await pass();
      reported.push(await failing(world));
      if (turn === 0) expect(await textsIn(world, "b/")).toBe("x x x");
      world.time.advance(5000);
    }
    expect(seconds).toEqual([0, 5, 15, 35, 75, 135, 195]);
    expect(reported.slice(2, 4)).toMatchObject([[], [{ name: "a/", detail: "add-x: the row is broken" }]]);
    expect([reported.at(-1), await textsIn(world, "a/")]).toEqual([[], "x x x"]);
  });

  it("waits for a sealed namespace without reading the others again, and migrates it when it is opened", async () => {
    const seals = await SealedNamespace.open();
    const { world } = seals;
    await seals.seal();
    await forgetMigrations(world.leader);
    const pass = leaderWith(world, [adding("x")]);
    await pass();
    {
      using read = vi.spyOn(ProgressRows.prototype, "of");
      await pass();
      expect(read).not.toHaveBeenCalled();
    }
    expect([await textsIn(world, ""), await everywhere(world)]).toEqual(["x x x", 0]);
    await seals.unseal();
    await nextTurn();
    await pass();
    expect([await textsIn(world, ""), await textsIn(world, "a/"), await everywhere(world)]).toEqual([
      "x x x",
      "x x x",
      1,
    ]);
  });

  it("commits nothing in a namespace that is locked meanwhile, and resumes after the unlock", async () => {
    const world = await oldCluster("a");
    let key: object | undefined;
    const locking: Migration = {
      name: "locking",
      run: ({ services, namespace, commit }) =>
        commit(async (tx) => {
          services.identities.rows.view(tx).put("row/0", utf8("x"));
          if (namespace.path === "a/") key ??= await world.write("sys/namespaces/api-lock/lock/a");
        }),
    };
    const pass = leaderWith(world, [locking]);
    await pass();
    expect([await textsIn(world, "a/"), await failing(world)]).toEqual(["- - -", []]);
    await world.write("sys/namespaces/api-lock/unlock/a", key);
    await pass();
    expect(await textsIn(world, "a/")).toBe("x - -");
  });

  it("leaves no row of a namespace that is deleted meanwhile", async () => {
    const world = await oldCluster("a");
    const deleted: Namespace[] = [];
    const step = adding("x", async ({ namespace }) => {
      if (namespace.path !== "a/") return;
      deleted.push(namespace);
      await world.call("delete", "sys/namespaces/a");
      await sweepTenants(world.leader);
      await emptyTrash(world.leader);
    });
    await leaderWith(world, [step])();
    const rows = (await world.store.rows()).filter(
      ({ key }) => Buffer.from(key).toString("hex", 1, 5) === deleted[0]?.id,
    );
    expect([deleted.length, rows, await everywhere(world)]).toEqual([1, [], 1]);
  });
});
