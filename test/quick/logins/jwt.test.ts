import { generateKeyPairSync, sign } from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { bodyOf, storedWithout } from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Data, type LoginMount, openMount, serve } from "./login-mount.ts";

const [first, second] = [generateKeyPairSync("ed25519"), generateKeyPairSync("ed25519")];
const pem = first.publicKey.export({ type: "spki", format: "pem" });
const MINUTE_MS = 60_000;
let mount: LoginMount;

function signed(claims: object = {}, { privateKey } = first, header: object = {}): string {
  const iat = Math.floor(mount.time.wallMs() / 1000);
  const parts = [
    { alg: "EdDSA", ...header },
    { sub: "ada", aud: "vault", iat, exp: iat + 600, ...claims },
  ];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${text}.${sign(null, Buffer.from(text), privateKey).toString("base64url")}`;
}

const login = (jwt = signed(), path = "login") => mount.login(path, { body: { role: "CI", jwt } });

beforeEach(async () => {
  mount = await openMount("jwt");
  await mount.write("config", { jwt_validation_pubkeys: pem });
  await mount.write("role/ci", { role_type: "jwt", user_claim: "sub", bound_audiences: "vault", policies: "app" });
});

describe("keys in PEM", () => {
  it("all count, also when they are indented, on one line or between comments", async () => {
    const other = String(second.publicKey.export({ type: "spki", format: "pem" }));
    const text = `# old, until May\n${String(pem).replaceAll("\n", "\n  ")}# new\n${other.replaceAll("\n", " ")}`;
    await mount.write("config", { jwt_validation_pubkeys: text });
    for (const pair of [first, second]) expect((await login(signed({}, pair))).policies).toContain("app");
    await expect(mount.write("config", { jwt_validation_pubkeys: [pem, "key.pem"] })).rejects.toThrow(
      "error parsing public key",
    );
    await expect(mount.write("config", { jwt_validation_pubkeys: pem, jwks_ca_pem: other })).rejects.toThrow(
      "jwks_ca_pem: PEM block 1 PUBLIC KEY does not belong here",
    );
  });
});

describe("a role from the trash", () => {
  it("admits no strangers of an issuer that the mount has got since, unless it says so", async () => {
    const { world } = mount;
    const role = { role_type: "jwt", user_claim: "sub", bound_audiences: "vault" };
    await mount.write("role/own", { ...role, bound_subject: "shop" });
    await mount.write("role/open", { ...role, allow_any_subject: true });
    for (const name of ["CI", "own", "open"]) await world.call("delete", `auth/it/role/${name}`);
    await mount.write("config", { jwt_validation_pubkeys: pem, bound_issuer: "https://gitlab.com" });
    const restore = (name: string) => world.code("update", `sys/trash/restore/auth/it/role/${name}`);
    expect(await restore("ci")).toContain("every customer of gitlab.com");
    expect([await restore("own"), await restore("open")]).toEqual(["ok", "ok"]);
    expect(await world.data("list", "auth/it/role/")).toMatchObject({ keys: ["open", "own"] });
  });

  it.each([
    ["https://gitlab.com", "ok"],
    ["https://token.actions.githubusercontent.com", "every customer of token.actions.githubusercontent.com"],
  ])("that 0.7.0 has left open to GitLab meets %s with: %s", async (issuer, answer) => {
    const { world } = mount;
    await mount.write("role/ci", { allow_any_subject: true });
    await mount.write("config", { jwt_validation_pubkeys: pem, bound_issuer: "https://gitlab.com" });
    await storedWithout(["allow_any_subject"], () => mount.write("role/ci", {}));
    await world.call("delete", "auth/it/role/ci");
    await mount.write("config", { jwt_validation_pubkeys: pem, bound_issuer: issuer });
    expect(await world.code("update", "sys/trash/restore/auth/it/role/ci")).toContain(answer);
  });
});

describe("the name of a person", () => {
  const nameOf = async (claims: object) => {
    const { entityId } = await login(signed(claims));
    return (await mount.world.read<Data>(`identity/entity/id/${entityId}`))["name"];
  };

  it("comes from a claim, also for an entity that exists, and serves shares and offboarding", async () => {
    const { world } = mount;
    const ada = { sub: "00u7f3k2", email: "ada@example.com" };
    expect(await nameOf(ada)).toMatch(/^entity_/);
    await mount.write("role/ci", { name_claim: "email" });
    expect([await nameOf(ada), await nameOf({ ...ada, email: "other@example.com" })]).toEqual([ada.email, ada.email]);
    await world.fill({ "sys/mounts/kv": { type: "kv" }, [`sys/shares/kv/shop/viewer:${ada.email}`]: {} });
    expect(await world.read("sys/shares/kv/shop/viewer:00u7f3k2")).toMatchObject({ holder: { name: ada.email } });
    expect(await world.read(`sys/offboard/${ada.email}`)).toMatchObject({ client: { name: ada.email } });
  });

  it.each([
    ["another entity has", "Ada@example.com"],
    ["lacks the claim", undefined],
    ["other characters", "group:admins"],
    ["other characters", "auth/it/role/ci"],
    ["too long", "a".repeat(129)],
  ])("stays generated, with the warning '%s'", async (warning, email) => {
    await mount.write("role/ci", { name_claim: "email" });
    await nameOf({ email: "ada@example.com" });
    const claims = { sub: "eve", email };
    const result = await mount.send("update", "login", { body: { role: "ci", jwt: signed(claims) } });
    expect([result, await nameOf(claims)]).toMatchObject([
      { warnings: [expect.stringContaining(warning)] },
      expect.stringMatching(/^entity_/),
    ]);
  });
});

describe("a provider", () => {
  it("may send null for the members of a key and of a token that it does not set", async () => {
    const key = { ...first.publicKey.export({ format: "jwk" }), d: null, alg: null, use: null, kid: null };
    const url = await serve((_request, response) => response.end(JSON.stringify({ keys: [null, key] })));
    await mount.write("config", { jwks_url: url });
    expect((await login(signed({ nbf: null }))).policies).toContain("app");
  });

  it("is named by its issuer's URL, without the path of the discovery document", async () => {
    const url = await serve((_request, response) => response.writeHead(404).end());
    const written = mount.write("config", { oidc_discovery_url: `${url}/.well-known/openid-configuration` });
    await expect(written).rejects.toThrow("leave out /.well-known/openid-configuration");
  });
});

describe("a JWT login", () => {
  it("maps claims to alias, metadata and policies", async () => {
    await mount.write("role/ci", {
      claim_mappings: { "/job/a~1b": "job", constructor: "inherited" },
      token_policies: "team-{{ .job.team }}",
      token_policies_template_claims: true,
    });
    const auth = await login(signed({ job: { "a/b": 7, team: "red" } }));
    expect(auth).toMatchObject({ displayName: "it-ada", policies: ["default", "team-red"] });
    expect(auth.metadata).toEqual({ job: "7", role: "ci" });
    await expect(login()).rejects.toThrow('claim "job.team" of a policy template not found');
    await expect(login(signed({ sub: "Ada", job: { team: "red" } }))).rejects.toThrow("differs only in case");
  });

  it("joins and leaves external groups, and keeps them at a renewal", async () => {
    const { world } = mount;
    const { accessor } = bodyOf(await world.call("read", "sys/auth/it")) as Data;
    const { id } = bodyOf(
      await world.call("update", "identity/group", { body: { type: "external", policies: "reader" } }),
    ) as Data;
    await world.call("update", "identity/group-alias", {
      body: { name: "ops", mount_accessor: accessor, canonical_id: id },
    });
    await mount.write("role/ci", { groups_claim: "groups" });
    const { token } = await login(signed({ groups: ["ops", "other"] }));
    expect((await mount.renew({ token })).identityPolicies).toEqual(["reader"]);
    expect((await login(signed({ groups: [] }))).identityPolicies).toEqual([]);
    await expect(login()).rejects.toThrow('"groups" claim not found');
    await world.call("delete", "auth/it/role/ci");
    await expect(mount.renew({ token })).rejects.toThrow("permission denied");
  });

  it("is renewed with its own policies, until the role loses one of them", async () => {
    await mount.write("role/ci", { policies: "app,team-{{.team}}", token_policies_template_claims: true });
    const { token } = await login(signed({ team: "red" }));
    await mount.write("role/ci", { policies: "App,team-{{.team}},reader" });
    expect((await mount.renew({ token })).policies).toEqual(["app", "default", "team-red"]);
    await mount.write("role/ci", { policies: "app,reader" });
    await expect(mount.renew({ token })).rejects.toThrow("token_policies no longer have");
  });

  it("needs a bound audience, as a string or in a list (CVE-2024-5798)", async () => {
    await login(signed({ aud: ["other", "vault"] }));
    for (const aud of ["vault2", ["other"], [["vault"]], [], undefined]) {
      await expect(login(signed({ aud }))).rejects.toThrow("invalid audience");
    }
    await mount.write("role/ci", { bound_audiences: [], bound_subject: "ada" });
    await login(signed({ aud: undefined }));
    for (const aud of ["other", ["other"]])
      await expect(login(signed({ aud }))).rejects.toThrow("needs bound_audiences");
  });

  it.each([
    [{}, { exp: 1 }, "expired"],
    [{}, { exp: undefined, iat: 1 }, "expired"],
    [{}, { nbf: 1e11 }, "not yet valid"],
    [{}, { exp: "never" }, "not a number"],
    [{}, { exp: undefined, iat: undefined }, "has no lifetime"],
    [{}, { sub: "" }, 'claim "sub" not found'],
    [{ bound_subject: "bob" }, {}, "invalid subject"],
    [{ bound_claims: { ref: "main" } }, {}, "is missing"],
    [{ bound_claims: { ref: "m*" } }, { ref: "main" }, "does not match"],
    [{ bound_claims: { ok: true } }, { ok: "true" }, "does not match"],
    [{ policies: "{{.sub}}", token_policies_template_claims: true }, { sub: "root" }, "cannot create root tokens"],
    [{ role_type: "oidc", allowed_redirect_uris: "http://localhost" }, {}, "oidc role_type is not allowed"],
  ])("by the role %j refuses the claims %j", async (role, claims, reason) => {
    await mount.write("role/ci", role);
    await expect(login(signed(claims))).rejects.toThrow(reason);
  });

  it("matches globs in lists, and tolerates the role's clock skew", async () => {
    await mount.write("role/ci", { bound_claims_type: "glob", bound_claims: { ref: ["main", "v*"] } });
    const jwt = signed({ ref: ["dev", "v1"] });
    mount.time.advance(10.5 * MINUTE_MS);
    await login(jwt);
    await mount.write("role/ci", { clock_skew_leeway: -1 });
    await expect(login(jwt)).rejects.toThrow("expired");
  });

  it("refuses every changed token, and an unknown critical header", async () => {
    const jwt = signed();
    // The last character has bits without a meaning.
    const changes = fc.asyncProperty(fc.nat(jwt.length - 2), fc.string({ maxLength: 2 }), async (at, text) => {
      const changed = jwt.slice(0, at) + text + jwt.slice(at + 1);
      fc.pre(changed.trim() !== jwt);
      await expect(login(changed)).rejects.toMatchObject({ status: 400 });
    });
    await fc.assert(changes, { seed: 1, numRuns: 100 });
    await expect(login(signed({}, first, { crit: ["x"], x: 1 }))).rejects.toThrow("signature");
  });
});

describe.each(["batch", "service"])("a login for a %s token", (type) => {
  const otherPem = second.publicKey.export({ type: "spki", format: "pem" });

  beforeEach(async () => {
    await mount.write("role/ci", { token_type: type });
    await login();
    await login();
  });

  it("takes one round of consensus once the node has the keys", async () => {
    const { store } = mount.world;
    const [reads, commits] = [vi.spyOn(store, "linearizableSnapshot"), vi.spyOn(store, "commit")];
    await login();
    expect([reads.mock.calls.length, commits.mock.calls.length]).toEqual(type === "batch" ? [1, 0] : [0, 1]);
  });

  it("verifies its signature once although something else was written meanwhile", async () => {
    mount.world.store.lagBehind();
    await mount.world.call("update", "sys/policies/acl/other", { body: { policy: 'path "a" { policy = "read" }' } });
    const verify = vi.spyOn(process.getBuiltinModule("node:crypto"), "verify");
    syncBuiltinESMExports();
    onTestFinished(() => {
      verify.mockRestore();
      syncBuiltinESMExports();
    });
    await login();
    expect(verify).toHaveBeenCalledTimes(1);
  });

  it("takes one round again soon after the role's type of token has changed", async () => {
    const { store } = mount.world;
    await mount.write("role/ci", { token_type: type === "batch" ? "service" : "batch" });
    await login();
    const [reads, commits] = [vi.spyOn(store, "linearizableSnapshot"), vi.spyOn(store, "commit")];
    await login();
    expect([reads.mock.calls.length, commits.mock.calls.length]).toEqual(type === "batch" ? [0, 1] : [1, 0]);
  });

  it.each([
    ["key", "config", { jwt_validation_pubkeys: otherPem }, "signature"],
    ["algorithm", "config", { jwt_validation_pubkeys: pem, jwt_supported_algs: "RS256" }, "signature"],
    ["issuer", "config", { jwt_validation_pubkeys: pem, bound_issuer: "other" }, "invalid issuer"],
    ["role", "role/ci", { bound_subject: "bob" }, "invalid subject"],
  ])("is refused at once after a change of the %s, also on a node that lags", async (_, path, change, reason) => {
    mount.world.store.lagBehind();
    await mount.write(path, change);
    await expect(login()).rejects.toThrow(reason);
  });

  it("accepts a new key at once, also on a node that lags", async () => {
    mount.world.store.lagBehind();
    await mount.write("config", { jwt_validation_pubkeys: otherPem });
    expect((await login(signed({}, second))).tokenType).toBe(type);
  });

  it("accepts the critical extension b64, and no unknown one", async () => {
    expect((await login(signed({}, first, { crit: ["b64"], b64: true }))).tokenType).toBe(type);
    await expect(login(signed({}, first, { crit: ["other"], other: true }))).rejects.toThrow("signature");
  });

  it("refuses a padded signature although the node has the keys", async () => {
    await expect(login(`${signed()}==`)).rejects.toThrow("it is not a signed JWT");
  });

  it("finds its key among many", async () => {
    const others = Array.from({ length: 8 }, () => generateKeyPairSync("ed25519").publicKey);
    const pems = others.map((key) => key.export({ type: "spki", format: "pem" }));
    await mount.write("config", { jwt_validation_pubkeys: [...pems, pem] });
    for (const _ of ["loads the keys", "has them"]) expect((await login()).tokenType).toBe(type);
    await expect(login(signed({}, second))).rejects.toThrow("signature");
  });
});

describe("keys from a provider", () => {
  async function publish() {
    const state = { pairs: [first], status: 200, fetches: 0 };
    const url: string = await serve((request, response) => {
      if (request.url === "/keys") state.fetches++;
      const keys = [
        null,
        { kty: "oct", k: "AA" },
        ...state.pairs.map(({ publicKey }) => publicKey.export({ format: "jwk" })),
      ];
      response.writeHead(state.status).end(JSON.stringify({ keys, issuer: url, jwks_uri: `${url}/keys` }));
    });
    await mount.write("config", { jwks_url: `${url}/keys` });
    return Object.assign(state, { url, fetches: 0 });
  }

  it("are fetched once, and again for a new key, but not for each forged token", async () => {
    const provider = await publish();
    await Promise.all([login(), login(), login()]);
    expect(provider.fetches).toBe(1);
    provider.pairs = [second];
    await login(signed({}, second));
    for (let i = 0; i < 10; i++) await expect(login()).rejects.toThrow("signature");
    expect(provider.fetches).toBe(3);
  });

  it("are not fetched from a former provider by a node that lags", async () => {
    const provider = await publish();
    mount.world.store.lagBehind();
    await mount.write("config", { jwt_validation_pubkeys: pem });
    await login();
    expect(provider.fetches).toBe(0);
  });

  it("end five minutes after they are withdrawn", async () => {
    const provider = await publish();
    await login();
    provider.pairs = [];
    mount.time.advance(5 * MINUTE_MS);
    await expect(login()).rejects.toThrow("signature");
  });

  it("outlast an outage for an hour, and the error then names the provider", async () => {
    const provider = await publish();
    await login();
    provider.status = 503;
    mount.time.advance(59 * MINUTE_MS);
    await login();
    mount.time.advance(MINUTE_MS);
    await expect(login()).rejects.toThrow(`the key set at ${provider.url}: the server answered 503`);
    expect(await mount.read("config")).toMatchObject({ status: "invalid" });
  });

  it("come from any of several sets, and end with their configuration", async () => {
    const [down, up] = [await publish(), await publish()];
    down.status = 500;
    const config = { jwks_pairs: [{ jwks_url: down.url }, { jwks_url: up.url }] };
    await expect(mount.write("config", config)).rejects.toThrow("error checking jwks URL");
    await mount.write("config", { ...config, skip_jwks_validation: true });
    await login();
    await mount.write("config", { jwks_url: up.url, jwt_supported_algs: "RS256" });
    await expect(login()).rejects.toThrow("signature");
  });

  it("are found by discovery, which binds the issuer", async () => {
    const { url } = await publish();
    await expect(mount.write("config", { oidc_discovery_url: `${url}/tenant` })).rejects.toThrow("differs");
    await mount.write("config", { oidc_discovery_url: url });
    await login(signed({ iss: url }));
    await expect(login(signed({ iss: `${url}/tenant` }))).rejects.toThrow("invalid issuer");
  });
});

describe("invalid settings", () => {
  it.each([
    ["config", {}, "one source of signing keys and has 0"],
    ["config", { jwks_url: "keys" }, "http or https"],
    ["config", { jwks_pairs: [1] }, "list of objects"],
    ["config", { jwt_validation_pubkeys: "x" }, "error parsing public key"],
    ["config", { jwt_validation_pubkeys: pem, jwt_supported_algs: "HS256" }, "invalid jwt_supported_algs"],
    ["role/ci", { bound_audiences: [] }, "would admit every JWT"],
    ["role/ci", { claim_mappings: { a: "role" } }, "reserved"],
    ["role/ci", { bound_claims: { id: 2 ** 60 } }, "below 2^53"],
    ["role/ci", { bound_claims_type: "regex" }, "string, glob"],
    ["cel/role/ci", { cel_program: { expression: "1 +" } }, "invalid cel_program"],
  ])("of %s are refused, and the old ones stay (%#)", async (path, body, reason) => {
    await expect(mount.write(path, body)).rejects.toThrow(reason);
    await login();
  });
});

describe("a CEL role", () => {
  const celLogin = (claims: object) => login(signed(claims), "cel/login");

  it("grants what its program returns", async () => {
    const variables = [{ name: "teams", expression: "claims.teams.map(team, 'team-' + team.lowerAscii())" }];
    const expression = `size(teams) == 0 ? 'no team' : pb.Auth{
      policies: teams, alias: logical.Alias{name: claims.sub}, metadata: {'user': claims.sub}, no_default_policy: false,
      lease_options: pb.LeaseOptions{TTL: 90000000000, MaxTTL: 100000000000, renewable: true, issue_time: now}}`;
    await mount.write("cel/role/ci", { cel_program: { variables, expression }, bound_audiences: "vault" });
    const { token, ...auth } = await celLogin({ teams: ["Red"] });
    const { entityId } = await login();
    expect(auth).toMatchObject({
      policies: ["default", "team-red"],
      metadata: { user: "ada" },
      leaseDurationSeconds: 90,
      entityId,
    });
    expect((await mount.renew({ token, body: { increment: 500 } })).leaseDurationSeconds).toBe(100);
    await expect(celLogin({ teams: [] })).rejects.toThrow("blocked authorization: no team");
    await expect(celLogin({ teams: ["red"], aud: "other" })).rejects.toThrow("invalid audience");
    await expect(celLogin({})).rejects.toThrow("error executing cel program");
  });

  it("takes a token for any audience only if it says so, and then keeps that", async () => {
    const role = { cel_program: { expression: "pb.Auth{policies: ['app']}" } };
    await mount.write("cel/role/ci", role);
    await celLogin({ aud: undefined });
    await expect(celLogin({ aud: "vendor" })).rejects.toThrow("needs bound_audiences, or allow_any_audience=true");
    await mount.write("cel/role/ci", { ...role, allow_any_audience: true });
    await mount.write("cel/role/ci", role);
    await celLogin({ aud: "vendor" });
  });

  it("stops the webhooks of its logins when it is deleted", async () => {
    const { world } = mount;
    await world.write("sys/mounts/kv", { type: "kv-v2" });
    await world.write("kv/data/db", { data: { password: "first" } });
    await world.policy("app", 'path "kv/*" { capabilities = ["create", "read", "update", "patch", "sudo"] }');
    await mount.write("cel/role/ci", {
      cel_program: { expression: "pb.Auth{policies: ['app']}" },
      bound_audiences: "vault",
    });
    const { token } = await celLogin({});
    const webhook_url = await serve((_request, response) => response.end());
    await world.write("kv/rotation/db", { period: "1h", key: "password", webhook_url }, { token });
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "running" }] });
    await world.call("delete", "auth/it/cel/role/ci");
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "stopped" }] });
  });

  it.each([
    ["false", "closed"],
    ["true", "must be a pb.Auth"],
    ["pb.Auth{policies: ['root']}", "cannot create root tokens"],
    ["pb.Auth{policies: [1]}", "error executing"],
    ["pb.Auth{entity_id: 'x'}", "error executing"],
    ["pb.Auth{num_uses: -1}", "out of range"],
  ])("grants nothing for %s", async (expression, reason) => {
    await mount.write("cel/role/ci", { cel_program: { expression }, bound_audiences: "vault" });
    await mount.world.call("patch", "auth/it/cel/role/ci", {
      body: { message: "closed" },
      contentType: "application/merge-patch+json",
    });
    await expect(celLogin({})).rejects.toThrow(reason);
  });
});
