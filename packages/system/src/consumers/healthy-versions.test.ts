import { describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";

const WEB = "secret/data/web";

async function scene() {
  const world = await streamScene();
  await world.policy("client", { [WEB]: ["read"], "secret/data/copy": ["read"] });
  const token = await clientToken(world);
  const data = async (path: string) => bodyOf(await world.node.call("read", path));
  const send = async (verb: string, instance: string, body: object = {}) => {
    const own = { group: "web", host: "h", instance, ...(verb !== "start" && { turn: instance }) };
    return bodyOf(await world.node.call("update", `sys/rollouts/${verb}`, { token, body: { ...own, ...body } })) as {
      state: string;
      healthy: { version: number; obstacle: string } | null;
    };
  };
  const newest = async (path = WEB) => {
    const { metadata } = (await data(path)) as { metadata: { version: number; created_time: string } };
    return { path, version: metadata.version, time: metadata.created_time };
  };
  const put = async (value: string, name = "web") => {
    world.time.advance(5000);
    await world.put(name, { value });
    return newest(`secret/data/${name}`);
  };
  const healthy = async (path = WEB) => (await send("start", "new", await newest(path))).healthy;
  const changes = async () => ((await data("sys/rollouts")) as { groups: { changes: unknown }[] }).groups[0]?.changes;
  const runJobs = async () => {
    for (let round = 0; round < 3; round++) await world.node.core.background.run("scheduler");
  };
  return { world, send, put, healthy, changes, runJobs, first: await put("one") };
}

describe("the healthy versions of a group", () => {
  it("begin with those of its first instance, and move on only with a healthy turn", async () => {
    const { send, put, healthy, changes, first } = await scene();
    expect(await healthy()).toMatchObject({ version: 1 });
    const secrets = [await put("two")];
    expect(await healthy()).toMatchObject({ version: 1, obstacle: "" });
    await send("take", "a", { secrets });
    await send("finish", "a", { result: "failed" });
    expect(await changes()).toEqual([{ path: "secret/web", healthy_version: 1, tried_version: 2, obstacle: "" }]);
    await send("finish", "a", { result: "healthy", secrets });
    await send("take", "b", { urgent: true, secrets: [first] });
    await send("finish", "b", { result: "healthy", secrets: [first] });
    expect([await healthy(), await changes()]).toMatchObject([{ version: 2 }, []]);
  });

  it("come from an instance that holds them, and are dropped after a turn that names no versions", async () => {
    const { send, put, healthy, first } = await scene();
    await send("take", "a", { held: [first], secrets: [await put("two")] });
    expect(await healthy()).toMatchObject({ version: 1 });
    await send("finish", "a", { result: "healthy" });
    await send("finish", "b", { result: "failed" });
    expect(await healthy()).toBeNull();
  });

  it("give no turn for a version that has been corrected", async () => {
    const { send, put } = await scene();
    const [bad, good] = [await put("bad"), await put("good")];
    expect((await send("take", "a", { secrets: [bad] })).state).toBe("waiting");
    expect((await send("take", "a", { secrets: [good] })).state).toBe("granted");
  });

  it("include no secret that the token may not read", async () => {
    const { send, put, changes } = await scene();
    const [held, secrets] = [[await put("1", "other")], [await put("2", "other")]];
    await send("take", "a", { held, secrets });
    expect(await changes()).toEqual([]);
  });

  it.each([
    ["secret/delete/web", "is deleted"],
    ["secret/destroy/web", "is destroyed"],
  ])("are not offered after %s", async (path, obstacle) => {
    const { world, put, healthy } = await scene();
    await healthy();
    await put("two");
    await world.write(path, { versions: [1] });
    expect(await healthy()).toMatchObject({ version: 1, obstacle });
  });

  it("are not those of a secret that was deleted and created again", async () => {
    const { world, put, healthy } = await scene();
    await healthy();
    await world.node.call("delete", "secret/metadata/web");
    await put("another");
    expect(await healthy()).toMatchObject({ obstacle: "no longer exists" });
  });

  it("are not offered once a value that an offboarded client knows was replaced, nor those of a follower", async () => {
    const { world, put, healthy, runJobs } = await scene();
    await world.write("secret/references/copy", { keys: { url: "db://{{secret/web#value}}" } });
    const obstacles = async () => [(await healthy())?.obstacle, (await healthy("secret/data/copy"))?.obstacle];
    const leaver = await clientToken(world);
    await world.node.call("read", WEB, { token: leaver });
    const { accessor } = bodyOf(await world.node.call("read", "auth/token/lookup-self", { token: leaver })) as {
      accessor: string;
    };
    await world.write(`sys/offboard/${accessor}`, {});
    await obstacles();
    await put("one");
    expect(await obstacles()).toEqual(["", ""]);
    await put("two");
    for (const days of [0, 2]) {
      world.time.skip(days * 86_400_000);
      await runJobs();
      expect(await obstacles()).toEqual(Array(2).fill(expect.stringContaining("offboarded client")));
    }
  });

  it.each([[{ secrets: {} }], [{ secrets: [1] }], [{ secrets: [{ path: WEB, version: 1 }] }]])(
    "refuse %j",
    async (body) => {
      const { send } = await scene();
      await expect(send("take", "a", body)).rejects.toMatchObject({ code: "invalid_field" });
    },
  );
});
