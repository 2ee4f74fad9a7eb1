import { beforeAll, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../../testing/memory-cluster.ts";
import { identityScene } from "../../testing/scenes/identities.ts";

const REDIRECT = "https://app.test/cb";
const VERIFIER = "v".repeat(43);
const PKCE = { code_challenge: VERIFIER, code_challenge_method: "plain" };
let world: MemoryCluster;
let token: string;
let entityId: string;
let credentials: Record<string, unknown>;

const write = (path: string, body: Record<string, unknown>) => world.write(`identity/oidc/${path}`, body);

function authorize(fields: object = {}, provider = "open", as = token) {
  const body = {
    client_id: credentials["client_id"],
    redirect_uri: REDIRECT,
    scope: "openid",
    response_type: "code",
    state: "s",
  };
  return world.write(`identity/oidc/provider/${provider}/authorize`, { ...body, ...fields }, { token: as });
}

function exchange(code: unknown, fields: object = {}, provider = "open") {
  const body = { ...credentials, code, redirect_uri: REDIRECT, grant_type: "authorization_code", ...fields };
  return world.write(`identity/oidc/provider/${provider}/token`, body, { token: null });
}

const newCode = async (fields: object = {}) => (await authorize(fields))?.["code"];
const refusal = (error: string, text: string) => ({ error, error_description: expect.stringContaining(text) });

beforeAll(async () => {
  world = await identityScene();
  const policy = 'path "identity/oidc/*" { capabilities = ["update"] }';
  await world.write("sys/policies/acl/default", { policy });
  ({ token, entityId } = await world.logInAs("alice"));
  await write("key/k", { algorithm: "ES256", allowed_client_ids: "*" });
  await write("assignment/staff", { entity_ids: entityId });
  await write("client/app", { key: "k", redirect_uris: REDIRECT, assignments: "staff" });
  for (const name of ["open", "second"]) await write(`provider/${name}`, { allowed_client_ids: "*" });
  await write("provider/closed", { allowed_client_ids: "other" });
  const { client_id, client_secret } = (await world.read("identity/oidc/client/app")) ?? {};
  credentials = { client_id, client_secret };
});

describe("an authorization request", () => {
  it.each([
    [{ client_id: "" }, "invalid_client_id", "is required"],
    [{ client_id: "other" }, "invalid_client_id", "not found"],
    [{ redirect_uri: "" }, "invalid_request", "redirect_uri"],
    [{ redirect_uri: `${REDIRECT}/a` }, "invalid_redirect_uri", "not allowed"],
    [{ request: "a" }, "request_not_supported", "request parameter"],
    [{ request_uri: "a" }, "request_uri_not_supported", "request_uri parameter"],
    [{ scope: "user" }, "invalid_request", "openid"],
    [{ response_type: "" }, "invalid_request", "response_type"],
    [{ response_type: "token" }, "unsupported_response_type", "response_type"],
    [{ ...PKCE, code_challenge_method: "S1" }, "invalid_request", "invalid code_challenge_method"],
    [{ ...PKCE, code_challenge: "short" }, "invalid_request", "invalid code_challenge"],
    [{ max_age: 0 }, "invalid_request", "max_age"],
  ])("with %j gets %s, and its state back", async (fields, error, text) => {
    expect(await authorize(fields)).toEqual({ ...refusal(error, text), state: "s" });
  });

  it("counts max_age from the login, and not from a child that its token has made since", async () => {
    const policy =
      'path "identity/oidc/*" { capabilities = ["update"] } path "auth/token/create" { capabilities = ["update"] }';
    await world.write("sys/policies/acl/default", { policy });
    await world.pass(120);
    const child = (await world.createToken({}, { token })).token;
    expect(await authorize({ max_age: 60 }, "open", child)).toMatchObject(refusal("max_age_violation", "max_age"));
    expect(await authorize({ max_age: 3600 }, "open", child)).toHaveProperty("code");
  });

  it("needs a provider that allows the client, and an entity that is assigned to it", async () => {
    expect(await authorize({}, "missing")).toMatchObject(refusal("invalid_request", "provider not found"));
    expect(await authorize({}, "closed")).toMatchObject(refusal("unauthorized_client", "not authorized"));
    const strangers = [world.node.rootToken, (await world.logInAs("bob")).token];
    expect(await Promise.all(strangers.map((each) => authorize({}, "open", each)))).toMatchObject([
      refusal("access_denied", "must be associated"),
      refusal("access_denied", "client assignment"),
    ]);
  });
});

describe("a code", () => {
  it.each([
    [{ client_id: "" }, "open", "invalid_request", "client_id"],
    [{ client_id: "other" }, "open", "invalid_client", "failed to authenticate"],
    [{ client_secret: "other" }, "open", "invalid_client", "failed to authenticate"],
    [{ grant_type: "password" }, "open", "unsupported_grant_type", "grant_type"],
    [{ code: "" }, "open", "invalid_request", "code parameter"],
    [{ redirect_uri: "" }, "open", "invalid_request", "redirect_uri"],
    [{}, "missing", "invalid_request", "provider not found"],
    [{}, "closed", "invalid_client", "not authorized"],
    [{}, "second", "invalid_grant", "invalid or expired"],
  ])("outlasts a request with %j to the provider %s", async (fields, provider, error, text) => {
    const code = await newCode();
    expect(await exchange(code, fields, provider)).toEqual(refusal(error, text));
    expect(await exchange(code)).toMatchObject({ token_type: "Bearer" });
  });

  it.each([
    [{}, { redirect_uri: `${REDIRECT}/a` }, "invalid_grant", "another redirect_uri"],
    [{}, { code_verifier: VERIFIER }, "invalid_request", "unexpected code_verifier"],
    [PKCE, {}, "invalid_request", "expected code_verifier"],
    [PKCE, { code_verifier: "w".repeat(43) }, "invalid_grant", "invalid code_verifier"],
  ])("is spent by a wrong proof (%#)", async (asked, fields, error, text) => {
    const code = await newCode(asked);
    expect(await exchange(code, fields)).toEqual(refusal(error, text));
    expect(await exchange(code)).toEqual(refusal("invalid_grant", "invalid or expired"));
  });

  it("gives the time of the login only with max_age, and nothing once the assignment has ended", async () => {
    const claimNames = async (asked: object) => {
      const tokens = await exchange(await newCode({ ...PKCE, ...asked }), { code_verifier: VERIFIER });
      return Buffer.from(String(tokens?.["id_token"]).split(".")[1] ?? "", "base64url")
        .toString()
        .match(/"(sub|nonce|auth_time)"/g)
        ?.sort();
    };
    expect(await claimNames({})).toEqual(['"sub"']);
    expect(await claimNames({ max_age: 86_400, nonce: "n" })).toEqual(['"auth_time"', '"nonce"', '"sub"']);
    const code = await newCode();
    await write("assignment/staff", { entity_ids: [] });
    expect(await exchange(code)).toEqual(refusal("invalid_request", "client assignment"));
    await write("assignment/staff", { entity_ids: entityId });
  });
});

describe("a key that gets another algorithm", () => {
  it("still verifies the tokens that it has signed before", async () => {
    const { id_token } = (await exchange(await newCode())) ?? {};
    const { kid } = JSON.parse(Buffer.from(String(id_token).split(".")[0] ?? "", "base64url").toString());
    await write("key/k", { algorithm: "EdDSA" });
    expect(await world.read("identity/oidc/provider/open/.well-known/keys")).toMatchObject({
      keys: [{ kid, alg: "ES256" }, { alg: "EdDSA" }, { alg: "EdDSA" }],
    });
  });
});

describe("the issuer of identity tokens", () => {
  it("is kept by a write without it, and reset by an empty one", async () => {
    for (const body of [{ issuer: "https://id.test" }, {}]) await write("config", body);
    expect(await world.read("identity/oidc/config")).toEqual({ issuer: "https://id.test" });
    await write("config", { issuer: "" });
    expect(await world.read("identity/oidc/config")).toEqual({ issuer: "" });
  });
});
