import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { bodyOf } from "../testing/test-node.ts";

let cluster: MemoryCluster;
beforeEach(async () => {
  cluster = await approvalScene();
  await cluster.policy("more", { "*": "create read update delete sudo" });
});
afterEach(() => cluster.close());

const asEve = (path: string, body: object) => cluster.callAs("eve", "update", path, { body });

async function offboard(body: object = {}) {
  cluster.time.jumpWall(10_000);
  const report = await cluster.write<{ grants: Record<string, string>[] }>("sys/offboard/eve", body);
  return { ...report, grants: report.grants.map(({ kind, name, state }) => `${kind} ${name} ${state}`).sort() };
}

describe("what a leaver has set up for others", () => {
  it("is listed while it exists, and changes neither the verdict nor the rotation", async () => {
    await cluster.write("secret/rotation/db", { period: "720h", key: "password" });
    await cluster.callAs("eve", "read", "secret/data/db");
    await asEve("auth/userpass/users/ann/password", { password: "known to eve" });
    await asEve("auth/userpass/users/spare", { password: "known to eve" });
    await asEve("identity/group", { name: "friends" });
    await asEve("secret/data/note", { data: { a: "b" } });
    await expect(asEve("auth/userpass/users/bob", { token_ttl: "soon" })).rejects.toThrow();
    expect(await offboard()).toMatchObject({
      clean: true,
      grants: [
        "access identity/group stays",
        "login auth/userpass/users/ann stays",
        "login auth/userpass/users/spare stays",
      ],
    });
    await cluster.call("delete", "auth/userpass/users/spare");
    expect(await offboard({ rotate: true })).toMatchObject({
      clean: true,
      grants: ["access identity/group stays", "login auth/userpass/users/ann stays"],
      secrets: [{ state: "rotated" }, { name: "secret/note", state: "due" }],
    });
  });

  it("includes the user of an accepted invitation, whose link the leaver has seen", async () => {
    const { secret } = bodyOf(await asEve("identity/invitation/Zoe", {})) as { secret: string };
    await cluster.node.call("update", "identity/invitation/zoe/accept", {
      token: null,
      body: { secret, password: "known to eve" },
    });
    await asEve("identity/invitation/max", {});
    await cluster.call("delete", "identity/invitation/max");
    expect(await offboard()).toMatchObject({
      clean: true,
      grants: ["login auth/userpass/users/zoe stays"],
    });
  });

  it("does not include the leaver's own password", async () => {
    await asEve("auth/userpass/users/eve/password", { password: "known to eve" });
    expect(await offboard()).toMatchObject({ clean: true, grants: [] });
    await expect(cluster.write("auth/userpass/login/eve", { password: "known to eve" })).rejects.toThrow();
  });

  it("includes the leaver's own user once its alias is gone, until that user is deleted", async () => {
    await cluster.write("auth/userpass/users/eve/password", { password: "known to eve" });
    await cluster.node.call("update", "auth/userpass/login/Eve", { token: null, body: { password: "known to eve" } });
    const { aliases } = await cluster.read<{ aliases: { id: string }[] }>(`identity/entity/id/${cluster.id("eve")}`);
    await cluster.call("delete", `identity/entity-alias/id/${aliases[0]?.id}`);
    expect(await offboard()).toMatchObject({ grants: ["login auth/userpass/users/eve stays"] });
    await cluster.call("delete", "auth/userpass/users/eve");
    expect(await offboard()).toMatchObject({ clean: true, grants: [] });
  });

  it("is found in a namespace, and after its mount has moved", async () => {
    await cluster.fill({ "sys/namespaces/team": {}, "team/sys/auth/old": { type: "userpass" } });
    await asEve("team/auth/old/users/spare", { password: "known to eve" });
    await cluster.write("team/sys/remount", { from: "auth/old", to: "auth/new" });
    expect(await offboard()).toMatchObject({ grants: ["login team/auth/new/users/spare stays"] });
  });
});
