/** The reader of a follower is a reader of its sources, for the audit search and for an offboarding. */
import { rewriteRow } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import type { Body } from "./link-scene.ts";
import { runLink } from "./link-scene.ts";
import {
  column,
  due,
  type List,
  later,
  login,
  offboard,
  offboardScene,
  plan,
  read,
  start,
  world,
} from "./offboard-scene.ts";

offboardScene();

const DB = "secret/data/db";
const WEB = "secret/data/web";

async function refer(path: string, keys: Body): Promise<void> {
  await world.write(path.replace("/", "/references/"), { keys });
  later();
}

/** `secret/web` has the password of `secret/db` in a URL, through `secret/mid`. It takes nothing of `secret/other`. */
async function chain(): Promise<void> {
  await start();
  await world.put("db", { password: "p@ss word", admin: "kept apart" });
  await world.put("other", { key: "other value" });
  await world.write("secret/rotation/db", { period: "720h", key: "password" });
  await refer("secret/mid", { login: "app:{{secret/db#password|url}}", other: "secret/other#key" });
  await refer("secret/web", { url: "db://{{secret/mid#login|url}}@host" });
}

async function search(path: string, more: Readonly<Record<string, string>> = {}, options = {}) {
  const query = new Map(Object.entries({ path, client: "mia", ...more }).map(([name, value]) => [name, [value]]));
  const page = (await world.read("sys/audit-search", { query, ...options })) as {
    requests: List;
    verdict: Body;
  };
  return { reads: column(page.requests, "path", "via"), verdict: page.verdict };
}

const known = async (): Promise<string[]> => column((await plan("mia")).secrets, "path", "keys", "certain");

describe("a read of a follower", () => {
  it("is found from each source of its chain, and from no other secret", async () => {
    await chain();
    await read(await login("mia"), WEB);
    const found = { reads: [`${DB} ${WEB}`], verdict: { answer: "yes" } };
    for (const more of [{}, { operations: "read" }, { readers: "true" }]) expect(await search(DB, more)).toEqual(found);
    expect(await search("secret/data/d*")).toEqual(found);
    expect((await search("secret/data/")).reads).toEqual([`${WEB} `]);
    expect((await search("secret/data/other")).reads).toEqual([]);
    await world.write(WEB, { data: {} }, await login("mia"));
    expect(await search(DB)).toEqual(found);
  });

  it("makes an offboarding rotate the source, for the keys that the follower takes", async () => {
    await chain();
    await read(await login("mia"), WEB);
    expect(await known()).toEqual([`${DB} password true`, "secret/data/mid login true", `${WEB} url true`]);
    const report = await offboard("mia", { rotate: true });
    expect([report.clean, report.secrets[0]]).toMatchObject([true, { path: DB, state: "rotated", via: [WEB] }]);
    for (let pass = 0; pass < 2; pass++) await runLink(world, 1);
    expect([await due(), await known()]).toEqual([[], []]);
  });

  it("does not count for a value that the follower has never had", async () => {
    await chain();
    await world.data("delete", "secret/references/web");
    await world.write("secret/rotate/db");
    await runLink(world, 1);
    await read(await login("mia"), WEB);
    expect(await known()).toEqual([`${WEB} url true`]);
  });

  it.each<[string, () => Promise<unknown>, boolean]>([
    ["its reference has ended", () => world.data("delete", "secret/references/web"), true],
    ["it follows another secret", () => refer("secret/web", { url: "secret/other#key" }), true],
    ["it is deleted", () => world.data("delete", "secret/metadata/web"), false],
    ["the middle of its chain is deleted", () => world.data("delete", "secret/metadata/mid"), true],
  ])("still counts when %s", async (_when, change, isCertain) => {
    await chain();
    await read(await login("mia"), WEB);
    await change();
    for (let pass = 0; pass < 2; pass++) {
      expect((await search(DB)).reads).toEqual([`${DB} ${WEB}`]);
      expect(await known()).toContain(`${DB} password ${isCertain}`);
      await runLink(world, 1);
    }
    expect((await offboard("mia")).clean).toBe(true);
    expect(await due()).toContain(DB);
    expect((await offboard("mia", { rotate: true })).clean).toBe(true);
    expect(await due()).not.toContain(DB);
  });

  it.each(["has", "lacks"])("still counts when its mount is moved or disabled, if its row %s the path", async (row) => {
    await chain();
    await world.write("sys/mounts/plain", { type: "kv-v2" });
    await refer("plain/app", { pass: "secret/db#password" });
    if (row === "lacks") {
      await rewriteRow(world.node, { mount: "secret/", path: "reference-followers/db" }, ({ places, ...rest }) => ({
        ...rest,
        places: (places as object[]).map((place) => ({ ...place, mountPath: undefined })),
      }));
    }
    await read(await login("mia"), "plain/data/app");
    const changes = [
      () => world.write("sys/remount", { from: "plain", to: "moved" }),
      () => world.data("delete", "sys/mounts/moved"),
    ];
    for (const change of changes) {
      await change();
      expect((await search(DB)).reads).toEqual([`${DB} plain/data/app`]);
      expect(column((await plan("mia")).secrets, "path")).toContain(DB);
    }
  });

  it("is remembered for 400 days after the end of its reference", async () => {
    await chain();
    await read(await login("mia"), WEB);
    await world.data("delete", "secret/references/web");
    await runLink(world, 1);
    expect((await search("secret/data/mid")).reads).toHaveLength(1);
    world.time.jumpWall(401 * 86_400_000);
    await runLink(world, 1);
    expect((await search("secret/data/mid")).reads).toEqual([]);
  });

  it("is found in a tenant's namespace, by the tenant and from above", async () => {
    const team = { namespace: "team" };
    await start(team);
    await world.write("secret/references/web", { keys: { pass: "secret/db#password" } }, team);
    later();
    await read(await login("mia", team), WEB);
    expect((await search(DB, {}, team)).reads).toEqual([`${DB} ${WEB}`]);
    for (const path of [`team/${DB}`, "*/db"])
      expect((await search(path, { client: "team/mia" })).reads).toEqual([`team/${DB} team/${WEB}`]);
    expect((await plan("team/mia")).secrets).toMatchObject([{ path: `team/${DB}`, via: [`team/${WEB}`] }, {}]);
  });

  it("leaves the answer unknown if a namespace cannot be asked about it", async () => {
    await chain();
    await login("mia");
    const unknown = (text: string) => ({ answer: "unknown", reasons: [expect.stringContaining(text)] });
    await world.write("sys/namespaces/team", { seal: 'seal "shamir" { shares = 1\n threshold = 1 }' });
    expect((await search(`team/${DB}`)).verdict).toEqual(unknown("team/ is sealed"));
    const whoCan = async (path: string) => (await world.write("sys/policies/who-can", { path }))?.["verdict"];
    expect(await whoCan(`team/${DB}`)).toMatchObject({ answer: "unknown" });
  });
});
