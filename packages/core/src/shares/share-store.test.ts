/** Shares that change while a request depends on them. */
import { type MemoryCluster, openCluster } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";

let world: MemoryCluster;
let token: string;

beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  await world.put("a/x");
  ({ token } = await world.person("ann"));
});

describe("a share", () => {
  it("gives nothing if it ends while it is loaded", async () => {
    await world.write("sys/shares/secret/a/viewer:ann", { ttl: 1 });
    const { shares } = world.node.services;
    const heldBy = shares.heldBy.bind(shares);
    vi.spyOn(shares, "heldBy").mockImplementationOnce((...args) => {
      const held = heldBy(...args);
      world.time.advance(1000);
      return held;
    });
    expect(await world.code("read", "secret/data/a/x", { token })).toMatch(/^permission_denied/);
  });

  it("follows its folder if it is given during the move", async () => {
    world.beforeNextCommit(() => world.write("sys/shares/secret/a/viewer:ann"));
    await world.write("secret/move/a", { destination: "secret/b", recursive: true });
    expect(await world.data("list", "sys/shares/secret/")).toMatchObject({ keys: ["b/viewer:entity:ann"] });
  });

  it("commits no write to a folder that gets an approver meanwhile", async () => {
    await world.person("bob");
    await world.write("sys/shares/secret/a/editor:ann");
    const write = (value: number) => world.write("secret/data/a/x", { data: { value } }, { token });
    await write(2);
    world.beforeNextCommit(() => world.write("sys/shares/secret/a/approver:bob"));
    await write(3);
    expect(await world.get("a/x")).toEqual({ value: 2 });
  });

  it("is evaluated again for a write if any mount of its namespace changes meanwhile", async () => {
    await world.write("sys/mounts/other", { type: "kv" });
    for (const mount of ["secret", "other"]) await world.write(`sys/shares/${mount}/a/editor:ann`);
    const heldBy = vi.spyOn(world.node.services.shares, "heldBy");
    world.beforeNextCommit(() => world.call("delete", "sys/mounts/other").then(() => heldBy.mockClear()));
    await world.write("secret/data/a/x", { data: {} }, { token });
    expect(heldBy).toHaveBeenCalled();
  });
});
