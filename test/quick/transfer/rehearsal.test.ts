/** What is issued, ended, changed or made here while a complete move is open. */
import { createAdministrator } from "@strongroom/cli/testing";
import { oldId } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault, uuidFor } from "./old-vault.ts";

const ANN = "auth/userpass/users/ann";
const ROLE = "auth/approle/role/web";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const works = async (token: string) => (await to.code("read", "auth/token/lookup-self", { token })) === "ok";
const appLogin = (secret_id: unknown = "moved") => to.logIn("auth/approle/login", { role_id: "web", secret_id });

beforeEach(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/auth/userpass": { type: "userpass" },
    "sys/auth/approle": { type: "approle" },
    "sys/mounts/kv": { type: "kv" },
    "sys/policies/acl/reader": { policy: rule("kv/*") + rule("kv/app", "update") },
    "identity/entity/name/ann": {},
    [ANN]: { password: "unknown" },
    [ROLE]: { role_id: "web", token_policies: "reader" },
    "kv/app": { key: "there" },
  });
  old.put({ "kv/app": { key: "there" }, [ROLE]: { hmac_key: uuidFor("web"), role_id: "web" } });
  old.putUser("ann");
  old.putSecretId("web", "moved");
  old.putToken("worker");
  await old.storeMounts();
  return () => Promise.all([from.close(), to.close()]);
});

describe("the rehearsal of a move", () => {
  it("loses its tokens and secret IDs at the next import, while administrators stay logged in", async () => {
    const [address, administrator] = [new URL(to.address), { name: "admin", password: "of this cluster" }];
    const connection = { address, token: to.node.rootToken, caCertificates: [] as readonly string[] };
    await createAdministrator(connection as Parameters<typeof createAdministrator>[0], administrator, address);
    expect(await imported()).toMatchObject({ code: 0 });
    const own = await to.logIn("auth/strongroom-admins/login/admin", { password: administrator.password });
    const { secret_id } = await to.write(`${ROLE}/secret-id`);
    const issued = [
      await appLogin(),
      await appLogin(secret_id),
      await to.createToken({ policies: ["reader"] }, { token: own.token }),
      await to.createToken({ policies: ["reader"], type: "batch", no_parent: true }),
    ].map(({ token }) => token);
    expect(await Promise.all(issued.map(works))).toEqual([true, true, true, true]);
    expect(await imported()).toMatchObject({ code: 0, notes: expect.arrayContaining([has("tokens: 3")]) });
    expect(await Promise.all([...issued, own.token].map(works))).toEqual([false, false, false, false, true]);
    await expect(appLogin(secret_id)).rejects.toThrow("invalid role or secret ID");
  });

  it("gets back what it has ended or changed, as the source has it", async () => {
    await imported();
    await to.write(`${ANN}/password`, { password: "set here" });
    await to.write("auth/token/revoke-self", {}, { token: oldId("worker") });
    await to.write(`${ROLE}/secret-id/destroy`, { secret_id: "moved" });
    await to.fill({ "kv/app": { key: "here" }, "identity/entity/name/ann": { disabled: true } });
    expect(await imported()).toMatchObject({ code: 0, overwritten: ["kv/app"] });
    await expect(to.logIn("auth/userpass/login/ann", { password: "set here" })).rejects.toThrow("invalid");
    expect(await works(oldId("worker"))).toBe(true);
    await to.write("auth/token/renew-self", {}, { token: (await appLogin()).token });
    expect(await to.read("identity/entity/name/ann")).toMatchObject({ disabled: false });
    await to.remove(ANN, ROLE, "identity/entity/name/ann");
    expect(await imported()).toMatchObject({ code: 0, gaps: {} });
    expect(await works((await appLogin()).token)).toBe(true);
    await to.remove("sys/auth/userpass", "sys/auth/approle");
    expect(await imported()).toMatchObject({ code: 0, gaps: {} });
    expect(await works((await appLogin()).token)).toBe(true);
  });

  it("keeps its offboardings", async () => {
    await imported();
    for (const client of [ROLE, "ann", "worker"]) await to.write(`sys/offboard/${client}`);
    expect((await imported())["gaps"]).toMatchObject({ [ROLE]: has("secret IDs") });
    expect(await works(oldId("worker"))).toBe(false);
    await expect(appLogin()).rejects.toThrow("invalid role or secret ID");
    expect(await to.read("identity/entity/name/ann")).toMatchObject({ disabled: true });
    await to.remove("identity/entity/name/ann");
    expect(Object.values((await imported())["gaps"] as Body)).toContainEqual(has("it was offboarded here"));
    expect(await to.keys("identity/entity/name")).toEqual([]);
  });

  it("lists the objects that were made here, until each is deleted or dismissed", async () => {
    await imported();
    await to.fill({
      "auth/userpass/users/test": { password: "pw", token_policies: "reader" },
      "sys/mounts/trial": { type: "transit" },
      "trial/keys/a": {},
      "kv/test": { a: 1 },
      "secret/data/test": { data: { a: 1 } },
    });
    const gaps = (await imported())["gaps"] as Record<string, string>;
    const names = ["auth/userpass/users/test", "kv/test", "secret/test", "trial"].map((path) => `${path}/made-here`);
    expect(Object.keys(gaps).sort()).toEqual(names);
    expect((await imported("-plan"))["gaps"]).toEqual(gaps);
    expect(await to.run(["bridge", "dismiss", "kv/test/made-here"])).toMatchObject({ code: 0 });
    for (const name of names.filter((each) => !each.startsWith("kv/")))
      expect(await to.run(["delete", gaps[name]?.split(" ").at(-1) ?? ""])).toMatchObject({ code: 0 });
    expect(await imported()).toMatchObject({ code: 0 });
    expect(await to.read("kv/test")).toEqual({ a: 1 });
  });

  it("names what it lists, after the other gaps, and gives commands that work", async () => {
    await from.fill({ "sys/mounts/transit": { type: "transit" }, "sys/mounts/pki": { type: "pki" } });
    await old.storeMounts();
    await imported();
    await to.fill({ "transit/keys/trial": {}, "identity/entity/name/tester": {} });
    await to.write("pki/keys/generate/internal", { key_type: "ec" });
    await from.remove(ANN);
    const { out } = await to.run(["import", "-complete"], { other: from, typed: old.share });
    expect(out).toContain('Made in the rehearsal (entities, "tester")');
    expect(out).toMatch(/ann\/deleted.*\/made-here/s);
    expect(out).not.toMatch(/\/made-here.*ann\/deleted/s);
    const remedies = [...out.matchAll(/import again after: (.*)/g)].flatMap(([, line = ""]) => line.split(" && "));
    for (const remedy of remedies) expect(await to.run(remedy.split(" ").slice(1))).toMatchObject({ code: 0 });
    expect(await imported("-delete", "-yes")).toMatchObject({ code: 0, gaps: {} });
  });

  it("protects no folder until the cut-over, because the imports could not write there", async () => {
    await imported();
    const protect = () => to.write("sys/protections/kv/shop", { approvers: "ann" });
    await expect(protect()).rejects.toThrow("protect it after `strongroom cut-over`");
    await expect(to.write("sys/shares/kv/shop/approver:ann")).rejects.toThrow("protect it after");
    await to.write("sys/move/cut-over");
    await protect();
    expect(await to.read("sys/protections/kv/shop")).toMatchObject({ approvals: 1 });
  });

  it("says in the plan what would make it a merge, while that can still be deleted", async () => {
    await to.fill({ "secret/data/trial": { data: { a: 1 } } });
    const cause = has("such as secret/trial. For a rehearsal, delete");
    expect(await imported("-plan")).toMatchObject({ notes: expect.arrayContaining([cause]) });
    await to.remove("secret/metadata/trial");
    expect((await imported())["notes"]).not.toContainEqual(has("in use"));
  });

  it("says that it has not begun after an import with -only", async () => {
    const none = has("no rehearsal");
    expect((await imported("-only=kv/"))["notes"]).toContainEqual(none);
    expect((await imported())["notes"]).not.toContainEqual(none);
    expect((await imported("-only=kv/"))["notes"]).not.toContainEqual(none);
  });

  it("does not list a secret that the source has deleted", async () => {
    await imported();
    await from.remove("kv/app");
    old.put({ "kv/app": null });
    expect(await imported("-delete", "-yes")).toMatchObject({ code: 0, gaps: {} });
  });

  it("holds up the cut-over with a client's change after the last import, and ends its logins there", async () => {
    await imported();
    await to.write("auth/token/revoke-self", {}, { token: oldId("worker") });
    await expect(to.write("sys/move/cut-over")).rejects.toThrow("A client has changed this cluster");
    expect((await to.run(["bridge", "status"])).out).toContain("A client has changed this cluster");
    await imported();
    await to.write("kv/app", { key: "here" }, { token: oldId("worker") });
    await expect(to.write("sys/move/cut-over")).rejects.toThrow("first at kv/");
    await imported();
    await to.write("sys/batch-write", { writes: { "kv/app": { key: "batch" } } }, { token: oldId("worker") });
    await expect(to.write("sys/move/cut-over")).rejects.toThrow("first at kv/");
    await imported();
    const [left, stayed] = [await appLogin(), await appLogin()];
    await to.write("auth/token/revoke-self", {}, { token: left.token });
    await to.write("sys/move/cut-over");
    expect([await works(stayed.token), await works(oldId("worker"))]).toEqual([false, true]);
    expect(await works((await appLogin()).token)).toBe(true);
  });

  it("ends with a move that is abandoned", async () => {
    await imported();
    const { token } = await appLogin();
    await to.remove("sys/move");
    expect(await works(token)).toBe(false);
  });

  it("leaves the clients and the objects of a cluster that is in use", async () => {
    await to.fill({ "sys/auth/own": { type: "userpass" }, "auth/own/users/kim": { password: "pw" } });
    await imported();
    const tokens = [
      await to.logIn("auth/own/login/kim", { password: "pw" }),
      await to.createToken({ policies: ["default"] }),
      await appLogin(),
    ];
    await to.write("auth/own/users/lee", { password: "pw" });
    await to.write("auth/token/revoke-self", {}, { token: oldId("worker") });
    await to.write(`${ROLE}/secret-id/destroy`, { secret_id: "moved" });
    await to.write("sys/protections/kv/shop", { approvers: "ann" });
    expect(await imported()).toMatchObject({ code: 0, notes: expect.arrayContaining([has("This cluster is in use")]) });
    expect(await Promise.all(tokens.map(({ token }) => works(token)))).toEqual([true, true, true]);
    expect(await works(oldId("worker"))).toBe(false);
    await expect(appLogin()).rejects.toThrow("invalid");
  });
});
