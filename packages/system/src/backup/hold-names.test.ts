import { CLUSTER_KEY, encodeHold, HOLD_KEY, RESTORES_KEY, runTransaction, type Transaction } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { MAX_TASKS } from "../common/task-list.ts";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { identityScene } from "../testing/scenes/identities.ts";
import { authOf } from "../testing/test-node.ts";

const HOLD = "sys/storage/raft/hold";

async function held(restoredMs = 2000, given?: MemoryCluster): Promise<MemoryCluster> {
  const world = given ?? (await identityScene());
  const [node] = world.nodes;
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(node.store, (tx) => tx.put(HOLD_KEY, 0, encodeHold({ snapshotMs: 1000, restoredMs })), wait);
  return world;
}

async function tokenOf(world: MemoryCluster, parent?: string, path = "auth/token/create") {
  return authOf(await world.node.call("update", path, { body: {}, ...(parent && { token: parent }) }));
}

describe("the tokens of a hold", () => {
  it("are found by the HMACs of their accessors, and end with or without their children", async () => {
    const world = await held();
    const [first, second] = [await tokenOf(world), await tokenOf(world)];
    const tokens = [first, await tokenOf(world, first.token), second, await tokenOf(world, second.token)];
    const valid = () =>
      Promise.all(tokens.map(async ({ token }) => (await world.other.code("read", "secret/app", { token })) === "ok"));
    const names = (await world.write(`${HOLD}/hashes`, { inputs: [first.accessor] }))?.["hashes"];
    expect(await world.write(`${HOLD}/tokens`, { names, plan: true })).toMatchObject({ revoked: names });
    expect(await world.write(`${HOLD}/tokens`, { names, within: "team/" })).toMatchObject({ revoked: [] });
    expect(await valid()).toEqual([true, true, true, true]);
    await world.write(`${HOLD}/tokens`, { names });
    await world.write(`${HOLD}/tokens`, { names: [second.accessor], keep_children: true });
    expect(await valid()).toEqual([false, false, false, true]);
  });

  it("do not include the caller's, nor its ancestors", async () => {
    const world = await held();
    const parent = await tokenOf(world);
    const { token } = await tokenOf(world, parent.token);
    const names = [parent.accessor];
    expect(await world.write(`${HOLD}/tokens`, { names }, { token })).toEqual({ own: names, revoked: [] });
  });
});

describe("the endpoints of a reconciliation", () => {
  it.each(["tokens", "hashes", "tasks", "done"])("%s needs sudo and a restore, which may be released", async (name) => {
    const world = await identityScene();
    const call = () => world.write(`${HOLD}/${name}`, { paths: ["a"] });
    await expect(call()).rejects.toThrow("no record of a restore");
    await held(2000, world);
    await world.write("sys/policies/acl/all", { policy: 'path "*" { capabilities = ["update"] }' });
    const { token } = authOf(await world.node.call("update", "auth/token/create", { body: { policies: ["all"] } }));
    expect(await world.other.code("update", `${HOLD}/${name}`, { token, body: {} })).toContain("permission_denied");
    await world.data("delete", HOLD);
    await call();
  });
});

describe("the tasks of a restore", () => {
  const task = (path: string, kind = "write", time = "2030-01-01T00:00:00Z") => ({ kind, path, remedy: "", time });
  const report = (world: MemoryCluster, body: object) => world.write(`${HOLD}/tasks`, { ...body });
  const done = (world: MemoryCluster, ...paths: string[]) => world.write(`${HOLD}/done`, { paths });
  const open = async (world: MemoryCluster) =>
    (((await world.read(HOLD))?.["tasks"] ?? []) as { kind: string; path: string }[]).map(
      ({ kind, path }) => `${kind} ${path}`,
    );

  it("stay until they are done, also after the release", async () => {
    const world = await held();
    await report(world, { repeated: ["one"], finished: false });
    await world.data("delete", HOLD);
    expect(await world.read(HOLD)).toMatchObject({
      held: false,
      access_reconciled: false,
      repeated: ["one"],
      tasks: [{ kind: "not reconciled" }],
    });
    await done(world, "b");
    await report(world, { tasks: ["a/1", "a/2", "b", "c"].map((path) => task(path)), unlisted: 2 });
    await done(world, "a/");
    await expect(report(world, { tasks: [{ kind: "write" }] })).rejects.toThrow("each task needs");
    expect(await world.read(HOLD)).toMatchObject({
      tasks: [task("c")],
      task_count: 3,
      access_reconciled: false,
    });
  });

  it("add up in the order of their times, and end only when a reconciliation settles them", async () => {
    const world = await held();
    const at = (second: number) => `2030-01-01T00:00:0${second}Z`;
    const failed = [5, 6].map((second) => task("pki/revoke", "revocation", at(second)));
    await report(world, { tasks: [task("a", "write", at(1)), task("gone", "withdrawn", at(3)), ...failed] });
    const later = [task("b", "write", at(2)), task("a", "write", at(1)), task("a", "write", at(4))];
    await report(world, { tasks: later, settled: failed.slice(1) });
    expect(await open(world)).toEqual(["revocation pki/revoke", "write a", "write b", "withdrawn gone", "write a"]);
  });

  it("list withdrawn access that is found below a folder after it was marked as done", async () => {
    const world = await held();
    await report(world, { tasks: [task("team/a", "withdrawn")] });
    await done(world, "team/");
    await report(world, { tasks: [task("team/a", "withdrawn"), task("team/b", "withdrawn"), task("team/c")] });
    expect(await open(world)).toEqual(["withdrawn team/b"]);
  });

  it("count missing records as unreconciled access", async () => {
    const world = await held();
    await report(world, { tasks: [{ ...task("gap-1", "no records"), loss: true }] });
    expect(await world.read(HOLD)).toMatchObject({ access_reconciled: false });
  });

  it("that did not fit stay counted until a run with all records lists them", async () => {
    const world = await held();
    await report(world, { unlisted: 2 });
    await report(world, {});
    expect(await world.read(HOLD)).toMatchObject({ task_count: 2, tasks: [{ kind: "unlisted" }] });
    await report(world, { all_records: true });
    expect(await open(world)).toEqual([]);
    await report(world, { unlisted: 2 });
    expect(await world.read(HOLD)).toMatchObject({
      tasks: [{ remedy: expect.stringContaining(`run: strongroom operator raft hold done ${HOLD}/tasks`) }],
    });
    await done(world, `${HOLD}/tasks`);
    expect(await open(world)).toEqual([]);
  });

  it("that did not fit count as unreconciled access", async () => {
    const world = await held();
    const tasks = Array.from({ length: MAX_TASKS + 1 }, (_, at) => task(`team/${at}`, "withdrawn"));
    await report(world, { tasks, all_records: true });
    await done(world, "team/");
    expect(await world.read(HOLD)).toMatchObject({ task_count: 1, access_reconciled: false });
    expect(JSON.stringify(await world.read("sys/conditions"))).toContain("restore_unreconciled");
    await report(world, { tasks, all_records: true });
    await done(world, "team/");
    expect(await world.read(HOLD)).toMatchObject({ task_count: 0, access_reconciled: true });
  });

  it("pass to a later restore, which forgets what was applied and what was done", async () => {
    const world = await held();
    await report(world, { tasks: [task("a"), task("b")], repeated: ["one"], finished: false });
    await done(world, "b");
    await held(3000, world);
    expect(await world.read(HOLD)).toMatchObject({ repeated: [] });
    expect(await open(world)).toEqual([
      `not reconciled ${HOLD}`,
      expect.stringMatching(/^withdrawn restore-/),
      "write a",
    ]);
    await report(world, { tasks: [task("b")] });
    expect(await open(world)).toContain("write b");
  });

  it("exist without a hold too, and remember an earlier, unreconciled restore", async () => {
    const world = await identityScene();
    const restores = Buffer.concat([2000, 3000].map((restoredMs) => encodeHold({ snapshotMs: 1000, restoredMs })));
    await runTransaction(world.node.store, (tx) => tx.put(RESTORES_KEY, 0, restores), {
      mode: "write",
      deadlineMs: Number.POSITIVE_INFINITY,
    });
    const earlier = expect.stringMatching(/^withdrawn restore-/);
    expect(await open(world)).toEqual([`not reconciled ${HOLD}`, earlier]);
    expect(await world.read("sys/conditions")).toMatchObject({ conditions: [{ kind: "restore_unreconciled" }] });
    await report(world, {});
    expect(await open(world)).toEqual([earlier]);

    // Release 0.5.0 restores a backup of this cluster, and copies the record.
    const rewrite = (tx: Transaction) => tx.put(CLUSTER_KEY, 0, tx.get(CLUSTER_KEY)?.value ?? Uint8Array.of(1));
    await runTransaction(world.node.store, rewrite, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
    expect(await world.read(HOLD)).not.toHaveProperty("restore_time");
    await held(4000, world);
    expect(await open(world)).toEqual([`not reconciled ${HOLD}`, earlier]);
  });

  it("cannot be reconciled after a later restore that left no record, but can be done", async () => {
    const world = await held();
    await world.data("delete", HOLD);
    const rewrite = (tx: Transaction) => tx.put(CLUSTER_KEY, 0, tx.get(CLUSTER_KEY)?.value ?? Uint8Array.of(1));
    await runTransaction(world.node.store, rewrite, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
    expect(await world.read(HOLD)).not.toHaveProperty("restore_time");
    await done(world, HOLD);
    await expect(report(world, {})).rejects.toThrow("no record of a restore");
    expect(await open(world)).toEqual([]);
  });
});
