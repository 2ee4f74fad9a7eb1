import { Readable } from "node:stream";
import type { Operation } from "@strongroom/logical";
import {
  addTenant,
  type CallOptions,
  type MemoryCluster,
  memoryBackups,
  openCluster,
  sweepTenants,
} from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
let world: MemoryCluster;
let id: string;

beforeEach(async () => {
  world = await openCluster({ backups: memoryBackups });
  await world.fill({
    "sys/namespaces/a": {},
    "a/sys/mounts/secret": { type: "kv" },
    "a/sys/mounts/other": { type: "kv" },
    "a/secret/x": { value: "old" },
  });
  ({ id } = await world.node.services.loadedSnapshots.load(Readable.from([])));
  await world.write("a/secret/x", { value: "new" });
});

/** `ID` in the query stands for that of the snapshot. */
function send(operation: Operation, target: string, options?: CallOptions): Promise<unknown> {
  const [path = "", search] = target.replace("ID", id).split("?");
  const query = new Map([...new URLSearchParams(search)].map(([name, value]) => [name, [value]]));
  return world.data(operation, path, { query, ...options });
}
const past = (options?: CallOptions) => send("read", "a/secret/x?read_snapshot_id=ID", options);

describe("a request for a loaded snapshot", () => {
  it("changes nothing unless it recovers a secret from its own mount", async () => {
    for (const [operation, target, refusal] of [
      ["delete", "secret/x?read_snapshot_id=ID", "only a read or a list"],
      ["delete", "secret/x?recover_snapshot_id=ID", "only a POST"],
      ["read", "secret/x?read_snapshot_id=other", "no snapshot with this id"],
      ["read", "sys/mounts?read_snapshot_id=ID", "cannot be read"],
      ["update", "sys/batch-read?recover_snapshot_id=ID", "cannot be recovered"],
      ["update", "secret/y?recover_snapshot_id=ID", "holds no secret"],
      ["update", "secret/x?recover_snapshot_id=ID&recover_source_path=other/x", "of the same mount"],
    ] as const)
      await expect(send(operation, `a/${target}`), target).rejects.toThrow(refusal);
    expect(await send("list", "a/secret/?read_snapshot_id=ID")).toEqual({ keys: ["x"] });
    expect([await past(), await world.read("a/secret/x")]).toEqual([{ value: "old" }, { value: "new" }]);
  });

  it("copies only what the token may read without a condition", async () => {
    const recover = async (to: string, rule: string) => {
      const token = await world.token(
        "p",
        `path "a/secret/y" { capabilities = ["recover"] } path "a/secret/x" { ${rule} }`,
      );
      await send("update", `a/secret/${to}?recover_snapshot_id=ID&recover_source_path=a/secret/x`, { token });
      return world.read(`a/secret/${to}`);
    };
    const [reads, recovers] = ['capabilities = ["read"]', 'capabilities = ["recover"]'];
    for (const rule of [recovers, `${reads} ${GATE}`, `${reads} required_parameters = ["a"]`])
      await expect(recover("y", rule), rule).rejects.toMatchObject({ code: "permission_denied" });
    expect([await recover("y", reads), await recover("x", recovers)]).toEqual([{ value: "old" }, { value: "old" }]);
  });

  it("checks each recovery of a batch like a single one, and writes all or nothing", async () => {
    const batch = (paths: object, options?: CallOptions, fields = {}) =>
      world.data("update", "a/sys/batch-recover", { body: { snapshot_id: id, paths, ...fields }, ...options });
    const paths = { "secret/y": "secret/x", "secret/none": "secret/none", "secret/x": "secret/x" };
    for (const rights of [
      { "a/secret/*": "read create update" },
      { "a/secret/*": "recover" },
      { "a/secret/x": "read recover", "a/secret/y": "recover" },
    ]) {
      const rules = Object.entries(rights).map(
        ([path, list]) => `path "${path}" { capabilities = ${JSON.stringify(list.split(" "))} }`,
      );
      const token = await world.token("p", rules.join("\n"));
      await expect(batch(paths, { token })).rejects.toMatchObject({ code: "permission_denied" });
    }
    await expect(batch(paths, {}, { snapshot_id: "other" })).rejects.toThrow("no snapshot with this id");
    await expect(batch(paths, {}, { snapshot_id: `${id}:changed`, mode: "plan" })).rejects.toThrow("snapshot_id");
    await expect(batch({ "secret/y": 1 })).rejects.toThrow("must be a string");
    await expect(batch({ "sys/mounts/b": "sys/mounts/b" })).rejects.toThrow("only the secrets of KV mounts");
    const results = (written: boolean) => ({
      results: [
        { data: { found: "missing", written } },
        { data: { found: "absent", written: false } },
        { data: { found: "different", written: false } },
      ],
    });
    expect(await batch(paths, {}, { mode: "plan" })).toEqual(results(false));
    expect(await batch(paths)).toEqual(results(true));
    expect([await world.read("a/secret/y"), await world.read("a/secret/x")]).toEqual([
      { value: "old" },
      { value: "new" },
    ]);
  });

  it("takes a new mount for the old one only when that is gone", async () => {
    await world.write("a/sys/remount", { from: "secret", to: "moved" });
    await world.write("a/sys/mounts/secret", { type: "kv" });
    const token = (await world.logIn("a/auth/token/create", { policies: ["p"] })).token;
    await world.policy("p", { "*": "read" }, { namespace: "a" });
    await expect(past({ token })).rejects.toThrow("does not hold the mount");
    expect(await send("read", "a/moved/x?read_snapshot_id=ID")).toEqual({ value: "old" });
    await world.call("delete", "a/sys/mounts/moved");
    expect(await past({ token })).toEqual({ value: "old" });
  });

  it("shows a deleted namespace to the operator, but not to the next tenant of its name", async () => {
    await world.call("delete", "sys/namespaces/a");
    for (let round = 0; round < 3; round++) await sweepTenants(world.node);
    const token = await addTenant(world, "a/");
    await expect(past({ token })).rejects.toThrow("does not hold the mount");
    expect(await past()).toEqual({ value: "old" });
  });
});
