/** Searches and consumers after moves and copies. `moves-model.test.ts` has the chains. */
import { describe, expect, it } from "vitest";
import { MovingSecrets } from "../testing/moving-secrets.ts";

interface Listing {
  readonly consumers: readonly Readonly<Record<"path" | "host" | "state", string> & { former_path?: string }>[];
  readonly readers: { readonly old: number; readonly current: number };
  readonly verdict: { readonly answer: string };
}

const DAY_MS = 86_400_000;
const VALUE = { data: { password: "one" } };

/** Reader 1 reads `kv/old/db`, which then moves to `other/new/db`. */
async function moved(options?: Parameters<typeof MovingSecrets.open>[0]): Promise<MovingSecrets> {
  const world = await MovingSecrets.open(options);
  await world.write("kv/data/old/db", VALUE);
  await world.read("kv/data/old/db", 1);
  await world.write("kv/move/old/db", { destination: "other/new/db" });
  return world;
}

describe("sys/audit-search after a move", () => {
  it("lists the requests for all routes of the earlier path, and none for a later secret there", async () => {
    const world = await moved();
    await world.write("kv/data/old/db", VALUE);
    const { requests, related, complete } = await world.search({ path: "other/new/db" });
    expect(requests.map((each) => `${each.operation} ${each.path} ${each.recorded_path}`).sort()).toEqual([
      "create other/data/new/db kv/data/old/db",
      "read other/data/new/db kv/data/old/db",
      "read other/data/new/db kv/data/old/db",
      "update other/move/new/db kv/move/old/db",
    ]);
    expect({ related, complete }).toMatchObject({
      related: [{ kind: "moved_from", name: "kv/old/db" }],
      complete: true,
    });
    expect((await world.search({ path: "kv/old/db" })).related).toMatchObject([
      { kind: "moved_to", name: "other/new/db" },
    ]);
  });

  it("finds a reader between two moves while the log time is ahead of the clocks", async () => {
    const world = await MovingSecrets.open();
    world.time.jumpWall(DAY_MS);
    await world.write("kv/data/first", VALUE);
    world.time.jumpWall(-DAY_MS);
    await world.write("kv/move/first", { destination: "kv/second" });
    await world.read("kv/data/second", 1);
    await world.write("kv/move/second", { destination: "kv/third" });
    expect(await world.readers("kv/third")).toEqual([1]);
  });

  it("calls each earlier step a move or a copy, as it was", async () => {
    const world = await moved();
    await world.write("other/copy/new/db", { destination: "kv/copied" });
    await world.write("kv/move/copied", { destination: "kv/last" });
    expect((await world.search({ path: "kv/last" })).related).toMatchObject([
      { kind: "moved_from", name: "kv/copied" },
      { kind: "copied_from", name: "other/new/db" },
      { kind: "moved_from", name: "kv/old/db" },
    ]);
  });

  it("finds a reader who has also read the next secret at the earlier path", async () => {
    const world = await moved();
    await world.write("kv/data/old/db", VALUE);
    for (const reader of [1, 2]) await world.read("kv/data/old/db", reader);
    expect(await world.readers("other/new/db")).toEqual([1]);
  });

  it("follows a secret out of a mount that was upgraded, moved and then disabled", async () => {
    const world = await MovingSecrets.open();
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.write("plain/db", VALUE.data);
    await world.read("plain/db", 1);
    await world.write("sys/mounts/plain/tune", { options: { version: "2" } });
    await world.write("sys/remount", { from: "plain", to: "legacy" });
    await world.read("legacy/data/db", 2);
    await world.write("legacy/move", { destination: "kv/all", recursive: true });
    await world.call("delete", "sys/mounts/legacy");
    for (const path of ["kv/all/db", "kv/all/", "kv/", "kv/all/d*"]) expect(await world.readers(path)).toEqual([1, 2]);
  });

  it("finds the readers of a follower after it and its source have moved", async () => {
    const world = await MovingSecrets.open();
    await world.write("kv/data/source", VALUE);
    await world.write("kv/references/app", { keys: { password: "kv/source#password" } });
    await world.write("kv/move/app", { destination: "kv/renamed" });
    await world.write("kv/move/source", { destination: "other/source" });
    await world.read("kv/data/renamed", 1);
    expect(await world.reads("other/source")).toMatchObject([{ path: "other/data/source", via: "kv/data/renamed" }]);
  });

  it("names no path to a token that may not search it", async () => {
    const world = await moved();
    await world.write("other/copy/new/db", { destination: "kv/hidden" });
    await world.read("kv/data/hidden", 2);
    const rule = 'required_parameters = ["path"] allowed_parameters = { "path" = ["other/new/*"], "*" = [] }';
    const token = await world.tokenWith("narrow", `path "sys/audit-tail" { capabilities = ["read", "sudo"] ${rule} }`);
    expect(await world.readers("other/new/db", { token })).toEqual([1, 2]);
    const found = await world.search({ path: "other/new/db" }, { token });
    expect(found.related).toHaveLength(2);
    expect(JSON.stringify(found)).not.toMatch(/kv\/|old|hidden/);
  });

  it("keeps the moves of each namespace apart, and follows them from above", async () => {
    const world = await moved({ namespace: "team" });
    const root = { namespace: "" };
    await world.call("update", "sys/mounts/kv", { ...root, body: { type: "kv-v2" } });
    expect((await world.search({ path: "other/data/new/db" }, root)).related).toBeUndefined();
    expect(await world.readers("other/new/db")).toEqual([1]);
    for (const path of ["team/other/new/db", "*/new/db"])
      expect(await world.reads(path, root)).toMatchObject([{ recorded_path: "team/kv/data/old/db" }]);
  });

  it("follows a copy that a batch declares, if the token may read its source", async () => {
    const world = await moved();
    const batch = {
      writes: { "kv/data/by-hand/db": VALUE },
      copied_from: "other/data/new/",
      copied_to: "kv/data/by-hand/",
    };
    const token = await world.tokenWith("writer", 'path "kv/*" { capabilities = ["create"] }');
    await expect(world.write("sys/batch-write", batch, token)).rejects.toThrow("that the token may read");
    await expect(world.write("sys/batch-write", { ...batch, copied_to: "kv/data/x/" })).rejects.toThrow(
      "below copied_to",
    );
    await world.write("sys/batch-write", batch);
    expect(await world.readers("kv/by-hand/db")).toEqual([1]);
  });

  it("keeps a move while an audit record is older, and then deletes it", async () => {
    const world = await moved();
    const relatedAfter = async (days: number) => {
      world.time.skip(days * DAY_MS);
      await world.node.core.background.run("scheduler");
      return (await world.search({ path: "other/new/db" })).related;
    };
    expect(await relatedAfter(401)).toHaveLength(1);
    for (const name of world.node.auditDisk.list()) world.node.auditDisk.remove(name);
    expect(await relatedAfter(8)).toBeUndefined();
  });
});

describe("sys/consumers after a move", () => {
  async function reporting() {
    const world = await MovingSecrets.open();
    const report = (host: string, path: string, version: number) =>
      world.call("update", "sys/consumer-reports", { body: { host, instance: "1", secrets: [{ path, version }] } });
    const list = (path: string, token?: string) =>
      world.ask<Listing>(`sys/consumers/${path}`, { since: "24h" }, { ...(token && { token }) });
    await world.write("kv/data/old/db", VALUE);
    await report("left-behind", "kv/data/old/db", 1);
    await world.write("kv/move/old", { destination: "kv/new", recursive: true, force: true });
    await world.write("kv/data/new/db", { data: { password: "two" } });
    await report("redeployed", "kv/data/new/db", 2);
    return { world, report, list };
  }

  it("waits for a program that still reports the old path, until it is forgotten", async () => {
    const { world, report, list } = await reporting();
    await report("left-behind", "kv/data/old/db", 1);
    for (const path of ["kv/new/db", "kv/new/", "kv/"]) {
      expect(await list(path)).toMatchObject({
        consumers: [
          { host: "left-behind", path: "kv/new/db", former_path: "kv/old/db", state: "outdated" },
          { host: "redeployed", state: "current" },
        ],
        verdict: { answer: "no" },
      });
    }
    await world.call("delete", "sys/consumers/kv/new/db", { query: new Map([["consumer", ["left-behind"]]]) });
    expect((await list("kv/new/db")).verdict.answer).toBe("yes");
  });

  it("leaves out the consumers of a later secret at the old path", async () => {
    const { world, report, list } = await reporting();
    await world.write("kv/data/old/db", VALUE);
    await report("other-program", "kv/data/old/db", 1);
    expect((await list("kv/new/db")).consumers.map(({ host }) => host)).toEqual(["left-behind", "redeployed"]);
  });

  it("names no former path to a token that may not ask about it", async () => {
    const { world, list } = await reporting();
    const token = await world.tokenWith("narrow", 'path "sys/consumers/kv/new/*" { capabilities = ["read"] }');
    expect((await list("kv/new/db", token)).consumers[0]).toMatchObject({ host: "left-behind", former_path: "" });
  });

  it("counts a reader of the old path, but not the client that has moved the secret", async () => {
    const world = await moved();
    await world.write("other/data/new/db", { data: { password: "two" } });
    const { readers } = await world.ask<Listing>("sys/consumers/other/new/db", { since: "24h" });
    expect(readers).toMatchObject({ old: 1, current: 0 });
  });
});
