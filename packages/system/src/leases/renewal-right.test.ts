import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";

const REFUSED = /^permission_denied: .*no policy grants "db\/creds\/app"/;

let world: MemoryCluster;
let lease_id: string;
let agent: string;

beforeEach(async () => {
  world = await openCluster({ role: "follower" });
  await world.fill({
    "sys/auth/userpass": { type: "userpass" },
    "sys/mounts/db": { type: "lease-test" },
    "db/roles/app": { ttl: "1h", max_ttl: "4h" },
  });
  await world.policy("team", { "db/creds/app": "read" });
  await world.person("ann");
  await setMembers([world.id("ann")]);
  agent = await world.token("agent", { "sys/leases/renew": "update" });
  const result = await world.callAs("ann", "read", "db/creds/app");
  lease_id = (result.kind === "data" && result.lease?.leaseId) || "";
});
afterEach(() => world.close());

const setMembers = (member_entity_ids: readonly string[]) =>
  world.write("identity/group/name/team", { policies: "team", member_entity_ids });
const renewal = (token: string) => world.code("update", "sys/leases/renew", { token, body: { lease_id } });

describe("the renewal of a lease", () => {
  it("ends with the membership that gave the right, also for an agent, and returns with it", async () => {
    expect([await renewal(world.tokenOf("ann")), await renewal(agent)]).toEqual(["ok", "ok"]);
    await setMembers([]);
    expect(await renewal(world.tokenOf("ann"))).toMatch(REFUSED);
    expect(await renewal(agent)).toMatch(REFUSED);
    expect(world.outside.live.size).toBe(1);
    await setMembers([world.id("ann")]);
    expect(await renewal(agent)).toBe("ok");
  });

  it("is open to a client that has the right itself", async () => {
    await setMembers([]);
    expect(await renewal(await world.token("admin", { "db/*": "read" }))).toBe("ok");
    expect(await world.code("update", "sys/leases/renew", { body: { lease_id } })).toBe("ok");
  });

  it("takes no other capability for that right", async () => {
    await world.policy("team", { "db/creds/app": "list delete" });
    expect(await renewal(world.tokenOf("ann"))).toMatch(REFUSED);
  });

  it("needs none of the request's conditions again", async () => {
    await world.policy("team", 'path "db/creds/app" { capabilities = ["read"]\n min_wrapping_ttl = "1m" }');
    expect(await renewal(world.tokenOf("ann"))).toBe("ok");
  });

  it("goes on after the mount has moved", async () => {
    await world.write("sys/remount", { from: "db", to: "moved" });
    expect(await renewal(world.tokenOf("ann"))).toBe("ok");
  });
});
