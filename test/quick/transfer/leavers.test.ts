import { oldId } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
const imported = (...flags: string[]) => to.report(["import", ...flags], { other: from });
const entityAt = async (server: MemoryServer, name: string) => {
  const alias = { alias_name: name, alias_mount_accessor: await server.accessor("userpass") };
  return String((await server.write("identity/lookup/entity", alias))["id"]);
};

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  await from.write("sys/auth/userpass", { type: "userpass" });
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("an import after an offboarding", () => {
  it.each(["kept", "deleted", "replaced", "new"])("admits no leaver whose entity is %s at the source", async (name) => {
    const [user, body] = [`auth/userpass/users/${name}`, { password: "pw" }];
    const logIn = (server: MemoryServer) => server.logIn(`auth/userpass/login/${name}`, body);
    await from.write(user, body);
    if (name !== "new") await logIn(from);
    await imported();
    await to.write(`${user}/password`, body);
    await logIn(to);
    await to.write(`sys/offboard/${await entityAt(to, name)}`);
    if (name === "deleted" || name === "replaced")
      await from.remove(`identity/entity/id/${await entityAt(from, name)}`);
    if (name !== "deleted") await logIn(from);
    await imported("-replace", "-delete");
    await expect(logIn(to)).rejects.toThrow(/disabled|permission denied/);
  });

  it("admits no leaver whose entity is deleted here, and new at the source", async () => {
    const body = { password: "pw" };
    const logIn = (server: MemoryServer) => server.logIn("auth/userpass/login/kim", body);
    await from.write("auth/userpass/users/kim", body);
    await imported();
    await to.write("auth/userpass/users/kim/password", body);
    await logIn(to);
    const id = await entityAt(to, "kim");
    await to.write(`sys/offboard/${id}`);
    await to.remove(`identity/entity/id/${id}`);
    await logIn(from);
    await imported("-replace");
    await expect(logIn(to)).rejects.toThrow("was offboarded");
  });

  it("does not enable a leaver when a restriction arrives late", async () => {
    await from.write("identity/entity/name/mia", { policies: ["fence"] });
    await imported();
    await to.write("sys/offboard/mia");
    await from.write("sys/policies/acl/fence", { policy: rule("secret/*", "deny") });
    await imported("-only=identity");
    await imported();
    expect(await to.read("identity/entity/name/mia")).toMatchObject({ disabled: true });
  });

  it("does not enable a leaver whom it had disabled itself", async () => {
    await from.write("sys/policies/acl/wall", { policy: rule("secret/*", "deny") });
    await from.write("identity/entity/name/max", { policies: ["wall"] });
    await imported("-only=identity");
    await to.write("sys/offboard/max");
    await imported();
    expect(await to.read("identity/entity/name/max")).toMatchObject({ disabled: true });
  });

  it.each(["gaps", "record"])("does not enable a leaver after an import that stored no %s", async (name) => {
    await from.write(`sys/policies/acl/${name}`, { policy: rule("secret/*", "deny") });
    await from.write(`identity/entity/name/${name}`, { policies: [name] });
    to.refuse("update sys/import-record/gaps/store");
    if (name === "record") to.refuse("update sys/import-record");
    await imported("-only=identity");
    to.answers.clear();
    await to.write(`sys/offboard/${name}`);
    await imported("-only=identity");
    await imported();
    expect(await to.read(`identity/entity/name/${name}`)).toMatchObject({ disabled: true });
  });

  it.each([true, false])("does not complete a bare entity that was disabled (by offboard: %s)", async (offboards) => {
    const name = `bare-${offboards}`;
    const { id } = await from.write("identity/entity", { name });
    await to.write("identity/import/entity", { id, name });
    await (offboards ? to.write(`sys/offboard/${name}`) : to.write(`identity/entity/name/${name}`, { disabled: true }));
    await imported();
    expect(await to.read(`identity/entity/name/${name}`)).toMatchObject({ disabled: true });
  });

  it("does not follow a source that disables a leaver and enables them again", async () => {
    const path = "identity/entity/name/ida";
    await from.write(path, {});
    await imported();
    await to.write("sys/offboard/ida");
    await from.write(path, { disabled: true });
    expect(JSON.stringify(await imported("-replace"))).not.toContain("(ida)");
    await from.write(path, { disabled: false });
    await imported("-replace");
    expect(await to.read(path)).toMatchObject({ disabled: true });
  });

  it.each(["change", "deletion", "rename"])("keeps out a client who leaves before it applies a %s", async (name) => {
    const [user, body] = [`auth/userpass/users/${name}`, { password: "pw" }];
    await from.write(user, body);
    await from.logIn(`auth/userpass/login/${name}`, body);
    await imported();
    await to.write(`${user}/password`, body);
    const [entity, id] = [`identity/entity/id/${await entityAt(from, name)}`, await entityAt(to, name)];
    const [alias] = (await from.read(entity))["aliases"] as { id: string }[];
    if (name === "change") await from.write(entity, { metadata: { floor: "2" } });
    else if (name === "deletion") await from.remove(entity);
    else await from.write(`identity/entity-alias/id/${alias?.id}`, { name: "another" });
    // The import has read both servers before its first write.
    to.answers.set("update sys/import-record/gaps/store", async (own) => {
      to.answers.clear();
      await to.write(`sys/offboard/${id}`);
      return own();
    });
    await imported("-replace", "-delete");
    await expect(to.logIn(`auth/userpass/login/${name}`, body)).rejects.toThrow(/disabled|permission denied/);
  });
});

describe("a complete import after an offboarding", () => {
  const fates = ["kept", "deleted", "replaced", "new"].flatMap((fate) => [
    [fate, "kept"],
    [fate, "deleted"],
  ]);
  it.each(fates)("admits no leaver whose entity is %s at the source, and %s here", async (fate, here) => {
    const [source, target] = [await MemoryServer.start(), await MemoryServer.start()];
    onTestFinished(async () => void (await Promise.all([source.close(), target.close()])));
    const old = new OldVault(source);
    const move = () => target.report(["import", "-complete", "-delete"], { other: source, typed: old.share });
    const body = { password: "pw" };
    const logIn = async (server: MemoryServer, name: string) => {
      await server.logIn(`auth/userpass/login/${name}`, body);
      const entity = await entityAt(server, name);
      if (server === source) old.putToken(name, { path: `auth/userpass/login/${name}`, entity_id: entity });
    };
    const lookUp = (name: string) => target.read("auth/token/lookup-self", { token: oldId(name) });
    await source.fill({ "sys/auth/userpass": { type: "userpass" }, "auth/userpass/users/mia": body });
    await old.storeMounts();
    if (fate !== "new") await logIn(source, "mia");
    await move();
    await target.write("auth/userpass/users/mia/password", body);
    await logIn(target, "mia");
    await target.write(`sys/offboard/${await entityAt(target, "mia")}`);
    if (here === "deleted") await target.remove(`identity/entity/id/${await entityAt(target, "mia")}`);

    if (fate === "deleted" || fate === "replaced")
      await source.remove(`identity/entity/id/${await entityAt(source, "mia")}`);
    if (fate !== "deleted") await logIn(source, "mia");
    if (fate !== "deleted")
      old.putToken("later", { path: "auth/userpass/login/mia", entity_id: await entityAt(source, "mia") });
    await source.write("auth/userpass/users/bob", body);
    await logIn(source, "bob");
    await move();
    await move();
    await expect(logIn(target, "mia")).rejects.toThrow(/disabled|permission denied/);
    for (const token of ["mia", "later"]) await expect(lookUp(token)).rejects.toThrow(/permission denied/);
    expect(await lookUp("bob")).toMatchObject({ accessor: "bob" });
  });
});

it("lists the tokens from a complete move that have no known creator", async () => {
  const [source, target] = [await MemoryServer.start(), await MemoryServer.start()];
  onTestFinished(async () => void (await Promise.all([source.close(), target.close()])));
  const old = new OldVault(source);
  await source.fill({ "sys/auth/userpass": { type: "userpass" }, "sys/auth/approle": { type: "approle" } });
  const { id } = await source.write("identity/entity", { name: "lea" });
  await old.storeMounts();
  old.putToken("own", { entity_id: id });
  old.putToken("bob", { path: "auth/userpass/login/bob" });
  old.putToken("orphan", { path: "auth/token/create-orphan", display_name: "token-ci" });
  old.putToken("child", { parent: oldId("orphan") });
  old.putToken("app", { path: "auth/approle/login" });
  old.putToken("wrapping", { policies: ["response-wrapping"], path: "secret/data/app", num_uses: 1 });
  await target.report(["import", "-complete"], { other: source, typed: old.share });
  const listed = (report: Record<string, unknown>) =>
    JSON.stringify(report["review"])
      .match(/(?<=unowned-tokens\/)\w+/g)
      ?.toSorted();
  expect(listed(await target.read("sys/offboard/lea"))).toEqual(["app", "orphan", "wrapping"]);
  await target.write("auth/token/revoke-accessor", { accessor: "orphan" });
  const report = await target.write("sys/offboard/lea");
  expect([listed(report), report["clean"]]).toEqual([["app", "wrapping"], true]);
});

it.each([
  ["token-ci", "auth/token/create-orphan", "auth/token/create-orphan"],
  ["token", "auth/token/create-orphan", "auth/approle/role/web/secret-id"],
  ["approle", "auth/approle/login", "auth/token/create-orphan"],
])("lists a moved %s of %s that has ended, while its %s works", async (display_name, path, made) => {
  const [source, target] = [await MemoryServer.start(), await MemoryServer.start()];
  onTestFinished(async () => void (await Promise.all([source.close(), target.close()])));
  const old = new OldVault(source);
  await source.fill({
    "sys/auth/approle": { type: "approle" },
    "sys/policies/acl/reader": { policy: rule("auth/*", "update") },
    "identity/entity/name/lea": {},
  });
  await old.storeMounts();
  old.putToken("orphan", { path, display_name });
  await target.report(["import", "-complete"], { other: source, typed: old.share });
  await target.write("auth/approle/role/web", {});
  await target.write(made, {}, { token: oldId("orphan") });
  await target.write("auth/token/revoke-accessor", { accessor: "orphan" });
  const offboard = async () => JSON.stringify((await target.write("sys/offboard/lea"))["review"]);
  expect(await offboard()).toContain("unowned-tokens/orphan");
  await target.write("sys/offboard/orphan", { destroy_secret_ids: true });
  expect(await offboard()).not.toContain("unowned-tokens/");
});
