/** `cut-over URL`, with a source of one node whose answers the tests choose. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

const STATUS = { cluster_id: "the-cluster", storage_type: "raft" };

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;

const rehearse = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const cutOver = (flags: readonly string[] = [], token = from.node.rootToken) =>
  to.run(["cut-over", ...flags, from.address], { typed: old.share, environment: { VAULT_REMOTE_TOKEN: token } });
const state = async () => [(await to.read("sys/move"))["state"], from.seen.includes("update sys/seal")];

function poseAs(node: "active" | "sealed"): void {
  from.poseAsVault({ ...STATUS, sealed: node === "sealed" });
  from.amend("read sys/leader", () => ({ is_self: node === "active" }));
}

beforeEach(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  poseAs("active");
  from.answers.set("update sys/seal", () => {
    poseAs("sealed");
    return { kind: "empty" };
  });
  await old.storeMounts();
});
afterEach(() => Promise.all([from.close(), to.close()]));

describe("cut-over with the URL of the old server", () => {
  it("imports what has changed since the rehearsal, seals the old server, and takes over", async () => {
    expect(await cutOver()).toMatchObject({ code: 1, err: has("Rehearse first") });
    await from.write("sys/policies/acl/former", { policy: rule("a") });
    await rehearse();
    await from.remove("sys/policies/acl/former");
    await from.write("sys/policies/acl/late", { policy: rule("a") });
    expect(await cutOver(["-plan"])).toMatchObject({ code: 0, out: has("The plan finds no gap") });
    expect(await state()).toEqual(["open", false]);

    const { code, out, err } = await cutOver(["-format=json"]);
    expect([code, JSON.parse(out).data.ready.answer], err).toEqual([0, "yes"]);
    expect(await state()).toEqual(["cut-over", true]);
    const policies = await to.keys("sys/policies/acl");
    expect(policies).toContain("late");
    expect(policies).not.toContain("former");
    expect(await cutOver()).toMatchObject({ code: 0 });
  });

  it("seals nothing if a client writes during the import", async () => {
    await rehearse();
    old.afterSaving = () => old.putSecret("late", [{ data: { a: "b" } }]);
    expect(await cutOver()).toMatchObject({ code: 3, out: has("Cut off its clients"), err: has("sealed no node") });
    expect(await state()).toEqual(["open", false]);
  });

  it("seals nothing if a client writes after the import, and no later command takes over from that import", async () => {
    await rehearse();
    to.answers.set("read sys/bridge", (own) => {
      old.putSecret("late", [{ data: { a: "b" } }]);
      return own();
    });
    expect(await cutOver()).toMatchObject({ code: 3, err: has("Cut off its clients") });
    expect(await state()).toEqual(["open", false]);
    poseAs("sealed");
    expect(await cutOver()).toMatchObject({ code: 1, err: has("No active node") });
    expect(await to.run(["cut-over"])).toMatchObject({ code: 3, err: has("has not reached its end") });
  });

  it("refuses a token that may not end the move before it seals, and in both plans", async () => {
    await rehearse();
    const policy = `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }
path "sys/move/cut-over" { capabilities = ["read"] }`;
    await to.write("sys/policies/acl/mover", { policy });
    const { token } = await to.createToken({ policies: ["mover"] });
    const environment = { VAULT_TOKEN: token, VAULT_REMOTE_TOKEN: from.node.rootToken };
    for (const words of [["-plan"], ["-plan", from.address], [from.address]]) {
      const result = await to.run(["cut-over", ...words], { typed: old.share, environment });
      expect(result).toMatchObject({ code: 2, err: has("update and sudo on sys/move/cut-over") });
    }
    expect(await state()).toEqual(["open", false]);
  });

  it("is refused in the plan too while a namespace is sealed", async () => {
    await rehearse();
    const data = { gaps: [], mounts: [], totp_missing: [], sealed: ["team/"], move_open: true };
    to.amend("read sys/bridge", () => data);
    for (const flags of [["-plan"], []])
      expect(await cutOver(flags)).toMatchObject({ code: 3, err: has("team/ is sealed") });
  });

  it("makes the plan of a later import fail, as another open move does", async () => {
    const planned = () =>
      to.run(["import", "-complete", "-plan", from.address], {
        typed: old.share,
        environment: { VAULT_REMOTE_TOKEN: from.node.rootToken },
      });
    await to.write("sys/move", { source: "another/", addresses: ["https://another:8200"] });
    expect(await planned()).toMatchObject({ code: 2, err: has("a move from https://another:8200 is open") });
    await to.remove("sys/move");
    await rehearse();
    expect(await planned()).toMatchObject({ code: 0 });
    expect(await cutOver()).toMatchObject({ code: 0 });
    poseAs("active");
    expect(await planned()).toMatchObject({ code: 2, err: has("the move from this source was cut over") });
  });

  it("does not take a rehearsal for the last import", async () => {
    await rehearse();
    poseAs("sealed");
    expect(await cutOver()).toMatchObject({ code: 1, err: has("No active node") });
    expect(await state()).toEqual(["open", false]);
  });

  it("goes on after it has failed behind the seal", async () => {
    await rehearse();
    to.refuse("update sys/move/cut-over", 500);
    expect(await cutOver()).toMatchObject({ code: 2, err: has("has sealed 1 of the old server's nodes") });
    expect(await state()).toEqual(["open", true]);
    to.answers.clear();
    expect(await cutOver()).toMatchObject({ code: 0, out: has("Switch the address") });
  });

  it("takes over although a proxy hides the node that it has sealed", async () => {
    await rehearse();
    from.answers.set("update sys/seal", () => {
      for (const path of ["sys/seal-status", "sys/leader"]) from.refuse(`read ${path}`, 502);
      return { kind: "empty" };
    });
    expect(await cutOver()).toMatchObject({ code: 0, out: has("Switch the address") });
  });

  it("refuses before the import: a token that cannot seal, another cluster, and a part of the move", async () => {
    await rehearse();
    await from.write("sys/policies/acl/reader", { policy: rule("*") });
    const { token } = await from.createToken({ policies: ["reader"] });
    expect(await cutOver([], token)).toMatchObject({ code: 2, err: has("update and sudo on sys/seal") });
    expect(await cutOver(["-only=secret/"])).toMatchObject({ code: 1, err: has("as a whole") });
    expect(await to.run(["cut-over", "-root-tokens"])).toMatchObject({ code: 1, err: has("needs the URL") });
    from.poseAsVault({ cluster_id: "another" });
    expect(await cutOver()).toMatchObject({ code: 1, err: has("does not lead to the source") });
    expect(await state()).toEqual(["open", false]);
  });

  it("names root tokens, lockouts and plugins, and brings the root tokens if the last rehearsal has", async () => {
    old.putToken("job", { policies: ["root"] }, null);
    old.put({ "core/login/lockedUsers/a/b/ann": "1", "core/plugin-catalog/secret/acme": {} });
    const { out } = await to.run(["import", "-complete"], { other: from, typed: old.share });
    expect(out).toMatch(/Root tokens do not move \(1\).*-root-tokens/);
    expect(out).toContain("Lockouts do not move");
    const { left } = await rehearse("-root-tokens");
    expect((left as Body[]).map(({ reason }) => reason)).toContain(
      "only an operator registers a plugin here, such as secret/acme",
    );
    expect(await cutOver()).toMatchObject({ code: 0 });
    expect(await to.write("auth/token/lookup-accessor", { accessor: "job" })).toMatchObject({ policies: ["root"] });
  });
});

describe("the KV engine of setup", () => {
  beforeEach(async () => {
    await from.remove("sys/mounts/secret");
    await from.write("sys/mounts/secret", { type: "kv" });
    await old.storeMounts();
    old.put({ "secret/app": { a: "b" } });
    await from.write("secret/app", { a: "b" });
  });

  it("gives way to the source's engine of version 1", async () => {
    expect(await rehearse("-plan")).toMatchObject({ code: 0, gaps: {}, administrator: [has("empty KV engine")] });
    expect(await to.read("sys/mounts/secret")).toMatchObject({ options: { version: "2" } });
    for (let round = 0; round < 2; round++) expect(await rehearse()).toMatchObject({ code: 0 });
    expect(await to.read("secret/app")).toEqual({ a: "b" });
  });

  it("stays once it has a secret", async () => {
    await to.write("secret/data/own", { data: { a: "b" } });
    await expect(rehearse()).rejects.toThrow("strongroom secrets move");
    expect(await to.read("secret/data/own")).toMatchObject({ data: { a: "b" } });
  });
});
