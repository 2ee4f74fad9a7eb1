import { createHash, createPublicKey, type JsonWebKeyInput, verify } from "node:crypto";
import type { MemoryCluster, TestNode } from "@strongroom/system/testing";
import { identityScene } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";

type Members = Readonly<Record<string, unknown>>;

interface KeySet {
  readonly keys: readonly (Members & { readonly kid: string })[];
}

/** Verifies a token as an application does: with the published keys only. */
function claimsOf(token: string, { keys }: KeySet): Members | undefined {
  const [head = "", body = "", signature = ""] = token.split(".");
  const { kid, alg } = JSON.parse(Buffer.from(head, "base64url").toString()) as { kid: string; alg: string };
  const jwk = keys.find((key) => key.kid === kid);
  if (jwk === undefined) return undefined;
  const key = createPublicKey({ key: jwk as JsonWebKeyInput["key"], format: "jwk" });
  const digest = alg === "EdDSA" ? null : `sha${alg.slice(2)}`;
  const signed = Buffer.from(`${head}.${body}`);
  const valid = verify(digest, signed, { key, dsaEncoding: "ieee-p1363" }, Buffer.from(signature, "base64url"));
  return valid ? (JSON.parse(Buffer.from(body, "base64url").toString()) as Members) : undefined;
}

async function allow(world: MemoryCluster): Promise<void> {
  const policy = 'path "identity/oidc/*" { capabilities = ["read", "update"] }';
  await world.write("sys/policies/acl/default", { policy });
}

describe("identity tokens", () => {
  it.each(["RS256", "ES256", "ES512", "EdDSA"])(
    "signed with %s can be verified with the published keys",
    async (algorithm) => {
      const world = await identityScene();
      await allow(world);
      const { token, entityId } = await world.logInAs("alice");
      await world.write(`identity/entity/id/${entityId}`, { name: 'a"b', metadata: { team: "x" } });
      await world.write("identity/oidc/key/k", { algorithm, allowed_client_ids: "*" });
      const template = '{"who": {{identity.entity.name}}, "in": {"team": {{ identity.entity.metadata.team }} }}';
      await world.write("identity/oidc/role/r", { key: "k", template, ttl: "10m" });
      const issued = await world.read("identity/oidc/token/r", { token });
      const keys = (await world.read("identity/oidc/.well-known/keys", { token: null })) as unknown;
      const claims = claimsOf(String(issued?.["token"]), keys as KeySet);
      expect(claims).toMatchObject({ sub: entityId, aud: issued?.["client_id"], who: 'a"b', in: { team: "x" } });
      const introspect = { token: issued?.["token"] };
      expect(await world.write("identity/oidc/introspect", introspect)).toEqual({ active: true });
      await world.write(`identity/entity/id/${entityId}`, { disabled: true });
      expect(await world.write("identity/oidc/introspect", introspect)).toMatchObject({ active: false });
    },
  );

  it("are valid after a rotation, until the old key's time is over", async () => {
    const world = await identityScene();
    await allow(world);
    const { token } = await world.logInAs("alice");
    await world.write("identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "*" });
    await world.write("identity/oidc/role/r", { key: "k" });
    const before = await world.read("identity/oidc/.well-known/keys");
    const issued = await world.read("identity/oidc/token/r", { token });
    await world.write("identity/oidc/key/k/rotate", {});
    const fresh = await world.read("identity/oidc/token/r", { token });
    const after = await world.read("identity/oidc/.well-known/keys");
    expect(claimsOf(String(issued?.["token"]), after as unknown as KeySet)).toBeDefined();
    // The key that signs now was published before.
    expect(claimsOf(String(fresh?.["token"]), before as unknown as KeySet)).toBeDefined();
    await world.write("identity/oidc/key/k/rotate", { verification_ttl: 0 });
    const last = await world.read("identity/oidc/.well-known/keys");
    expect(claimsOf(String(fresh?.["token"]), last as unknown as KeySet)).toBeUndefined();
  });

  it("keep their key after a change of its settings, until a whole period has passed", async () => {
    const world = await identityScene();
    const publishedAfter = async (seconds: number) => {
      world.time.advance(seconds * 1000);
      for (const node of world.nodes) await node.core.background.run("scheduler");
      return world.read("identity/oidc/.well-known/keys");
    };
    await world.write("identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "*" });
    await world.write("identity/oidc/role/r", { key: "k", ttl: 60 });
    const before = await publishedAfter(0);
    await world.write("identity/oidc/key/k", { rotation_period: 600, verification_ttl: 600 });
    expect(await publishedAfter(590)).toEqual(before);
    // A tool that applies the settings regularly must not put the rotation off.
    await world.write("identity/oidc/key/k", { rotation_period: 600 });
    expect(await publishedAfter(20)).not.toEqual(before);
  });

  it.each(["role", "client"])("of a %s get a warning if they would outlast their changed key", async (kind) => {
    const world = await identityScene();
    await world.fill({ "identity/oidc/key/k": { algorithm: "ES256" }, [`identity/oidc/${kind}/r`]: { key: "k" } });
    const write = (verification_ttl: string) =>
      world.call("update", "identity/oidc/key/k", { body: { verification_ttl } });
    expect(await write("24h")).toEqual({ kind: "empty" });
    expect(await write("1h")).toMatchObject({ warnings: [expect.stringContaining(`${kind} r`)] });
  });

  it("cannot have claims that only the server sets", async () => {
    const world = await identityScene();
    const write = (template: string): Promise<string> =>
      world.other.code("update", "identity/oidc/role/r", {
        token: world.node.rootToken,
        body: { key: "default", template },
      });
    expect(await write('{"sub": "x"}')).toContain('top level key "sub" not allowed');
    expect(await write("{")).toContain("error parsing template JSON");
    expect(await write('{"a": {{identity.other}}}')).toContain("do not support");
  });
});

interface Application {
  readonly client_id: string;
  readonly client_secret: string;
}

async function application(world: MemoryCluster, settings: Members = {}): Promise<Application> {
  await allow(world);
  const template = '{"username": {{identity.entity.name}}}';
  await world.write("identity/oidc/scope/user", { template });
  const redirects = { redirect_uris: "https://app.example/cb", assignments: "allow_all" };
  await world.write("identity/oidc/client/app", { ...redirects, ...settings });
  await world.write("identity/oidc/provider/p", { allowed_client_ids: "*", scopes_supported: "user" });
  return (await world.read("identity/oidc/client/app")) as unknown as Application;
}

const REQUEST = { redirect_uri: "https://app.example/cb", scope: "openid user", response_type: "code", nonce: "n" };

async function codeFor(world: MemoryCluster, token: string, more: Members): Promise<Members> {
  const body = { ...REQUEST, state: "s", ...more };
  return (await world.write("identity/oidc/provider/p/authorize", body, { token })) as Members;
}

async function exchange(
  world: MemoryCluster,
  { client_id, client_secret }: Application,
  more: Members,
): Promise<Members> {
  const body = {
    grant_type: "authorization_code",
    redirect_uri: REQUEST.redirect_uri,
    client_id,
    client_secret,
    ...more,
  };
  return (await world.write("identity/oidc/provider/p/token", body, { token: null })) as Members;
}

describe("the provider", () => {
  it("signs only with a key that allows the application", async () => {
    const world = await identityScene();
    await world.write("identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "other" });
    const app = await application(world, { key: "k" });
    const { token } = await world.logInAs("alice");
    const logIn = async (): ReturnType<TestNode["call"]> => {
      const { code } = await codeFor(world, token, { client_id: app.client_id });
      const body = { grant_type: "authorization_code", redirect_uri: REQUEST.redirect_uri, code };
      const headers = { authorization: [`Basic ${btoa(`${app.client_id}:${app.client_secret}`)}`] };
      return world.node.call("update", "identity/oidc/provider/p/token", { token: null, body, headers });
    };
    expect(await logIn()).toMatchObject({ status: 401, body: { error: "invalid_client" } });
    await world.write("identity/oidc/key/k", { allowed_client_ids: ["other", app.client_id] });
    expect(await logIn()).toMatchObject({ status: 200, body: { token_type: "Bearer" } });
  });

  it("logs a person in to an application, once for each code", async () => {
    const world = await identityScene();
    const app = await application(world);
    const { token, entityId } = await world.logInAs("alice");
    await world.write(`identity/entity/id/${entityId}`, { name: "alice" });
    const { code, state } = await codeFor(world, token, { client_id: app.client_id });
    expect(state).toBe("s");
    const attempts = await Promise.all([1, 2, 3].map(() => exchange(world, app, { code })));
    const [tokens, ...others] = attempts.toSorted((a) => ("id_token" in a ? -1 : 1));
    expect(others.map(({ error }) => error)).toEqual(["invalid_grant", "invalid_grant"]);
    const keys = await world.read("identity/oidc/provider/p/.well-known/keys");
    const claims = claimsOf(String(tokens?.["id_token"]), keys as unknown as KeySet);
    expect(claims).toMatchObject({ sub: entityId, aud: app.client_id, nonce: "n", username: "alice" });
    const access = `Bearer ${String(tokens?.["access_token"])}`;
    const asked = { token: null, headers: { authorization: [access] } };
    const userinfo = (): Promise<unknown> => world.read("identity/oidc/provider/p/userinfo", asked);
    expect(await userinfo()).toEqual({ sub: entityId, username: "alice" });
    await world.write(`identity/entity/id/${entityId}`, { disabled: true });
    expect(await userinfo()).toMatchObject({ error: "invalid_token" });
  });

  it("serves an application from the trash with its secret, and without its access tokens", async () => {
    const world = await identityScene();
    const app = await application(world);
    const { token, entityId } = await world.logInAs("alice");
    const logIn = async () => exchange(world, app, await codeFor(world, token, { client_id: app.client_id }));
    const userinfo = ({ access_token }: Record<string, unknown>) =>
      world.read("identity/oidc/provider/p/userinfo", {
        token: null,
        headers: { authorization: [`Bearer ${String(access_token)}`] },
      });
    const earlier = await logIn();
    await world.data("delete", "identity/oidc/client/app");
    await world.write("sys/trash/restore/identity/oidc/client/app");
    await world.write("identity/oidc/client/app", { id_token_ttl: "1h" });
    expect([await userinfo(earlier), await userinfo(await logIn())]).toMatchObject([
      { error: "invalid_token" },
      { sub: entityId },
    ]);
  });

  it("gives access tokens that no other endpoint accepts", async () => {
    const world = await identityScene();
    const app = await application(world);
    const { token, entityId } = await world.logInAs("alice");
    await world.write(`identity/entity/id/${entityId}`, { policies: "app" });
    const { code } = await codeFor(world, token, { client_id: app.client_id });
    const { access_token: access } = await exchange(world, app, { code });
    expect(await world.other.code("read", "secret/app", { token: String(access) })).toContain("permission_denied");
  });

  it("refuses wrong secrets, other redirects and entities without an assignment", async () => {
    const world = await identityScene();
    const app = await application(world, { assignments: "" });
    const { token, entityId } = await world.logInAs("alice");
    expect(await codeFor(world, token, { client_id: app.client_id })).toMatchObject({ error: "access_denied" });
    const group = await world.write("identity/group", { name: "staff", member_entity_ids: entityId });
    await world.write("identity/oidc/assignment/staff", { group_ids: group?.["id"] });
    await world.write("identity/oidc/client/app", { assignments: "staff" });
    const evil = { client_id: app.client_id, redirect_uri: "https://app.example.evil/cb" };
    expect(await codeFor(world, token, evil)).toMatchObject({ error: "invalid_redirect_uri" });
    const { code } = await codeFor(world, token, { client_id: app.client_id });
    expect(await exchange(world, { ...app, client_secret: "x" }, { code })).toMatchObject({ error: "invalid_client" });
    expect(await exchange(world, app, { code })).toHaveProperty("id_token");
  });

  it("requires the verifier of a public application's challenge", async () => {
    const world = await identityScene();
    const app = await application(world, { client_type: "public" });
    const { token } = await world.logInAs("alice");
    const verifier = "v".repeat(43);
    const challenge = createHash("sha256").update(verifier).digest("base64url");
    const asked = { client_id: app.client_id, code_challenge: challenge, code_challenge_method: "S256" };
    expect(await codeFor(world, token, { client_id: app.client_id })).toMatchObject({ error: "invalid_request" });
    const wrong = await codeFor(world, token, asked);
    const { code } = wrong;
    expect(await exchange(world, app, { code, code_verifier: "w".repeat(43) })).toMatchObject({
      error: "invalid_grant",
    });
    const right = await codeFor(world, token, asked);
    expect(await exchange(world, app, { code: right["code"], code_verifier: verifier })).toHaveProperty("access_token");
  });

  it("forgets codes that were never used", async () => {
    const world = await identityScene();
    const app = await application(world);
    const { token } = await world.logInAs("alice");
    const [node] = world.nodes;
    const rows = (await node.store.rows()).length;
    await codeFor(world, token, { client_id: app.client_id });
    // The code, and the two rows of its job.
    expect((await node.store.rows()).length).toBe(rows + 3);
    world.time.advance(7 * 60_000);
    await node.core.background.run("scheduler");
    expect((await node.store.rows()).length).toBe(rows);
  });
});
