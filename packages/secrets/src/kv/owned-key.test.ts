/** Writes that change the key of a rotation, in a whole core. */
import { VirtualTime } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, changeRows, rewriteRow, TestNode } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { kvFactory } from "./backend.ts";
import { encodeKeyMetadata, type KeyMetadata } from "./key-metadata.ts";
import { storedMetadata } from "./kv-rows.ts";
import { Receiver } from "./testing/receiver.ts";

async function world() {
  const time = new VirtualTime();
  const node = new TestNode([kvFactory], { store: new MemoryStore({ clock: time, timers: time }) });
  const receiver = new Receiver();
  onTestFinished(() => receiver.close());
  await node.initialize();
  /** Returns the warnings. */
  const write = async (path: string, body: object = {}, options: CallOptions = {}) => {
    const result = await node.call(path.includes("#patch") ? "patch" : "update", path.split("#")[0] ?? "", {
      body,
      ...(path.includes("#patch") && { contentType: "application/merge-patch+json" }),
      ...options,
    });
    return ("warnings" in result ? (result.warnings ?? []) : []).join(" ");
  };
  const listed = async () => {
    await node.core.background.run("scheduler");
    const { items } = bodyOf(await node.call("read", "sys/expiring")) as { items: Record<string, string>[] };
    return items.filter(({ kind }) => kind === "due_secret").map(({ name }) => name);
  };
  await write("sys/mounts/secret", { type: "kv-v2" });
  await write("secret/data/app", { data: { user: "app", password: "first", db: { password: "inner" } } });
  const settings = { period: "2000h", key: "password", webhook_url: await receiver.listen() };
  return { time, node, write, listed, settings, receiver };
}

describe("a key that a webhook owns", () => {
  it.each([
    ["secret/data/app", { password: "first" }, "changed"],
    ["secret/data/app", { user: "other" }, "removed"],
    ["secret/data/app", null, "removed"],
    ["secret/data/app#patch", { password: "x" }, "changed"],
    ["secret/data/app#patch", { password: null }, "removed"],
  ])("is listed from a write to %s of %j until the next rotation", async (path, data, verb) => {
    const { time, node, write, listed, settings } = await world();
    await write("secret/rotation/app", settings);
    await write("secret/rotate/app");
    expect(await write(path, { data })).toContain(`${verb} the key "password"`);
    await write("secret/rotation/app", { period: "3000h" });
    time.skip(50 * 3_600_000);
    expect(await listed()).toEqual(["secret/data/app"]);
    expect(bodyOf(await node.call("read", "secret/rotation/app"))).toMatchObject({ state: "overwritten" });
    await write("secret/rotate/app");
    expect(await listed()).toEqual([]);
  });

  it("stays guarded through more writes of other keys than the secret has versions", async () => {
    const { write, listed, settings, receiver } = await world();
    await write("secret/rotation/app", settings);
    await write("secret/rotate/app");
    const password = receiver.calls[0]?.value;
    for (let user = 0; user < 12; user++) expect(await write("secret/data/app", { data: { user, password } })).toBe("");
    expect(await listed()).toEqual([]);
    expect(await write("secret/data/app", { data: {} })).toContain("removed");
  });

  it("is guarded by its authors if the stored metadata has no mark of the webhook", async () => {
    const { node, write, listed, settings } = await world();
    await write("secret/rotation/app", settings);
    await write("secret/rotate/app");
    await rewriteRow(node, { mount: "secret/", path: "rotations/app" }, ({ webhook, ...row }) => ({
      ...row,
      format: 1,
      webhook: { ...(webhook as object), delegation: undefined },
    }));
    await changeRows(node, "secret/", (storage) => {
      const { hadWebhook: _, ...metadata } = storedMetadata(storage, "app") as KeyMetadata;
      storage.put("metadata/app", encodeKeyMetadata(metadata));
    });
    expect(await write("secret/data/app#patch", { data: { password: "x" } })).toContain("changed");
    expect(await listed()).toEqual(["secret/data/app"]);
  });

  it("is an ordinary key once the webhook is gone", async () => {
    const { write, listed, settings } = await world();
    await write("secret/rotation/app", settings);
    await write("secret/data/app", { data: {} });
    await write("secret/rotation/app", { webhook_url: "" });
    expect([await write("secret/data/app", { data: { password: "x" } }), await listed()]).toEqual(["", []]);
  });
});

describe("the key of a new rotation", () => {
  it("causes a warning if the secret lacks it or has an object there, for a token that may see the keys", async () => {
    const { node, write } = await world();
    const set = (key: string, options?: CallOptions) => write("secret/rotation/app", { period: "1h", key }, options);
    expect(await set("password")).toBe("");
    expect(await set("pasword")).toContain('no key "pasword"');
    expect(await set("db.password")).toContain("a dot does not lead into an object");
    expect(await set("db")).toContain("holds an object");
    await write("sys/policies/acl/writer", { policy: 'path "secret/*" { capabilities = ["update"] }' });
    const { token } = authOf(await node.call("update", "auth/token/create", { body: { policies: ["writer"] } }));
    expect(await set("pasword", { token })).toBe("");
  });
});
