import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const LOGOUT = "auth/token/logout";
const OWN = 'path "db/*" { capabilities = ["read"] } path "auth/token/create*" { capabilities = ["update"] }';

let world: MemoryCluster;

async function open(): Promise<void> {
  world = await approvalScene();
  await world.policy("own", OWN);
}
afterEach(() => world.close());

const create = (body: object, path = "auth/token/create") => world.callAs("ann", "update", path, { body });
const worksOn = (token: string): Promise<boolean[]> =>
  Promise.all(
    world.nodes.map(async (node) => (await wireCode(node.call("read", "auth/token/lookup-self", { token }))) === "ok"),
  );

/** Ann gets a database user and two children, and logs out. */
async function issueAndLogOut() {
  await world.callAs("ann", "read", "db/creds/app");
  const children = [
    authOf(await create({ ttl: "2h" })).token,
    authOf(await create({ ttl: "1h", type: "batch" })).token,
  ];
  const { accessor } = bodyOf(await world.callAs("ann", "read", "auth/token/lookup-self")) as { accessor: string };
  expect(await worksOn(world.tokenOf("ann"))).toEqual([true, true]);
  await world.callAs("ann", "update", LOGOUT);
  const left = async () => [world.outside.live.size, ...(await Promise.all(children.map(worksOn))).flat()];
  return { accessor, left };
}

describe("a logout", () => {
  it("happens at the time that the client has last set, whatever else the token does", async () => {
    await open();
    await world.callAs("ann", "read", "db/creds/app");
    const [token, child] = [world.tokenOf("ann"), authOf(await create({})).token];
    const { accessor } = await world.read("auth/token/lookup-self", { token });
    for (let round = 0; round < 2; round++) {
      await world.callAs("ann", "update", `${LOGOUT}-after`);
      await world.pass(600);
      expect(await worksOn(token)).toEqual([true, true]);
    }
    await world.callAs("ann", "update", "auth/token/renew-self");
    await world.pass(301);
    expect([await worksOn(token), await worksOn(child), world.outside.live.size]).toEqual([
      [false, false],
      [true, true],
      1,
    ]);
    await expect(world.callAs("ann", "update", `${LOGOUT}-after`)).rejects.toThrow("permission denied");
    expect(await world.write("auth/token/lookup-accessor", { accessor })).toMatchObject({ logged_out: true });
  });

  it("makes every worker refuse the token, and keeps its leases and children", async () => {
    await open();
    const { accessor, left } = await issueAndLogOut();
    await world.pass(60);
    expect(await worksOn(world.tokenOf("ann"))).toEqual([false, false]);
    expect(await left()).toEqual([1, true, true, true, true]);
    expect(await world.write("auth/token/lookup-accessor", { accessor })).toMatchObject({ logged_out: true });
    await world.write("auth/token/renew-accessor", { accessor });
    expect(await worksOn(world.tokenOf("ann"))).toEqual([false, false]);
    const { holders } = await world.write("sys/policies/who-can", { path: "db/creds/app", client: "ann" });
    expect(holders).toContainEqual(expect.objectContaining({ kind: "token" }));
    expect(holders).not.toContainEqual(expect.objectContaining({ id: accessor }));
  });

  it.each<[string, (accessor: string) => Promise<unknown>]>([
    [
      "an offboarding",
      async () => expect(await world.write("sys/offboard/ann", {})).toMatchObject({ logins: [{ state: "disabled" }] }),
    ],
    ["a revocation by the accessor", (accessor) => world.write("auth/token/revoke-accessor", { accessor })],
    ["the token's expiry", async () => world.time.skip(33 * 86_400_000)],
  ])("leaves nothing after %s", async (_end, end) => {
    await open();
    const { accessor, left } = await issueAndLogOut();
    // An offboarding waits for the leader to revoke the leases.
    const ending = end(accessor).then(() => true);
    while (!(await Promise.race([ending, sleep(20, false)]))) await world.pass(0.05);
    for (let pass = 0; pass < 3; pass++) await world.pass(1);
    expect(await left()).toEqual([0, false, false, false, false]);
  });

  it("lists what a revocation would end, and no orphan", async () => {
    await open();
    const listed = async () => bodyOf(await world.callAs("ann", "read", LOGOUT));
    await create({}, "auth/token/create-orphan");
    expect(await listed()).toEqual({ items: [], count: 0, longest_ttl: 0 });
    await world.callAs("ann", "read", "db/creds/app");
    await create({ ttl: "9h", display_name: "job" });
    await create({ ttl: "1h", type: "batch" });
    await world.callAs("ann", "update", "cubbyhole/note", { body: { a: "b" } });
    expect(await listed()).toMatchObject({
      items: [
        { kind: "lease", name: expect.stringMatching(/^db\/creds\/app\//) },
        { kind: "token", name: "token-job" },
        { kind: "batch" },
        { kind: "cubbyhole", name: "note", expire_time: null },
      ],
      count: 4,
      longest_ttl: 9 * 3600,
    });
  });

  it("is refused for a token that may not revoke itself, and for a batch token", async () => {
    await open();
    for (const [body, error] of [
      [{ no_default_policy: true, policies: ["own"] }, "permission denied"],
      [{ type: "batch" }, "cannot be logged out"],
    ] as const) {
      const { token } = authOf(await create(body));
      for (const operation of ["read", "update"] as const)
        await expect(world.node.call(operation, LOGOUT, { token })).rejects.toThrow(error);
    }
    expect(await worksOn(world.tokenOf("ann"))).toEqual([true, true]);
  });
});
