/** An offboarding covers what lies in the trash, so that no restore lets a leaver in again. */
import { sshFactory } from "@strongroom/secrets";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { emptyTrash, settle } from "../testing/scenes/trash.ts";
import { authOf } from "../testing/test-node.ts";

const ENDED = { clean: true, problems: [] };
const ROLE = "auth/approle/role/ci";
const DAY_SECONDS = 86_400;
const ALL = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';

let world: MemoryCluster;

beforeEach(async () => {
  world = await openCluster({ role: "leader", backends: [sshFactory] });
  await world.policy("all", ALL);
  await world.write("sys/namespaces/team");
  for (const at of ["", "team/"]) {
    await world.write(`${at}sys/mounts/secret`, { type: "kv-v2" });
    await world.write(`${at}sys/mounts/plain`, { type: "kv" });
    await world.write(`${at}secret/data/db`, { data: { password: "one" } });
    await world.write(`${at}plain/db`, { password: "one" });
    await world.write(`${at}sys/auth/approle`, { type: "approle" });
    await world.write(at + ROLE, { role_id: "ci", token_policies: "all" });
    await world.write(`${at}sys/auth/people`, { type: "userpass" });
    for (const name of ["mia", "bob"]) await addUser(name, at);
  }
  world.time.jumpWall(10_000);
});
afterEach(() => world.close());

const addUser = (name: string, at = "", method = "people") =>
  world.write(`${at}auth/${method}/users/${name}`, { password: "pw", token_policies: "all" });
const PASSWORD = { token: null, body: { password: "pw" } };
const logIn = async (name: string, at = "") =>
  authOf(await world.call("update", `${at}auth/people/login/${name}`, PASSWORD));
const mayLogIn = async (name: string, method = "auth/people") =>
  (await world.code("update", `${method}/login/${name}`, PASSWORD)) === "ok";
const offboard = (name: string, body = {}) => world.write(`sys/offboard/${name}`, body);
const restore = (path: string, body = {}) => world.write(`sys/trash/restore/${path}`, body);
const refusal = (path: string) => world.code("update", `sys/trash/restore/${path}`);
const newSecretId = async (token?: string, at = "") =>
  (await world.write(`${at}${ROLE}/secret-id`, {}, token ? { token } : {}))["secret_id"];
const admits = async (secret_id: unknown, at = "") =>
  (await world.code("update", `${at}auth/approle/login`, { token: null, body: { role_id: "ci", secret_id } })) === "ok";

async function remove(...paths: readonly string[]): Promise<void> {
  for (const path of paths) await world.call("delete", path);
  await settle(world);
}

describe("an offboarded role", () => {
  describe.each([ROLE, "auth/token/roles/job", "team/auth/token/roles/job"])("at %s", (path) => {
    it.each([false, true])("cannot be restored, also if it was deleted before: %s", async (isDeleted) => {
      const at = path.startsWith("team/") ? "team/" : "";
      await world.write(path, {});
      if (isDeleted) await remove(path);
      expect(await offboard(path)).toMatchObject(ENDED);
      expect(await world.read(`${at}sys/trash`)).toMatchObject({ entries: [] });
    });
  });

  it.each([
    ["sys/auth/approle", ""],
    ["sys/namespaces/team", "team/"],
  ])("does not return with %s", async (container, at) => {
    const secretId = await newSecretId(undefined, at);
    await world.write(`${at}auth/approle/role/other`, { token_policies: "all" });
    await remove(container);
    expect(await offboard(at + ROLE)).toMatchObject({ ...ENDED, logins: [{ state: "deleted" }] });
    await restore(container);
    expect([await admits(secretId, at), (await world.read(`${at}auth/approle/role/other`))["token_policies"]]).toEqual([
      false,
      ["all"],
    ]);
  });
});

describe("an offboarded person", () => {
  it.each(["id", "mia", "people-mia"])("whose entity lies in the trash is found by %s, and stays out", async (name) => {
    const { entityId } = await logIn("mia");
    await remove("auth/people/users/mia", `identity/entity/id/${entityId}`);
    expect(await offboard(name === "id" ? entityId : name)).toMatchObject(ENDED);
    await restore("auth/people/users/mia");
    expect(await mayLogIn("mia")).toBe(false);
    await restore(`identity/entity/id/${entityId}`);
    expect(await world.read(`identity/entity/id/${entityId}`)).toMatchObject({ disabled: true });
  });

  it("has no enabled entity left from before her last login", async () => {
    const path = `identity/entity/id/${(await logIn("mia")).entityId}`;
    await remove(path);
    const { entityId } = await logIn("mia");
    await offboard("mia");
    await remove("auth/people/users/mia", `identity/entity/id/${entityId}`);
    await restore(path);
    expect(await world.read(path)).toMatchObject({ disabled: true });
  });

  it("whose user lies in the trash, and has never logged in, cannot be restored", async () => {
    await remove("auth/people/users/mia");
    await expect(offboard("mia")).rejects.toThrow("by its path: auth/people/users/mia");
    expect(await offboard("auth/people/users/mia")).toMatchObject(ENDED);
    expect(await refusal("auth/people/users/mia")).toContain("the trash has nothing");
  });

  it.each(["deletion", "readmission"])("loses her user in the trash when a %s frees her name", async (step) => {
    const path = `identity/entity/id/${(await logIn("mia")).entityId}`;
    const [{ mount_accessor }] = (await world.read<{ aliases: [{ mount_accessor: string }] }>(path)).aliases;
    await offboard("mia");
    await (step === "deletion" ? remove("auth/people/users/mia", path) : remove(path, "auth/people/users/mia"));
    if (step === "readmission")
      await world.write("identity/entity-alias", { name: "mia", mount_accessor, readmit: true });
    expect(await refusal("auth/people/users/mia")).toContain("the trash has nothing");
  });

  it.each([
    ["sys/auth/people", ""],
    ["sys/namespaces/team", "team/"],
  ])("stays out when %s returns", async (container, at) => {
    await logIn("mia", at);
    await remove(container);
    expect(await offboard(`${at}mia`)).toMatchObject({ ...ENDED, logins: [{ name: `${at}people-mia` }] });
    await restore(container);
    const method = `${at}auth/people`;
    expect([await mayLogIn("mia", method), await mayLogIn("bob", method)]).toEqual([false, true]);
  });
});

describe("an auth method at the path of another", () => {
  async function enable(path = "people"): Promise<void> {
    await world.write(`sys/auth/${path}`, { type: "userpass" });
    for (const name of ["mia", "bob"]) await addUser(name, "", path);
  }
  const admitted = async (method?: string) => [await mayLogIn("mia", method), await mayLogIn("bob", method)];

  it("refuses its leavers, also after a purge, a further replacement and a move", async () => {
    await logIn("mia");
    await offboard("mia");
    for (let round = 0; round < 2; round++) {
      await remove("sys/auth/people");
      await emptyTrash(world.node);
      await enable();
      expect(await admitted()).toEqual([false, true]);
    }
    await world.write("sys/remount", { from: "auth/people", to: "auth/staff" });
    await enable();
    expect([await admitted("auth/staff"), await admitted()]).toEqual(Array(2).fill([false, true]));
  });

  it.each(["remount", "restore"])("refuses them when it comes by a %s", async (step) => {
    await logIn("mia");
    await enable("other");
    await remove("sys/auth/people", ...(step === "restore" ? ["sys/auth/other"] : []));
    if (step === "restore") await restore("sys/auth/other", { to: "people" });
    else await world.write("sys/remount", { from: "auth/other", to: "auth/people" });
    await offboard("mia");
    expect(await admitted()).toEqual([false, true]);
  });

  it.each([true, false])("passes its own leavers back to the earlier one, which knows her: %s", async (isKnown) => {
    if (isKnown) await logIn("mia");
    await remove("sys/auth/people");
    const { entries } = await world.read<{ entries: [{ id: string }] }>("sys/trash/entries/sys/auth/people");
    await enable();
    const { entityId } = await logIn("mia");
    await offboard("mia");
    await remove("auth/people/users/mia", `identity/entity/id/${entityId}`, "sys/auth/people");
    await restore("sys/auth/people", { id: entries[0].id });
    expect(await admitted()).toEqual([false, true]);
  });
});

describe.each([
  [ROLE, ""],
  ["sys/auth/approle", ""],
  ["sys/namespaces/team", "team/"],
])("a leaver's secret ID in %s", (deleted, at) => {
  it.each([false, true])("returns only if it is adopted: %s", async (adopt_secret_ids) => {
    const secretIds = [await newSecretId((await logIn("mia")).token, at), await newSecretId(undefined, at)];
    await remove(deleted);
    expect(await world.read("sys/offboard/mia")).toMatchObject({ grants: [{ state: "trashed" }], problems: [] });
    const state = adopt_secret_ids ? "adopted" : "destroyed";
    expect(await offboard("mia", { adopt_secret_ids })).toMatchObject({ ...ENDED, grants: [{ state }] });
    await restore(deleted);
    expect([await admits(secretIds[0], at), await admits(secretIds[1], at)]).toEqual([adopt_secret_ids, true]);
    expect(await offboard("mia")).toMatchObject(ENDED);
  });
});

describe("a secret that a leaver knows", () => {
  const due = async (at: string) =>
    (await world.read<{ items: { kind: string }[] }>(`${at}sys/expiring`)).items.filter(
      ({ kind }) => kind === "due_secret",
    );

  it.each([
    ["secret/data/db", ["secret/metadata/db"], ""],
    ["plain/db", ["plain/db"], ""],
    ["secret/data/db", ["sys/mounts/secret"], ""],
    ["secret/data/db", ["secret/metadata/db", "sys/mounts/secret"], ""],
    ["team/secret/data/db", ["sys/namespaces/team"], "team/"],
  ])("at %s is due when it returns with %j", async (path, deleted, at) => {
    await world.read(path, { token: (await logIn("mia")).token });
    await remove(...deleted);
    const warnings = [expect.stringContaining(`due if they are restored: ${path}.`)];
    expect(await world.call("update", "sys/offboard/mia")).toMatchObject({ data: ENDED, warnings });
    world.time.jumpWall(2 * DAY_SECONDS * 1000);
    await settle(world);
    for (const each of deleted.toReversed()) await restore(each);
    await settle(world);
    expect(await due(at)).toHaveLength(1);
  });

  it("is not due if it has changed before its deletion", async () => {
    await world.read("secret/data/db", { token: (await logIn("mia")).token });
    await world.write("secret/data/db", { data: { password: "two" } });
    await remove("secret/metadata/db");
    await offboard("mia");
    await restore("secret/metadata/db");
    expect(await due("")).toEqual([]);
  });
});

describe.each([
  ["secret/metadata/copy", ""],
  ["secret/references/copy", ""],
  ["sys/mounts/secret", ""],
  ["sys/namespaces/team", "team/"],
])("a reference in %s", (deleted, at) => {
  async function follow(token: string): Promise<void> {
    await world.write("sys/trash/config", { retention: "8760h" });
    await world.write(`${at}secret/references/copy`, { keys: { password: "secret/db#password" } }, { token });
    await remove(deleted);
  }
  const isStopped = async () => JSON.stringify(await world.read(`${at}sys/standing`)).includes('"state":"stopped"');

  it.each(["nothing", "offboarding", "revocation", "replacement"])("after %s, and 40 days", async (end) => {
    const { token, accessor } = await logIn("mia");
    await follow(token);
    if (end === "offboarding") expect(await offboard(accessor)).toMatchObject(ENDED);
    if (end === "revocation")
      await world.write("auth/token/revoke-batch", { entity_id: (await logIn("mia")).entityId });
    if (end === "replacement") await remove("sys/auth/people");
    world.time.jumpWall(40 * DAY_SECONDS * 1000);
    await settle(world);
    if (end === "replacement") await restore("sys/auth/people");
    await restore(deleted);
    expect(await isStopped()).toBe(end !== "nothing");
  });
});

it.each(["offboarding", "revocation"])(
  "the webhook for approvals returns stopped after its owner's %s",
  async (end) => {
    const { token, accessor, entityId } = await logIn("mia");
    await world.write("sys/trash/config", { retention: "8760h" });
    await world.write("sys/approvals/webhook", { webhook_url: "https://hooks.invalid/a" }, { token });
    await remove("sys/approvals/webhook");
    if (end === "offboarding") await offboard(accessor);
    else await world.write("auth/token/revoke-batch", { entity_id: entityId });
    world.time.jumpWall(40 * DAY_SECONDS * 1000);
    await settle(world);
    await restore("sys/approvals/webhook");
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "stopped" }] });
  },
);

describe("the verdict", () => {
  it("names a leaver's SSH certificate of a mount in the trash, until it is dismissed", async () => {
    await world.fill({
      "sys/mounts/ssh": { type: "ssh" },
      "ssh/config/ca": { key_type: "ed25519" },
      "ssh/roles/admin": { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "root" },
    });
    const { token } = await logIn("mia");
    const { serial_number } = await world.write("ssh/issue/admin", { key_type: "ed25519" }, { token });
    await remove("sys/mounts/ssh");
    expect(await offboard("mia")).toMatchObject({
      problems: [expect.stringContaining(`serial ${String(serial_number)}`)],
    });
    await world.write("sys/expiring/dismiss", { path: `ssh/issued/${String(serial_number)}` });
    expect(await offboard("mia")).toMatchObject(ENDED);
  });

  it("has a doubt while a namespace with a seal of its own lies in the trash", async () => {
    const seal = 'seal "shamir" { shares = 1, threshold = 1 }';
    const { key_shares } = await world.write("sys/namespaces/bank", { seal });
    await world.write("sys/namespaces/bank/unseal", { key: (key_shares as string[])[0] });
    await logIn("mia");
    await remove("sys/namespaces/bank");
    expect(await offboard("mia")).toMatchObject({ problems: [expect.stringContaining("bank/ lies in the trash")] });
    await world.write("sys/trash/purge/sys/namespaces/bank");
    await settle(world);
    expect(await offboard("mia")).toMatchObject(ENDED);
  });
});
