import { CLUSTER_VERSION_KEY, encodeClusterVersion, PREVIOUS_RELEASE, runTransaction } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { editOf } from "../testing/scenes/changes.ts";
import { proposerScene, requestOf } from "../testing/scenes/proposers.ts";
import { bodyOf, wrapOf } from "../testing/test-node.ts";

type Request = Parameters<typeof requestOf>[2];

const STORED = { PASSWORD: "live", NESTED: { inner: 1 }, HOST: "db" };
const PROD = "secret/data/shop/prod/env";

const open = () =>
  proposerScene(async (world) => {
    for (const name of ["shop/prod/env", "shop/dev/env", "own/env", "pay/env"]) await world.put(name, STORED);
    await world.write("secret/references/shop/prod/copy", { keys: { URL: "secret/shop/prod/env#HOST" } });
  });
const call = (world: MemoryCluster, request: Request, person = "pia") =>
  world.call(...requestOf(world, person, request));
const code = (world: MemoryCluster, request: Request) => world.code(...requestOf(world, "pia", request));

async function ask(world: MemoryCluster, request: Request, person = "pia"): Promise<{ accessor: string }> {
  return { accessor: wrapOf(await call(world, request, person)).accessor };
}

/** Returns the request as its author sees it afterwards. */
async function approve(world: MemoryCluster, id: { accessor: string }, person = "pia"): Promise<unknown> {
  await world.code(...requestOf(world, "bob", ["update", "sys/control-group/authorize", id]));
  await world.code(...requestOf(world, person, ["update", "sys/approvals/run", id]));
  return bodyOf(await call(world, ["update", "sys/control-group/request", id], person));
}

async function change(world: MemoryCluster, name: string, set: Record<string, unknown>): Promise<Request> {
  return ["update", "sys/change", { secrets: [await editOf(world, name, { set })], apply_on_approval: true }];
}

describe("a proposer", () => {
  it("sees the names of secrets and of their keys, and nothing below a key or outside of the folder", async () => {
    const world = await open();
    const data = async (request: Request) => bodyOf(await call(world, request));
    expect(await data(["list", "secret/metadata/"])).toMatchObject({ keys: ["own/", "shop/"] });
    expect(await data(["read", "secret/metadata/shop/prod/env"])).toMatchObject({ current_version: 1 });
    const subkeys = { PASSWORD: null, NESTED: null, HOST: null };
    expect(await data(["read", "secret/subkeys/shop/dev/env?depth=1&version=1"])).toMatchObject({ subkeys });
    const paths = ["secret/subkeys/shop/prod/env"];
    expect(await data(["update", "sys/batch-read", { paths, depth: 1 }])).toMatchObject({
      results: [{ data: { subkeys } }],
    });
    expect(await data(["update", "sys/key-search", { folder: "secret/shop", text: "pass" }])).toMatchObject({
      secrets: ["dev", "prod"].map((each) => ({ path: `secret/shop/${each}/env`, keys: ["PASSWORD"] })),
      unseen: 0,
    });
    const depths = ["", "?depth=0", "?depth=2", "?depth=", "?depth=1&depth=0", "?depth=0&depth=1", "?Depth=1"];
    const forbidden: readonly Request[] = [
      ...depths.map((query): Request => ["read", `secret/subkeys/shop/prod/env${query}`]),
      ["read", PROD],
      ["read", "secret/subkeys/pay/env?depth=1"],
      ["read", "secret/references/shop/prod/copy"],
      ["read", "secret/rotation/shop/prod/env"],
      ["update", "secret/copy/shop/prod/env", { destination: "secret/own/stolen" }],
      ["update", "secret/move/shop/dev/env", { destination: "secret/own/stolen" }],
      ["update", "secret/destroy/shop/prod/env", { versions: [1] }],
      ["delete", "secret/metadata/shop/prod/env"],
      ["update", "sys/shares/secret/shop/viewer:pia"],
    ];
    for (const request of forbidden) expect(await code(world, request), request[1]).toMatch(/^permission_denied/);
  });

  it("changes a secret only through an approval, and keeps the other keys", async () => {
    const world = await open();
    const id = await ask(world, ["patch", PROD, { data: { PASSWORD: "next", POOL: "5" } }]);
    expect(await world.get("shop/prod/env")).toEqual(STORED);
    const keys = [
      { name: "PASSWORD", kind: "written" },
      { name: "POOL", kind: "added" },
    ];
    const shown = bodyOf(await call(world, ["update", "sys/control-group/request", id]));
    expect(shown).toMatchObject({ effect: { secrets: [{ keys }], has_values: false }, change: null });
    await approve(world, id);
    await approve(world, await ask(world, await change(world, "shop/prod/env", { NESTED: { other: null } })));
    expect(await world.get("shop/prod/env")).toEqual({
      PASSWORD: "next",
      NESTED: { other: null },
      HOST: "db",
      POOL: "5",
    });
  });

  it("is held also if the protection names it as a direct writer, and in an emergency", async () => {
    const world = await open();
    const headers = { "strongroom-emergency": ["down"] };
    await world.write("sys/protections/secret/shop/prod", { direct: ["person:pia"] }, { headers });
    await ask(world, ["patch", PROD, { data: { POOL: "5" } }]);
    await world.code("update", PROD, { token: world.tokenOf("pia"), body: { data: {} }, headers });
    expect(await world.get("shop/prod/env")).toEqual(STORED);
  });

  it("loses a request whose folder has lost its protection, and cannot write there", async () => {
    const world = await open();
    const patch: Request = ["patch", PROD, { data: { POOL: "5" } }];
    const id = await ask(world, patch);
    await world.call("delete", "sys/protections/secret/shop/prod", { headers: { "strongroom-emergency": ["down"] } });
    await approve(world, id);
    await expect(call(world, patch)).rejects.toMatchObject({ subcode: "no_approver" });
    expect(await world.get("shop/prod/env")).toEqual(STORED);
  });

  it("is told why it cannot write in a folder without an approver", async () => {
    const world = await open();
    const path = "secret/data/shop/dev/env";
    const requests: readonly Request[] = [
      ["update", path, { data: {} }],
      ["update", `${path}-new`, { data: {} }],
      ["patch", path, { data: {} }],
      ["delete", path],
      ["update", "sys/batch-write", { writes: { [path]: { data: {} } } }],
      await change(world, "shop/dev/env", { A: "1" }),
    ];
    for (const request of requests)
      await expect(call(world, request), request[1]).rejects.toMatchObject({ subcode: "no_approver" });
    expect(await world.get("shop/dev/env")).toEqual(STORED);
  });

  it.each(["a patch", "a change"])("loses %s to any later version, even one with the same values", async (kind) => {
    const world = await open();
    const patch: Request = ["patch", PROD, { data: { PASSWORD: "guess" } }];
    const id = await ask(
      world,
      kind === "a patch" ? patch : await change(world, "shop/prod/env", { PASSWORD: "guess" }),
    );
    await approve(world, await ask(world, ["update", PROD, { data: STORED }], "ann"), "ann");
    expect(await approve(world, id)).toMatchObject({ ended: { reason: expect.stringContaining("was changed") } });
    expect(await world.get("shop/prod/env")).toEqual(STORED);
  });

  it.each([
    ["shop/prod/copy", "URL", 'the key "URL" follows another secret'],
    ["shop/prod/env", "HOST", 'another secret follows the key "HOST"'],
  ])("cannot test a value against a reference, in %s", async (name, key, reason) => {
    const world = await open();
    const data = { [key]: "db" };
    expect(await code(world, ["patch", `secret/data/${name}`, { data }])).toContain(reason);
    expect(await code(world, await change(world, name, data))).toContain(reason);
  });

  it("cannot promote from a secret that it may not read", async () => {
    const world = await open();
    const secrets = [await editOf(world, "own/env", { set: { PASSWORD: "live" } })];
    const sources = { "secret/data/own/env": { path: PROD, version: 1 } };
    expect(await code(world, ["update", "sys/change", { secrets, sources }])).toContain("able to read the source");
  });

  it.each(["viewer", "editor"])("loses nothing of a share as %s around its folder", async (role) => {
    const world = await open();
    await world.write(`sys/shares/secret/${role}:pia`);
    const shape = bodyOf(await call(world, ["read", "secret/subkeys/shop/prod/env"]));
    expect(shape).toMatchObject({ subkeys: { NESTED: { inner: null } } });
    const written = await code(world, ["update", "secret/data/shop/dev/env", { data: {} }]);
    expect(written.startsWith("permission_denied")).toBe(role === "viewer");
  });
});

describe("the role proposer", () => {
  it.each(["viewer", "editor"])("replaces a lasting share as %s, and is replaced by one", async (role) => {
    const world = await open();
    for (const each of [role, "proposer", role]) {
      await world.write(`sys/shares/secret/pay/${each}:pia`, { merge: true });
      const { keys } = await world.data<{ keys: string[] }>("list", "sys/shares/secret/pay/");
      expect(keys.map((key) => key.split(":")[0])).toEqual([each]);
    }
  });

  it("is given to an application that logs in, and no further credential gets its share as viewer", async () => {
    const world = await open();
    await world.write("sys/auth/approle", { type: "approle" });
    const token = await world.token("lead", {
      "sys/shares/secret/shop/*": "update",
      "secret/+/shop/*": "create read update patch delete list",
    });
    const path = "sys/shares/secret/shop/proposer:application:ci";
    const connect = (credential: string) => world.code("update", path, { token, body: { credential } });
    expect(await connect("token")).toContain("cannot ask for approval");
    const { role_id, secret_id, policy } = await world.write(path, { credential: "approle" }, { token });
    const login = await world.logIn("auth/approle/login", { role_id, secret_id }, { token: null });
    const held = await world.call("update", PROD, { token: login.token, body: { data: { POOL: "5" } } });
    expect(wrapOf(held).accessor).not.toBe("");
    await world.write(`sys/shares/secret/shop/prod/viewer:policy:${String(policy)}`);
    expect(await connect("approle")).toContain("further access");
  });

  it("is refused in an engine without versions", async () => {
    const world = await open();
    await world.write("sys/mounts/plain", { type: "kv" });
    expect(await world.code("update", "sys/shares/plain/shop/proposer:pia")).toContain("needs an engine with versions");
  });

  it("is refused while a member may have the previous release", async () => {
    const world = await open();
    const row = encodeClusterVersion(PREVIOUS_RELEASE.clusterVersion);
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(world.store, (tx) => tx.put(CLUSTER_VERSION_KEY, 0, row), wait);
    expect(await world.code("update", "sys/shares/secret/pay/proposer:pia")).toContain("needs cluster version 13");
  });
});
