import { sshFactory } from "@strongroom/secrets";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";

const ENDED = { clean: true, verdict: { answer: "yes" } };
const HOUR_MS = 3_600_000;

let world: MemoryCluster;

beforeEach(async () => {
  world = await openCluster({ role: "leader", backends: [sshFactory] });
  await world.fill({
    "sys/mounts/ssh": { type: "ssh" },
    "ssh/config/ca": { key_type: "ed25519" },
    "ssh/roles/admin": { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "root" },
    "sys/auth/approle": { type: "approle" },
    "auth/approle/role/ci": { role_id: "ci", token_policies: "all" },
  });
  await world.policy("all", 'path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }');
  for (const name of ["ann", "cat", "eve"]) await world.person(name, ["all"]);
});
afterEach(() => world.close());

const as = (token: string, path: string, body: object = {}) => world.callAs("eve", "update", path, { token, body });
const sign = async (token: string) =>
  (bodyOf(await as(token, "ssh/issue/admin", { key_type: "ed25519" })) as { serial_number: string }).serial_number;

async function offboard(body: object = {}, operation: "read" | "update" = "update") {
  const report = await world.node.call(operation, "sys/offboard/eve", { body, token: world.tokenOf("cat") });
  return bodyOf(report) as { problems: string[]; grants: { kind: string; name: string }[] };
}

describe("the offboarding of a client with an SSH certificate", () => {
  it("has not ended until the certificate has expired, and names its serial and its end", async () => {
    await sign(world.tokenOf("ann"));
    const serial = await sign(world.tokenOf("eve"));
    const problem = expect.stringMatching(`ssh/roles/admin with the serial ${serial} is valid until \\d{4}-.*Z: wait`);
    expect((await offboard({}, "read")).problems).toEqual([problem]);
    expect(await offboard()).toMatchObject({ clean: false, verdict: { answer: "no" }, problems: [problem] });
    world.time.jumpWall(7 * HOUR_MS);
    expect(await offboard()).toMatchObject({ clean: false });
    world.time.jumpWall(HOUR_MS + 1000);
    expect(await offboard()).toMatchObject(ENDED);
  });

  it("lists those of her orphans too, and has ended once each is dismissed", async () => {
    const orphan = authOf(await as(world.tokenOf("eve"), "auth/token/create-orphan")).token;
    const serials = [await sign(world.tokenOf("eve")), await sign(orphan)];
    const { grants, problems } = await offboard();
    const names = grants.filter(({ kind }) => kind === "SSH certificate").map(({ name }) => name);
    expect(names.toSorted()).toEqual(serials.map((serial) => `ssh/issued/${serial}`).toSorted());
    expect(problems).toEqual([expect.stringContaining("the last of 2")]);
    for (const path of names) await world.write("sys/expiring/dismiss", { path });
    expect(await offboard()).toMatchObject(ENDED);
    await expect(world.write("sys/expiring/dismiss", { path: "ssh/roles/admin" })).rejects.toThrow("no offboarding");
  });

  it.each([
    ["destroy_secret_ids", false],
    ["adopt_secret_ids", true],
  ])("with %s judges one that a login with her secret ID has got", async (field, clean) => {
    const { secret_id } = bodyOf(await as(world.tokenOf("eve"), "auth/approle/role/ci/secret-id")) as {
      secret_id: string;
    };
    await sign(authOf(await as("", "auth/approle/login", { role_id: "ci", secret_id })).token);
    expect(await offboard({ [field]: true })).toMatchObject({ clean });
  });
});
