import type { Operation } from "@strongroom/logical";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { sendAccessor } from "../testing/scenes/approvals.ts";
import { changeScene, editOf, holdChange } from "../testing/scenes/changes.ts";
import { wrapOf } from "../testing/test-node.ts";

interface Effect {
  readonly title: string;
  readonly notes: readonly string[];
  readonly secrets: readonly { name: string; kind: string; keys: { name: string; kind: string }[] | null }[];
}

let world: MemoryCluster;
beforeEach(async () => {
  world = await changeScene();
  await world.put("stage/db", { url: "stage-value" });
  for (const name of ["prod/db", "prod/db", "pay/db"]) await world.put(name, { url: "old-value", user: "app" });
});
afterEach(() => world.close());

async function hold(operation: Operation, path: string, body?: object): Promise<string> {
  const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
  return wrapOf(await world.callAs("ann", operation, `secret/${path}`, { ...(body && { body }), contentType }))
    .accessor;
}

async function effectOf(person: string, id: string, more = {}): Promise<Effect> {
  return (await sendAccessor(world, person, "control-group/request", id, more))["effect"] as Effect;
}

async function listed(person: string): Promise<Effect | undefined> {
  return (await world.read<{ requests: { effect: Effect }[] }>("sys/approvals", { token: world.tokenOf(person) }))
    .requests[0]?.effect;
}

function linesOf({ title, secrets }: Effect): string[] {
  const keysOf = (keys: Effect["secrets"][number]["keys"]) => keys?.map(({ name, kind }) => `${name} ${kind}`) ?? [];
  return [title, ...secrets.map(({ name, kind, keys }) => [`${name} ${kind}`, ...keysOf(keys)].join(", "))];
}

describe("the effect of a held request about secrets", () => {
  const removed = "secret/prod/db removed, url removed, user removed";
  it.each<[Operation, string, object | undefined, string[]]>([
    [
      "update",
      "data/prod/db",
      { data: { url: "new-value", port: 1 } },
      ["Change secret/prod/db", "secret/prod/db changed, url changed, port added, user removed"],
    ],
    [
      "patch",
      "data/prod/db",
      { data: { user: null } },
      ["Change secret/prod/db", "secret/prod/db changed, user removed"],
    ],
    ["update", "data/prod/new", { data: { a: 1 } }, ["Create secret/prod/new", "secret/prod/new added, a added"]],
    ["delete", "data/prod/db", undefined, ["Delete secret/prod/db", removed]],
    ["delete", "metadata/prod/db", undefined, ["Destroy all versions of secret/prod/db", removed]],
    ["delete", "metadata/prod/", undefined, ["Destroy all versions of secret/prod/"]],
    ["update", "destroy/prod/db", { versions: [1, 2] }, ["Destroy versions 1, 2 of secret/prod/db", removed]],
    ["update", "delete/prod/db", { versions: [1] }, ["Delete version 1 of secret/prod/db", "secret/prod/db changed"]],
    [
      "update",
      "metadata/prod/db",
      { max_versions: 1 },
      ["Change the settings of secret/prod/db", "secret/prod/db changed"],
    ],
    [
      "update",
      "copy/stage/db",
      { destination: "secret/prod/env" },
      ["Copy secret/stage/db to secret/prod/env", "secret/prod/env added, url added"],
    ],
    [
      "update",
      "copy/stage",
      { destination: "secret/prod", recursive: true, skip_existing: true },
      ["Copy secret/stage/ to secret/prod/"],
    ],
    [
      "update",
      "move/prod",
      { destination: "secret/old", recursive: true },
      ["Move secret/prod/ to secret/old/", "secret/old/db added, url added, user added", removed],
    ],
  ])("of %s %s is in the request and in the list, without values", async (operation, path, body, lines) => {
    const id = await hold(operation, path, body);
    const effect = await effectOf("bob", id);
    expect(linesOf(effect)).toEqual(lines);
    expect(await listed("bob")).toEqual(effect);
    expect(JSON.stringify(effect)).not.toContain("-value");
    const ended = await sendAccessor(world, "ann", "approvals/withdraw", id);
    expect(linesOf(ended["effect"] as Effect)).toEqual(lines.slice(0, 1));
  });

  it("has values only of the secrets that the approver may read, as audited reads", async () => {
    const set = { url: "new-value", user: "app" };
    const edits = [await editOf(world, "prod/db", { set }), await editOf(world, "pay/db", { set })];
    const { accessor: id } = await holdChange(world, edits);
    const blind = ["url", "user"].map((name) => ({ name, kind: "written" }));
    expect((await effectOf("bob", id, { values: true })).secrets.map(({ keys }) => keys)).toEqual([
      [{ name: "url", kind: "changed", before: "old-value", after: "new-value" }],
      blind,
    ]);
    const records = world.nodes.flatMap((node) => node.auditRecords()) as {
      request?: { via?: string; path: string };
    }[];
    const reads = records.flatMap(({ request }) => (request?.via === "sys/control-group/request" ? request.path : []));
    expect(new Set(reads)).toEqual(new Set(["secret/data/prod/db"]));
    await expect(effectOf("cat", id, { values: true })).rejects.toThrow("may read the object");
    await world.call("delete", "sys/shares/secret/editor:ann");
    expect((await effectOf("ann", id)).secrets).toEqual([]);
  });

  it("keeps the values of a copy from an approver who may read only its destination", async () => {
    const id = await hold("update", "copy/stage/db", { destination: "secret/prod/env" });
    await expect(effectOf("bob", id, { values: true })).rejects.toThrow("may read the object");
  });

  it("is cut short in a list", async () => {
    const set = Object.fromEntries(Array.from({ length: 22 }, (_, key) => [key, 1]));
    const edits = Array.from({ length: 11 }, (_, i) => ({ path: `secret/data/prod/${i}`, version: 0, set }));
    const { accessor: id } = await holdChange(world, edits);
    expect(await listed("bob")).toMatchObject({ more_secrets: 1, secrets: Array(10).fill({ more_keys: 2 }) });
    expect(await effectOf("bob", id)).toMatchObject({ more_secrets: 0, secrets: Array(11).fill({ more_keys: 0 }) });
  });

  const unprotected = (from: string, to: string) =>
    `Changes of secret/${from} need approval, and those of secret/${to} will not.`;
  it.each<[string, object, string[]]>([
    [
      "prod",
      { destination: "secret/old", recursive: true },
      [
        "The protection of secret/prod/ moves to secret/old/. Changes in secret/prod/ then need no approval.",
        "1 share of secret/prod/ moves with it, to give access to secret/old/.",
      ],
    ],
    ["prod", { destination: "secret/old", recursive: true, leave_shares: true }, [unprotected("prod/", "old/")]],
    ["prod", { destination: "secret/stage", recursive: true, skip_existing: true }, [unprotected("prod/", "stage/")]],
    ["prod/db", { destination: "secret/old/db" }, [unprotected("prod/db", "old/db")]],
    ["prod/db", { destination: "secret/prod/other" }, []],
  ])("says what leaves with a move of %s, %j", async (path, body, notes) => {
    const id = await hold("update", `move/${path}`, body);
    expect((await effectOf("bob", id)).notes).toEqual(notes);
    await sendAccessor(world, "bob", "control-group/authorize", id);
    await sendAccessor(world, "ann", "approvals/run", id);
    const hasLeft = (await world.call("read", "sys/shares/secret/prod/approver:bob")).kind === "not-found";
    expect(hasLeft).toBe(notes.some((note) => note.startsWith("The protection")));
  });
});
