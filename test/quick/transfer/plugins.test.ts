/** Imports from a source with plugins. No program runs before a cut-over, so any file stands for one. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { countsOf, OldVault, sha256 } from "./old-vault.ts";

const PROGRAM = "a program";
const OLD_HASH = sha256("the program for another processor");

let [from, to]: [MemoryServer, MemoryServer] = [] as never;
let old: OldVault;
let pluginDirectory: string;

const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const register = (path: string, version = "") =>
  to.write(`sys/plugins/catalog/${path}`, { command: "program", sha256: sha256(PROGRAM), version });
const rowsSent = () => to.seen.splice(0).filter((request) => request === "update sys/move/plugin-rows").length;

/** The source has `consul` built in, and runs a program for `badge`. */
beforeEach(async () => {
  pluginDirectory = mkdtempSync(join(tmpdir(), "strongroom-plugins-"));
  writeFileSync(join(pluginDirectory, "program"), PROGRAM, { mode: 0o755 });
  [from, to] = [await MemoryServer.start(), await MemoryServer.start({ pluginDirectory })];
  await from.fill({ "sys/mounts/consul": { type: "transit" }, "sys/auth/badge": { type: "userpass" } });
  for (const [table, type] of Object.entries({ mounts: "consul", auth: "badge" }))
    from.amend(`read sys/${table}`, (all) => ({ ...all, [`${type}/`]: { ...(all[`${type}/`] as Body), type } }));
  old = new OldVault(from);
  await old.storeMounts({ "consul/": { type: "consul" }, "auth/badge/": { type: "badge", plugin_version: "v1.0.0" } });
  const entry = {
    command: "badge",
    args: ["-a"],
    env: ["KEY=the-value"],
    sha256: Buffer.from(OLD_HASH, "hex").toString("base64"),
  };
  old.put({
    "core/plugin-catalog/auth/badge/v1.0.0": entry,
    "core/plugin-catalog/auth/badge/v2.0.0": entry,
    "consul/config/access": { token: "the-value" },
    "consul/policy/web": Buffer.from([0, 255]),
    "auth/badge/users/ann": { policies: ["reader"] },
  });
});
afterEach(async () => {
  await Promise.all([from.close(), to.close()]);
  rmSync(pluginDirectory, { recursive: true });
});

/** Gives the source the connection `db/config/main`, of the plugin `oracle`. */
async function addConnection(): Promise<void> {
  const usable = { plugin_name: "postgresql-database-plugin", connection_url: "host=db user=sa" };
  await from.fill({
    "sys/mounts/db": { type: "database" },
    "db/config/main": { ...usable, verify_connection: false },
  });
  const stored = { plugin_name: "oracle", connection_details: { wallet: "w", password: "the-value" } };
  from.amend("read db/config/main", (data) => ({ ...data, ...stored, connection_details: { wallet: "w" } }));
  await old.storeMounts();
  old.put({ "db/config/main": stored });
}

describe("a complete move with plugins", () => {
  it("needs the version that the source runs, and shows no value of its environment", async () => {
    old.put({ "core/plugin-catalog/pinned/auth/badge": { version: "v2.0.0" } });
    await register("auth/badge", "v1.0.0");
    const plan = await imported("-plan");
    expect(plan["gaps"]).toMatchObject({
      consul: has("strongroom plugin register -sha256=HASH -command=FILE secret consul"),
      "auth/badge": has(`-sha256=${OLD_HASH} -version=v2.0.0 -command=badge -args=-a -env=KEY auth badge`),
    });
    expect(JSON.stringify(plan)).not.toContain("the-value");
  });

  it("accepts another hash, shows both, and sends only the rows that have changed", async () => {
    await register("auth/badge", "v1.0.0");
    await register("secret/consul", "v0.1.0");
    const report = await imported();
    expect(report["gaps"]).toEqual({});
    expect(report["plugins"]).toMatchObject([
      { name: "consul", sha256: null, registered: { version: "v0.1.0" } },
      { name: "badge", sha256: OLD_HASH, registered: { sha256: sha256(PROGRAM) } },
    ]);
    expect(countsOf(report)).toMatchObject({ "consul/ rows of the plugin": [0, 2, 0] });
    expect(rowsSent()).toBe(2);
    old.put({ "auth/badge/users/bob": {} });
    expect(await imported()).toMatchObject({ gaps: {} });
    expect(rowsSent()).toBe(1);
  });

  it("takes back the rows of a login while a policy would grant more here", async () => {
    await register("auth/badge", "v1.0.0");
    await from.write("sys/policies/acl/reader", { policy: rule("a") });
    await to.write("sys/policies/acl/own", { policy: rule("own") });
    await imported();
    const ledger = async () => (await to.write("sys/move/ledger", { kind: "plugin-rows" }))["entries"];
    expect(await ledger()).toEqual([]);
    await to.remove("sys/policies/acl/own");
    await imported();
    expect(await ledger()).toHaveLength(1);
    await to.write("sys/policies/acl/own", { policy: rule("own") });
    expect((await imported())["gaps"]).toMatchObject({ "auth/badge": has("might grant more") });
    expect(await ledger()).toEqual([]);
  });

  it("writes no row into a mount that another move has created", async () => {
    await register("secret/consul");
    await imported();
    await to.remove("sys/move");
    expect((await imported())["gaps"]).toMatchObject({ consul: has("disable it, and import again") });
    await to.remove("sys/mounts/consul");
    expect((await imported())["gaps"]).not.toHaveProperty("consul");
  });

  it("leaves out a connection until its plugin is registered", async () => {
    await addConnection();
    const [plan, result] = [await imported("-plan", "-only=db/"), await imported("-only=db/")];
    for (const report of [plan, result])
      expect(report["gaps"]).toMatchObject({ "db/config/main": has("database oracle") });
    expect(JSON.stringify([plan, result])).not.toContain("the-value");
    await register("database/oracle");
    expect((await imported("-only=db/"))["gaps"]).toEqual({});
    expect(await to.read("db/config/main")).toMatchObject({ plugin_name: "oracle" });
  });

  it("does not start the plugin of a connection in a merge, or after the move was abandoned", async () => {
    await addConnection();
    await register("database/oracle");
    await to.write("sys/mounts/own", { type: "kv" });
    const logIn = () => to.write("db/config/main", { verify_connection: true });
    expect(JSON.stringify(await imported())).toContain("This cluster is in use");
    await expect(logIn()).rejects.toThrow("only the old server runs the plugin of this connection");
    to.seen.length = 0;
    await imported();
    expect(to.seen).not.toContain("update db/config/main");
    await to.remove("sys/move");
    await expect(logIn()).rejects.toThrow("came with a move that was abandoned");
    await imported();
    await expect(logIn()).rejects.toThrow("only the old server runs the plugin of this connection");
  });
});

describe("a copy through the API", () => {
  it("leaves the mounts of plugins out, and says what brings them", async () => {
    await register("secret/consul");
    const report = await to.report(["import"], { other: from });
    expect(report["gaps"]).toMatchObject({ consul: has("`strongroom import -complete` can bring it for a plugin") });
    expect(await to.read("sys/mounts")).not.toHaveProperty(["consul/"]);
    const { out } = await from.run(["export", "-plan"], { other: to });
    expect(out).toMatch(/consul\/ \(consul\).*cannot read the data of a plugin/s);
  });
});
