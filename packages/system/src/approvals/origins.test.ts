import { present } from "@strongroom/runtime";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { storedWithout } from "../testing/old-rows.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf, wrapOf } from "../testing/test-node.ts";

const ALL = ["create", "read", "update", "patch", "delete", "list"];
const rule = (path: string, capabilities = ALL, more = "") =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} ${more} }\n`;
const gate = (path: string, approvals = 1) =>
  rule(
    path,
    ALL,
    `control_group = { factor "f" { identity { group_names = ["security"] approvals = ${approvals} } } }`,
  );
const CREATE = rule("auth/token/create*", ["update"]);
const HOOK = { period: "720h", key: "password", webhook_url: "http://127.0.0.1:1/" };
const DENIED = "permission denied";
/** The members that entities, tokens and leases have had since cluster version 10. */
const SINCE_10 = ["groupGrants", "grant", "bounds", "gates", "entityIds"];

let world: MemoryCluster;
let membership: string;

beforeEach(async () => {
  world = await approvalScene();
  const { id } = await world.write("identity/group/name/oncall", { policies: ["timed"] });
  membership = `identity/membership/${String(id)}/${world.id("ann")}`;
  await world.policy("admin", rule("secret/*", [...ALL, "sudo"]) + rule("db/creds/*") + CREATE);
  await world.write("auth/token/roles/admin", { allowed_policies: ["admin"], allowed_entity_aliases: ["job-*"] });
});
afterEach(() => world.close());

const as = (token: string, path: string, body?: object, more: object = {}) =>
  world.callAs("ann", body ? "update" : "read", path, { token, ...(body && { body }), ...more });
const create = async (token: string, path = "create", body: object = {}) =>
  authOf(await as(token, `auth/token/${path}`, body)).token;
const read = (token: string) => as(token, "secret/data/db");
const ann = () => world.tokenOf("ann");
const withdraw = () => world.node.call("delete", membership);
const eventually = (look: () => unknown) => expect.poll(() => world.pass(1).then(look));
const items = async (path: string) => (await world.read(path))["items"] as Record<string, string>[];
const states = async () => (await items("sys/standing")).map(({ state }) => state);

async function timed(policy: string, ttl = "1h") {
  await world.policy("timed", policy);
  await world.write(membership, { ttl });
}

async function lease(token: string, path = "db/creds/app") {
  const result = await as(token, path);
  return present(result.kind === "data" ? result.lease : undefined, "it has a lease");
}

async function mergeAnn() {
  const { id } = await world.write("identity/entity", {});
  await world.write("identity/entity/merge", { to_entity_id: id, from_entity_ids: [world.id("ann")] });
  membership = membership.replace(world.id("ann"), String(id));
}

describe("what descends from a timed membership", () => {
  /** Ann's membership allows only the first token. */
  async function descendants() {
    await timed(rule("auth/token/create/admin"));
    const orphan = await create(await create(await create(ann(), "create/admin"), "create-orphan"), "create-orphan");
    const batch = await create(orphan, "create-orphan", { type: "batch" });
    await as(orphan, "secret/references/web", { keys: { pw: "secret/db#password" } });
    await as(orphan, "secret/rotation/db", HOOK);
    const wrapping = wrapOf(await as(orphan, "secret/data/db", undefined, { wrapTtlSeconds: 86_400 }));
    const { ttlSeconds } = await lease(batch);
    expect([wrapping.ttlSeconds, ttlSeconds]).toEqual([3600, 3600]);
    expect(await world.write("auth/token/lookup", { token: orphan })).toMatchObject({ ttl: 3600, entity_id: "" });
    return {
      async working() {
        const tried = [read(orphan), read(batch), world.write("sys/wrapping/lookup", { token: wrapping.token })];
        const settled = (await Promise.allSettled(tried)).map(({ status }) => status === "fulfilled");
        return [...settled, ...(await states()).map((state) => state === "running")];
      },
    };
  }

  const NONE = [false, false, false, false, false];
  const EACH = [true, true, true, true, true];

  it.each<[string, () => unknown]>([
    ["its end", () => world.time.advance(3_600_000)],
    ["a withdrawal", withdraw],
    ["a shortened end", () => world.write(membership, { ttl: 5 }).then(() => world.time.advance(5000))],
    ["a withdrawal and a new grant", () => withdraw().then(() => world.write(membership, { ttl: "2h" }))],
    ["a withdrawal and a lasting grant", () => withdraw().then(makeLasting)],
    ["the deletion of the group", () => world.node.call("delete", "identity/group/name/oncall")],
    ["the deletion of the entity", () => world.node.call("delete", "identity/entity/name/ann")],
  ])("ends at any depth, before any job, with %s", async (_what, end) => {
    const made = await descendants();
    expect(await made.working()).toEqual(EACH);
    await end();
    expect(await made.working()).toEqual(NONE);
    await eventually(() => world.outside.live.size).toBe(0);
    await eventually(() => identityRows(world, "member-lease/")).toEqual([]);
  });

  const makeLasting = () => world.write("identity/group/name/oncall", { member_entity_ids: [world.id("ann")] });

  it("is neither ended nor freed by a merge", async () => {
    const made = await descendants();
    await mergeAnn();
    await eventually(() => identityRows(world, "member-end/")).toHaveLength(1);
    await world.pass(5);
    expect([await made.working(), world.outside.live.size]).toEqual([EACH, 1]);
    await withdraw();
    expect(await made.working()).toEqual(NONE);
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it("is not revived by a merge into a member", async () => {
    const { id } = await world.write("identity/entity", {});
    await world.write(membership.replace(world.id("ann"), String(id)), { ttl: "2h" });
    const made = await descendants();
    await withdraw();
    await world.write("identity/entity/merge", { to_entity_id: id, from_entity_ids: [world.id("ann")] });
    expect(await made.working()).toEqual(NONE);
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it.each([() => world.write(membership, { ttl: "2h" }), makeLasting])("runs on if it is extended", async (extend) => {
    await descendants();
    await extend();
    await world.pass(3700);
    expect(await states()).toEqual(["running", "running"]);
  });

  it("is renewed only until the current end", async () => {
    await timed(rule("db/creds/app") + rule("auth/token/create/admin"));
    const [{ leaseId }, token] = [await lease(ann()), await create(ann(), "create/admin")];
    const renew = () => as(ann(), "sys/leases/renew", { lease_id: leaseId, increment: "8h" });
    const warnings = [expect.stringContaining("with the group membership")];
    await world.write(membership, { ttl: "2h" });
    expect(await renew()).toMatchObject({ lease: { ttlSeconds: 7200 }, warnings });
    await world.write(membership, { ttl: 60 });
    expect(await renew()).toMatchObject({ lease: { ttlSeconds: 60 }, warnings });
    expect(await as(token, "auth/token/renew-self", {})).toMatchObject({ auth: { leaseDurationSeconds: 60 } });
    await withdraw();
    await expect(renew()).rejects.toThrow("has ended");
  });

  it("is revoked on time in a locked namespace", async () => {
    await world.write("sys/namespaces/team", {});
    const inTeam = async (path: string, body: object) =>
      bodyOf(await world.node.call("update", `team/${path}`, { body }));
    await inTeam("sys/mounts/db", { type: "lease-test" });
    await inTeam("db/roles/app", { ttl: "8h" });
    await inTeam("sys/auth/userpass", { type: "userpass" });
    await inTeam("auth/userpass/users/mia", { password: "pw" });
    await inTeam("sys/policies/acl/db", { policy: rule("db/*") });
    const { id } = (await inTeam("identity/group", { policies: ["db"] })) as { id: string };
    const { token, entityId } = authOf(await as("", "team/auth/userpass/login/mia", { password: "pw" }));
    await inTeam(`identity/membership/${id}/${entityId}`, { ttl: "1h" });
    await lease(token, "team/db/creds/app");
    await inTeam(`identity/membership/${id}/${entityId}`, { ttl: 5 });
    await world.write("sys/namespaces/api-lock/lock/team", {});
    await world.pass(5);
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it("includes a webhook for which only the sudo was timed, until a token adopts it", async () => {
    await world.policy("own", rule("secret/*"));
    await timed(rule("secret/*", ["sudo"]));
    await as(ann(), "secret/rotation/db", HOOK);
    await withdraw();
    expect(await items("sys/standing")).toMatchObject([
      { state: "stopped", reason: expect.stringContaining("membership") },
    ]);
    await world.write("secret/rotation/db", { adopt: true });
    expect(await states()).toEqual(["running"]);
  });

  it("ends with each membership that it has needed, and with no other", async () => {
    const join = async (name: string, policy: string, ttl: string) => {
      await world.policy(name, policy);
      const { id } = await world.write(`identity/group/name/${name}`, { policies: [name] });
      const path = `identity/membership/${String(id)}/${world.id("ann")}`;
      await world.write(path, { ttl });
      return () => world.node.call("delete", path);
    };
    await timed(rule("auth/token/create", ["update"]));
    const leaveOther = await join("other", rule("db/*"), "10m");
    const leaveSudo = await join("sudo", rule("auth/token/create", ["sudo"]), "2h");
    const token = await create(ann(), "create", { policies: ["admin"], no_parent: true });
    await leaveOther();
    await read(token);
    await leaveSudo();
    await expect(read(token)).rejects.toThrow(DENIED);
  });

  it("includes the lease of an orphan for which its creator's membership has lifted a gate", async () => {
    await world.policy("more", rule("db/creds/*") + CREATE);
    await timed(rule("db/creds/app"));
    const orphan = await create(ann(), "create-orphan", { policies: ["more"] });
    await world.policy("own", gate("db/creds/*"));
    expect(await lease(orphan)).toMatchObject({ ttlSeconds: 3600 });
    await withdraw();
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it("ends also if the membership is from before cluster version 10", async () => {
    await storedWithout(SINCE_10, async () => {
      await timed(rule("auth/token/create/admin") + rule("db/creds/app"));
      await lease(ann());
      await mergeAnn();
      await eventually(() => identityRows(world, "member-end/")).toHaveLength(1);
    });
    const orphan = await create(await create(ann(), "create/admin"), "create-orphan");
    await world.write(membership, { ttl: "2h" });
    await read(orphan);
    expect(world.outside.live.size).toBe(1);
    await withdraw();
    await expect(read(orphan)).rejects.toThrow(DENIED);
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it("ends too if a token or a lease from before cluster version 10 passes it on", async () => {
    await world.policy("own", rule("sys/leases/renew"));
    const [token, { leaseId }] = await storedWithout(SINCE_10, async () => {
      await timed(rule("auth/token/create/admin") + rule("db/creds/app"));
      return [await create(ann(), "create/admin"), await lease(ann())] as const;
    });
    await world.write(membership, { ttl: "10m" });
    const renewed = await as(ann(), "sys/leases/renew", { lease_id: leaseId, increment: "5h" });
    expect(renewed).toMatchObject({ lease: { ttlSeconds: 600 } });
    const orphan = await create(token, "create-orphan");
    expect(await world.write("auth/token/lookup", { token: orphan })).toMatchObject({ ttl: 600 });
    await withdraw();
    await expect(read(orphan)).rejects.toThrow(DENIED);
  });
});

describe("what a timed administrator sets up for others", () => {
  it("stays, and is listed from the end on until it is dismissed", async () => {
    await world.write("sys/auth/approle", { type: "approle" });
    await world.write("auth/approle/role/ci", { role_id: "ci" });
    await world.policy("own", rule("sys/policies/acl/mine"));
    await timed(rule("*"));
    await as(ann(), "sys/policies/acl/mine", { policy: rule("x") });
    await as(ann(), "secret/data/db", { data: { password: "new" } });
    await as(ann(), "auth/userpass/users/new", { password: "pw" });
    await as(ann(), "identity/group", { name: "friends", policies: ["admin"], member_entity_ids: [world.id("eve")] });
    await world.policy("admin", rule("*"));
    await as(await create(ann(), "create/admin"), "sys/policies/acl/theirs", { policy: rule("x") });
    const secret = bodyOf(await as(ann(), "auth/approle/role/ci/secret-id", {})) as Record<string, string>;
    const left = async () => (await items("sys/expiring")).filter(({ kind }) => kind === "left_access");
    expect(await left()).toEqual([]);
    await withdraw();
    await as("", "auth/approle/login", { role_id: "ci", secret_id: secret["secret_id"] });
    expect(await left()).toMatchObject([
      { name: "auth/approle/role/ci/secret-id", detail: expect.stringContaining(secret["secret_id_accessor"] ?? "?") },
      { name: "auth/userpass/users/new", detail: expect.stringMatching(/^ann wrote it at .* member of oncall$/) },
      { name: "identity/group/name/friends" },
      { name: "sys/policies/acl/theirs" },
    ]);
    expect(bodyOf(await world.callAs("bob", "read", "sys/expiring"))).toEqual({ items: [] });
    await world.write("sys/expiring/dismiss", { path: "auth/userpass/users/new" });
    expect(await left()).toHaveLength(3);
    world.time.jumpWall(31 * 86_400_000);
    await eventually(() => identityRows(world, "member-change/")).toEqual([]);
  });
});

describe("the gates of a creator", () => {
  const isHeld = async (token: string) => {
    const answer = await as(token, "secret/data/db", undefined, { headers: { "strongroom-gate": ["refuse"] } }).catch(
      (error: unknown) => error,
    );
    return (answer as { subcode?: string }).subcode === "approval_required";
  };

  it("hold a child whose entity gains the path later", async () => {
    await world.policy("own", gate("secret/data/*") + CREATE);
    const token = await create(ann(), "create", { policies: ["default"], no_identity_policies: false });
    await world.policy("reader", rule("secret/data/db"));
    await world.write("identity/group", { policies: ["reader"], member_entity_ids: [world.id("ann")] });
    expect(await isHeld(token)).toBe(false);
    await world.policy("reader", rule("secret/*"));
    expect(await isHeld(token)).toBe(true);
    const { accessor, token: wrapping } = wrapOf(await read(token));
    await sendAccessor(world, "bob", "control-group/authorize", accessor);
    expect(JSON.stringify(bodyOf(await as(token, "sys/wrapping/unwrap", { token: wrapping })))).toContain("hunter2");
  });

  it("hold its orphans and their standing access when a policy that they left out gets one", async () => {
    await world.policy("more", rule("secret/data/db") + rule("secret/*", [...ALL, "sudo"]) + CREATE);
    const orphan = await create(await create(ann(), "create", { policies: ["more"] }), "create-orphan");
    await as(orphan, "secret/references/web", { keys: { pw: "secret/db#password" } });
    await world.policy("own", gate("secret/data/db"));
    expect([await isHeld(orphan), await states()]).toEqual([true, ["stopped"]]);
    await expect(as(orphan, "secret/destroy/db", { versions: [1] })).rejects.toThrow("without an entity");
    await world.policy("own", rule("other"));
    await world.policy("personal", gate("secret/data/db"));
    await world.write("identity/entity/name/ann", { policies: ["personal"], disabled: true });
    expect(await isHeld(orphan)).toBe(true);
  });

  it("do not hold a child that was made with sudo", async () => {
    await world.policy("own", gate("secret/data/*") + rule("auth/token/create", ["update", "sudo"]));
    expect(await isHeld(await create(ann(), "create", { policies: ["admin"] }))).toBe(false);
  });

  it("keep a merge from dropping the policy that has one", async () => {
    await world.policy("personal", gate("secret/data/*"));
    await world.write("identity/entity/name/ann", { policies: ["personal"] });
    await expect(mergeAnn()).rejects.toThrow('would lift a gate in the policy "personal"');
    await world.write("identity/group/name/oncall", { policies: ["personal"] });
    await world.write(membership, { ttl: "1h" });
    await expect(mergeAnn()).rejects.toThrow("would lift a gate");
    await world.write("identity/group/name/oncall", { member_entity_ids: [world.id("ann")] });
    await mergeAnn();
  });
});

describe("the creators of a token", () => {
  const job = (user: "ann" | "bob" | "cat", name: string) =>
    as(world.tokenOf(user), "auth/token/create/admin", { entity_alias: name }).then(authOf);
  const approve = (token: string, accessor: string) => as(token, "sys/control-group/authorize", { accessor });

  beforeEach(async () => {
    await world.policy("own", CREATE);
    await world.policy("admin", gate("secret/data/*", 2) + CREATE + rule("sys/control-group/authorize"));
  });

  it("count as the requester", async () => {
    const { token } = await job("bob", "job-1");
    const { accessor } = wrapOf(await read(await create(token, "create/admin", { entity_alias: "job-2" })));
    await expect(approve(world.tokenOf("bob"), accessor)).rejects.toThrow("counts as the requester");
    expect(bodyOf(await approve(world.tokenOf("cat"), accessor))).toMatchObject({
      request_entity: { created_by: [expect.any(String), "bob"] },
      factors: [{ given: 1 }],
    });
  });

  it("count as the approver", async () => {
    const [anns, bobs] = [await job("ann", "job-1"), await job("bob", "job-2")];
    const member_entity_ids = [anns.entityId, bobs.entityId, world.id("bob")];
    await world.write("identity/group/name/Security", { member_entity_ids });
    await world.policy("more", gate("secret/data/*", 2));
    const { accessor } = wrapOf(await read(ann()));
    await expect(approve(anns.token, accessor)).rejects.toThrow("counts as the requester");
    await approve(bobs.token, accessor);
    await expect(approve(world.tokenOf("bob"), accessor)).rejects.toThrow("already approved");
  });

  it("are bounded, however long their chain", async () => {
    await world.policy("admin", gate("secret/data/*") + rule("auth/token/create*", ["update", "sudo"]));
    let token = ann();
    const sizes: number[] = [];
    for (let i = 10; i < 50; i++) {
      token = await create(token, "create/admin", { entity_alias: `job-${i}` });
      sizes.push((await create(token, "create", { type: "batch" })).length);
    }
    // A token has its log index, which may gain a digit.
    expect(Math.max(...sizes.slice(20)) - Math.min(...sizes.slice(20))).toBeLessThanOrEqual(2);
    await expect(read(token)).rejects.toThrow("too many entities");
    await world.policy("admin", CREATE);
    const lengthen = async () => {
      for (let i = 10; i < 30; i++) token = await create(token, "create/admin", { entity_alias: `job-${i}` });
    };
    await expect(lengthen()).rejects.toThrow("at most 16 creators");
  });
});

describe("an origin", () => {
  it("costs a login and the creation of a token no row, without a gate or a timed membership", async () => {
    await world.policy("own", CREATE);
    await world.write("sys/auth/approle", { type: "approle" });
    await world.write("auth/approle/role/ci", { role_id: "ci", token_type: "batch" });
    const secretId = async () => (await world.write("auth/approle/role/ci/secret-id", {}))["secret_id"];
    await as("", "auth/approle/login", { role_id: "ci", secret_id: await secretId() });
    const requests: [string, object][] = [
      ["auth/userpass/login/ann", { password: "pw" }],
      ["auth/approle/login", { role_id: "ci", secret_id: await secretId() }],
      ["auth/token/create", { policies: ["own"] }],
      ["auth/token/create-orphan", {}],
      ["auth/token/create/admin", {}],
    ];
    const proposed = vi.spyOn(world.node.store, "commit");
    const counts: number[] = [];
    for (const [path, body] of requests) {
      proposed.mockClear();
      await as(ann(), path, body);
      counts.push(proposed.mock.calls.reduce((sum, [{ mutations }]) => sum + mutations.length, 0));
    }
    expect(counts).toEqual([4, 0, 5, 4, 5]);
  });
});
