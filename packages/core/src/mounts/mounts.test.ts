import type { BackendFactory } from "@strongroom/logical";
import { kvFactory } from "@strongroom/secrets";
import { runTransaction } from "@strongroom/storage";
import { TestNode, wireCode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { type MountEntry, PLAIN_MOUNT } from "./mount-entry.ts";
import { findMount, Mounts } from "./mounts.ts";

let made = 0;
const entry = (path: string, type = "kv"): MountEntry => ({
  ...PLAIN_MOUNT,
  path,
  type,
  uuid: `00000000-0000-4000-8000-${String(++made).padStart(12, "0")}`,
  accessor: `${type}_1`,
  options: { version: "2" },
});

describe("Mounts", () => {
  it("finds a mount only at whole segments of its path", async () => {
    const node = new TestNode([kvFactory]);
    await node.initialize();
    const mounts = new Mounts(node.barrier, [kvFactory]);
    node.store.onInvalidation((event) => mounts.onInvalidation(event));
    const options = { mode: "write", deadlineMs: 1000 } as const;
    await runTransaction(
      node.store,
      (tx) => mounts.change(tx, (state) => ({ ...state, mounts: [entry("a/b/"), entry("secret/")] })),
      options,
    );
    const { result: table } = await runTransaction(node.store, (tx) => mounts.table(tx, "read"), options);
    const found = ["a/b/c", "a/b/", "a/b", "a/bc/d", "secret/x", "secrets/x", "x/secret/y", "", "a/"];
    expect(found.map((path) => findMount(table, path)?.entry.path)).toEqual([
      "a/b/",
      "a/b/",
      "a/b/",
      undefined,
      "secret/",
      undefined,
      undefined,
      undefined,
      undefined,
    ]);
  });

  it("builds a mount when it is first used, keeps it while others change, and releases it when it is gone", async () => {
    const events: string[] = [];
    const create: BackendFactory["create"] = (mount) => {
      const name = mount.options.get("name");
      events.push(`create ${name}`);
      return { ...kvFactory.create({ ...mount, options: new Map() }), release: () => events.push(`release ${name}`) };
    };
    const node = new TestNode([{ ...kvFactory, create }], { background: false });
    await node.initialize();
    const mount = (name: string) =>
      node.call("update", `sys/mounts/${name}`, { body: { type: "kv", options: { name } } });
    for (const name of ["used", "unused"]) await mount(name);
    events.length = 0;
    await node.call("update", "used/x", { body: { value: "1" } });
    await node.call("read", "sys/mounts");
    await node.core.background.run("scheduler");
    expect(events).toEqual(["create used"]);
    await mount("other");
    await node.call("update", "sys/remount", { body: { from: "used", to: "moved" } });
    await node.call("read", "moved/x");
    await node.call("delete", "sys/mounts/moved");
    await node.core.background.run("mount-sweep");
    await node.call("read", "sys/mounts");
    expect(events.filter((event) => !event.endsWith("other"))).toEqual(["create used", "release used"]);
  });

  it("serves all other mounts if one has a type or options that this version does not support", async () => {
    const node = new TestNode([kvFactory]);
    await node.initialize();
    const mounts = new Mounts(node.barrier, [kvFactory]);
    const strange = { ...entry("future/"), options: { version: "9" } };
    await runTransaction(
      node.store,
      (tx) => mounts.change(tx, (state) => ({ ...state, mounts: [entry("new/", "new"), strange, entry("secret/")] })),
      { mode: "write", deadlineMs: 1000 },
    );
    expect(await wireCode(node.call("read", "new/x"))).toMatch(/^unsupported_path/);
    expect(await wireCode(node.call("read", "future/data/x"))).toMatch(/^unsupported_path/);
    expect(await node.call("read", "secret/data/x")).toEqual({ kind: "not-found" });
  });
});
