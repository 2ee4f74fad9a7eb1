import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { sweepTokens } from "../testing/scenes/tokens.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const NEW = "correct horse";

let world: MemoryCluster;
beforeEach(async () => {
  world = await approvalScene();
  await world.write("sys/auth/userpass/tune", { options: { password_change: "true" } });
  await world.policy("own", 'path "auth/token/create*" { capabilities = ["update"] }');
});
afterEach(() => world.close());

const change = (body = {}, options = {}) =>
  wireCode(
    world.callAs("ann", "update", "identity/password", {
      body: { old_password: "pw", new_password: NEW, ...body },
      ...options,
    }),
  );
const logIn = (password: string, name = "ann") =>
  world.other.call("update", `auth/userpass/login/${name}`, { token: null, body: { password } });
const works = async (token: string) =>
  (await wireCode(world.other.call("read", "auth/token/lookup-self", { token }))) === "ok";
const create = async (token: string, body = {}, path = "create") =>
  authOf(await world.node.call("update", `auth/token/${path}`, { token, body })).token;

describe("the change of one's own password", () => {
  it("needs the old one and no rule, and keeps the user's settings and this login", async () => {
    const other = authOf(await logIn("pw")).token;
    expect(await change({ old_password: "wrong" })).toMatch(/the old password is wrong/);
    expect(await change({ new_password: "short" })).toMatch(/at least 8 characters/);
    expect(await change()).toBe("ok");
    expect(await wireCode(logIn("pw"))).toMatch(/invalid username or password/);
    expect(authOf(await logIn(NEW)).policies).toContain("own");
    expect([await works(other), await works(world.tokenOf("ann"))]).toEqual([false, true]);
    expect(world.nodes.flatMap((node) => node.auditDisk.lines()).join()).not.toContain(NEW);
  });

  it("ends nothing if the password stays the same", async () => {
    await change();
    const other = authOf(await logIn(NEW)).token;
    expect(await change({ old_password: NEW })).toBe("ok");
    expect(await works(other)).toBe(true);
  });

  it.each([false, true])("revokes the leases of the other logins only on request: %s", async (end_other_logins) => {
    await world.fill({ "sys/mounts/leased": { type: "lease-test" }, "leased/roles/app": { ttl: "1h" } });
    await world.policy("own", { "leased/creds/app": "read" });
    await world.call("read", "leased/creds/app", { token: authOf(await logIn("pw")).token });
    expect(await change({ end_other_logins })).toBe("ok");
    await sweepTokens(world);
    expect(world.outside.live.size).toBe(end_other_logins ? 0 : 1);
  });

  it("is refused unless the mount allows it", async () => {
    await world.write("sys/auth/userpass/tune", { options: { password_change: "" } });
    expect(await change()).toMatch(/password_change=true/);
    expect(await wireCode(logIn("pw"))).toBe("ok");
  });

  it("counts wrong tries and failed logins towards one lockout", async () => {
    for (let i = 0; i < 3; i++) await change({ old_password: "wrong" });
    for (let i = 0; i < 2; i++) await wireCode(logIn("wrong"));
    expect(await change()).toMatch(/locked out/);
    expect(await wireCode(logIn("pw"))).toMatch(/permission denied/);
    await world.pass(900);
    expect(await change()).toBe("ok");
  });

  it("concerns only the user of the token's login", async () => {
    const orphan = await create(world.tokenOf("ann"), { policies: ["own"] }, "create-orphan");
    for (const token of [orphan, world.node.rootToken])
      expect(await change({}, { token })).toMatch(/does not come from/);
    expect(await change({}, { token: null })).toMatch(/permission denied/);
    expect(await change({}, { token: await create(world.tokenOf("ann"), { meta: { username: "bob" } }) })).toBe("ok");
    expect([await wireCode(logIn("pw", "bob")), await wireCode(logIn(NEW))]).toEqual(["ok", "ok"]);
  });

  it("succeeds once if two changes race", async () => {
    const outcomes = await Promise.all([change(), change({ new_password: "another one" })]);
    expect(outcomes.toSorted()).toEqual(["invalid_request: the old password is wrong", "ok"]);
  });

  it("ends the other logins on request, with their children and batch tokens, but not its own", async () => {
    const other = authOf(await logIn("pw", "ANN")).token;
    const child = await create(other);
    await world.write("auth/userpass/users/ann", { token_type: "batch" });
    const batch = authOf(await logIn("pw")).token;
    const token = await create(world.tokenOf("ann"));
    expect(bodyOf(await world.callAs("ann", "read", "identity/password"))).toEqual({
      mount: "userpass",
      name: "ann",
      other_logins: 2,
    });
    expect(await change({ old_password: "wrong", end_other_logins: true })).not.toBe("ok");
    expect(await works(other)).toBe(true);
    expect(await change({ end_other_logins: true }, { token })).toBe("ok");
    const all = [other, child, batch, token, world.tokenOf("ann"), world.tokenOf("bob")];
    expect(await Promise.all(all.map(works))).toEqual([false, false, false, true, true, true]);
    expect(await works(authOf(await logIn(NEW)).token)).toBe(true);
  });

  it("works in the namespace of the token", async () => {
    await world.write("sys/namespaces/team", {});
    await world.write("team/sys/auth/userpass", { type: "userpass", options: { password_change: "true" } });
    await world.write("team/auth/userpass/users/ann", { password: "pw" });
    const there = (password: string) =>
      world.node.call("update", "team/auth/userpass/login/ann", { token: null, body: { password } });
    const [{ token }, other] = [authOf(await there("pw")), authOf(await there("pw"))];
    expect(await change({ end_other_logins: true }, { token })).toBe("ok");
    expect([await wireCode(there(NEW)), await wireCode(logIn("pw")), await works(other.token)]).toEqual([
      "ok",
      "ok",
      false,
    ]);
  });
});
