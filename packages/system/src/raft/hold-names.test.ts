import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { setClusterVersion } from "../testing/cluster-version.ts";
import { IdentityWorld } from "../testing/identity-world.ts";
import { authOf } from "../testing/test-node.ts";

const HOLD = "sys/storage/raft/hold";

async function held(restoredMs = 2000, given?: IdentityWorld): Promise<IdentityWorld> {
  const world = given ?? (await IdentityWorld.open());
  const [node] = world.nodes;
  if (given === undefined) await setClusterVersion(node, 9);
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(node.store, (tx) => tx.put(HOLD_KEY, 0, encodeHold({ snapshotMs: 1000, restoredMs })), wait);
  return world;
}

async function tokenOf(world: IdentityWorld, parent?: string, path = "auth/token/create") {
  return authOf(await world.nodes[0].call("update", path, { body: {}, ...(parent && { token: parent }) }));
}

describe("the tokens of a hold", () => {
  it("are found by the HMACs of their accessors, and end with or without their children", async () => {
    const world = await held();
    const [first, second] = [await tokenOf(world), await tokenOf(world)];
    const tokens = [first, await tokenOf(world, first.token), second, await tokenOf(world, second.token)];
    const valid = () =>
      Promise.all(tokens.map(async ({ token }) => (await world.code("read", "secret/app", token)) === "ok"));
    const names = (await world.call("update", `${HOLD}/hashes`, { inputs: [first.accessor] }))?.["hashes"];
    expect(await world.call("update", `${HOLD}/tokens`, { names, plan: true })).toMatchObject({ revoked: names });
    expect(await world.call("update", `${HOLD}/tokens`, { names, within: "team/" })).toMatchObject({ revoked: [] });
    expect(await valid()).toEqual([true, true, true, true]);
    await world.call("update", `${HOLD}/tokens`, { names });
    await world.call("update", `${HOLD}/tokens`, { names: [second.accessor], keep_children: true });
    expect(await valid()).toEqual([false, false, false, true]);
  });

  it("do not include the caller's, nor its ancestors", async () => {
    const world = await held();
    const parent = await tokenOf(world);
    const { token } = await tokenOf(world, parent.token);
    const names = [parent.accessor];
    expect(await world.call("update", `${HOLD}/tokens`, { names }, { token })).toEqual({ own: names, revoked: [] });
  });
});

describe("the endpoints of a reconciliation", () => {
  it.each(["tokens", "hashes", "tasks", "done"])("%s needs sudo and a hold", async (name) => {
    const world = await held();
    await world.call("update", "sys/policies/acl/all", { policy: 'path "*" { capabilities = ["update"] }' });
    const { token } = authOf(await world.nodes[0].call("update", "auth/token/create", { body: { policies: ["all"] } }));
    expect(await world.code("update", `${HOLD}/${name}`, token, {})).toContain("permission_denied");
    await world.call("delete", HOLD);
    await expect(world.call("update", `${HOLD}/${name}`, { paths: ["a"] })).rejects.toThrow("not on hold");
  });

  it("keep a task until it is done, and only for the same restore", async () => {
    const world = await held();
    const task = (path: string) => ({ kind: "write", path, remedy: "", time: "" });
    const tasks = ["a/1", "a/2", "b", "c"].map(task);
    const unreconciled = { tasks: [{ kind: "not reconciled" }] };
    expect(await world.call("read", HOLD)).toMatchObject(unreconciled);
    await world.call("update", `${HOLD}/done`, { paths: ["b"] });
    await world.call("update", `${HOLD}/tasks`, { tasks, unlisted: 2 });
    await world.call("update", `${HOLD}/done`, { paths: ["a/"] });
    await expect(world.call("update", `${HOLD}/tasks`, { tasks: [{ kind: "write" }] })).rejects.toThrow(
      "each task needs",
    );
    expect(await world.call("read", HOLD)).toMatchObject({ tasks: [task("c")], task_count: 3 });
    expect(await (await held(3000, world)).call("read", HOLD)).toMatchObject(unreconciled);
  });
});
