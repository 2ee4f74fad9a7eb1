import { describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";

const SHOP = "secret/data/shop/";

const set = (...names: string[]) => [{ path: SHOP, names }];

async function scene() {
  const world = await streamScene();
  await world.policy("client", { [`${SHOP}*`]: ["read"], [`${SHOP}denied`]: ["deny"] });
  const token = await clientToken(world);
  for (const name of ["a", "b", "c", "denied"]) await world.put(`shop/${name}`, { value: name });
  const send = async (verb: string, instance: string, body: object = {}) => {
    const own = { group: "web", host: "h", instance, ...(verb !== "start-folder" && { turn: instance }) };
    const response = await world.node.call("update", `sys/rollouts/${verb}`, { token, body: { ...own, ...body } });
    return bodyOf(response) as { state: string; healthy: string[] | null };
  };
  const healthy = async (...names: string[]) => (await send("start-folder", "new", { path: SHOP, names })).healthy;
  const status = async () => (bodyOf(await world.node.call("read", "sys/rollouts")) as { groups: object[] }).groups[0];
  return { world, send, healthy, status };
}

describe("the healthy folders of a group", () => {
  it("begin with the set of its first instance, and move on only with a healthy turn", async () => {
    const { world, send, healthy, status } = await scene();
    expect(await healthy("b", "a")).toEqual(["a", "b"]);
    await world.node.call("delete", `${SHOP}b`);
    const folders = set("a", "c");
    await send("take", "x", { folders });
    await send("finish", "x", { result: "failed" });
    expect(await healthy("a", "c")).toEqual(["a", "b"]);
    expect(await status()).toMatchObject({ added: ["secret/shop/c"], removed: ["secret/shop/b"] });
    await send("finish", "x", { result: "healthy", folders });
    expect([await healthy("a"), await status()]).toMatchObject([["a", "c"], { added: [], removed: [] }]);
  });

  it("are not set back by an instance that replaces only a credential", async () => {
    const { send, healthy } = await scene();
    const [old, next] = [set("a"), set("a", "b")];
    await send("take", "x", { held_folders: old, folders: next });
    await send("finish", "x", { result: "healthy", folders: next });
    await send("take", "y", { urgent: true, held_folders: old, folders: old });
    await send("finish", "y", { result: "healthy", folders: old });
    expect(await healthy("a")).toEqual(["a", "b"]);
  });

  it("give no turn for a secret that has been deleted again, and no longer list it", async () => {
    const { world, send, status } = await scene();
    await send("take", "x", { held_folders: set("a"), folders: set("a", "b") });
    await send("finish", "x", { result: "unused" });
    await world.node.call("delete", `${SHOP}b`);
    expect((await send("take", "y", { folders: set("a", "b") })).state).toBe("waiting");
    expect(await status()).toMatchObject({ added: [], removed: [] });
  });

  it("include no secret that the token may not read", async () => {
    const { send, status } = await scene();
    await send("take", "x", { held_folders: set("a"), folders: set("a", "denied") });
    expect(await status()).toMatchObject({ added: [] });
  });

  it("are dropped after a turn that names no folders", async () => {
    const { send, healthy } = await scene();
    await healthy("a");
    await send("take", "x");
    await send("finish", "x", { result: "healthy", secrets: [] });
    expect(await healthy("a", "b")).toEqual(["a", "b"]);
  });

  it.each([[{}], [[1]], [[{ path: "secret/data/shop", names: ["a"] }]], [set("../a")]])(
    "refuse %j",
    async (folders) => {
      const { send } = await scene();
      await expect(send("take", "x", { folders })).rejects.toMatchObject({ code: "invalid_field" });
    },
  );
});
