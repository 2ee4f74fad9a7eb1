import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  await world.person("ann");
  await world.put("a/x");
});

const share = (path: string, body: object = {}, token?: string) =>
  world.code("update", `sys/shares/secret/${path}`, { body, token });
const list = (folder = "secret/", query: Record<string, string[]> = {}) =>
  world.data("list", `sys/shares/${folder}`, { query: new Map(Object.entries(query)) });
const reads = async (name = "a/x") =>
  (await world.code("read", `secret/data/${name}`, { token: world.tokenOf("ann") })) === "ok";
const move = async (to: string, token?: string) =>
  JSON.stringify(
    await world.call("update", "secret/move/a", {
      body: { destination: `secret/${to}`, recursive: true },
      token,
      headers: { "strongroom-emergency": ["no approver is asked here"] },
    }),
  );

/** Returns the token of max, who may do everything for a minute. */
async function onCall(): Promise<string> {
  await world.policy("all", { "*": "create read update patch delete list scan sudo" });
  const { id, token } = await world.person("max");
  const group = await world.write<{ id: string }>("identity/group/name/on-call", { policies: ["all"] });
  await world.write(`identity/membership/${group.id}/${id}`, { ttl: 60 });
  return token;
}

describe("sys/shares", () => {
  it("shortens a share that its holder has from a merged entity", async () => {
    const former = await world.write<{ id: string }>("identity/entity", { name: "former" });
    const { entity_id } = await world.read("auth/token/lookup-self", { token: world.tokenOf("ann") });
    await share("a/viewer:former");
    await world.write("identity/entity/merge", { from_entity_ids: [former.id], to_entity_id: entity_id });
    expect(await reads()).toBe(true);
    await share("a/viewer:ann", { ttl: 60 });
    world.time.advance(61_000);
    expect(await reads()).toBe(false);
  });

  it("takes only a plain folder, an existing holder, and a lasting person or group as an approver", async () => {
    for (const [path, outcome, body] of [
      ["a*/viewer:ann", "wildcards"],
      ["+/viewer:ann", "wildcards"],
      [`${"a".repeat(511)}/viewer:ann`, /^ok/],
      [`${"a".repeat(512)}/viewer:ann`, "512 bytes"],
      [`${"a/".repeat(32)}viewer:ann`, /^ok/],
      [`${"a/".repeat(33)}viewer:ann`, "32 segments"],
      ["a/owner:ann", "a role and a holder"],
      ["a/viewer:group:ann", "no person, group or policy"],
      ["a/viewer:policy:root", "no person, group or policy"],
      ["a/viewer:policy:ann", "no person, group or policy"],
      ["a/approver:policy:default", "an approver is a person"],
      ["a/approver:ann", "has no end", { ttl: 60 }],
    ] as const)
      expect(await share(path, body), path).toMatch(outcome);
    expect(await reads()).toBe(false);
  });

  it("finds a holder by each of its names, and guesses at none", async () => {
    const find = async (name: string) => (await list("secret/", { find: [name] }))["found"];
    const id = world.id("ann");
    await world.fill({ "identity/group/name/ann": {}, [`identity/group/name/${id}`]: {} });
    for (const name of [id, "person:ann", "entity:ann", "Userpass-Ann"])
      expect(await find(name)).toMatchObject({ id, state: "enabled" });
    expect([await find("group:ann"), await find("entity:userpass-ann")]).toMatchObject([{ kind: "group" }, undefined]);
    await expect(find("ann")).rejects.toThrow("several meanings");
    const group = await world.write("identity/group", { type: "external" });
    await world.write("identity/group-alias", {
      name: "Ops",
      canonical_id: group["id"],
      mount_accessor: await world.accessor("userpass"),
    });
    expect(await find("ops")).toMatchObject({ id: group["id"], name: "ops" });
    await world.write("auth/userpass/users/bob", { password: "pw" });
    await world.write(`identity/entity/id/${(await world.logInAs("bob")).entityId}`, { disabled: true });
    expect(await find("bob")).toMatchObject({ name: "userpass-bob", label: "bob", state: "disabled" });
  });

  it("lists a deleted holder only if it is an approver or a policy, and gives it nothing new", async () => {
    await world.policy("app", { x: "read" });
    for (const path of ["viewer:policy:app", "a/viewer:ann", "a/approver:ann"]) await share(path);
    for (const path of ["sys/policies/acl/app", "identity/entity/name/ann"]) await world.call("delete", path);
    expect(await list("secret/a/")).toMatchObject({
      keys: [`approver:entity:${world.id("ann")}`],
      enclosing: [{ folder: "secret/", holder: { id: "app", state: "deleted" } }],
      refusal: "",
    });
    expect(await share("b/viewer:policy:app")).toContain("no person, group or policy");
    expect(await list("other/")).toMatchObject({ keys: [], enclosing: [] });
  });

  it("ends only the named share", async () => {
    for (const path of ["a/viewer:ann", "a/editor:ann", "b/editor:ann"]) await share(path);
    expect(await world.call("delete", "sys/shares/secret/a/editor:ann")).toEqual({ kind: "empty" });
    expect(await world.call("read", "sys/shares/secret/a/editor:ann")).toEqual({ kind: "not-found" });
    expect((await list())["keys"]).toEqual(["a/viewer:entity:ann", "b/editor:entity:ann"]);
    expect(JSON.stringify(await world.call("delete", "sys/shares/secret/a/viewer:bob"))).toContain("no person");
  });

  it("ends a share at its exact time, beside a longer one, and then deletes its row", async () => {
    const expiration = "2030-01-01T01:01:00+01:00";
    await share("b/viewer:ann", { ttl: 9000 });
    await world.pass(0);
    const rows = await world.store.rowCount();
    await share("a/viewer:ann", { expiration });
    expect(await world.read("sys/shares/secret/a/viewer:ann")).toMatchObject({ expiration, created_by: "root" });
    world.time.advance(59_999);
    expect(await reads()).toBe(true);
    world.time.advance(1);
    expect(await reads()).toBe(false);
    await world.pass(60);
    expect(await world.store.rowCount()).toBe(rows);
  });

  it.each([
    [30, 0, 60],
    [90, 0, 90],
    [90, 70, 70],
  ])("lets a giver with a minute of access change %i seconds to %i: %i", async (had, ttl, seconds) => {
    await share("a/viewer:ann", { ttl: had });
    const result = await world.call("update", "sys/shares/secret/a/viewer:ann", {
      body: { ttl },
      token: await onCall(),
    });
    expect(JSON.stringify(result).includes("has an end")).toBe(ttl === 0);
    const { expiration } = await world.read<{ expiration: string }>("sys/shares/secret/a/viewer:ann");
    expect(Date.parse(expiration) - world.time.wallMs()).toBe(seconds * 1000);
  });

  it("finds an approver in a group within a group", async () => {
    const { id } = await world.write("identity/group/name/inner", { member_entity_ids: [world.id("ann")] });
    await world.write("identity/group/name/outer", { member_group_ids: [id] });
    await share("a/approver:outer");
    expect(JSON.stringify(await world.read("sys/conditions"))).not.toContain("secret/a/");
    await world.write("identity/entity/name/ann", { disabled: true });
    expect(JSON.stringify(await world.read("sys/conditions"))).toContain("secret/a/");
  });

  it("commits no write through a share that ends meanwhile", async () => {
    await share("a/editor:ann");
    world.beforeNextCommit(() => world.call("delete", "sys/shares/secret/a/editor:ann"));
    await expect(world.callAs("ann", "update", "secret/data/a/x", { body: { data: {} } })).rejects.toThrow(
      "permission denied",
    );
  });
});

describe("the shares of a folder that moves", () => {
  it.each([
    ["b*", "cannot be shared"],
    ["viewer:b", "cannot be shared"],
    ["b", "approvers of its own"],
  ])("stay behind at %s: %s", async (to, reason) => {
    await world.person("bob");
    for (const path of ["a/viewer:ann", "a/approver:ann", "b/approver:bob"]) await share(path);
    expect(await move(to)).toContain(reason);
    expect(await reads(`${to}/x`)).toBe(false);
  });

  it("stay behind if the mover's token was created with timed access", async () => {
    await share("a/viewer:ann");
    const { token } = await world.createToken({ policies: ["all"] }, { token: await onCall() });
    expect(await move("b", token)).toContain("could outlast");
  });

  it("enter a protected folder, and shorten no share there", async () => {
    await share("a/viewer:ann", { ttl: 60 });
    for (const path of ["a/c/editor:ann", "b/viewer:ann", "b/approver:ann"]) await share(path);
    await move("b");
    expect((await list())["keys"]).toEqual(["b/approver:entity:ann", "b/c/editor:entity:ann", "b/viewer:entity:ann"]);
    world.time.advance(60_000);
    expect(await reads("b/x")).toBe(true);
  });

  it("keep their mount from a path that cannot be shared", async () => {
    const remount = () => world.code("update", "sys/remount", { body: { from: "secret", to: "kv/viewer:a" } });
    await share("a/viewer:ann");
    expect(await remount()).toContain("its new path cannot be shared");
    await world.call("delete", "sys/shares/secret/a/viewer:ann");
    expect(await remount()).toBe("ok");
  });

  it("escape only a policy that restricts what they give", async () => {
    const limit = 'required_parameters = ["a"]';
    await share("a/in/viewer:ann");
    await world.policy("denies", { "secret/data/a/in/x": "deny" });
    await world.policy("limits", `path "secret/data/a/*" { capabilities = ["read"] ${limit} }`);
    await world.policy("grants", { "secret/+/a/*": "read" });
    await world.policy("beside", { "secret/data/a/out/*": "deny" });
    await world.policy("writes", { "secret/destroy/a/*": "deny" });
    const escaped = async () =>
      String((await list("secret/a/", { destination: ["secret/b"] }))["obstacles"]).match(/(?<=The policy )\w+/g);
    expect(await escaped()).toEqual(["denies", "limits"]);
    await share("a/in/editor:ann");
    expect(await escaped()).toEqual(["denies", "limits", "writes"]);
  });
});

describe("the rights of a share", () => {
  const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';

  it.each([
    ["viewer", "read; list read scan; deny; deny"],
    ["editor", "create delete patch read update; create delete list patch read scan update; read; deny"],
    ["approver", "deny; deny; deny; update"],
  ])("are those of its role: %s", async (role, expected) => {
    await share(`a/${role}:ann`);
    const paths = ["secret/data/a/x", "secret/metadata/a/x", "secret/config", "sys/control-group/authorize"];
    const all = await world.write<Record<string, string[]>>("sys/capabilities", { token: world.tokenOf("ann"), paths });
    expect(paths.map((path) => all[path]?.join(" ")).join("; ")).toBe(expected);
  });

  it("end with the policy that holds it", async () => {
    await world.policy("app", { x: "read" });
    await world.write("identity/entity/name/ann", { policies: ["app"] });
    await share("a/viewer:policy:app");
    expect(await reads()).toBe(true);
    await world.call("delete", "sys/policies/acl/app");
    expect(await reads()).toBe(false);
  });

  it("are given only past the giver's own gates, and taken back without them", async () => {
    const all = '["create", "read", "update", "patch", "delete", "list", "scan"]';
    await world.policy(
      "lead",
      `path "*" { capabilities = ${all} } path "secret/data/*" { capabilities = ${all} ${GATE} }`,
    );
    const { token } = await world.person("max", ["lead"]);
    const send = (operation: "update" | "delete", role: string) =>
      world.code(operation, `sys/shares/secret/a/${role}:ann`, { token, headers: { "strongroom-gate": ["refuse"] } });
    expect(await send("update", "viewer")).toContain("approval");
    expect(await send("delete", "approver")).toContain("approval");
    expect(await send("delete", "viewer")).toBe("ok");
  });

  it.each([
    ["viewer", true],
    ["editor", false],
  ])("of a %s follow a mover who cannot delete at the destination: %s", async (role, follow) => {
    await share(`a/${role}:ann`);
    const token = await world.token("p", {
      "secret/*": "create read update patch delete list scan",
      "secret/data/b/*": "create read update",
    });
    await move("b", token);
    expect(await reads("b/x")).toBe(follow);
  });
});
