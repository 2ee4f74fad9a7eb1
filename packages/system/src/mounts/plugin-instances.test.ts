import { setImmediate as nextTurn } from "node:timers/promises";
import type { PluginRows } from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { encodeRelease, HOLD_KEY, RELEASE_KEY, runTransaction, type Transaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { type MemoryPlugins, type PluginScene, pluginScene } from "../testing/memory-plugins.ts";
import { settle } from "../testing/scenes/trash.ts";

let cluster: MemoryCluster;
let plugins: MemoryPlugins;
let register: PluginScene["register"];
beforeEach(async () => {
  ({ cluster, plugins, register } = await pluginScene());
});

/** Lets the leader start and end instances, and returns the paths of the mounts that have one. */
async function running(): Promise<readonly string[]> {
  await cluster.runTasks("plugins");
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  return [...plugins.running].map(({ mount }) => mount.system.settings().path).toSorted();
}

function rowsOfEngine(): PluginRows {
  const started = [...plugins.running].find(({ mount }) => mount.kind === "secret");
  return present(started, "the engine runs").mount.rows;
}

function commit(body: (tx: Transaction) => void): Promise<unknown> {
  return runTransaction(cluster.store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
}

const BOTH = ["auth/vendor/", "vendor/"];

describe("mounting a plugin", () => {
  it("takes the newest version, and shows what runs", async () => {
    await register("secret/vendor", "v1.2.0");
    await cluster.write("sys/mounts/new", { type: "plugin", plugin_name: "vendor" });
    await cluster.write("sys/mounts/old", { type: "vendor", config: { plugin_version: "1.0.0" } });
    expect(await cluster.read("sys/mounts")).toMatchObject({
      "new/": { type: "vendor", plugin_version: "v1.2.0", running_sha256: expect.stringMatching(/^\w{64}$/) },
      "old/": { running_plugin_version: "v1.0.0" },
    });
    const body = { type: "vendor", plugin_version: "v9.0.0" };
    expect(await cluster.code("update", "sys/mounts/none", { body })).toMatch(/not found in the catalog: vendor v9/);
  });

  it("leaves a built-in type its meaning unless a version selects the plugin", async () => {
    await register("secret/kv");
    const plain = await cluster.call("update", "sys/mounts/own", { body: { type: "kv" } });
    expect(plain).toMatchObject({ warnings: [expect.stringContaining("This is the built-in kv")] });
    await cluster.write("sys/mounts/theirs", { type: "kv", plugin_version: "v1.0.0" });
    expect(await running()).toEqual(["auth/vendor/", "theirs/", "vendor/"]);
    const body = { plugin_version: "v1.0.0" };
    expect(await cluster.code("update", "sys/mounts/own/tune", { body })).toMatch(/cannot change between/);
  });

  it("stores nothing if the program does not start", async () => {
    plugins.startFailure = "the plugin has exited";
    const code = await cluster.code("update", "sys/mounts/broken", { body: { type: "vendor" } });
    expect(code).toBe("invalid_request: cannot mount broken/: the plugin has exited");
    expect(await cluster.read("sys/mounts")).not.toHaveProperty("broken/");
  });

  it("changes its version by tuning or a pin, and keeps its rows and its backend's UUID", async () => {
    const uuids = () => [...plugins.running].map(({ mount }) => mount.backendUuid).toSorted();
    const before = uuids();
    await cluster.write("vendor/data/a", { value: 1 });
    await register("secret/vendor", "v2.0.0");
    await cluster.write("sys/mounts/vendor/tune", { plugin_version: "v2.0.0" });
    expect(await cluster.read("vendor/data/a")).toEqual({ value: 1 });
    expect(await cluster.read("sys/mounts/vendor")).toMatchObject({ running_plugin_version: "v2.0.0" });
    await cluster.write("sys/plugins/pins/secret/vendor", { version: "v1.0.0" });
    await running();
    expect(await cluster.read("sys/mounts/vendor")).toMatchObject({ running_plugin_version: "v1.0.0" });
    const body = { type: "vendor", plugin_version: "v2.0.0" };
    expect(await cluster.code("update", "sys/mounts/other", { body })).toMatch(/is pinned to v1.0.0/);
    expect(uuids()).toEqual(before);
  });
});

describe("the rows of a plugin", () => {
  it("take any key, and list as they were written", async () => {
    const rows = rowsOfEngine();
    for (const key of ["/a", "b/", "b//c", "b/d", "b/e/f", "b/.."]) await rows.put(key, utf8(key));
    expect(await rows.list("")).toEqual(["/", "b/", "set-up"]);
    expect(await rows.list("b/")).toEqual(["", "..", "/", "d", "e/"]);
    expect(await rows.list("b/", { after: "/", limit: 1 })).toEqual(["d"]);
    expect(await rows.get("b//c")).toEqual(utf8("b//c"));
  });

  it("show the instance its own write on a node whose state lags", async () => {
    cluster.store.lagBehind();
    await rowsOfEngine().put("a", utf8("new"));
    expect(await rowsOfEngine().get("a")).toEqual(utf8("new"));
  });

  it("refuse a write that was begun in an earlier term", async () => {
    cluster.beforeNextCommit(async () => cluster.store.setLeadership({ leader: true, raftTerm: 2 }));
    await expect(rowsOfEngine().put("data/a", utf8("{}"))).rejects.toThrow();
    expect(await cluster.read("vendor/data/a")).toBeUndefined();
    expect(await running()).toEqual(BOTH);
  });

  it("refuse a delayed write of an earlier instance in the same term", async () => {
    cluster.beforeNextCommit(async () => {
      await cluster.write("sys/plugins/reload/backend", { plugin: "vendor" });
      await cluster.read("vendor/echo");
    });
    await expect(rowsOfEngine().put("data/a", utf8("{}"))).rejects.toThrow("has ended");
    expect(await cluster.read("vendor/data/a")).toBeUndefined();
  });

  it("go to a new instance after a write with an unknown outcome", async () => {
    const rows = rowsOfEngine();
    cluster.store.failCommits("unknown-applied");
    await expect(rows.put("data/a", utf8("{}"))).rejects.toMatchObject({ code: "outcome_unknown" });
    await expect(rows.get("data/a")).rejects.toThrow("has ended");
    expect(await cluster.read("vendor/data/a")).toEqual({});
    expect(rowsOfEngine()).not.toBe(rows);
  });
});

describe("the instance of a plugin", () => {
  it("does periodic work each minute", async () => {
    for (const seconds of [59, 1, 1]) {
      cluster.time.advance(seconds * 1000);
      await running();
    }
    expect(plugins.calls).toEqual([{ kind: "periodic" }, { kind: "periodic" }]);
  });

  it("ends when its node no longer leads, or is sealed", async () => {
    cluster.store.setLeadership({ leader: false, raftTerm: 2 });
    expect(await running()).toEqual([]);
    cluster.store.setLeadership({ leader: true, raftTerm: 3 });
    expect(await running()).toEqual(BOTH);
    await cluster.leader.call("update", "sys/seal");
    expect(await running()).toEqual([]);
  });

  it("ends by itself within a second of the loss of leadership", async () => {
    cluster.store.setLeadership({ leader: false, raftTerm: 2 });
    await cluster.tick(1);
    await expect.poll(() => plugins.running.size).toBe(0);
  });

  it("does not run on hold, or in a test copy", async () => {
    await commit((tx) => tx.put(HOLD_KEY, 0, Uint8Array.of(1)));
    expect(await running()).toEqual([]);
    expect(await cluster.code("read", "vendor/echo")).toMatch(/runs no plugin until an operator/);
    expect(await cluster.code("update", "sys/mounts/new", { body: { type: "vendor" } })).toMatch(/runs no plugin/);
    await commit((tx) => tx.delete(HOLD_KEY));
    expect(await running()).toEqual(BOTH);
    await commit((tx) => tx.put(RELEASE_KEY, 0, encodeRelease({ role: "copy", inheritedUntilMs: 0, releasedMs: 0 })));
    expect(await running()).toEqual([]);
  });

  it("does not run in the trash, and returns with its rows", async () => {
    await cluster.write("vendor/data/a", { value: 1 });
    await cluster.call("delete", "sys/mounts/vendor");
    await settle(cluster);
    expect(await running()).toEqual(["auth/vendor/"]);
    await cluster.write("sys/trash/restore/sys/mounts/vendor");
    expect(await cluster.read("vendor/data/a")).toEqual({ value: 1 });
  });

  it("revokes the leases of a deleted namespace, and then ends", async () => {
    await cluster.fill({ "sys/namespaces/a": {}, "a/sys/mounts/vendor": { type: "vendor" }, "a/vendor/creds/x": {} });
    await cluster.call("delete", "sys/namespaces/a");
    expect(await running()).toEqual(BOTH);
    await settle(cluster);
    expect([...plugins.issued]).toEqual([]);
    expect(await running()).toEqual(BOTH);
  });

  it("does not run while its namespace is sealed", async () => {
    const seal = 'seal "shamir" { shares = 1, threshold = 1 }';
    const [key] = (await cluster.write<{ key_shares: string[] }>("sys/namespaces/a", { seal })).key_shares;
    await cluster.write("sys/namespaces/a/unseal", { key });
    await cluster.fill({ "a/sys/mounts/own": { type: "vendor" }, "a/own/data/a": {} });
    expect(await running()).toEqual(["auth/vendor/", "own/", "vendor/"]);
    await cluster.write("sys/namespaces/a/seal");
    await cluster.tick(1);
    expect(await running()).toEqual(BOTH);
  });

  it("starts at the cut-over of the move that has brought it", async () => {
    await cluster.write("sys/move", { source: "old/", addresses: ["http://127.0.0.1:1"] });
    await cluster.write("sys/auth/moved", {
      type: "vendor",
      plugin_version: "v1.0.0",
      imported_backend_uuid: "theirs",
    });
    expect(await running()).toEqual(BOTH);
    expect(await cluster.code("read", "auth/moved/echo")).toMatch(/until an operator runs `strongroom cut-over`/);
    await cluster.write("sys/move/proof", { snapshot_time: new Date(cluster.store.logTimeMs()).toISOString() });
    await cluster.write("sys/move/cut-over");
    expect(await running()).toEqual(["auth/moved/", ...BOTH]);
    expect([...plugins.running].at(-1)?.mount.backendUuid).toBe("theirs");
  });

  it("is started again after a growing pause, and its mount can be disabled meanwhile", async () => {
    plugins.startFailure = "the plugin has exited with a secret";
    await cluster.write("sys/plugins/reload/backend", { plugin: "vendor" });
    expect(await cluster.code("read", "vendor/echo")).toBe("external_error: the plugin has exited with a secret");
    const login = await cluster.code("update", "auth/vendor/login", { token: null });
    expect(login).toBe("external_error: the plugin of this mount is not running");
    expect(await cluster.code("delete", "sys/auth/vendor")).toBe("ok");
    cluster.time.advance(250);
    await running();
    plugins.startFailure = undefined;
    cluster.time.advance(250);
    expect(await running()).toEqual([]);
    cluster.time.advance(250);
    expect(await running()).toEqual(["vendor/"]);
  });

  it("holds up no other mount while it hangs", async () => {
    await cluster.fill({ "sys/mounts/db": { type: "lease-test" }, "db/roles/app": { ttl: "1m" } });
    await cluster.read("db/creds/app");
    const answer = Promise.withResolvers<void>();
    plugins.intercept = async (call, usual) => {
      if (call.kind === "request" && call.request.path === "hang") await answer.promise;
      return usual();
    };
    const hung = Array.from({ length: 256 }, () => cluster.code("read", "vendor/hang"));
    while (plugins.requests.length < hung.length) await nextTurn();
    expect(await cluster.code("read", "vendor/echo")).toMatch(/^overloaded/);
    expect(await cluster.code("read", "auth/vendor/echo")).toBe("ok");
    await cluster.pass(61);
    expect(await cluster.data("list", "sys/leases/lookup/db/creds/app/")).toBeUndefined();
    for (const code of await Promise.all(hung)) expect(code).toMatch(/^outcome_unknown/);
    answer.resolve();
  });
});
