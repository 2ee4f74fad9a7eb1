import { describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";

const FOLDER = "secret/data/shop/";
const READ = 'path "secret/data/shop/*" { capabilities = ["read"] }';
const LIST = 'path "secret/metadata/shop/*" { capabilities = ["list"] }';
const queryOf = (text: string) => new Map([...new URLSearchParams(text)].map(([name, value]) => [name, [value]]));

/** One consumer has the folder with its only secret. */
async function scene(policy = `${READ}\n${LIST}`) {
  const world = await streamScene();
  const { node } = world;
  await world.write("sys/policies/acl/client", { policy });
  await world.put("shop/a");
  const token = await clientToken(world);
  const post = async (body: object) =>
    bodyOf(await node.call("update", "sys/consumer-reports", { token, body: { host: "h", instance: "i", ...body } }));
  const hold = (name: string, more = {}) => post({ secrets: [{ path: FOLDER + name, version: 1, ...more }] });
  const behind = async (path = "secret/shop/") => {
    const { consumers } = bodyOf(await node.call("read", `sys/consumers/${path}`)) as {
      consumers: Record<string, string>[];
    };
    const late = consumers.filter(({ state }) => state === "outdated" || state === "silent");
    return late.map((each) => `${each["path"]} ${each["gap"] ?? each["state"]}`);
  };
  await post({ secrets: [{ path: `${FOLDER}a`, version: 1 }], folders: [FOLDER] });
  return { world, post, hold, behind };
}

describe("a consumer of a folder", () => {
  it("lacks each secret that it does not report, except deleted ones and those of subfolders", async () => {
    const { world, hold, behind } = await scene();
    expect(await behind()).toEqual([]);
    for (const name of ["b", "deleted", "below/c"]) await world.put(`shop/${name}`);
    await world.node.call("delete", `${FOLDER}deleted`);
    for (const path of ["secret/shop/", "secret/shop", "secret/", "secret/shop/b"])
      expect(await behind(path)).toEqual(["secret/shop/b lacks"]);
    expect([await behind("secret/shop/a"), await behind("secret/shop/below/")]).toEqual([[], []]);
    await hold("b");
    expect(await behind()).toEqual([]);
  });

  it("lacks nothing once it has released the folder, or is forgotten", async () => {
    const { world, post, behind } = await scene();
    await world.put("shop/b");
    await post({ released: [FOLDER] });
    expect(await behind()).toEqual([]);
    await post({ folders: [FOLDER] });
    expect(await behind()).toEqual(["secret/shop/b lacks"]);
    await world.node.call("delete", "sys/consumers/secret/shop/b", { query: queryOf("consumer=h") });
    expect(await behind()).toEqual([]);
  });

  it("does not lack a secret that a filter hides from its list", async () => {
    const filtered = LIST.replace("}", ', list_scan_response_keys_filter_path = "secret/data/shop/{{ .key }}" }');
    const denied = 'path "secret/data/shop/hidden" { capabilities = ["deny"] }';
    const { world, post, behind } = await scene([READ, filtered, denied].join("\n"));
    for (const name of ["b", "hidden"]) await world.put(`shop/${name}`);
    await post({ folders: [FOLDER] });
    expect(await behind()).toEqual(["secret/shop/b lacks"]);
  });

  it("is refused for a folder that it may not list, that is empty, or that is none", async () => {
    const { post } = await scene();
    const folders = ["secret/data/", `${FOLDER}empty/`, `${FOLDER}a`, "sys/", FOLDER];
    expect(await post({ folders })).toMatchObject({ refused: folders.slice(0, -1).map((path) => ({ path })) });
  });

  it("may have several, also the whole of a mount without versions", async () => {
    const { world, post, behind } = await scene('path "plain/*" { capabilities = ["read", "list"] }');
    await world.write("sys/mounts/plain", { type: "kv" });
    for (const name of ["a", "f/b"]) await world.write(`plain/${name}`, { key: "value" });
    expect(await post({ folders: ["plain/", "plain/f/"] })).toMatchObject({ refused: [] });
    expect((await behind("plain/")).toSorted()).toEqual(["plain/a lacks", "plain/f/b lacks"]);
  });

  it("is listed with a secret that was deleted before its first report", async () => {
    const { world, hold, behind } = await scene();
    await world.put("shop/b");
    await world.node.call("delete", `${FOLDER}b`);
    await hold("b");
    expect(await behind()).toEqual(["secret/shop/b keeps"]);
  });

  it("keeps a removed value if it says so, or if the secret is deleted", async () => {
    const { world, hold, behind } = await scene();
    await world.put("shop/a");
    expect(await behind()).toEqual(["secret/shop/a outdated"]);
    await hold("a", { kept: true });
    expect(await behind()).toEqual(["secret/shop/a keeps"]);
    await hold("a", { version: 2 });
    await world.node.call("delete", `${FOLDER}a`);
    expect(await behind()).toEqual(["secret/shop/a keeps"]);
  });
});
