import type { Operation } from "@strongroom/logical";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { type CallOptions, wrapOf } from "../testing/test-node.ts";

const PROD = "sys/protections/secret/app/prod";
const ALL = "create read update patch delete list";
const HELD = /this request needs \d approvals?, like all changes of/;
const REFUSE = { "strongroom-gate": ["refuse"] };
const EMERGENCY = { "strongroom-emergency": ["the%20site%20is%20down"] };
const DATA = { data: { value: 2 } };

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  await world.policy("admin", { "*": `${ALL} sudo` });
  await world.person("ann", ["admin"]);
  for (const name of ["bob", "cat"]) await world.person(name);
  for (const name of ["app/prod/db", "app/prod/old", "app/dev/db"]) await world.put(name);
  await world.call("delete", "secret/metadata/app/prod/old");
  await world.write(PROD, { approvers: ["bob", "cat"] });
});

const send = (token: string, operation: Operation, path: string, body?: object, options?: CallOptions) =>
  world.code(operation, path, { token, body, headers: REFUSE, ...options });
const ann = (operation: Operation, path: string, body?: object, options?: CallOptions) =>
  send(world.tokenOf("ann"), operation, path, body, options);
const force = (path: string, body: object) => world.write(path, body, { headers: EMERGENCY });

/** Ann asks, the approvers agree, and she fetches the result. */
async function approved(operation: Operation, path: string, body?: object, approvers = ["bob"]): Promise<string> {
  const { accessor } = wrapOf(await world.callAs("ann", operation, path, { body }));
  for (const name of approvers)
    await world.callAs(name, "update", "sys/control-group/authorize", { body: { accessor } });
  return await ann("update", "sys/approvals/run", { accessor });
}

describe("a protection", () => {
  const folder = (destination: string) => ({ destination, recursive: true });
  const LINK = { direction: "mirror", service: "aws", folder: "app", policies: ["admin"], region: "eu-west-1" };
  const WAYS: readonly (readonly [Operation, string, object?])[] = [
    ["update", "secret/data/app/prod/db", DATA],
    ["update", "secret/data/app/prod/deep/new", DATA],
    ["patch", "secret/data/app/prod/db", DATA],
    ["delete", "secret/data/app/prod/db"],
    ...["delete", "undelete", "destroy"].map(
      (verb) => ["update", `secret/${verb}/app/prod/db`, { versions: [1] }] as const,
    ),
    ["update", "secret/metadata/app/prod/db", { max_versions: 1 }],
    ["delete", "secret/metadata/app/prod/db"],
    ["update", "secret/restore/app/prod/new"],
    ["update", "secret/rotation/app/prod/db", { period: "1h", key: "value" }],
    ["update", "secret/rotate/app/prod/db"],
    ["update", "secret/references/app/prod/db", { keys: { a: "secret/app/dev/db#value" } }],
    ["delete", "secret/references/app/prod/db"],
    ["update", "secret/links/aws", LINK],
    ["update", "secret/copy/app/dev/db", { destination: "/secret/app/prod/new/" }],
    ["update", "secret/copy/app/dev", folder("secret/app/prod")],
    ["update", "secret/move/app/prod/db", { destination: "secret/app/dev/new" }],
    ["update", "secret/move/app", folder("secret/shop")],
    ["update", "secret/move", folder("other")],
    ["update", "secret/config", { max_versions: 2 }],
    ["update", "secret/config", { delete_version_after: "1s" }],
    ["update", "sys/batch-write", { writes: { "secret/data/app/prod/db": DATA } }],
    ["update", "sys/change", { secrets: [{ path: "secret/data/app/prod/new", version: 0, set: { a: 1 } }] }],
    ["update", "sys/trash/restore/secret/metadata/app/prod/old"],
    ["update", "sys/trash/purge/secret/metadata/app/prod/old"],
    ["update", "sys/standing/delete", { path: "secret/references/app/prod/db" }],
    ["delete", "sys/mounts/secret"],
    ["update", "sys/remount", { from: "secret", to: "aside" }],
  ];

  it("holds each way of changing its folder, whatever policy allows it, and also for root", async () => {
    for (const [operation, path, body] of WAYS) {
      expect(await ann(operation, path, body), path).toMatch(HELD);
      expect(await send(world.node.rootToken, operation, path, body), path).toContain("secret/app/prod/ is protected");
    }
    expect(await world.get("app/prod/db")).toEqual({ value: 1 });
  });

  it("lets pass what leaves its folder as it is", async () => {
    for (const [operation, path, body] of [
      ["update", "secret/data/app/prod", DATA],
      ["update", "secret/data/app/production/db", DATA],
      ["update", "secret/copy/app/prod", folder("secret/app/copy")],
      ["update", "secret/config", { max_versions: 20, cas_required: false }],
      ["update", "sys/shares/secret/app/prod/editor:cat"],
      ["update", "sys/mounts/secret/tune", { description: "Apps" }],
    ] as const)
      expect(await ann(operation, path, body), path).toMatch(/^ok/);
  });

  it("holds the writes of an engine without versions, and the deletion of its namespace", async () => {
    await world.write("sys/namespaces/team");
    await world.write("team/sys/mounts/plain", { type: "kv" });
    const { id } = await world.write<{ id: string }>("team/identity/entity", { name: "dan" });
    await world.write("team/sys/protections/plain/prod", { approvers: [id] });
    const refusal = "plain/prod/ is protected, and only a login of the namespace team/ can ask";
    expect(await ann("update", "team/plain/prod/db", { a: 1 })).toContain(refusal);
    expect(await ann("delete", "sys/namespaces/team")).toContain(refusal);
    await force("team/sys/protections/plain/prod", { direct: ["../policy:admin"] });
    expect(await ann("update", "team/plain/prod/db", { a: 1 })).toMatch(/^ok/);
    expect(await ann("delete", "sys/namespaces/team")).toContain(refusal);
  });

  it("stops a write that has seen the folder without it", async () => {
    world.beforeNextCommit(() => world.write("sys/protections/secret/app/dev", { approvers: ["bob"] }));
    expect(await world.code("update", "secret/data/app/dev/db", { body: DATA })).toContain("is protected");
  });

  it("needs its number of approvals", async () => {
    expect(await ann("update", PROD, { approvals: 3 })).toContain("3 approvals need that many approvers");
    await world.write(PROD, { approvals: 2 });
    expect(await approved("update", "secret/data/app/prod/db", DATA)).toContain("still needs 1 approval");
    expect(await approved("update", "secret/data/app/prod/db", DATA, ["bob", "cat"])).toMatch(/^ok/);
    expect(await world.get("app/prod/db")).toEqual(DATA.data);
  });

  it("lets the later writes of an approved reference and rotation pass", async () => {
    await approved("update", "secret/references/app/prod/db", { keys: { a: "secret/app/dev/db#value" } });
    await approved("update", "secret/rotation/app/prod/db", { period: "1h", key: "value" });
    await world.put("app/dev/db", { value: "next" });
    await world.pass(3601);
    await world.pass(60);
    expect(await world.get("app/prod/db")).toEqual({ a: "next", value: expect.any(String) });
  });

  it("moves with its folder, with its number and its direct writers", async () => {
    await force(PROD, { approvals: 2, direct: ["ann"] });
    const before = await world.read(PROD);
    const move = ["update", "secret/move/app/prod", folder("secret/app/live")] as const;
    expect(await ann(...move)).toMatch(HELD);
    expect(await approved(...move, ["bob", "cat"])).toMatch(/^ok/);
    expect(await world.read("sys/protections/secret/app/live")).toEqual(before);
    expect(await world.data("list", "sys/protections/")).toEqual({ keys: ["secret/app/live"] });
  });

  it("shows in who-can and explain", async () => {
    const question = { path: "secret/data/app/prod/db", operation: "update" };
    const conditions = async () =>
      (
        await world.write<{ holders: { name: string; conditions: string[] }[] }>("sys/policies/who-can", question)
      ).holders
        .filter(({ name }) => name === "root")
        .flatMap((holder) => holder.conditions);
    expect(await conditions()).toEqual(["approval"]);
    expect(JSON.stringify(await world.write("sys/policies/explain", question))).toContain("a protection requires 1");
    await force(PROD, { direct: ["policy:root"] });
    expect(await conditions()).toEqual([]);
    expect(JSON.stringify(await world.write("sys/policies/explain", question))).not.toContain("protection");
  });
});

describe("a direct writer", () => {
  it("is a person, a member of a group, or a policy for what it allows by itself", async () => {
    await world.policy("ci", { "secret/data/app/prod/ci/*": ALL });
    const { token } = await world.createToken({ policies: ["ci", "admin"] });
    await world.write("identity/group/name/ops", { member_entity_ids: [world.id("ann")] });
    for (const name of ["ann", "group:ops"]) {
      await force(PROD, { direct: [name, "policy:ci"] });
      expect(await ann("update", "secret/data/app/prod/db", DATA)).toMatch(/^ok/);
    }
    expect(await send(token, "update", "secret/data/app/prod/ci/tag", DATA)).toMatch(/^ok/);
    expect(await send(token, "update", "secret/data/app/prod/db", DATA)).toContain("is protected");
    await world.call("delete", "sys/policies/acl/ci");
    await world.policy("ci", { "secret/data/app/prod/ci/*": ALL });
    expect(await send(token, "update", "secret/data/app/prod/ci/tag", DATA)).toContain("is protected");
  });

  it("passes only the protection that names it, and cannot end it", async () => {
    await force(PROD, { direct: ["ann"] });
    for (const path of [PROD, "sys/mounts/secret"]) expect(await ann("delete", path)).toMatch(HELD);
    await world.write("sys/protections/secret/app", { approvers: ["cat"] });
    expect(await ann("update", "secret/data/app/prod/db", DATA)).toContain("like all changes of secret/app/");
  });
});

describe("a change of a protection", () => {
  it("is held if it weakens it, also below sys/shares", async () => {
    await world.write(PROD, { approvals: 2 });
    for (const body of [{ approvals: 1 }, { approvers: ["ann", "bob"] }, { direct: ["policy:admin"] }])
      expect(await ann("update", PROD, body)).toMatch(HELD);
    const share = "sys/shares/secret/app/prod/approver";
    expect(await ann("update", `${share}:ann`)).toMatch(HELD);
    expect(await ann("update", `${share}:bob`)).toMatch(/^ok/);
    expect(await ann("delete", `${share}:cat`)).toMatch(/^ok/);
    expect(await ann("delete", `${share}:bob`)).toMatch(HELD);
    expect(await world.read(PROD)).toMatchObject({ approvers: ["entity:bob"], approvals: 2 });
  });

  it("runs once it is approved, and leaves no direct writer to a later protection", async () => {
    expect(await approved("update", PROD, { direct: ["ann"] })).toMatch(/^ok/);
    expect(await ann("update", PROD, { direct: ["ann"], approvers: ["bob"] })).toMatch(/^ok/);
    expect(await approved("delete", PROD)).toMatch(/^ok/);
    expect(await world.code("update", "secret/data/app/prod/db", { body: DATA })).toMatch(/^ok/);
    await world.write("sys/shares/secret/app/prod/approver:bob");
    expect(await ann("update", "secret/data/app/prod/db", DATA)).toMatch(HELD);
  });

  it("needs the rights of the folder's approver shares, and tells no other token what is protected", async () => {
    const token = await world.token("lead", { "sys/shares/secret/app/dev/*": ALL, "secret/+/app/dev/*": ALL });
    expect(await send(token, "update", "sys/protections/secret/app/dev", { approvers: ["bob"] })).toMatch(/^ok/);
    for (const operation of ["update", "delete"] as const)
      expect(await send(token, operation, PROD, { approvers: ["ann"] })).toContain("this token needs the capability");
    expect(await send(token, "read", PROD)).toMatch(/^permission_denied/);
    expect(await send(token, "update", "sys/trash/restore/secret/metadata/app/prod/old")).toContain("has nothing at");
  });
});

describe("an emergency", () => {
  const told = async (name: string) =>
    (await world.read<{ emergencies?: object[] }>("sys/approvals", { token: world.tokenOf(name) })).emergencies;

  it("passes with sudo and a reason, and the approvers see it for a week", async () => {
    expect(await ann("update", "secret/data/app/dev/db", DATA, { headers: EMERGENCY })).toMatch(/^ok/);
    expect(await told("bob")).toBeUndefined();
    const writes = { "secret/data/app/prod/db": DATA, "secret/data/app/prod/new": DATA };
    expect(await ann("update", "sys/batch-write", { writes }, { headers: EMERGENCY })).toMatch(/^ok/);
    expect(await world.get("app/prod/db")).toEqual(DATA.data);
    expect(await told("bob")).toMatchObject([
      { client: "ann", reason: "the site is down", folders: ["secret/app/prod/"], writes: 2 },
    ]);
    expect(await told("ann")).toBeUndefined();
    await world.pass(7 * 86_400);
    expect(await told("bob")).toBeUndefined();
  });

  it("needs sudo where the change arrives, and passes no gate of a policy", async () => {
    const token = await world.token("mover", { "secret/*": ALL, "secret/copy/*": `${ALL} sudo` });
    const options = { headers: { ...EMERGENCY, ...REFUSE } };
    expect(
      await send(token, "update", "secret/copy/app/dev/db", { destination: "secret/app/prod/new" }, options),
    ).toContain('needs sudo on "secret/data/app/prod/new"');
    const empty = { headers: { "strongroom-emergency": [" "] } };
    expect(await ann("update", "secret/data/app/prod/db", DATA, empty)).toContain("needs a reason");
    const gate = 'control_group = { factor "two" { identity { group_names = ["security"] approvals = 1 } } }';
    await world.policy("admin", `path "*" { capabilities = ["update", "sudo"] ${gate} }`);
    expect(await ann("update", "secret/data/app/prod/db", DATA, options)).toMatch(/"security" and 1 approval, like/);
    expect(await told("bob")).toBeUndefined();
  });
});
