/** Links in a whole core, against servers that answer as Google and Azure document it. */
import { AzureServer, GoogleServer, type VaultServer } from "@strongroom/cloud/testing";
import { encodeJson } from "@strongroom/logical";
import { fromUtf8, metricsText } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  ALL_DATA,
  type Body,
  clientWith,
  currentVersion,
  jobRecords,
  LINK_ADMIN,
  linkScene,
  rule,
  runLink,
  writeLink,
} from "./link-scene.ts";

let world: MemoryCluster;
let vault: VaultServer;

const mirror = (fields: Body = {}, options = {}) =>
  writeLink(world, { ...vault.fields(), direction: "mirror", ...fields }, options);
const push = (fields: Body = {}, options = {}) =>
  writeLink(world, { ...vault.fields(), direction: "push", ...fields }, options);
const steps = () =>
  jobRecords(world).map(({ request, error }) => `${request.operation} ${request.path} ${error ?? ""}`.trim());
const isListing = (url: URL) => url.pathname.endsWith("/secrets");

const HOLD = "sys/storage/raft/hold";

/** Puts the cluster on hold as a restore does, a second after its last write. */
async function hold(): Promise<void> {
  world.time.advance(1000);
  const row = encodeHold({ snapshotMs: world.time.wallMs(), restoredMs: world.time.wallMs() });
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(world.node.store, (tx) => tx.put(HOLD_KEY, 0, row), wait);
}

async function tasks(): Promise<string[]> {
  const status = await world.read<{ tasks: { kind: string; path: string }[] }>(HOLD);
  return status.tasks.filter(({ path }) => path !== HOLD).map(({ kind, path }) => `${kind} ${path}`);
}

function use(Server: new () => VaultServer): void {
  beforeEach(async () => {
    world = await linkScene();
    vault = new Server();
    await vault.listen();
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    await vault.close();
  });
}

describe.each([
  { Server: GoogleServer, nested: "p-db__main" },
  { Server: AzureServer, nested: "p-db--main" },
])("a link to $Server.name", ({ Server, nested }) => {
  use(Server);

  it("mirrors all pages below its prefix, and adds a version only for a new value", async () => {
    const json = '{"id": 12345678901234567890, "rate": 1.10}';
    for (const name of ["other", "p-a", "p-b", "p-c"]) vault.put(name, name);
    vault.put("p-json", json);
    expect(await mirror({ prefix: "p-" })).toMatchObject({ state: "synced", secrets: { written: 4 }, syncing: false });
    const read = await world.node.call("read", "secret/data/app/json");
    expect(read.kind === "data" && read.data && fromUtf8(encodeJson(read.data))).toContain(json);
    vault.put("p-a", "p-a");
    vault.put("p-b", "rotated");
    expect(await runLink(world)).toMatchObject({ secrets: { written: 1, unchanged: 3 } });
    expect([await currentVersion(world, "app/a"), await world.get("app/b")]).toEqual([1, { value: "rotated" }]);
    expect(await world.read("secret/metadata/app/b")).toMatchObject({
      versions: { 2: { created_by: { actor: "link-cloud", operation: "update" } } },
    });
  });

  it("deletes nothing after an error, an empty page or a missing page", async () => {
    for (const name of ["a", "b", "c", "d", "e"]) vault.put(name, name);
    await mirror({ delete: true });
    const faults: VaultServer["fault"][] = [
      () => ({ status: 500, json: {}, headers: { "Retry-After": "0" } }),
      () => ({ status: 404, text: "no such route" }),
      ({ url }) => (isListing(url) ? { status: 200, json: {} } : { status: 404, text: "no such route" }),
      ({ url }) => (isListing(url) ? { status: 200, json: {} } : undefined),
      ({ url }) => (/pageToken|skiptoken/.test(url.search) ? { status: 200, json: {} } : undefined),
      ({ url }) => (/pageToken|skiptoken/.test(url.search) ? { status: 403, json: {} } : undefined),
    ];
    for (const fault of faults) {
      vault.fault = fault;
      await runLink(world);
    }
    vault.fault = () => undefined;
    vault.secrets.clear();
    expect(await runLink(world)).toMatchObject({ state: "failing", secrets: { failed: 5, deleted: 0 } });
    for (const name of ["a", "e"])
      expect([await world.get(`app/${name}`), await currentVersion(world, `app/${name}`)]).toEqual([
        { value: name },
        1,
      ]);
  });

  it("deletes softly, on request, and only the versions that it has mirrored", async () => {
    for (const name of ["gone", "edited", "stays"]) vault.put(name, name);
    await mirror();
    await world.put("app/edited", { by: "hand" });
    await world.put("app/local", { by: "hand" });
    for (const name of ["gone", "edited"]) vault.secrets.delete(name);
    await runLink(world);
    expect(await world.get("app/gone")).toBeDefined();
    expect(await mirror({ delete: true })).toMatchObject({ state: "synced", secrets: { deleted: 1 } });
    expect(await Promise.all(["gone", "edited", "local"].map((name) => world.get(`app/${name}`)))).toEqual([
      undefined,
      { by: "hand" },
      { by: "hand" },
    ]);
    await world.write("secret/undelete/app/gone", { versions: [1] });
    await runLink(world);
    expect(await world.get("app/gone")).toEqual({ value: "gone" });
  });

  it("pushes a write without waiting for its interval, and repairs a change in the vault", async () => {
    await world.put("app/db/main", { user: "app", password: "first" });
    await world.put("apple", { value: "outside" });
    await push({ prefix: "p-" });
    await world.put("app/db/main", { user: "app", password: "first" });
    await world.put("app/plain", { value: "text" });
    await runLink(world, 2);
    expect([...vault.secrets].map(([name, versions]) => [name, versions.length])).toEqual([
      [nested, 1],
      ["p-plain", 1],
    ]);
    vault.put("p-plain", "drifted", vault.secrets.get("p-plain")?.[0]?.tags);
    expect(await runLink(world, 3600)).toMatchObject({ state: "synced", secrets: { written: 1, unchanged: 1 } });
    expect([vault.value(nested), vault.value("p-plain")]).toEqual(['{"user":"app","password":"first"}', "text"]);
  });

  it("retires only what it has pushed, and brings it back", async () => {
    vault.put("theirs", "old");
    for (const name of ["ours", "theirs", "changed"]) await world.put(`app/${name}`, { value: "new" });
    const problems = [{ name: "theirs", reason: expect.stringContaining("overwrite") }];
    expect(await push({ delete: true })).toMatchObject({ state: "failing", problems });
    expect(vault.value("theirs")).toBe("old");
    expect(await push({ overwrite: true })).toMatchObject({ state: "synced" });
    vault.put("changed", "by hand", vault.secrets.get("changed")?.[0]?.tags);
    for (const name of ["ours", "theirs", "changed"]) await world.data("delete", `secret/data/app/${name}`);
    await runLink(world, 2);
    expect(["ours", "theirs", "changed"].map((name) => vault.value(name))).toEqual([undefined, "new", "by hand"]);
    await world.write("secret/undelete/app/ours", { versions: [1] });
    await runLink(world, 2);
    expect(vault.value("ours")).toBe("new");
  });

  it("gives a name that two secrets would share to the first, until that is gone", async () => {
    await world.put("app/a.b", { value: "first" });
    await push({ delete: true });
    await world.put("app/a b", { value: "second" });
    expect(await runLink(world, 2)).toMatchObject({ state: "failing", problems: [{ name: "a b" }] });
    expect(vault.value("a-b")).toBe("first");
    await world.data("delete", "secret/metadata/app/a.b");
    expect([await runLink(world), vault.value("a-b")]).toMatchObject([{ state: "synced" }, "second"]);
  });

  it("shows no credential, and sends none to a new endpoint", async () => {
    expect(JSON.stringify([await mirror(), world.node.auditRecords()])).not.toMatch(/PRIVATE KEY|test-client-secret/);
    await world.write("secret/links/cloud", { interval: "10m" });
    expect(await runLink(world)).toMatchObject({ state: "synced", interval: "10m0s" });
    await expect(world.write("secret/links/cloud", { endpoint: `${vault.url}/other` })).rejects.toThrow("new endpoint");
  });
});

describe("a link", () => {
  use(GoogleServer);

  it("carries binary values both ways, and text that looks like JSON if asked to", async () => {
    vault.put("in-key", Buffer.of(0xff, 0));
    vault.put("in-json", '{"a":1}');
    await mirror({ prefix: "in-", values: "text" });
    expect([await world.get("app/key"), await world.get("app/json")]).toEqual([
      { value_base64: "/wA=" },
      { value: '{"a":1}' },
    ]);
    await world.put("out/key", { value_base64: "/wA=" });
    await world.write("secret/links/out", { ...vault.fields(), direction: "push", folder: "out", policies: "link" });
    await runLink(world, 2);
    expect(vault.secrets.get("key")?.[0]?.bytes).toEqual(Buffer.of(0xff, 0));
  });

  it("leaves a secret that was there first, and replaces a later local write", async () => {
    await world.put("app/first", { by: "hand" });
    for (const name of ["first", "later"]) vault.put(name, "cloud");
    await mirror();
    await world.put("app/later", { by: "hand" });
    expect(await runLink(world)).toMatchObject({ problems: [{ name: "first" }] });
    expect([await world.get("app/first"), await world.get("app/later")]).toEqual([{ by: "hand" }, { value: "cloud" }]);
  });

  it("needs sudo, and policies that its creator holds", async () => {
    await world.policy("plain", rule("secret/links/*", "read", "update", "delete"));
    await world.policy("admin", rule("secret/links/*", "update", "sudo"));
    const plain = await clientWith(world, ["plain", "link"]);
    await expect(push({}, plain)).rejects.toThrow('"sudo"');
    await expect(push({}, await clientWith(world, ["admin"]))).rejects.toThrow('does not hold the policy "link"');
    await expect(push({ policies: "root" })).rejects.toThrow("root policy");
    await push({}, await clientWith(world, ["admin", "link"]));
    await expect(world.write("secret/links/cloud", { delete: true }, plain)).rejects.toThrow('"sudo"');
    await expect(world.data("delete", "secret/links/cloud", plain)).rejects.toThrow('"sudo"');
  });

  it("obeys the denies of its own policies and of its creator's, as they are at each sync", async () => {
    await world.policy("admin", LINK_ADMIN + rule("secret/data/app/hidden", "deny"));
    for (const name of ["hidden", "open"]) await world.put(`app/${name}`, { value: "first" });
    expect(await push({}, await clientWith(world, ["admin", "link"]))).toMatchObject({
      state: "synced",
      secrets: { denied: 1, written: 1 },
    });
    await world.policy("link", ALL_DATA + rule("secret/data/app/open", "deny"));
    await world.put("app/open", { value: "second" });
    expect(await runLink(world, 3600)).toMatchObject({ state: "failing", secrets: { denied: 2 } });
    expect([vault.value("hidden"), vault.value("open")]).toEqual([undefined, "first"]);
    expect(steps()).toContain("read secret/data/app/hidden permission denied");
  });

  it("does not retire a secret that returns during its deletion", async () => {
    await world.put("app/a", { value: "first" });
    await push({ delete: true });
    await world.data("delete", "secret/data/app/a");
    vault.beforeAnswer = async ({ url }) => {
      if (url.pathname.endsWith(":access")) await world.write("secret/undelete/app/a", { versions: [1] });
    };
    await runLink(world, 2);
    expect([await world.get("app/a"), vault.value("a")]).toEqual([{ value: "first" }, "first"]);
    expect(vault.secrets.get("a")).toHaveLength(1);
  });

  it("stops when the entity of its creator is disabled", async () => {
    await world.policy("admin", LINK_ADMIN);
    await world.write("auth/token/roles/people", { allowed_entity_aliases: "ada" });
    const body = { policies: ["admin", "link"], entity_alias: "ada" };
    const { token, entityId } = authOf(await world.node.call("update", "auth/token/create/people", { body }));
    await world.put("app/a", { value: "first" });
    await push({}, { token });
    await world.write(`identity/entity/id/${entityId}`, { disabled: true });
    await world.put("app/a", { value: "second" });
    expect([await runLink(world, 3600), vault.value("a")]).toMatchObject([{ state: "failing" }, "first"]);
  });

  it("mirrors nothing into a denied path, and deletes only with that capability", async () => {
    await world.policy("link", rule("secret/data/*", "create", "update") + rule("secret/data/app/hidden", "deny"));
    for (const name of ["hidden", "open"]) vault.put(name, name);
    await mirror({ delete: true });
    vault.secrets.delete("open");
    await runLink(world);
    expect([await world.get("app/hidden"), await world.get("app/open")]).toEqual([undefined, { value: "open" }]);
    expect(vault.requests.filter(({ url }) => url.pathname.includes("hidden"))).toEqual([]);
  });

  it("works in a namespace with that namespace's policies, but not with the node's credentials", async () => {
    const team = { namespace: "team" };
    await world.write("sys/namespaces/team");
    await world.write("sys/mounts/secret", { type: "kv-v2" }, team);
    await world.policy(
      "link",
      rule("secret/data/app/a", "create", "update") + rule("secret/links/*", "update", "sudo"),
      team,
    );
    for (const name of ["a", "b"]) vault.put(name, name);
    await expect(mirror({ credentials: "", use_node_credentials: true }, team)).rejects.toThrow("root namespace");
    for (const creator of [await clientWith(world, ["link"], team), team]) {
      await mirror({}, creator);
      expect(await world.read("secret/links/cloud", team)).toMatchObject({
        state: "synced",
        secrets: { denied: 1 },
      });
    }
    expect(await world.data("list", "secret/metadata/app/", team)).toEqual({ keys: ["a"] });
    expect(jobRecords(world)[0]?.request.namespace).toMatchObject({ path: "team/" });
  });

  it("uses the node's credentials in the root namespace, when asked to", async () => {
    vi.stubEnv("GOOGLE_CREDENTIALS", vault.fields()["credentials"]);
    await expect(mirror({ credentials: "" })).rejects.toThrow("is required");
    expect(await mirror({ credentials: "", use_node_credentials: true })).toMatchObject({ state: "synced" });
    await expect(world.write("secret/links/cloud", { endpoint: `${vault.url}/other` })).rejects.toThrow("new endpoint");
  });

  it("audits each sync and each secret, and moves nothing while the audit log fails", async () => {
    vault.put("a", "first");
    await mirror();
    expect(steps()).toEqual(["read secret/data/app/a", "create secret/data/app/a", "update secret/links/cloud/sync"]);
    vault.put("a", "second");
    vault.requests.length = 0;
    world.node.auditDisk.freeBytes = 0;
    await expect(runLink(world)).rejects.toThrow(/audit/);
    expect(vault.requests).toEqual([]);
    world.node.auditDisk.freeBytes = Number.POSITIVE_INFINITY;
    vault.fault = ({ url }) => {
      if (url.pathname.endsWith(":access")) world.node.auditDisk.freeBytes = 0;
      return undefined;
    };
    await expect(runLink(world)).rejects.toThrow(/audit/);
    world.node.auditDisk.freeBytes = Number.POSITIVE_INFINITY;
    world.time.advance(1000);
    expect(await currentVersion(world, "app/a")).toBe(1);
  });

  it("waits when it is throttled, reports a failure, and goes on where it has stopped", async () => {
    const names = Array.from({ length: 100 }, (_, i) => `s${100 + i}`);
    for (const name of names) vault.put(name, name);
    const throttled = (seconds: string) => ({ status: 429, json: {}, headers: { "Retry-After": seconds } });
    let isFirst = true;
    vault.fault = ({ url }) => {
      if (url.pathname.includes("s190")) return throttled("60");
      if (!url.pathname.includes("s101") || !isFirst) return undefined;
      isFirst = false;
      return throttled("0.01");
    };
    const last_error = "Google Secret Manager answered 429 and limits the rate of requests";
    expect(await mirror()).toMatchObject({ state: "failing", last_error });
    expect(await world.read("sys/expiring")).toMatchObject({
      items: expect.arrayContaining([expect.objectContaining({ kind: "failed_link", name: "secret/links/cloud" })]),
    });
    expect(metricsText(await world.node.dependencies.allMetrics())).toMatch(
      /strongroom_link_syncs\{.*result="failed".*\} 1/,
    );
    vault.fault = () => undefined;
    vault.requests.length = 0;
    expect([await runLink(world, 10), vault.requests]).toMatchObject([{ state: "failing" }, []]);
    const monotonicMs = nodeClock.monotonicMs.bind(nodeClock);
    const later = vi.spyOn(nodeClock, "monotonicMs").mockImplementation(() => monotonicMs() + 60_000);
    onTestFinished(() => later.mockRestore());
    expect(await runLink(world, 30)).toMatchObject({ state: "synced", secrets: { failed: 0 } });
    expect(vault.requests.filter(({ url }) => url.pathname.endsWith(":access"))).toHaveLength(100 - 64);
    expect(new Set(await Promise.all(names.map((name) => currentVersion(world, `app/${name}`))))).toEqual(new Set([1]));
  });

  it("adds no second version if the answer to a write is lost", async () => {
    await world.put("app/a", { value: "once" });
    vault.fault = ({ url }) => {
      if (!url.pathname.endsWith(":addVersion")) return undefined;
      vault.put("a", "once");
      return { status: 503, json: {} };
    };
    expect(await push()).toMatchObject({ state: "failing" });
    expect([await runLink(world), vault.secrets.get("a")?.length]).toMatchObject([{ state: "synced" }, 1]);
  });

  it("finishes a push whose leader was deposed, with one version of each secret", async () => {
    const names = Array.from({ length: 20 }, (_, i) => `s${i}`);
    for (const name of names) await world.put(`app/${name}`, { value: name });
    const raftTerm = world.store.raftTerm() + 1;
    let writes = 0;
    vault.fault = ({ url }) => {
      if (url.pathname.endsWith(":addVersion") && ++writes === 5)
        world.store.setLeadership({ leader: false, raftTerm });
      return undefined;
    };
    expect(await push()).not.toMatchObject({ state: "synced" });
    expect(writes).toBeGreaterThanOrEqual(5);
    world.store.setLeadership({ leader: true, raftTerm });
    expect(await runLink(world)).toMatchObject({ state: "synced" });
    expect(names.map((name) => vault.secrets.get(name)?.length)).toEqual(names.map(() => 1));
  });

  it("does nothing while a restored cluster is on hold, or after its deletion", async () => {
    const { store } = world.node;
    const wait = { mode: "write", deadlineMs: store.clock.monotonicMs() + 10_000 } as const;
    await runTransaction(store, (tx) => tx.put(HOLD_KEY, 0, Uint8Array.of(1)), wait);
    await world.put("app/a", { value: "first" });
    expect([await push(), vault.requests]).toMatchObject([{ state: "pending" }, []]);
    await runTransaction(store, (tx) => tx.delete(HOLD_KEY), wait);
    await runLink(world, 2);
    await world.data("delete", "secret/links/cloud");
    await world.put("app/a", { value: "second" });
    expect([await runLink(world), vault.value("a")]).toEqual([undefined, "first"]);
    expect([await push(), vault.value("a")]).toMatchObject([{ state: "synced" }, "second"]);
  });

  it("overwrites nothing that has changed since a restored moment, until an operator decides", async () => {
    const names = ["adopted", "newer", "same"];
    for (const name of names) await world.put(`app/${name}`, { value: "backup" });
    await push();
    for (const name of ["adopted", "newer"]) vault.put(name, "later");
    await hold();
    await world.put("app/same", { value: "held" });
    expect(await tasks()).toEqual(["link secret/links/cloud"]);
    await world.data("delete", HOLD);
    await world.write("secret/links/cloud/sync");
    expect(await runLink(world)).toMatchObject({ state: "failing", secrets: { failed: 2 } });
    expect(names.map((name) => vault.value(name))).toEqual(["later", "later", "held"]);

    await world.put("app/adopted", { value: "later" });
    await world.put("app/newer", { value: "patched" });
    expect(await runLink(world)).toMatchObject({ problems: [{ name: "newer" }] });
    expect([vault.value("newer"), await tasks()]).toEqual(["later", ["conflict secret/links/cloud/sync"]]);
    vault.put("adopted", "drift");
    await runLink(world);
    expect(vault.value("adopted")).toBe("later");

    const token = await world.token("syncer", { "secret/links/*": "update" });
    const body = { overwrite_changed: true };
    await expect(world.write("secret/links/cloud/sync", body, { token })).rejects.toThrow("permission denied");
    await world.write("secret/links/cloud/sync", body);
    expect([await runLink(world), vault.value("newer"), await tasks()]).toMatchObject([
      { state: "synced" },
      "patched",
      [],
    ]);
  });

  it("never runs in a test copy", async () => {
    await world.put("app/a", { value: "first" });
    await push();
    await hold();
    await world.write(`${HOLD}/copy`);
    await world.put("app/a", { value: "second" });
    await runLink(world, 7200);
    expect(vault.value("a")).toBe("first");
  });

  it("refuses settings that cannot work, and folders that could form a circle", async () => {
    const program = JSON.stringify({
      type: "external_account",
      credential_source: { executable: { command: "true" } },
    });
    await expect(push({ credentials: program })).rejects.toThrow("service account");
    await expect(push({ endpoint: vault.url.replace("127.0.0.1", "0.0.0.0") })).rejects.toThrow("link-local");
    await expect(push({ prefix: "a/" })).rejects.toThrow("prefix");
    await expect(push({ region: "eu-west-1" })).rejects.toThrow("a setting of aws");
    await expect(push({ policies: "absent" })).rejects.toThrow("no policy");
    await push();
    await expect(mirror()).rejects.toThrow("direction cannot be changed");
    const other = { ...vault.fields(), folder: "app/in", policies: "link" };
    await expect(world.write("secret/links/other", { ...other, direction: "mirror" })).rejects.toThrow("overlaps");
    await world.write("secret/links/other", { ...other, direction: "push" });
    expect(await world.data("list", "secret/links/")).toEqual({ keys: ["cloud", "other"] });
    await runLink(world, 2);
  });
});

describe("a link to Azure", () => {
  use(AzureServer);

  it("takes a client secret as text, never as the name of a variable of the node", async () => {
    vi.stubEnv("LINK_SECRET", vault.fields()["client_secret"]);
    expect(await mirror({ client_secret: "env://LINK_SECRET" })).toMatchObject({
      last_error: expect.stringContaining("invalid_client"),
    });
  });

  it("counts a secret as denied once its creator cannot list it, although it is in step", async () => {
    await world.policy("admin", LINK_ADMIN);
    await world.put("app/a", { value: "first" });
    await push({}, await clientWith(world, ["admin", "link"]));
    expect(await runLink(world, 3600)).toMatchObject({ secrets: { unchanged: 1 } });
    await world.policy("admin", rule("secret/links/*", "update", "sudo"));
    expect(await runLink(world, 3600)).toMatchObject({ secrets: { denied: 1 } });
  });

  it("recovers a deleted secret only if it has created it", async () => {
    vault.put("foreign", "theirs");
    await world.put("app/own", { value: "first" });
    await push();
    for (const name of ["own", "foreign"]) {
      (vault as AzureServer).softDelete(name);
      await world.put(`app/${name}`, { value: "second" });
    }
    await runLink(world);
    expect(JSON.stringify(await runLink(world))).toContain("recover or purge it");
    expect([vault.value("own"), vault.value("foreign")]).toEqual(["second", undefined]);
  });

  it("does not follow a listing to another server", async () => {
    const other = new AzureServer();
    await other.listen();
    vault.fault = ({ url }) =>
      isListing(url) ? { status: 200, json: { value: [], nextLink: `${other.url}/secrets` } } : undefined;
    expect([await mirror(), other.requests]).toMatchObject([{ state: "failing" }, []]);
    await other.close();
  });
});

describe("a scheduled rotation", () => {
  it("is audited under the secret's path", async () => {
    world = await linkScene();
    await world.put("app", { password: "first" });
    await world.write("secret/rotation/app", { period: "1m", key: "password" });
    await runLink(world);
    expect(jobRecords(world, "rotation")).toMatchObject([{ request: { operation: "patch", path: "secret/data/app" } }]);
    expect(await currentVersion(world, "app")).toBe(2);
  });
});
