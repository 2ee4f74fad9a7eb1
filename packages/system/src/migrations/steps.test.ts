/** The list of this release. The tests of jobs, aliases and shares have those of their steps. */
import { SYSTEM_SCOPE } from "@strongroom/core/common";
import { encodeMountTable } from "@strongroom/core/mounts";
import { runTransaction, type Transaction } from "@strongroom/storage";
import { describe, expect, it, vi } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { SealedNamespace } from "../testing/sealed-namespace.ts";
import { forgetMigrations } from "../testing/unmigrated.ts";
import { MIGRATIONS } from "./steps.ts";

const DONE = { step: MIGRATIONS.length, pending: 0, waiting: 0, namespaces: [] };

const write = async <T>({ store }: MemoryCluster, body: (tx: Transaction) => T): Promise<T> =>
  (await runTransaction(store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY })).result;

describe("the list of migrations", () => {
  it("keeps the numbers that stored rows have", () => {
    expect(MIGRATIONS.slice(0, 4).map(({ name }) => name)).toEqual([
      "job-index",
      "mount-table",
      "alias-spellings",
      "shares",
    ]);
  });

  it("has nothing to do in a new cluster", async () => {
    const world = await openCluster();
    await world.write("sys/namespaces/a");
    const commit = vi.spyOn(world.store, "commit");
    await world.runTasks("migrations");
    expect(commit).not.toHaveBeenCalled();
    expect(await world.read("sys/migrations")).toEqual(DONE);
    expect(await write(world, (tx) => world.leader.services.mounts.isSplit(tx))).toBe(true);
  });

  it("shows the namespaces that are behind, and a new one is not among them", async () => {
    const seals = await SealedNamespace.open();
    const { world } = seals;
    await world.write("sys/namespaces/b");
    const key = await world.write("sys/namespaces/api-lock/lock/b");
    await seals.seal();
    await forgetMigrations(world.leader);
    await world.write("sys/namespaces/new");
    const waiting = [
      { path: "a/", step: 0, next: "job-index", state: "sealed" },
      { path: "b/", step: 0, next: "job-index", state: "locked" },
    ];
    const root = { path: "", step: 0, next: "job-index", state: "running" };
    expect(await world.read("sys/migrations")).toEqual({
      ...DONE,
      pending: 1,
      waiting: 2,
      namespaces: [root, ...waiting],
    });
    await world.runTasks("migrations");
    expect(await world.read("sys/migrations")).toEqual({ ...DONE, waiting: 2, namespaces: waiting });
    await seals.unseal();
    await world.write("sys/namespaces/api-lock/unlock/b", key);
    await world.runTasks("migrations");
    expect(await world.read("sys/migrations")).toEqual(DONE);
  });

  it("splits a mount table that is a single row, and loses no mount that was added before or after", async () => {
    const world = await openCluster();
    const { barrier, services } = world.leader;
    const empty = encodeMountTable({ mounts: [], closing: [], trashed: [], tuned: [] });
    await write(world, (tx) => barrier.view(tx, SYSTEM_SCOPE).put("core/mounts", empty));
    await forgetMigrations(world.leader);
    for (const at of ["a", "b", "c"]) await world.write(`sys/mounts/${at}`, { type: "kv" });
    await world.call("delete", "sys/mounts/c");
    await world.write("a/x", { n: 1 });
    const table = () =>
      write(world, (tx) => {
        const { parts, closing } = services.mounts.all(tx, "read").entries;
        const mounts = parts.flatMap(({ state }) => state.mounts.map(({ path }) => path)).sort();
        return { parts: parts.length, mounts, closing: closing.map(({ path }) => path) };
      });
    expect(await table()).toEqual({ parts: 1, mounts: ["a/", "b/"], closing: ["c/"] });
    await world.runTasks("migrations");
    await world.write("sys/mounts/d", { type: "kv" });
    expect(await table()).toEqual({ parts: 64, mounts: ["a/", "b/", "d/"], closing: ["c/"] });
    expect(await world.read("a/x")).toEqual({ n: 1 });
  });
});
