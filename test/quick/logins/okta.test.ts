import { OktaServer } from "@strongroom/cloud/testing";
import { bodyOf } from "@strongroom/system/testing";
import { describe, expect, it, vi } from "vitest";
import { listening, openMount } from "./login-mount.ts";

async function open() {
  const [okta, mount] = [await listening(new OktaServer()), await openMount("okta")];
  await mount.write("config", okta.fields());
  await mount.write("groups/platform team", { policies: "platform" });
  const logIn = (more: object = {}, name = "ada") =>
    mount.login(`login/${name}`, { body: { password: "test-password", ...more } });
  return { ...mount, okta, user: okta.user, logIn };
}

describe("an okta login", () => {
  it("has the policies of the user and of all pages of its groups, and one entity for both names", async () => {
    const { logIn, write, read } = await open();
    await write("users/ada", { policies: "own", groups: "local" });
    await write("groups/local", { policies: "local" });
    const short = await logIn();
    expect(short.policies).toEqual(["default", "local", "own", "platform"]);
    expect((await logIn({}, "ADA@shop.test")).entityId).toBe(short.entityId);
    expect(await read("users/ada")).toEqual({ groups: ["local"], policies: ["own"] });
    expect(JSON.stringify(await read("config"))).not.toContain("test-api-token");
  });

  it("names an api_token that cannot be sent", async () => {
    const { logIn, write } = await open();
    await write("config", { api_token: "a b" });
    await expect(logIn()).rejects.toThrow("api_token has a blank");
  });

  it("refuses a wrong password and every unfinished state, and locks the name out", async () => {
    const { logIn, user } = await open();
    await expect(logIn({ password: "wrong" })).rejects.toThrow("refused the login");
    const refusals = [
      ["LOCKED_OUT", "refused the login"],
      ["PASSWORD_EXPIRED", "expired"],
      ["MFA_ENROLL", "enroll"],
    ] as const;
    for (const [status, reason] of refusals) {
      user.status = status;
      await expect(logIn()).rejects.toThrow(reason);
    }
    await expect(logIn()).rejects.toThrow("enroll");
    user.status = "SUCCESS";
    await expect(logIn()).rejects.toThrow("permission denied");
  });

  it("needs the second factor, unless it is bypassed", async () => {
    const { logIn, user, okta, write } = await open();
    Object.assign(user, { status: "MFA_REQUIRED", push: "REJECTED" });
    await expect(logIn()).rejects.toThrow("rejected");
    await expect(logIn({ totp: "000000" })).rejects.toThrow("refused the login");
    await expect(logIn({ totp: okta.code, provider: "OKTA" })).rejects.toThrow("no such second factor");
    await logIn({ totp: okta.code });
    await write("config", { bypass_okta_mfa: true });
    await logIn();
  });

  it("tries each active phone of a user", async () => {
    const { logIn, user, okta } = await open();
    Object.assign(user, { status: "MFA_REQUIRED", push: "SUCCESS", afterFactor: "PASSWORD_WARN" });
    okta.idleFactors.push({ id: "lost", factorType: "push", status: "INACTIVE" }, { id: "tablet", factorType: "push" });
    await logIn();
    expect(okta.requests.filter(({ url }) => url.pathname.includes("/lost/"))).toEqual([]);
    for (const push of ["TIMEOUT", "CANCELLED", "ERROR"] as const) {
      user.push = push;
      await expect(logIn()).rejects.toThrow("not confirmed");
    }
  });

  it("sends a code to one authenticator, which the user must choose among several", async () => {
    const { logIn, user, okta } = await open();
    user.status = "MFA_REQUIRED";
    const factorType = "token:software:totp";
    okta.idleFactors.push({ id: "watch", factorType, provider: "OKTA" });
    await expect(logIn({ totp: okta.code })).rejects.toThrow("set provider to OKTA or GOOGLE");
    await expect(logIn({ totp: "000000", provider: "google" })).rejects.toThrow("refused the login");
    await logIn({ totp: okta.code, provider: "google" });
    okta.idleFactors.push({ id: "spare", factorType, provider: "GOOGLE" });
    await expect(logIn({ totp: okta.code })).rejects.toThrow("OKTA or spare or totp1");
    await logIn({ totp: okta.code, provider: "totp1" });
    expect(user.wrongCodes).toBe(1);
  });

  it("refuses an expired password that Okta reports only after the second factor", async () => {
    const { logIn, user, okta, write, renew } = await open();
    Object.assign(user, { status: "MFA_REQUIRED", push: "SUCCESS" });
    const { token } = await logIn();
    user.afterFactor = "PASSWORD_EXPIRED";
    await expect(logIn({ totp: okta.code })).rejects.toThrow("expired");
    await expect(renew({ token })).rejects.toThrow("no longer accepted");
    await write("config", { bypass_okta_mfa: true });
    await expect(logIn()).rejects.toThrow("expired");
  });

  it("polls on after a server error, and counts no other error as a wrong password", async () => {
    const { logIn, user, okta } = await open();
    okta.fault = () => ({ status: 403, json: { errorCode: "E0000006" } });
    for (let attempt = 0; attempt < 6; attempt++) await expect(logIn()).rejects.toThrow("answered 403 (E0000006)");
    Object.assign(user, { status: "MFA_REQUIRED", push: "SUCCESS" });
    const faults = [{ status: 503, json: {} }];
    okta.fault = ({ url }) => (url.pathname.endsWith("/verify") ? faults.pop() : undefined);
    await logIn();
    expect(faults).toEqual([]);
  });

  it("shows the number of a push while it waits", async () => {
    const { logIn, user, okta, send } = await open();
    user.status = "MFA_REQUIRED";
    const login = logIn({ nonce: "n1" });
    const shown = () => send("read", "verify/n1", {});
    await vi.waitFor(async () => expect(bodyOf(await shown())).toEqual({ correct_answer: okta.number }), 20_000);
    user.push = "SUCCESS";
    expect((await login).policies).toContain("platform");
    expect((await shown()).kind).toBe("not-found");
  });

  it("is renewed without a second factor, while the password and the groups hold", async () => {
    const { logIn, user, okta, renew } = await open();
    Object.assign(user, { status: "MFA_REQUIRED", push: "REJECTED" });
    const { token } = await logIn({ totp: okta.code });
    await renew({ token });
    user.groups = [];
    await expect(renew({ token })).rejects.toThrow("policies have changed");
    user.password = "new";
    await expect(renew({ token })).rejects.toThrow("no longer accepted");
  });
});

describe("production", () => {
  it("chooses another address, which gives way to base_url", async () => {
    const { write, read } = await openMount("okta");
    await write("config", { org_name: "shop", api_token: "t", production: true });
    await expect(write("config", { production: false })).rejects.toThrow("api_token");
    await write("config", { production: false, api_token: "t" });
    expect(await read("config")).toMatchObject({ production: false });
    await write("config", { base_url: "oktapreview.com" });
    expect(await read("config")).not.toHaveProperty("production");
  });
});
