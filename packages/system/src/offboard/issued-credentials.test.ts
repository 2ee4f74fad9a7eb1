import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { storedWithout } from "../testing/old-rows.ts";
import { approvalScene, identityRows } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf, wrapOf } from "../testing/test-node.ts";

const ROLE = "auth/approle/role/ci";
const WEBHOOK = "sys/approvals/webhook";
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }';
const ENDED = { clean: true, verdict: { answer: "yes" } };

let world: MemoryCluster;

beforeEach(async () => {
  world = await approvalScene();
  await world.policy("more", ALL);
  await world.write("secret/rotation/db", { period: "720h", key: "password" });
  await world.write("sys/auth/approle", { type: "approle" });
  await world.write(ROLE, { role_id: "ci", token_policies: "more" });
});
afterEach(() => world.close());

const as = (token: string, path: string, body: object = {}) => world.callAs("eve", "update", path, { token, body });
const secretId = async (token = world.tokenOf("eve")) =>
  bodyOf(await as(token, `${ROLE}/secret-id`)) as { secret_id: string; secret_id_accessor: string };
const logIn = async ({ secret_id }: { secret_id: string }) =>
  authOf(await as("", "auth/approle/login", { role_id: "ci", secret_id })).token;
const wrap = async (user: "ann" | "eve") =>
  wrapOf(await world.callAs(user, "read", "secret/data/db", { wrapTtlSeconds: 86_400 }));
const read = (token: string) => world.node.call("read", "secret/data/db", { token });

/** Stores rows as they were before cluster version 10. */
const unowned = <T>(write: () => Promise<T>) => storedWithout(["origin", "delegation"], write);

/** Each node of this world searches only its own audit trail. */
async function offboard(body: object = {}) {
  world.time.jumpWall(10_000);
  return bodyOf(await world.node.call("update", "sys/offboard/eve", { body, token: world.tokenOf("cat") }));
}

describe("the offboarding of an entity that a token role has given", () => {
  it.each(["service", "batch"])("finds what its %s orphan has read", async (type) => {
    await world.write("auth/token/roles/job", { allowed_entity_aliases: ["job"] });
    const job = authOf(await as(world.tokenOf("eve"), "auth/token/create/job", { entity_alias: "job" }));
    await read(authOf(await as(job.token, "auth/token/create-orphan", { type })).token);
    world.time.jumpWall(10_000);
    const report = await world.node.call("update", `sys/offboard/${job.entityId}`, { token: world.tokenOf("cat") });
    expect(bodyOf(report)).toMatchObject({ secrets: [{ path: "secret/data/db", state: "due" }] });
  });
});

describe("the offboarding of Eve", () => {
  it("ends her wrapping tokens, also a rewrapped one, and stops her webhook for approvals", async () => {
    let calls = 0;
    const receiver = createServer((_request, response) => void response.end(String(++calls))).listen(0, "127.0.0.1");
    onTestFinished(() => receiver.close().closeAllConnections());
    await once(receiver, "listening");
    const orphan = authOf(await as(world.tokenOf("eve"), "auth/token/create-orphan")).token;
    await as(orphan, WEBHOOK, { webhook_url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/` });
    const rewrap = async (user: "ann" | "eve", { token }: { token: string }) =>
      wrapOf(await as(world.tokenOf(user), "sys/wrapping/rewrap", { token }));
    const hers = [await wrap("eve"), await rewrap("ann", await wrap("eve")), await rewrap("eve", await wrap("ann"))];
    const other = await wrap("ann");
    expect(await offboard()).toMatchObject({
      ...ENDED,
      standing: [{ path: WEBHOOK, state: "stopped" }],
      tokens: expect.arrayContaining([expect.objectContaining({ display_name: "wrapping token", origin: "orphan" })]),
    });
    for (const { token } of hers)
      await expect(world.write("sys/wrapping/unwrap", { token })).rejects.toThrow("not valid");
    await world.write("sys/wrapping/lookup", { token: other.token });
    const { id } = await world.read("identity/group/name/security");
    await world.write("identity/group/name/prod", { approver_group_ids: [id], max_access_ttl: "1h" });
    const notify = async () => {
      await as(world.tokenOf("ann"), "sys/approvals/access", { group: "prod", ttl: 60, reason: "incident" });
      await expect.poll(() => world.pass(1).then(() => identityRows(world, "approval-notice/"))).toEqual([]);
      return calls;
    };
    expect(await notify()).toBe(0);
    await world.write(WEBHOOK, { adopt: true });
    expect(await notify()).toBe(1);
  });

  it("keeps her secret IDs, and has not ended until they are adopted", async () => {
    const [hers, anns] = [await secretId(), await secretId(world.tokenOf("ann"))];
    await read(world.tokenOf("eve"));
    const grants = (state: string) => [{ kind: "secret ID", name: hers.secret_id_accessor, state, detail: ROLE }];
    expect(await world.read("sys/offboard/eve")).toMatchObject({ grants: grants("live") });
    const reasons = [expect.stringContaining("accepts 1 secret ID that")];
    expect(await offboard({ rotate: true })).toMatchObject({
      verdict: { answer: "no", reasons },
      grants: grants("live"),
      secrets: [{ state: "due" }],
    });
    await expect(offboard({ adopt_secret_ids: true, destroy_secret_ids: true })).rejects.toThrow("exclude each other");
    expect(await offboard({ adopt_secret_ids: true, rotate: true })).toMatchObject({
      ...ENDED,
      grants: grants("adopted"),
      secrets: [{ state: "rotated" }],
    });
    await Promise.all([logIn(hers), logIn(anns)]);
    expect(await world.read("sys/offboard/cat")).toMatchObject({ grants: grants("live") });
  });

  it("destroys her secret IDs with all that descends from their logins, and no others", async () => {
    const [hers, anns] = [await secretId(), await secretId(world.tokenOf("ann"))];
    const [service, kept] = [await logIn(hers), await logIn(anns)];
    const derived = await secretId(service);
    const orphan = authOf(await as(service, "auth/token/create-orphan")).token;
    await as(orphan, "secret/references/web", { keys: { pw: "secret/db#password" } });
    await world.write(ROLE, { token_type: "batch" });
    const [batch, keptBatch] = [await logIn(derived), await logIn(anns)];
    const destroyed = { state: "destroyed" };
    expect(await offboard({ destroy_secret_ids: true })).toMatchObject({ ...ENDED, grants: [destroyed, destroyed] });
    for (const each of [hers, derived]) await expect(logIn(each)).rejects.toThrow("invalid role or secret ID");
    for (const token of [service, orphan, batch]) await expect(read(token)).rejects.toThrow("permission denied");
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "stopped" }] });
    await Promise.all([read(kept), read(keptBatch)]);
  });

  describe.each(["service", "batch"])("with a %s token from a secret ID of hers that is used up", (token_type) => {
    const LEFT = {
      verdict: { answer: "no" },
      tokens: expect.arrayContaining([expect.objectContaining({ state: "live" })]),
    };
    let tokens: Record<"hers" | "anns", string>;

    beforeEach(async () => {
      await world.write(ROLE, { token_type, secret_id_num_uses: 1 });
      await read(world.tokenOf("eve"));
      const first = await logIn(await secretId());
      tokens = { hers: await logIn(await secretId(first)), anns: await logIn(await secretId(world.tokenOf("ann"))) };
    });

    it("has not ended, and rotates nothing, until all that descends from it has ended", async () => {
      const derived = await secretId(tokens.hers);
      await as(tokens.hers, "secret/references/web", { keys: { pw: "secret/db#password" } });
      const left = { ...LEFT, standing: [{ state: "running" }], grants: [{ state: "live" }] };
      expect(await world.read("sys/offboard/eve")).toMatchObject(left);
      expect(await offboard({ rotate: true })).toMatchObject({ ...left, secrets: [{ state: "due" }] });
      await read(tokens.hers);
      expect(await offboard({ destroy_secret_ids: true, rotate: true })).toMatchObject({
        ...ENDED,
        // The reference has stopped, so its follower keeps the old value.
        secrets: [{ state: "rotated" }, { name: "secret/web", state: "due" }],
      });
      await expect(read(tokens.hers)).rejects.toThrow("permission denied");
      await expect(logIn(derived)).rejects.toThrow("invalid role or secret ID");
      expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "stopped" }] });
      await read(tokens.anns);
    });

    it("keeps the token, for good, if it is adopted", async () => {
      expect(await offboard({ rotate: true })).toMatchObject({ ...LEFT, secrets: [{ state: "due" }] });
      expect(await offboard({ adopt_secret_ids: true })).toMatchObject(ENDED);
      expect(await offboard({ destroy_secret_ids: true })).toMatchObject(ENDED);
      await read(tokens.hers);
      expect(await world.read("sys/offboard/cat")).toMatchObject(LEFT);
    });
  });

  it("leaves a reference running whose secret ID was adopted before", async () => {
    await as(await logIn(await secretId()), "secret/references/web", { keys: { pw: "secret/db#password" } });
    for (const wish of [{ adopt_secret_ids: true }, { destroy_secret_ids: true }])
      expect(await offboard(wish)).toMatchObject(ENDED);
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "running" }] });
  });

  it("ends a wrapping that her login has rewrapped, and keeps the login that made it", async () => {
    const [hers, anns] = [await logIn(await secretId()), await logIn(await secretId(world.tokenOf("ann")))];
    const first = wrapOf(await world.node.call("read", "secret/data/db", { token: anns, wrapTtlSeconds: 600 }));
    const { token } = wrapOf(await as(hers, "sys/wrapping/rewrap", { token: first.token }));
    expect(await offboard({ destroy_secret_ids: true })).toMatchObject(ENDED);
    await expect(world.write("sys/wrapping/unwrap", { token })).rejects.toThrow("not valid");
    await expect(read(hers)).rejects.toThrow("permission denied");
    await read(anns);
  });

  it("keeps the logins of an adopted secret ID although a batch token of it still names her", async () => {
    const hers = await secretId();
    const service = await logIn(hers);
    await world.write(ROLE, { token_type: "batch" });
    const batch = await logIn(hers);
    await offboard({ adopt_secret_ids: true });
    await world.node.call("read", "secret/data/db", { token: batch, wrapTtlSeconds: 600 });
    expect(await offboard({ destroy_secret_ids: true })).toMatchObject(ENDED);
    await Promise.all([read(service), read(batch)]);
  });

  it("in a namespace revokes no login above it", async () => {
    await world.write("sys/namespaces/team", {});
    const [node] = world.nodes;
    const namespace = "team";
    const login = await logIn(await secretId());
    const body = { policies: ["default"] };
    const { token } = authOf(await node.call("update", "auth/token/create-orphan", { token: login, namespace, body }));
    await node.call("update", "auth/token/create-orphan", { token: world.tokenOf("eve"), namespace, body });
    world.time.jumpWall(10_000);
    await node.call("update", `sys/offboard/${world.id("eve")}`, { namespace, body: { destroy_secret_ids: true } });
    await expect(node.call("read", "auth/token/lookup-self", { token, namespace })).rejects.toThrow(
      "permission denied",
    );
    await read(login);
  });

  it("has not ended if the caller may not destroy them", async () => {
    await secretId();
    await world.policy("own", 'path "auth/approle/*" { capabilities = ["deny"] }');
    expect(await offboard({ destroy_secret_ids: true })).toMatchObject({
      verdict: {
        answer: "no",
        reasons: [expect.stringMatching(/secret-id-accessor\/destroy has failed: permission denied/)],
      },
    });
  });

  it("lists a batch token from a secret ID without an owner, also after that is used up", async () => {
    await world.write(ROLE, { token_type: "batch", secret_id_num_uses: 1 });
    const secret = await unowned(secretId);
    const token = await logIn(secret);
    await world.write(ROLE, { bind_secret_id: false, token_bound_cidrs: "192.0.2.0/24" });
    expect(await offboard()).toMatchObject({
      ...ENDED,
      grants: [{ state: "stays", detail: expect.stringContaining("token revoke -mode=path auth/approle/login") }],
    });
    await world.write("sys/leases/revoke-prefix/auth/approle/login", { sync: false });
    await expect(read(token)).rejects.toThrow("permission denied");
    expect(await offboard()).toMatchObject({ clean: true, grants: [] });
  });

  it("reports what was made before cluster version 10 as without an owner, and leaves it working", async () => {
    const [secret, wrapping] = [await unowned(secretId), await storedWithout(["lineage"], () => wrap("eve"))];
    await read(world.tokenOf("eve"));
    await unowned(() => as(world.tokenOf("eve"), WEBHOOK, { webhook_url: "http://127.0.0.1:1/" }));
    expect(await offboard()).toMatchObject({
      ...ENDED,
      review: ["role", "webhook", "wrapping token"].map((kind) => ({
        kind,
      })),
      standing: [{ path: WEBHOOK, state: "running", has_owner: false }],
      grants: [secret.secret_id_accessor, wrapping.accessor].map((name) => ({ name, state: "unowned" })),
    });
    await logIn(secret);
    await world.write("sys/wrapping/unwrap", { token: wrapping.token });
    await world.write(WEBHOOK, { adopt: true });
    expect(await offboard({ adopt_unowned_secret_ids: true })).toMatchObject({ grants: [{ state: "adopted" }] });
  });

  it.each([false, true])(
    "lists a login before and after the end of its unowned secret ID (only its orphan is left: %s)",
    async (ends) => {
      const secret = await unowned(secretId);
      const { token, accessor } = authOf(await as("", "auth/approle/login", { role_id: "ci", ...secret }));
      if (ends) for (const step of ["create-orphan", "revoke-self"]) await as(token, `auth/token/${step}`);
      expect(JSON.stringify(await offboard())).toContain(`unowned-tokens/${accessor}`);
      await world.write(`${ROLE}/secret-id/destroy`, secret);
      expect(await offboard()).toMatchObject({
        grants: [{ name: `unowned-tokens/${accessor}`, state: "stays" }],
      });
      await world.write(`sys/offboard/${accessor}`);
      expect(JSON.stringify(await offboard())).not.toContain("unowned-tokens/");
    },
  );
});

describe("the owner of a secret ID", () => {
  it("counts as the requester if a login with it asks for an approval", async () => {
    const gate = 'control_group = { factor "s" { identity { group_names = ["Security"] approvals = 1 } } }';
    await world.policy("gated", `path "secret/data/*" { capabilities = ["read"] ${gate} }`);
    await world.write(ROLE, { token_policies: "gated" });
    const { accessor } = wrapOf(await read(await logIn(await secretId(world.tokenOf("bob")))));
    const approve = (user: "bob" | "cat") => as(world.tokenOf(user), "sys/control-group/authorize", { accessor });
    await expect(approve("bob")).rejects.toThrow("counts as the requester");
    expect(bodyOf(await approve("cat"))).toMatchObject({ approved: true });
  });
});
