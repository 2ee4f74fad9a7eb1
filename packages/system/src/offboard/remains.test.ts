import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf, wrapOf } from "../testing/test-node.ts";

const ROLE = "auth/approle/role/ci";
const OFFBOARD = `sys/offboard/${ROLE}`;
const ALL = 'capabilities = ["create", "read", "update", "delete", "sudo"]';
const gated = (path: string, only: string): string =>
  `path "${path}" { ${ALL} control_group = { factor "f" { controlled_capabilities = ["${only}"] identity { group_names = ["security"] approvals = 1 } } } }`;

let world: MemoryCluster;

beforeEach(async () => {
  world = await approvalScene();
  await world.policy("more", `path "*" { ${ALL} }`);
  await world.policy("db", 'path "secret/data/db" { capabilities = ["read"] }');
  await world.write("secret/rotation/db", { period: "720h", key: "password" });
  await world.write("sys/auth/approle", { type: "approle" });
  await createRole();
  const [node] = world.nodes;
  const { token } = authOf(await node.call("update", "auth/approle/login", { body: { role_id: "ci" }, token: null }));
  await node.call("read", "secret/data/db", { token });
  world.time.jumpWall(10_000);
});
afterEach(() => world.close());

const createRole = () =>
  world.write(ROLE, { role_id: "ci", bind_secret_id: false, token_bound_cidrs: "127.0.0.1/32", token_policies: "db" });
const offboard = async () => bodyOf(await world.callAs("ann", "update", OFFBOARD, { body: { rotate: true } }));
const version = async () => (await world.read("secret/metadata/db"))["current_version"];
const not = (...reasons: readonly RegExp[]) => ({
  clean: false,
  verdict: { answer: "no", reasons: reasons.map((reason) => expect.stringMatching(reason)) },
});

async function approved(held: Parameters<typeof wrapOf>[0]) {
  const { accessor } = wrapOf(held);
  await sendAccessor(world, "bob", "control-group/authorize", accessor);
  return await sendAccessor(world, "ann", "approvals/run", accessor);
}

describe("an offboarding", () => {
  it("has not ended, and rotates nothing, while a gate keeps it from deleting the role", async () => {
    await world.policy("own", gated("auth/approle/role/*", "delete"));
    expect(await offboard()).toMatchObject({
      ...not(/still accepts logins.* needs 1 approval .*delete -approval-reason=REASON auth/),
      logins: [{ state: "enabled" }],
    });
    expect([await version(), await identityRows(world, "approval")]).toEqual([1, []]);
    await approved(await world.callAs("ann", "delete", ROLE));
    expect(await offboard()).toMatchObject({ clean: true, verdict: { answer: "yes" } });
    expect(await version()).toBe(2);
  });

  it("says why a gate keeps it from rotating a secret, which has no part in its verdict", async () => {
    await world.policy("own", gated("secret/rotate/*", "update"));
    expect(await offboard()).toMatchObject({
      clean: true,
      logins: [{ state: "deleted" }],
      secrets: [
        { state: "due", detail: expect.stringMatching(/^not rotated: .* needs 1 approval .*write -f -approval/) },
      ],
      replace: [{ name: "secret/db" }],
    });
  });

  it("has not ended if the role is created again while it runs", async () => {
    const { dependencies } = world.node;
    const members = await dependencies.auditMembers();
    const core = world.node.openCore({ auditMembers: () => createRole().then(() => members) });
    const report = bodyOf(await world.node.call("update", OFFBOARD, { core }));
    expect(report).toMatchObject({ ...not(/exists again/), logins: [{ state: "enabled" }] });
  });

  it("does all of its steps if it has needed an approval itself", async () => {
    await world.policy("own", gated("sys/offboard/*", "update"));
    const held = await world.callAs("ann", "update", OFFBOARD, { body: { rotate: true } });
    expect(await approved(held)).toMatchObject({ clean: true, secrets: [{ state: "rotated" }] });
  });
});
