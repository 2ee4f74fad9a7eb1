import { fromUtf8 } from "@strongroom/runtime";
import { authOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { type Data, type LoginMount, openMount } from "./login-mount.ts";
import { browse, hiddenFields, LOOPBACK_CALLBACK, startProvider } from "./oidc-provider.ts";

let mount: LoginMount;

const start = (body: object = {}) =>
  mount.write("oidc/auth_url", { redirect_uri: LOOPBACK_CALLBACK, client_nonce: "mine", ...body });
const poll = ({ state }: Data, nonce = "mine") => mount.login("oidc/poll", { body: { state, client_nonce: nonce } });

/** The parameters with which the browser returns. */
async function authorize(started: Data, change = (url: string) => url): Promise<Data> {
  return Object.fromEntries((await browse(change(started["auth_url"] ?? ""))).url.searchParams);
}

function callback(returned: Data) {
  const query = new Map(Object.entries({ client_nonce: "mine", ...returned }).map(([name, value]) => [name, [value]]));
  return mount.send("read", "oidc/callback", { query });
}

async function page(returned: Data): Promise<string> {
  const result = await callback(returned);
  return result.kind === "raw" ? fromUtf8(result.body) : "";
}

beforeEach(async () => {
  mount = await openMount("oidc");
  await mount.write("config", { ...(await startProvider()), default_role: "staff" });
  await mount.write("role/staff", {
    user_claim: "sub",
    allowed_redirect_uris: LOOPBACK_CALLBACK,
    oidc_scopes: "groups",
    bound_claims: { groups: "admins" },
    policies: "app",
  });
});

describe("an OIDC login", () => {
  it("starts on one node without a write, and ends on another", async () => {
    const { commits } = mount.world.store;
    const started = await start();
    expect(mount.world.store.commits).toBe(commits);
    expect(authOf(await callback(await authorize(started)))).toMatchObject({
      displayName: "it-ada",
      policies: ["app", "default"],
    });
    expect(await mount.read("config")).not.toHaveProperty("oidc_client_secret");
  });

  it("yields one token for a state, whose row is deleted when it expires", async () => {
    const started = await start();
    const codes = [await authorize(started), await authorize(started)];
    const results = await Promise.allSettled(codes.map(callback));
    expect(results.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
    const rowsAfter = async (minutes: number) => {
      mount.time.advance(minutes * 60_000);
      await mount.runJobs();
      await expect(callback(codes[0] ?? {})).rejects.toThrow("Expired or missing OAuth state");
      return (await mount.world.store.rows()).length;
    };
    expect(await rowsAfter(9)).toBeGreaterThan(await rowsAfter(2));
  });

  it("refuses a forged state, another client, and the code of another login", async () => {
    const [returned, other] = [await authorize(await start()), await authorize(await start())];
    for (const state of ["", "x", `AAAA${returned["state"]}`])
      await expect(callback({ ...returned, state })).rejects.toThrow("OAuth state");
    await expect(callback({ ...returned, client_nonce: "" })).rejects.toThrow("invalid client_nonce");
    await expect(callback({ ...returned, code: other["code"] ?? "" })).rejects.toThrow("invalid_grant");
    await expect(poll(returned)).rejects.toThrow("ends at oidc/callback");
    authOf(await callback(returned));
  });

  it("checks the nonce, the age of the provider's session and the bound claims", async () => {
    await mount.write("role/staff", { max_age: 600 });
    const changed = async (from: string, to: string) =>
      callback(await authorize(await start(), (url) => url.replace(from, to)));
    await expect(changed("&nonce=", "&nonce=x")).rejects.toThrow("invalid nonce");
    await expect(changed("&max_age=600", "")).rejects.toThrow("max_age");
    await expect(changed("+groups", "")).rejects.toThrow('claim "groups" is missing');
  });

  it("starts only for an allowed redirect URI, with any port on loopback", async () => {
    for (const uri of [
      `${LOOPBACK_CALLBACK}/x`,
      `${LOOPBACK_CALLBACK}?a`,
      "http://localhost:1@other.example/oidc/callback",
    ]) {
      expect(await start({ redirect_uri: uri })).toEqual({ auth_url: "" });
    }
    const returned = await authorize(await start({ redirect_uri: "http://localhost:9/oidc/callback?namespace=red" }));
    expect(returned["state"]).toMatch(/,ns=red$/);
    authOf(await callback(returned));
  });

  it("in the mode direct waits for the user's confirmation (CVE-2026-33757)", async () => {
    await mount.write("role/staff", { callback_mode: "direct" });
    const started = await start();
    const html = await page({ ...(await authorize(started)), confirmed: "true" });
    expect(html).toContain("A client at <b>127.0.0.1</b>");
    await expect(poll(started)).rejects.toThrow("authorization_pending");
    await mount.send("update", "oidc/callback", { body: Object.fromEntries(hiddenFields(html)) });
    await expect(poll(started, "other")).rejects.toThrow("invalid client_nonce");
    expect((await poll(started)).displayName).toBe("it-ada");
    await expect(poll(started)).rejects.toThrow("OAuth state");
  });

  it("in the mode direct tells only the waiting client of a refusal, and can still succeed after it", async () => {
    await mount.write("role/staff", { callback_mode: "direct", oidc_disable_confirmation: true });
    const [denied, miscoded, other] = [await start(), await start(), await start()];
    const refusal = { state: denied["state"] ?? "", error: "access_denied", error_description: "not assigned" };
    await expect(callback(refusal)).rejects.toThrow("access_denied: not assigned");
    await expect(poll(denied)).rejects.toThrow("access_denied: not assigned");
    await expect(poll(denied, "other")).rejects.toThrow("invalid client_nonce");
    await expect(poll(other)).rejects.toThrow(/^authorization_pending$/);
    const returned = await authorize(miscoded);
    await expect(callback({ ...returned, code: "wrong" })).rejects.toThrow("invalid_grant");
    await expect(poll(miscoded)).rejects.toThrow("invalid_grant");
    await callback(returned);
    expect((await poll(miscoded)).displayName).toBe("it-ada");
  });

  it("reflects no markup from the browser (CVE-2026-33758)", async () => {
    await mount.write("role/staff", { callback_mode: "direct" });
    const { state = "" } = await start();
    const markup = '"><script>';
    await expect(callback({ state, error: markup, error_description: markup })).rejects.toThrow(
      /^[\w :]+unknown_error$/,
    );
    await expect(callback({ state, error: "access_denied", error_description: `${markup}${state}` })).rejects.toThrow(
      /^[\w :]+access_denied: script …$/,
    );
    const html = await page({ state: `${state},${markup}`, code: markup });
    expect(html).toContain("<form");
    expect(html).not.toContain("<script");
  });

  it("in the mode device polls the provider", async () => {
    await mount.write("role/staff", { callback_mode: "device" });
    const started = await start();
    await expect(poll(started)).rejects.toThrow(/^authorization_pending$/);
    await authorize(started);
    expect((await poll(started)).displayName).toBe("it-ada");
    await expect(poll(started)).rejects.toThrow("OAuth state");
  });
});
