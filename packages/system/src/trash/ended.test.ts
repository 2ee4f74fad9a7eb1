/** What has ended with a user, an entity or an auth method does not return with it. */
import { MFA_PROVIDERS } from "@strongroom/core/identity";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { trashScene } from "../testing/scenes/trash.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
  await world.policy("all", { "*": "read update" });
  await world.person("ann", ["all"]);
});
afterEach(() => world.close());

/** No sweep runs in between. */
async function deleteAndRestore(kind: string, { name, entityId }: Record<"name" | "entityId", string>): Promise<void> {
  const others = kind === "user" ? `auth/userpass/users/${name}` : "sys/auth/userpass";
  const path = kind === "entity" ? `identity/entity/id/${entityId}` : others;
  await world.call("delete", path);
  await world.write(`sys/trash/restore/${path}`);
}

describe.each(["user", "entity", "auth method"])("the restore of a person's %s", (kind) => {
  it("leaves her token ended for lookups, renewals and who-can", async () => {
    const { token, accessor, entityId } = await world.logInAs("ann");
    const outcomes = async () => [
      ...(await Promise.all(["lookup", "renew"].map((step) => sent(step, { token })))),
      ...(await Promise.all(["lookup", "renew"].map((step) => sent(`${step}-accessor`, { accessor })))),
      JSON.stringify(await world.write("sys/policies/who-can", { path: "secret/data/db" })).includes(accessor),
    ];
    const sent = async (step: string, body: object) =>
      (await world.code("update", `auth/token/${step}`, { body })) === "ok";
    expect(await outcomes()).toEqual(Array(5).fill(true));
    await deleteAndRestore(kind, { name: "ann", entityId });
    expect(await outcomes()).toEqual(Array(5).fill(false));
  });

  it("does not let a login go on that has waited for its second factor", async () => {
    using _approval = vi.spyOn(MFA_PROVIDERS.duo, "approves").mockResolvedValue(true);
    const { entityId } = await world.logInAs("ann");
    const settings = { api_hostname: "duo.invalid", integration_key: "i", secret_key: "s" };
    const { method_id: id } = await world.write<{ method_id: string }>("identity/mfa/method/duo", settings);
    await world.write("identity/mfa/login-enforcement/all", { mfa_method_ids: id, auth_method_types: "userpass" });
    const validate = ({ mfaRequirement }: Awaited<ReturnType<typeof world.logInAs>>) => {
      const body = { mfa_request_id: mfaRequirement?.requestId, mfa_payload: { [id]: [""] } };
      return world.code("update", "sys/mfa/validate", { token: null, body });
    };
    const pending = await world.logInAs("ann");
    await deleteAndRestore(kind, { name: "ann", entityId });
    expect(await validate(pending)).toContain("log in again");
    expect(await validate(await world.logInAs("ann"))).toMatch(/^ok/);
  });

  it("does not open her invitation again, but a new link works", async () => {
    const invite = () => world.write<Record<"secret" | "entity_id", string>>("identity/invitation/dan");
    const accept = (secret: string) =>
      world.code("update", "identity/invitation/dan/accept", {
        token: null,
        body: { secret, password: "correct horse battery staple" },
      });
    const { secret, entity_id: entityId } = await invite();
    await deleteAndRestore(kind, { name: "dan", entityId });
    expect(await accept(secret)).toContain("this invitation has ended");
    expect(await accept((await invite()).secret)).toMatch(/^ok/);
  });
});

it("the restore of an entity revives no code and no access token of the OIDC provider", async () => {
  const { token, entityId } = await world.logInAs("ann");
  const [at, redirect_uri] = ["identity/oidc/provider/default", "https://app.example/back"];
  await world.write("identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "*" });
  await world.write("identity/oidc/client/app", { key: "k", redirect_uris: redirect_uri, assignments: "allow_all" });
  const { client_id, client_secret } = await world.read("identity/oidc/client/app");
  const asked = { client_id, redirect_uri, scope: "openid", response_type: "code", state: "s" };
  const authorize = async () => (await world.write(`${at}/authorize`, asked, { token }))["code"];
  const exchange = (code: unknown) => {
    const body = { client_id, client_secret, code, redirect_uri, grant_type: "authorization_code" };
    return world.write(`${at}/token`, body, { token: null });
  };
  const [code, { access_token }] = [await authorize(), await exchange(await authorize())];
  const userInfo = () =>
    world.read(`${at}/userinfo`, { token: null, headers: { authorization: [`Bearer ${String(access_token)}`] } });
  expect(await userInfo()).toMatchObject({ sub: entityId });
  await deleteAndRestore("entity", { name: "ann", entityId });
  expect([await exchange(code), await userInfo()]).toMatchObject([
    { error: "invalid_request" },
    { error: "invalid_token" },
  ]);
});
