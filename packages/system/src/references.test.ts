/** Keys that follow other secrets, on one node whose jobs run when the test says so. */
import { userpassFactory } from "@strongroom/auth";
import type { Operation } from "@strongroom/logical";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { PLAIN_KDF } from "./testing/memory-cluster.ts";
import { storedWithout } from "./testing/old-rows.ts";
import { authOf, bodyOf, type CallOptions, TestNode } from "./testing/test-node.ts";

type Body = Readonly<Record<string, unknown>>;
type Items = readonly Body[];

const PASSWORD = "secret/db#password";
const TEXT = ["$", "{a} {{secret/db#user}}"].join("");
const OWNER = {
  "secret/data/db": ["read"],
  "apps/data/*": ["create", "update"],
  "apps/references/*": ["update", "sudo"],
};

let time: VirtualTime;
let node: TestNode;
let namespace: string;

beforeEach(async () => {
  time = new VirtualTime();
  const store = new MemoryStore({ clock: time, timers: time });
  node = new TestNode([kvFactory, userpassFactory], { store, background: false, kdf: PLAIN_KDF });
  await node.initialize();
  await fill("");
});
afterEach(() => time.advanceUntil(node.core.close()));

async function fill(place: string): Promise<void> {
  namespace = place;
  for (const mount of ["secret", "apps"]) await write(`sys/mounts/${mount}`, { type: "kv-v2" });
  await put("secret/db", { user: "app", password: "one" });
}

async function call(operation: Operation, path: string, options: CallOptions = {}): Promise<Body> {
  const result = await node.call(operation, path, { namespace, ...options });
  const warnings = result.kind === "data" ? result.warnings : undefined;
  return { ...(bodyOf(result) as Body | undefined), ...(warnings && { warnings }) };
}

const write = (path: string, body: object, options?: CallOptions) => call("update", path, { ...options, body });
const at = (section: string, secret: string): string => secret.replace("/", `/${section}/`);
const put = (secret: string, data: object) => write(at("data", secret), { data });
const get = async (secret: string) => (await call("read", at("data", secret)))["data"];
const version = async (secret: string) => (await call("read", at("metadata", secret)))["current_version"];
const refer = (secret: string, keys: object, options?: CallOptions) =>
  write(at("references", secret), { keys }, options);
const status = (secret: string, options?: CallOptions) => call("read", at("references", secret), options);
const states = async (secret: string) => ((await status(secret))["keys"] as Items).map(({ state }) => state);
const expiring = async () =>
  ((await call("read", "sys/expiring"))["items"] as Items).filter(({ name }) => String(name).includes("references/"));

async function runJobs(): Promise<void> {
  for (const task of ["job-keeper", "scheduler"]) await node.core.background.run(task);
}

async function allow(name: string, rules: Readonly<Record<string, readonly string[]>>): Promise<void> {
  const blocks = Object.entries(rules).map(([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may)} }`);
  await write(`sys/policies/acl/${name}`, { policy: blocks.join("\n") });
}

async function client(name: string, rules: Parameters<typeof allow>[1]): Promise<{ token: string }> {
  await allow(name, rules);
  const body = { policies: [name], display_name: name };
  return { token: authOf(await node.call("update", "auth/token/create", { namespace, body })).token };
}

describe("a reference", () => {
  it.each(["", "team"])(
    "makes each change of its source a version of the follower, in the namespace %j",
    async (place) => {
      if (place !== "") await write(`sys/namespaces/${place}`, {}).then(() => fill(place));
      await put("apps/web", { own: TEXT });
      await refer("apps/web", {
        password: PASSWORD,
        url: "db://{{secret/db#user}}:{{ secret/db#password|url }}@{{}}x}}",
      });
      await put("secret/db", { user: "app", password: "t/w{{o" });
      expect(await states("apps/web")).toEqual(["lagging", "lagging"]);
      await runJobs();
      const url = "db://app:t%2Fw%7B%7Bo@{{x}}";
      expect(await get("apps/web")).toEqual({ own: TEXT, password: "t/w{{o", url });
      expect(await status("apps/web")).toMatchObject({
        keys: [
          { follows: PASSWORD, state: "current" },
          { follows: "db://{{secret/db#user}}:{{secret/db#password|url}}@{{}}x}}", state: "current" },
        ],
      });
      expect(await status("secret/db")).toMatchObject({ followers: [{ path: "apps/web", keys: ["password", "url"] }] });
      await put("secret/db", { user: "app", password: "t/w{{o", other: 1 });
      await runJobs();
      expect(await version("apps/web")).toBe(3);
    },
  );

  it("gives a follower any value with its type, through a chain", async () => {
    await refer("apps/a", { v: PASSWORD });
    await refer("secret/b", { v: "apps/a#v" });
    const follows = fc.asyncProperty(fc.jsonValue({ maxDepth: 2 }), async (password) => {
      await put("secret/db", { password });
      await runJobs();
      expect(await get("secret/b")).toEqual({ v: ((await get("secret/db")) as Body)["password"] });
    });
    await fc.assert(follows, { numRuns: 15, seed: 1 });
  });

  it("warns of a write that changes a followed key, and repairs it", async () => {
    await refer("apps/web", { password: PASSWORD });
    expect(await put("apps/web", { password: "one", port: 1 })).not.toHaveProperty("warnings");
    expect(await put("apps/web", { port: 2 })).toMatchObject({ warnings: [expect.stringContaining('"password"')] });
    await runJobs();
    expect([await get("apps/web"), await version("apps/web")]).toEqual([{ port: 2, password: "one" }, 4]);
  });

  it("leaves the last value of a deleted source, is listed as expiring, and follows the restored source", async () => {
    await refer("apps/web", { password: PASSWORD });
    expect(await call("delete", "secret/metadata/db")).toMatchObject({ warnings: [expect.stringContaining("follow")] });
    await runJobs();
    expect([await get("apps/web"), await states("apps/web")]).toEqual([{ password: "one" }, ["broken"]]);
    const detail = expect.stringContaining("secret/db is deleted");
    expect(await expiring()).toMatchObject([{ kind: "broken_reference", name: "apps/references/web", detail }]);
    await write("sys/trash/restore/secret/metadata/db", {});
    await put("secret/db", { password: "two" });
    await runJobs();
    expect([await get("apps/web"), await expiring()]).toEqual([{ password: "two" }, []]);
    await node.call("delete", "sys/mounts/secret").catch(() => undefined);
    expect(await expiring()).toMatchObject([{ kind: "broken_reference" }]);
  });

  it.each(["written", "moved"])(
    "takes nothing from another secret that is %s to the name of its source",
    async (how) => {
      await refer("apps/web", { password: PASSWORD });
      await write("secret/move/db", { destination: "secret/shared" });
      await write("secret/move/shared", { destination: "secret/db" });
      time.jumpWall(1000);
      await call("delete", "secret/metadata/db");
      await put(how === "written" ? "secret/db" : "secret/theirs", { password: "theirs" });
      if (how === "moved") await write("secret/move/theirs", { destination: "secret/db" });
      await runJobs();
      expect([await get("apps/web"), await states("apps/web")]).toEqual([{ password: "one" }, ["broken"]]);
      expect(await expiring()).toMatchObject([{ detail: expect.stringContaining("another secret has its name") }]);
      await refer("apps/web", { password: PASSWORD });
      expect([await get("apps/web"), await expiring()]).toEqual([{ password: "theirs" }, []]);
    },
  );

  it("takes nothing from a new secret at the name of its source, if an earlier release has stored it", async () => {
    await storedWithout(["sourcesCreatedMs"], () => refer("apps/web", { password: PASSWORD }));
    await call("delete", "secret/metadata/db");
    await runJobs();
    await put("secret/db", { password: "theirs" });
    await runJobs();
    expect([await get("apps/web"), await states("apps/web")]).toEqual([{ password: "one" }, ["broken"]]);
  });

  it.each([1, 10])(
    "warns of each change that takes a followed key away, with max_versions=%i",
    async (max_versions) => {
      await write("secret/config", { max_versions });
      await refer("apps/web", { password: PASSWORD });
      const warned = { warnings: [expect.stringContaining("keep their last values: 1")] };
      expect(await put("secret/db", { password: "two" })).not.toHaveProperty("warnings");
      expect(await put("secret/db", { passphrase: "two" })).toMatchObject(warned);
      expect(await put("secret/db", { password: "three" })).not.toHaveProperty("warnings");
      for (const verb of ["delete", "destroy"]) {
        expect(await node.call("update", `secret/${verb}/db`, { body: { versions: [3] } })).not.toMatchObject(warned);
        expect(await node.call("update", `secret/${verb}/db`, { body: { versions: [4] } })).toMatchObject(warned);
      }
    },
  );

  it("follows a key of any name, and shows a source that can be set again", async () => {
    for (const key of ["pin#2", "a|url", '#"', "{{x}}", " ", ""]) {
      await put("secret/db", { [key]: "v/" });
      const source = `secret/db#${JSON.stringify(key).replaceAll("{", "\\u007b").replaceAll("}", "\\u007d")}`;
      await refer("apps/web", { plain: source, text: `{{${source}|url}}!` });
      const shown = ((await status("apps/web"))["keys"] as Items).map(({ follows }) => follows);
      await refer("apps/again", { plain: shown[0], text: shown[1] });
      for (const name of ["web", "again"]) expect(await get(`apps/${name}`)).toEqual({ plain: "v/", text: "v%2F!" });
    }
  });

  it("revives no deleted follower, and ends with the follower's metadata or when it is removed", async () => {
    for (const name of ["soft", "gone", "ended"]) await refer(`apps/${name}`, { a: PASSWORD });
    await refer("apps/part", { a: PASSWORD, b: PASSWORD });
    await refer("apps/part", { a: null });
    for (const path of ["data/soft", "metadata/gone", "references/ended"]) await call("delete", `apps/${path}`);
    await refer("apps/folder/deep", { a: "apps/part#b" });
    expect(await call("list", "apps/references/")).toEqual({ keys: ["folder/", "part", "soft"] });
    expect(await call("list", "apps/references/folder")).toEqual({ keys: ["deep"] });
    await put("apps/gone", { a: "own" });
    await put("secret/db", { password: "two" });
    await runJobs();
    const all = ["soft", "gone", "ended", "part"].map((name) => get(`apps/${name}`));
    expect(await Promise.all(all)).toEqual([null, { a: "own" }, { a: "one" }, { a: "one", b: "two" }]);
    expect((await status("secret/db"))["followers"]).toMatchObject([{ path: "apps/soft" }, { path: "apps/part" }]);
    await write("apps/undelete/soft", { versions: [1] });
    await runJobs();
    expect(await get("apps/soft")).toEqual({ a: "two" });
  });

  it("refuses circles, also when two requests race, and chains that are too long", async () => {
    await expect(refer("secret/db", { password: PASSWORD })).rejects.toThrow("circle");
    await refer("secret/db", { url: "{{secret/db#user}}@host" });
    await put("apps/x", { v: 1 });
    const halves = [refer("apps/x", { v: PASSWORD }), refer("secret/db", { password: "apps/x#v" })];
    expect((await Promise.allSettled(halves)).map(({ status: end }) => end).sort()).toEqual(["fulfilled", "rejected"]);
    await put("apps/0", { v: 1 });
    for (let i = 1; i <= 4; i++) await refer(`apps/${i}`, { v: `apps/${i - 1}#v` });
    await expect(refer("apps/5", { v: "apps/4#v" })).rejects.toThrow("more than 4");
    await expect(refer("apps/0", { v: "secret/db#user" })).rejects.toThrow("more than 4");
  });

  it("reaches 500 followers, and refuses another", { timeout: 60_000 }, async () => {
    for (let i = 0; i < 500; i++) await refer(`apps/${i}`, { v: PASSWORD });
    await expect(refer("apps/more", { v: PASSWORD })).rejects.toThrow("500 followers");
    await put("secret/db", { password: "two" });
    await runJobs();
    expect([await get("apps/0"), await get("apps/499")]).toEqual([{ v: "two" }, { v: "two" }]);
  });

  it("keeps the last value where the new one would be too large", async () => {
    await refer("apps/web", { twice: `{{${PASSWORD}}}{{${PASSWORD}}}` });
    await put("secret/db", { password: "x".repeat(600_000) });
    await runJobs();
    expect([await get("apps/web"), await states("apps/web")]).toEqual([{ twice: "oneone" }, ["broken"]]);
  });

  it.each([
    ["hunter2", "MOUNT/PATH#KEY"],
    ["{{secret/db#password", "not closed"],
    ["{{}}", "names no source"],
    ['secret/db#"a"b"', "JSON string"],
    ["secret/none#password", "deleted or absent"],
    ["secret/db#none", 'has no key "none"'],
    ["secret/../db#a", "parent references"],
    ["cubbyhole/a#b", "no KV engine"],
    [1, "texts"],
  ])("refuses the source %j, and writes nothing", async (source, message) => {
    await expect(refer("apps/web", { a: source })).rejects.toThrow(message);
    expect([await version("apps/web"), await status("apps/web")]).toEqual([undefined, {}]);
  });

  it("shares no key with a rotation", async () => {
    await write("secret/rotation/db", { period: "1h", key: "password" });
    await expect(refer("secret/db", { password: "secret/db#user" })).rejects.toThrow("has a rotation");
    await refer("apps/web", { password: PASSWORD });
    await expect(write("apps/rotation/web", { period: "1h", key: "password" })).rejects.toThrow("follows another");
    await write("secret/rotate/db", {});
    await runJobs();
    expect(await get("secret/db")).toMatchObject((await get("apps/web")) as Body);
  });
});

describe("the owner of a reference", () => {
  it.each([
    ["secret/data/db", ["list"]],
    ["apps/data/*", ["create"]],
    ["apps/data/*", ["update"]],
    ["apps/references/*", ["update"]],
  ])("needs more on %s than %j", async (path, capabilities) => {
    const owner = await client("owner", { ...OWNER, [path]: capabilities });
    await expect(refer("apps/web", { password: PASSWORD }, owner)).rejects.toMatchObject({ code: "permission_denied" });
  });

  it("must keep the right to read the source and to write the follower", async () => {
    await refer("apps/web", { password: PASSWORD }, await client("owner", OWNER));
    for (const path of ["secret/data/db", "apps/data/*"]) {
      const before = await get("apps/web");
      await allow("owner", { ...OWNER, [path]: ["deny"] });
      await put("secret/db", { password: path });
      await runJobs();
      expect([await get("apps/web"), await states("apps/web")]).toEqual([before, ["stopped"]]);
      expect(await expiring()).toMatchObject([{ kind: "stopped_access" }]);
      await allow("owner", OWNER);
      time.advance(61_000);
      await runJobs();
      expect(await get("apps/web")).toEqual({ password: path });
    }
  });

  it("is replaced only with adopt once the reference is stopped", async () => {
    await write("sys/auth/userpass", { type: "userpass" });
    await allow("owner", OWNER);
    await write("auth/userpass/users/mia", { password: "pw", token_policies: "owner" });
    const { token } = authOf(await node.call("update", "auth/userpass/login/mia", { body: { password: "pw" } }));
    for (const name of ["web", "other"]) await refer(`apps/${name}`, { password: PASSWORD }, { token });
    await write("sys/standing/stop", { path: "apps/references/other" });
    expect([await states("apps/web"), await states("apps/other")]).toEqual([["current"], ["stopped"]]);
    await call("delete", "auth/userpass/users/mia");
    await put("secret/db", { user: "app", password: "two" });
    await runJobs();
    await expect(refer("apps/web", { user: "secret/db#user" })).rejects.toThrow("adopt");
    expect(await get("apps/web")).toEqual({ password: "one" });
    expect(await write("apps/references/web", { adopt: true })).toMatchObject({ owner: "root" });
    expect(await get("apps/web")).toEqual({ password: "two" });
  });

  it("is audited as a reader of the source, and as the writer of the follower", async () => {
    await refer("apps/web", { password: PASSWORD }, await client("owner", OWNER));
    await put("secret/db", { password: "two" });
    await runJobs();
    const records = node.auditRecords() as { type: string; auth?: Body; request?: Body }[];
    const auth = { display_name: "reference", metadata: { owner: "token-owner" } };
    expect(
      records.filter(({ type, request }) => type === "request" && (request?.["via"] || !request?.["remote_address"])),
    ).toMatchObject([
      { request: { operation: "read", path: "secret/data/db", via: "apps/references/web" } },
      { auth, request: { operation: "read", path: "secret/data/db", mount_point: "secret/" } },
      { auth, request: { operation: "patch", path: "apps/data/web", mount_point: "apps/" } },
    ]);
  });
});

describe("the followers of a secret", () => {
  beforeEach(async () => {
    await refer("apps/web", { password: PASSWORD });
    await refer("apps/far", { password: "apps/web#password" });
  });

  it.each(["secret/data/db", "secret/data/*"])("have their readers listed by who-can for %s", async (path) => {
    await client("reader", { "apps/data/far": ["read"] });
    await client("stranger", { "apps/data/other": ["read"] });
    const holders = (await write("sys/policies/who-can", { path }))["holders"] as Items;
    expect(holders.filter(({ name }) => name !== "root")).toMatchObject([
      { kind: "reference", id: "apps/references/web", destination: "apps/web" },
      { kind: "token", name: "token-reader", via: ["apps/data/far"] },
      { kind: "reference", id: "apps/references/far", via: ["apps/data/web"] },
    ]);
  });

  it("have their consumers listed, as outdated until the change has reached them", async () => {
    const report = (held: number) =>
      write("sys/consumer-reports", { host: "h", instance: "1", secrets: [{ path: "apps/data/far", version: held }] });
    const listed = async () => (await call("read", "sys/consumers/secret/db"))["consumers"];
    await report(1);
    expect(await listed()).toMatchObject([{ path: "apps/far", state: "current" }]);
    await put("secret/db", { password: "two" });
    expect(await listed()).toMatchObject([{ state: "outdated" }]);
    await runJobs();
    await report(2);
    expect(await listed()).toMatchObject([{ state: "current", version: "2" }]);
    const narrow = await client("narrow", { "sys/consumers/secret/*": ["read"], "secret/references/*": ["read"] });
    expect(await call("read", "sys/consumers/secret/db", narrow)).toMatchObject({ consumers: [], complete: false });
    expect(await status("secret/db", narrow)).toMatchObject({ followers: [], hidden_followers: 1 });
  });
});
