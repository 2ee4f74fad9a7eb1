import { bodyOf, TestNode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { TestMount } from "../testing/test-mount.ts";
import { sshFactory } from "./backend.ts";

const ROLE = {
  key_type: "otp",
  default_user: "web",
  cidr_list: "10.0.0.0/8,fd00::/8",
  exclude_cidr_list: "10.9.0.0/16",
};

let mount: TestMount;
beforeEach(async () => {
  mount = new TestMount(sshFactory.create({ type: "ssh", options: new Map() }));
  await mount.ask("POST roles/r", { ...ROLE, allowed_users: "bob" });
});

describe("one-time passwords", () => {
  it("are redeemed once, and not stored", async () => {
    const issued = (await mount.data("POST creds/r", { ip: "10.1.2.3" })) as Readonly<Record<string, string>>;
    expect(issued).toMatchObject({ ip: "10.1.2.3", key_type: "otp", port: 22, username: "web" });
    const { key: otp = "" } = issued;
    expect([...mount.storage.rows].some(([path, row]) => `${path}${Buffer.from(row).toString()}`.includes(otp))).toBe(
      false,
    );
    expect(await mount.data("POST verify", { otp })).toEqual({ ip: "10.1.2.3", role_name: "r", username: "web" });
    expect((await mount.ask("POST verify", { otp })).error).toBe("OTP not found");
  });

  it.each([
    [{ ip: "10.1.2.3", username: "bob" }, undefined],
    [{ ip: "fd00::1" }, undefined],
    [{ ip: "10.1.2.3", username: "root" }, "allowed_users"],
    [{ ip: "10.9.0.1" }, "IP does not belong to role"],
    [{ ip: "192.168.0.1" }, "IP does not belong to role"],
    [{ ip: "web.example.com" }, "Invalid IP"],
    [{}, "Missing ip"],
  ])("are issued by the role: %j", async (request, error) => {
    const answer = await mount.ask("POST creds/r", request);
    if (error === undefined) expect(answer.status).toBe(200);
    else expect(answer.error).toContain(error);
  });

  it("are for no host without networks, unless the role may serve any address", async () => {
    await mount.ask("POST roles/any", { key_type: "otp", default_user: "web" });
    const ask = async () => (await mount.ask("POST creds/any", { ip: "192.0.2.1" })).status;
    expect(await ask()).toBe(400);
    expect((await mount.ask("POST config/zeroaddress", { roles: "any,none" })).error).toContain(
      '"none" does not exist',
    );
    await mount.ask("POST config/zeroaddress", { roles: "any" });
    expect(await ask()).toBe(200);
    expect(await mount.data("POST lookup", { ip: "192.0.2.1" })).toEqual({ roles: ["any"] });
    expect(await mount.data("POST lookup", { ip: "10.1.1.1" })).toEqual({ roles: ["any", "r"] });
    await mount.ask("DELETE roles/any");
    expect((await mount.ask("GET config/zeroaddress")).status).toBe(404);
  });

  it("are the business of otp roles only", async () => {
    await mount.ask("POST roles/ca", { key_type: "ca", allow_user_certificates: true });
    expect((await mount.ask("POST creds/ca", { ip: "10.1.2.3" })).error).toContain("the role signs keys");
    expect((await mount.ask("POST sign/r", {})).error).toContain("one-time passwords");
    expect(await mount.data("POST verify", { otp: "verify-echo-request" })).toEqual({
      message: "verify-echo-response",
    });
  });
});

describe("the lease of a one-time password", () => {
  it("ends the password when it is revoked", async () => {
    const node = new TestNode([sshFactory]);
    await node.initialize();
    await node.call("update", "sys/mounts/ssh", { body: { type: "ssh" } });
    await node.call("update", "ssh/roles/r", { body: ROLE });
    const issue = async () => {
      const issued = await node.call("update", "ssh/creds/r", { body: { ip: "10.1.2.3" } });
      const { key } = bodyOf(issued) as { readonly key: string };
      return { otp: key, leaseId: issued.kind === "data" ? issued.lease?.leaseId : undefined };
    };
    const verify = (otp: string) => node.call("update", "ssh/verify", { body: { otp }, token: null });
    const [revoked, live] = [await issue(), await issue()];
    await node.call("update", "sys/leases/revoke", { body: { lease_id: revoked.leaseId, sync: true } });
    await expect(verify(revoked.otp)).rejects.toThrow("OTP not found");
    expect(bodyOf(await verify(live.otp))).toMatchObject({ username: "web" });
  });
});
