/** Tests the catalog of plugins. No program runs here. */
import { hash } from "node:crypto";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BackendFactory, defineBackend, definePath } from "@strongroom/logical";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { setApprovers } from "../testing/scenes/approvals.ts";
import { bodyOf, type CallOptions, wrapOf } from "../testing/test-node.ts";

const PROGRAM = "#!/bin/sh\n";
const sha256 = hash("sha256", PROGRAM);
const ENTRY = "sys/plugins/catalog/database/ledger";
const PIN = "sys/plugins/pins/database/ledger";

/** An engine with one connection, which shows the plugin that it would run. */
const connecting: BackendFactory = {
  type: "connecting",
  category: "secret",
  drivers: ["own-driver"],
  create: () =>
    defineBackend({
      type: "connecting",
      help: "Uses the plugin ledger.",
      async pluginsInUse(storage) {
        const version = storage.get("version");
        return version === undefined ? [] : [{ name: "ledger", version: fromUtf8(version), usedBy: "config" }];
      },
      paths: [
        definePath({
          pattern: "config",
          effect: "setting",
          fields: { version: { type: "string", description: "The plugin's version.", default: "" } },
          synopsis: "The connection.",
          description: "A read returns the plugin.",
          operations: {
            update: {
              summary: "Connect.",
              handler: ({ storage }, _request, fields) => {
                storage.put("version", utf8(fields.get("version")));
                return { kind: "empty" };
              },
            },
            read: {
              summary: "Show the plugin.",
              handler: ({ storage }) => {
                const version = storage.get("version");
                const found = storage.findPlugin?.("database", "ledger", version && fromUtf8(version));
                return { kind: "data", data: { ...found } };
              },
            },
          },
        }),
      ],
    }),
};

let world: MemoryCluster;
let folder: string;
const fileAt = (name: string): string => join(folder, "plugins", name);
const register = (fields: object = {}) =>
  world.code("update", ENTRY, { body: { command: "ledger", sha256, ...fields } });
const remove = (version: string) => world.code("delete", ENTRY, { query: new Map([["version", [version]]]) });
const running = () => world.read<{ version?: string; revision?: string; env?: string[] }>("db/config");

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "strongroom-catalog-"));
  mkdirSync(fileAt(""));
  writeFileSync(fileAt("ledger"), PROGRAM, { mode: 0o755 });
  world = await openCluster({ role: "follower", backends: [connecting], pluginDirectory: fileAt("") });
  await world.write("sys/mounts/db", { type: "connecting" });
});
afterEach(async () => {
  await world.close();
  rmSync(folder, { recursive: true });
});

describe("a registration", () => {
  it("is read back without its variables, and is listed beside the built-in plugins", async () => {
    await register({ version: "1.2", args: ["-a", "b,c"], env: ["KEY=hidden"], sha256: sha256.toUpperCase() });
    const shown = { name: "ledger", version: "v1.2.0", sha256, builtin: false };
    expect(await world.read(`${ENTRY}?version=v1.2.0`)).toEqual({ ...shown, command: "ledger", args: ["-a", "b,c"] });
    expect((await world.call("read", ENTRY)).kind).toBe("not-found");
    expect(await running()).toMatchObject({ env: ["KEY=hidden"] });
    expect(await world.read("sys/plugins/catalog")).toMatchObject({
      auth: ["approle", "userpass"],
      database: ["ledger", "own-driver"],
      detailed: expect.arrayContaining([{ ...shown, type: "database" }]),
    });
    expect(await world.data("list", "sys/plugins/catalog/database/")).toEqual({ keys: ["ledger", "own-driver"] });
    expect(await world.read("sys/plugins/catalog/secret/kv")).toMatchObject({ builtin: true });
  });

  it("shows approvers what it changes in its own version", async () => {
    writeFileSync(fileAt("other"), "another program", { mode: 0o755 });
    await register({ version: "v1.0.0", args: ["-a"] });
    await world.policy(
      "own",
      `path "${ENTRY}" { capabilities = ["read", "update", "delete", "sudo"]
         control_group = { factor "sec" { controlled_capabilities = ["update", "delete"]
           identity { group_names = ["security"] approvals = 1 } } } }
       path "sys/control-group/*" { capabilities = ["update"] }`,
    );
    for (const name of ["ann", "bob"]) await world.person(name, ["own"]);
    await setApprovers(world, "bob");
    const shown = async (operation: "update" | "delete", options: CallOptions) => {
      const { accessor } = wrapOf(await world.callAs("ann", operation, ENTRY, options));
      const request = await world.callAs("bob", "update", "sys/control-group/request", { body: { accessor } });
      const { entries } = (bodyOf(request) as { change: { entries: { name: string; kind: string }[] } }).change;
      return Object.fromEntries(entries.map(({ name, kind }) => [name, kind]));
    };
    const other = { command: "other", sha256: hash("sha256", "another program") };
    expect(await shown("update", { body: { ...other, version: "1.0" } })).toEqual({
      version: "written",
      sha256: "changed",
      command: "changed",
      args: "removed",
    });
    expect(await shown("update", { body: { ...other, version: "v2.0.0" } })).toMatchObject({ sha256: "added" });
    expect(await shown("delete", { query: new Map([["version", ["v1.0.0"]]]) })).toMatchObject({ sha256: "removed" });
  });

  it("is refused for a wrong field or file, and stores nothing", async () => {
    writeFileSync(join(folder, "outside"), PROGRAM, { mode: 0o755 });
    writeFileSync(fileAt("plain"), PROGRAM, { mode: 0o644 });
    symlinkSync("../outside", fileAt("link"));
    const refusals = [
      [{ sha256: "0".repeat(64) }, /does not have the SHA-256/],
      [{ sha256: "abc" }, /64 hexadecimal digits/],
      [{ command: "" }, /command is missing/],
      [{ command: "absent" }, /has no file "absent"/],
      [{ command: "../outside" }, /without a folder/],
      [{ command: "link" }, /leads out of plugin_directory/],
      [{ command: "." }, /is not a file/],
      [{ command: "plain" }, /cannot execute/],
      [{ command: "ledger -a", args: ["-b"] }, /not also in command/],
      [{ env: ["hidden"] }, /must be NAME=value$/],
      [{ args: ["a\0"] }, /NUL/],
      [{ version: "latest" }, /not a semantic version/],
      [{ version: "v1.0.0+builtin.vault" }, /only built-in/],
      [{ oci_image: "ledger" }, /not supported/],
    ] as const;
    for (const [fields, text] of refusals) expect(await register(fields)).toMatch(text);
    await world.lowerVersion();
    expect(await register()).toMatch(/all members upgraded/);
    expect(await running()).toEqual({});
  });

  it("follows a link that stays in the directory, as in a volume of Kubernetes", async () => {
    mkdirSync(fileAt("..data"));
    writeFileSync(fileAt("..data/inner"), PROGRAM, { mode: 0o755 });
    symlinkSync("..data/inner", fileAt("inner"));
    await register({ command: "inner -quiet" });
    expect(await running()).toMatchObject({ command: "inner", args: ["-quiet"] });
  });

  it("needs sudo in the root namespace, while every namespace reads the list", async () => {
    const body = { command: "ledger", sha256 };
    const token = await world.token("plain", { "sys/plugins/*": "create read update delete" });
    for (const path of [ENTRY, PIN])
      expect(await world.code("update", path, { body, token })).toMatch(/^permission_denied/);
    await world.write("sys/namespaces/team");
    await expect(world.write(`team/${ENTRY}`, body)).rejects.toThrow(/root namespace|unsupported path/);
    expect(await running()).toEqual({});
    await register();
    expect(await world.read("team/sys/plugins/catalog")).toMatchObject({ database: ["ledger", "own-driver"] });
    expect(await world.code("update", "team/sys/plugins/reload/backend", { body: { plugin: "ledger" } })).toMatch(
      /only the root namespace/,
    );
  });
});

describe("the version that runs", () => {
  it("is the pinned one, else the named one, else that without a version, else the newest", async () => {
    for (const version of ["v1.9.0", "v1.10.0", "v1.10.0-rc.1"]) await register({ version });
    expect((await running()).version).toBe("v1.10.0");
    await register();
    expect((await running()).version).toBe("");
    await world.write("db/config", { version: "1.9.0" });
    expect((await running()).version).toBe("v1.9.0");
    expect(await world.code("update", PIN, { body: { version: "v3.0.0" } })).toMatch(/not registered/);
    await world.write(PIN, { version: "1.10.0" });
    expect(await running()).toMatchObject({ version: "v1.10.0", isPinned: true });
    expect(await world.read("sys/plugins/pins")).toEqual({
      pinned_versions: [{ type: "database", name: "ledger", version: "v1.10.0" }],
    });
    await world.call("delete", PIN);
    expect((await running()).version).toBe("v1.9.0");
  });

  it("gets a new revision from each kind of reload and from a change, but not from a repeated registration", async () => {
    await register();
    await world.write("db/config");
    const revisions = new Set([(await running()).revision]);
    const steps = [
      [ENTRY, { command: "ledger", sha256 }, 1],
      [ENTRY, { command: "ledger", sha256, env: ["A=b"] }, 2],
      ["sys/plugins/reload/backend", { plugin: "ledger" }, 3],
      ["sys/plugins/reload/backend", { mounts: "db" }, 4],
      ["sys/plugins/reload/database/ledger", {}, 5],
      ["sys/plugins/reload/secret/kv", {}, 5],
    ] as const;
    for (const [path, body, count] of steps) {
      await world.other.call("update", path, { body });
      expect(revisions.add((await running()).revision).size).toBe(count);
    }
    expect(await world.code("update", "sys/plugins/reload/secret/ledger")).toMatch(/not registered/);
  });
});

describe("a deletion", () => {
  beforeEach(async () => {
    for (const version of ["v1.0.0", "v2.0.0"]) await register({ version, env: ["A=b"] });
  });

  it("is refused for a version that is pinned, or that any namespace uses", async () => {
    await world.fill({
      "sys/namespaces/team": {},
      "team/sys/mounts/db": { type: "connecting" },
      "team/db/config": { version: "v1.0.0" },
      [PIN]: { version: "v2.0.0" },
    });
    expect(await remove("v1.0.0")).toMatch(/in use by team\/db\/config/);
    expect(await remove("v2.0.0")).toMatch(/is pinned/);
    expect(await remove("")).toMatch(/name one of v1.0.0, v2.0.0/);
  });

  it("warns of a user in the trash, and is undone with its variables", async () => {
    await world.write("db/config", { version: "v1.0.0" });
    await world.call("delete", "sys/mounts/db");
    const deleted = await world.call("delete", ENTRY, { query: new Map([["version", ["1.0.0"]]]) });
    expect(JSON.stringify(deleted)).toContain("The trash has db/config");
    await world.write("sys/trash/restore/sys/mounts/db");
    expect(await running()).toEqual({});
    await world.write(`sys/trash/restore/${ENTRY}`);
    expect(await running()).toMatchObject({ version: "v1.0.0", env: ["A=b"] });
  });
});

it("a node whose program is lost, changed or not executable has a condition until it is mended", async () => {
  const finding = async () => {
    const { conditions } = await world.read<{ conditions: { kind: string }[] }>("sys/conditions");
    return JSON.stringify(conditions.filter(({ kind }) => kind === "plugin_file_missing"));
  };
  await register({ version: "v1.0.0" });
  expect(await finding()).toBe("[]");
  writeFileSync(fileAt("ledger"), "another program");
  expect(await finding()).toMatch(/database\/ledger v1.0.0.*does not have the SHA-256/);
  rmSync(fileAt("ledger"));
  expect(await finding()).toMatch(/has no file/);
  writeFileSync(fileAt("ledger"), PROGRAM, { mode: 0o644 });
  expect(await finding()).toMatch(/cannot execute/);
  chmodSync(fileAt("ledger"), 0o755);
  expect(await finding()).toBe("[]");
});
