/** Rotations in a whole core, since they depend on policies and on the scheduler. */
import { createHmac } from "node:crypto";
import { encodeJson, type Operation } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, TestNode } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { kvFactory } from "./backend.ts";
import { ROTATIONS } from "./rotation-row.ts";
import { Receiver } from "./testing/receiver.ts";

type Body = Record<string, unknown>;

const MINUTE_MS = 60_000;
let time: VirtualTime;
let node: TestNode;
let receiver: Receiver;
let webhook_url: string;

const call = async (operation: Operation, path: string, options: CallOptions = {}) =>
  bodyOf(await node.call(operation, path, options)) as Body | undefined;
const write = (path: string, body: Body = {}) => call("update", path, { body });
const set = (body: Body = {}) => write("secret/rotation/app", { period: "10m", key: "password", ...body });
const rotate = () => write("secret/rotate/app");
const rotation = (name = "app") => call("read", `secret/rotation/${name}`);
const secret = async () => (await call("read", "secret/data/app"))?.["data"] as Body;
const version = async () => (await call("read", "secret/metadata/app"))?.["current_version"];
const values = () => receiver.calls.map(({ value }) => value);

async function pass(minutes: number): Promise<void> {
  time.advance(minutes * MINUTE_MS);
  await node.core.background.run("scheduler");
}

beforeEach(async () => {
  time = new VirtualTime();
  node = new TestNode([kvFactory], { store: new MemoryStore({ clock: time, timers: time }) });
  await node.initialize();
  await write("sys/mounts/secret", { type: "kv-v2" });
  await write("secret/data/app", { data: { user: "app", password: "first" } });
  receiver = new Receiver();
  webhook_url = await receiver.listen();
});

afterEach(() => receiver.close());

describe("a rotation", () => {
  it("writes a value by its policy after each period, whatever clients write meanwhile", async () => {
    await write("sys/policies/password/pin", { policy: 'length = 9\nrule "charset" { charset = "0123456789" }' });
    await write("secret/metadata/app", { cas_required: true });
    await set({ password_policy: "pin" });
    await pass(9);
    await write("secret/data/app", { data: { user: "other", password: "first" }, options: { cas: 1 } });
    await pass(1);
    expect(await secret()).toEqual({ user: "other", password: expect.stringMatching(/^\d{9}$/) });
    await pass(9);
    expect(await rotate()).toMatchObject({ version: 4 });
    await pass(9);
    expect(await version()).toBe(4);
    await call("delete", "secret/rotation/app");
    await pass(60);
    expect([await version(), await rotation()]).toEqual([4, undefined]);
  });

  it("keeps the other keys byte for byte, also in a secret from before the mount had versions", async () => {
    await write("sys/mounts/old", { type: "kv" });
    await write("old/app", { password: "first" });
    await write("sys/mounts/old/tune", { options: { version: "2" } });
    await write("old/rotation/app", { period: "10m", key: "password" });
    await pass(10);
    expect(await call("read", "old/metadata/app")).toMatchObject({ current_version: 2 });

    const mount = versionedMount();
    const json = (password: string) => `{"z":12345678901234567890123,"password":"${password}","2":{"b":null,"a":1.50}}`;
    await mount.ask("POST data/app", `{"data":${json("first")}}`);
    ROTATIONS.write(mount.storage, "app", { ...ROW, passwordPolicy: "p" });
    await mount.tick();
    const read = await mount.respond("GET data/app");
    expect(read.kind === "data" && fromUtf8(encodeJson(read.data))).toContain(json("by-policy-p"));
  });

  it("brings no deleted secret back, and goes on after an undelete", async () => {
    await set();
    await call("delete", "secret/data/app");
    await pass(10);
    await expect(rotate()).rejects.toThrow("deleted or destroyed");
    expect([await version(), await rotation()]).toMatchObject([1, { state: "deleted" }]);
    await write("secret/undelete/app", { versions: [1] });
    await pass(10);
    expect([await version(), await rotation()]).toMatchObject([2, { state: "scheduled", last_error: "" }]);
  });

  it("is not copied, but moves and ends with its secret", async () => {
    await set({ webhook_url });
    await write("secret/copy/app", { destination: "secret/copied" });
    await write("secret/move/app", { destination: "secret/moved" });
    expect(await call("list", "secret/rotation/")).toEqual({ keys: ["moved"] });
    await call("delete", "secret/metadata/moved");
    expect(await call("list", "secret/rotation/")).toBeUndefined();
    await write("secret/data/app", { data: {} });
    await pass(60);
    expect([await version(), values()]).toEqual([1, []]);
  });

  it("without a key is a due date, which a new version moves on", async () => {
    await set({ key: "" });
    await pass(10);
    expect([await version(), await rotation()]).toMatchObject([1, { state: "due" }]);
    await expect(rotate()).rejects.toThrow("no key to rotate");
    await write("secret/data/app", { data: {} });
    const { state, due_time } = (await rotation()) ?? {};
    expect([state, Date.parse(String(due_time))]).toEqual(["scheduled", node.store.logTimeMs() + 10 * MINUTE_MS]);
  });

  it("refuses settings that cannot work", async () => {
    for (const [body, message] of [
      [{ period: "1s" }, "5 seconds or more"],
      [{ password_policy: "missing" }, "policy"],
      [{ key: "", webhook_url }, "needs a key"],
      [{ webhook_url: webhook_url.replace("http", "ftp") }, "http or https"],
      [{ webhook_url: webhook_url.replace("//", "//a:b@") }, "login"],
      [{ webhook_url: webhook_url.replace("127.0.0.1", "0") }, "link-local"],
      [{ webhook_url, webhook_secret: "short" }, "whsec_"],
      [{ webhook_url, webhook_ca_cert: "text" }, "webhook_ca_cert"],
    ] as const) {
      await expect(set(body)).rejects.toThrow(message);
    }
    await expect(write("secret/rotation/absent", { period: "1h" })).rejects.toThrow("write it first");
    expect(await rotation()).toBeUndefined();
  });
});

describe("a webhook", () => {
  it("gets only the new value, signed, before it is a version; a client's write meanwhile stays", async () => {
    const key = Buffer.from(String((await set({ webhook_url }))?.["webhook_secret"]).slice(6), "base64");
    expect([await set(), await rotation()].map((body) => body?.["webhook_secret"])).toEqual([undefined, undefined]);
    let during: Body | undefined;
    receiver.answer = async (response) => {
      during = await secret();
      await write("secret/data/app", { data: { ...during, port: 5432 } });
      response.end();
    };
    await pass(10);
    const { headers, body, value } = receiver.calls[0] ?? expect.fail("no call");
    expect(JSON.parse(body)).toEqual({ path: "secret/app", key: "password", value });
    const signed = `${String(headers["webhook-id"])}.${String(headers["webhook-timestamp"])}.${body}`;
    expect(headers["webhook-signature"]).toBe(`v1,${createHmac("sha256", key).update(signed).digest("base64")}`);
    expect([during?.["password"], await secret()]).toEqual(["first", { user: "app", password: value, port: 5432 }]);
  });

  it.each([307, 500])("that responds with %i gets the same value until it accepts it", async (status) => {
    await set({ webhook_url });
    receiver.respondWith(status);
    const error = await rotate().then(() => "", String);
    expect(error).toContain("has not accepted");
    expect(error + String((await rotation())?.["last_error"])).not.toMatch(/private|307|500/);
    await pass(0);
    receiver.respondWith(400);
    await pass(1);
    expect([await version(), await rotation()]).toMatchObject([1, { state: "pending" }]);
    await expect(set({ key: "other" })).rejects.toThrow("may have set");
    await expect(set({ webhook_url: "" })).rejects.toThrow("may have set");
    await expect(call("delete", "secret/rotation/app")).rejects.toThrow("may have set");
    await expect(write("secret/move/app", { destination: "secret/b" })).rejects.toThrow("is under way");
    receiver.respondWith(204);
    await pass(1);
    const calls = receiver.calls.map(({ url, headers, value }) => `${url} ${String(headers["webhook-id"])} ${value}`);
    expect([calls.length, new Set(calls).size]).toEqual([4, 1]);
    expect([await version(), (await secret())["password"]]).toEqual([2, values()[0]]);
  });

  it("that refuses a value gets another one", async () => {
    await set({ webhook_url });
    receiver.respondWith(422);
    await pass(10);
    expect(await rotation()).toMatchObject({ state: "due", last_error: expect.stringContaining("refused") });
    receiver.respondWith(200);
    await pass(1);
    expect([new Set(values()).size, (await secret())["password"]]).toEqual([2, values()[1]]);
  });

  it("that hangs delays no other secret, and its value waits for a secret that was deleted meanwhile", async () => {
    await set({ webhook_url });
    await write("secret/data/other", { data: {} });
    await write("secret/rotation/other", { period: "10m", key: "password" });
    const called = new Promise<{ end(): void }>((resolve) => {
      receiver.answer = resolve;
    });
    const passed = pass(10);
    const response = await called;
    await expect.poll(() => call("read", "secret/metadata/other")).toMatchObject({ current_version: 2 });
    await call("delete", "secret/data/app");
    response.end();
    await passed;
    await write("secret/undelete/app", { versions: [1] });
    receiver.respondWith(200);
    await pass(2);
    expect([new Set(values()).size, (await secret())["password"]]).toEqual([1, values()[0]]);
  });

  it("loses neither value if the node dies at any commit", async () => {
    const mount = versionedMount();
    await mount.ask("POST data/app", { data: { password: "first" } });
    const password = async () => ((await mount.data("GET data/app")) as { data: Body }).data["password"];
    for (const lastCommit of [0, 1, 2]) {
      ROTATIONS.write(mount.storage, "app", { ...ROW, webhook: { url: webhook_url, secret: "whsec_", caCert: "" } });
      const [before, sent] = [await password(), values().length];
      let commits = 0;
      mount.beforeCommit = () => expect(commits++).toBeLessThan(lastCommit);
      await mount.tick().catch(() => undefined);
      expect([values().length - sent, (await password()) === before]).toEqual([
        Math.min(lastCommit, 1),
        lastCommit < 2,
      ]);
      mount.beforeCommit = () => undefined;
      mount.nowMs += MINUTE_MS;
      await mount.tick();
      expect(new Set(values().slice(sent))).toEqual(new Set([await password()]));
    }
  });
});

describe("the token", () => {
  async function tokenWith(data: string, more = ""): Promise<CallOptions> {
    const endpoints = 'path "secret/rotat*" { capabilities = ["update", "delete"] }';
    const policy = `${endpoints}\npath "secret/data/app" { capabilities = ${data}\n${more} }`;
    await write("sys/policies/acl/test", { policy });
    return { token: authOf(await node.call("update", "auth/token/create", { body: { policies: ["test"] } })).token };
  }
  const outcomes = async (options: CallOptions, body: Body) => {
    const outcome = (asked: Promise<unknown>) =>
      asked.then(
        () => "ok",
        (error: { readonly code: string }) => error.code,
      );
    return [
      await outcome(node.call("update", "secret/rotate/app", options)),
      await outcome(node.call("update", "secret/rotation/app", { ...options, body })),
      await outcome(node.call("delete", "secret/rotation/app", options)),
    ];
  };
  const NO = "permission_denied";

  it.each([
    ['["update"]', "", "ok"],
    ['["patch"]', "", "ok"],
    ['["read", "create", "sudo"]', "", NO],
    ['["deny"]', "", NO],
    ['["update"]', 'denied_parameters = { "data" = [] }', NO],
    ['["update"]', 'required_parameters = ["options"]', NO],
  ])("needs to write the secret: %s %s", async (data, more, expected) => {
    await set();
    expect(await outcomes(await tokenWith(data, more), { period: "1h" })).toEqual([expected, expected, expected]);
  });

  it.each([
    ['["update", "read"]', NO],
    ['["update", "sudo"]', NO],
    ['["update", "read", "sudo"]', "ok"],
  ])("needs read and sudo to add, change or remove a webhook: %s", async (data, expected) => {
    const options = await tokenWith(data);
    await set();
    expect(await outcomes(options, { webhook_url })).toEqual(["ok", expected, "ok"]);
    for (const body of [{ key: "other" }, { password_policy: "" }, { webhook_url: "" }]) {
      await set({ webhook_url });
      expect(await outcomes(options, body)).toEqual(["ok", expected, expected]);
    }
  });
});

const ROW = { periodSeconds: 3600, key: "password", passwordPolicy: "", sinceMs: 0, version: 0 };

function versionedMount(): EffectMount {
  const options = new Map([["version", "2"]]);
  return new EffectMount({ ...kvFactory, create: () => kvFactory.create({ type: "kv", options }) });
}
