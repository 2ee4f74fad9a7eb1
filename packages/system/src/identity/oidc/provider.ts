/**
 * The OpenID Connect provider: `authorize`, `token`, `userinfo` and the discovery documents. Errors have the format of
 * RFC 6749. An authorization code is a row that lives for five minutes and is deleted by its first use.
 */

import { createHash } from "node:crypto";
import { namespaceOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import {
  ALGORITHMS,
  type Algorithm,
  allows,
  claimsOf,
  digestName,
  ExpiringRows,
  type Identity,
  type OidcClient,
  type Provider,
  type PublicKey,
  publicKeys,
  signToken,
} from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import type { TokenEntry } from "@strongroom/core/token";
import { aheadMs, type DataResponse, type FieldSchemas, type Fields, type LogicalRequest } from "@strongroom/logical";
import { equalBytes, utf8 } from "@strongroom/runtime";
import { type AccessGrant, openAccessToken, sealAccessToken } from "./access-tokens.ts";
import { fullIssuer } from "./oidc-common.ts";
import { ALLOW_ALL, builtIn, OPENID } from "./provider-settings.ts";
import { clientCredentials, isRedirectAllowed, verifiesChallenge } from "./rfc6749.ts";

const MOST_ANCESTORS = 100;

type Services = Pick<CoreServices, "dependencies" | "identities" | "tokens">;

const CODE_LIFE_MS = 300_000;
const CHALLENGE = /^[\w.~-]{43,128}$/;

interface CodeGrant extends Pick<AccessGrant, "provider" | "clientId" | "entityId" | "issuedAt" | "scopes"> {
  readonly redirectUri: string;
  readonly nonce: string;
  /** Seconds since 1970, if the application has limited the age of the login; otherwise 0. */
  readonly authTime: number;
  readonly challenge: string;
  readonly challengeMethod: string;
}

const NAME = { type: "string", description: "The provider's name." } as const;

const AUTHORIZE_FIELDS = {
  name: NAME,
  client_id: { type: "string", description: "The client ID of the application.", default: "" },
  scope: { type: "string", description: "Scopes, separated by blanks; openid is required.", default: "" },
  redirect_uri: { type: "string", description: "Where the application receives the code.", default: "" },
  response_type: { type: "string", description: "The response type, which must be code.", default: "" },
  state: {
    type: "string",
    secret: true,
    size: "medium",
    description: "A value of the application, which is returned unchanged.",
    default: "",
  },
  nonce: { type: "string", description: "A value of the application, which is returned in the ID token.", default: "" },
  max_age: { type: "int", description: "Maximum age of the login in seconds." },
  code_challenge: { type: "string", secret: true, description: "The PKCE challenge (RFC 7636 §4.2).", default: "" },
  code_challenge_method: {
    type: "string",
    description: "The method of the PKCE challenge: S256 or plain.",
    default: "plain",
  },
  request: {
    type: "string",
    secret: true,
    size: "medium",
    description: "This parameter is not supported.",
    default: "",
  },
  request_uri: { type: "string", description: "This parameter is not supported.", default: "" },
} as const satisfies FieldSchemas;

const TOKEN_FIELDS = {
  name: NAME,
  code: { type: "string", secret: true, size: "medium", description: "The authorization code.", default: "" },
  grant_type: { type: "string", description: "The grant type, which must be authorization_code.", default: "" },
  redirect_uri: { type: "string", description: "The redirect URI of the authorization request.", default: "" },
  code_verifier: { type: "string", secret: true, description: "The PKCE verifier (RFC 7636 §4.1).", default: "" },
  client_id: { type: "string", description: "The client ID, unless it is in the Authorization header.", default: "" },
  client_secret: {
    type: "string",
    secret: true,
    description: "The client secret, unless it is in the Authorization header.",
    default: "",
  },
} as const satisfies FieldSchemas;

export function providerPaths(services: Services): readonly SystemPath[] {
  const authorizeHandler = {
    summary: "Issue an authorization code for the entity of this request.",
    handler: (context: SystemContext, fields: Fields<typeof AUTHORIZE_FIELDS>) => authorize(services, context, fields),
  };
  const userinfoHandler = {
    summary: "Show claims about the entity of an access token.",
    handler: (context: SystemContext, fields: Fields<{ name: typeof NAME }>, request: LogicalRequest) =>
      userinfo(services, context, fields.get("name") ?? "", request),
  };
  return [
    defineSystemPath({
      pattern: "oidc/provider/:name/authorize",
      effect: "session",
      access: "policy",
      reply: "plain",
      fields: AUTHORIZE_FIELDS,
      operations: { read: { ...authorizeHandler, writes: true }, update: authorizeHandler },
      synopsis: "Log in to an application.",
      description: "The authorization endpoint of OpenID Connect, for a client that has a token of this server.",
    }),
    defineSystemPath({
      pattern: "oidc/provider/:name/token",
      effect: "session",
      access: "login",
      reply: "plain",
      fields: TOKEN_FIELDS,
      requestHeaders: ["authorization"],
      operations: {
        update: {
          summary: "Exchange an authorization code for tokens.",
          handler: (context, fields, request) => exchange(services, context, fields, request),
        },
      },
      synopsis: "Exchange an authorization code for an ID token and an access token.",
      description: "The token endpoint of OpenID Connect. Applications authenticate with their secret or with PKCE.",
    }),
    defineSystemPath({
      pattern: "oidc/provider/:name/userinfo",
      effect: "none",
      access: "login",
      reply: "plain",
      fields: { name: NAME },
      requestHeaders: ["authorization"],
      operations: { read: userinfoHandler, update: userinfoHandler },
      synopsis: "Claims about the entity of an access token.",
      description: "The UserInfo endpoint of OpenID Connect.",
    }),
    defineSystemPath({
      pattern: "oidc/provider/:name/.well-known/openid-configuration",
      access: "login",
      reply: "plain",
      fields: { name: NAME },
      operations: {
        read: {
          summary: "Show the endpoints and abilities of the provider.",
          handler: async ({ transaction }, fields) => {
            const name = fields.get("name") ?? "";
            const provider = services.identities.oidc.providers.get(transaction, name) ?? builtIn(name);
            if (provider === undefined) return { kind: "not-found" };
            const issuer = await fullIssuer(services, transaction, provider.issuer, `identity/oidc/provider/${name}`);
            return { kind: "data", data: discovery(issuer, provider) };
          },
        },
      },
      synopsis: "The endpoints and abilities of the provider.",
      description: "The response has the format of OpenID Connect Discovery.",
    }),
    defineSystemPath({
      pattern: "oidc/provider/:name/.well-known/keys",
      access: "login",
      reply: "plain",
      fields: { name: NAME },
      operations: {
        read: {
          summary: "Show the public keys for ID tokens.",
          handler: async ({ transaction, nowMs }, fields) => {
            const { oidc } = services.identities;
            const name = fields.get("name") ?? "";
            const provider = oidc.providers.get(transaction, name) ?? builtIn(name);
            if (provider === undefined) return { kind: "not-found" };
            const clients = [...(await oidc.clients.all(transaction)).values()];
            const used = new Set(clients.filter(({ clientId }) => allows(provider, clientId)).map(({ key }) => key));
            const keys = [...used].flatMap((key): readonly PublicKey[] => {
              const signing = oidc.keys.get(transaction, key);
              return signing === undefined ? [] : publicKeys(signing, nowMs);
            });
            return { kind: "data", data: { keys } };
          },
        },
      },
      synopsis: "The public keys for ID tokens.",
      description: "The response has the format of RFC 7517.",
    }),
  ];
}

function discovery(issuer: string, { scopes }: Provider): JsonMembers {
  return {
    issuer,
    jwks_uri: `${issuer}/.well-known/keys`,
    authorization_endpoint: `${issuer.replace("/v1/", "/ui/vault/")}/authorize`,
    token_endpoint: `${issuer}/token`,
    userinfo_endpoint: `${issuer}/userinfo`,
    request_parameter_supported: false,
    request_uri_parameter_supported: false,
    id_token_signing_alg_values_supported: ALGORITHMS,
    response_types_supported: ["code"],
    scopes_supported: [...scopes, OPENID],
    claims_supported: [],
    subject_types_supported: ["public"],
    grant_types_supported: ["authorization_code"],
    token_endpoint_auth_methods_supported: ["none", "client_secret_basic", "client_secret_post"],
    code_challenge_methods_supported: ["S256", "plain"],
  };
}

function authorize(
  { identities, tokens }: Services,
  { transaction, bearer, identity, entropy, nowMs, presentMs }: SystemContext,
  fields: Fields<typeof AUTHORIZE_FIELDS>,
): DataResponse {
  const { oidc, expiring } = identities;
  const state = fields.get("state");
  const fail = (error: string, text: string): DataResponse => {
    return { kind: "data", status: 400, data: { error, error_description: text, state } };
  };
  const [clientId, redirectUri] = [fields.get("client_id"), fields.get("redirect_uri")];
  if (clientId === "") return fail("invalid_client_id", "client_id parameter is required");
  const client = oidc.clientById(transaction, clientId)?.client;
  if (client === undefined) return fail("invalid_client_id", "client with client_id not found");
  if (redirectUri === "") return fail("invalid_request", "redirect_uri parameter is required");
  if (!isRedirectAllowed(redirectUri, client.redirectUris)) {
    return fail("invalid_redirect_uri", "redirect_uri is not allowed for the client");
  }
  if (fields.get("request") !== "") return fail("request_not_supported", "request parameter is not supported");
  if (fields.get("request_uri") !== "") {
    return fail("request_uri_not_supported", "request_uri parameter is not supported");
  }
  const name = fields.get("name") ?? "";
  const provider = oidc.providers.get(transaction, name) ?? builtIn(name);
  if (provider === undefined) return fail("invalid_request", "provider not found");
  if (!allows(provider, clientId)) {
    return fail("unauthorized_client", "client is not authorized to use the provider");
  }
  const wanted = fields.get("scope").split(/\s+/);
  if (!wanted.includes(OPENID)) return fail("invalid_request", 'scope parameter must contain the "openid" value');
  const responseType = fields.get("response_type");
  if (responseType === "") return fail("invalid_request", "response_type parameter is required");
  if (responseType !== "code") return fail("unsupported_response_type", "unsupported response_type value");
  const [challenge, challengeMethod] = [fields.get("code_challenge"), fields.get("code_challenge_method")];
  if (challenge === "" && client.type === "public") {
    return fail("invalid_request", "PKCE is required for public clients");
  }
  if (challenge !== "" && challengeMethod !== "S256" && challengeMethod !== "plain") {
    return fail("invalid_request", "invalid code_challenge_method");
  }
  if (challenge !== "" && !CHALLENGE.test(challenge)) return fail("invalid_request", "invalid code_challenge");
  const { entity } = identity;
  if (entity === undefined) return fail("access_denied", "identity entity must be associated with the request");
  const obstacle = whyUnadmitted(bearer.entry, isAssigned(oidc, transaction, client, identity));
  if (obstacle !== undefined) return fail("access_denied", obstacle);
  const maxAge = fields.get("max_age");
  if (maxAge !== undefined && maxAge < 1) return fail("invalid_request", "max_age must be greater than zero");
  const loginMs = loginTimeMs(tokens.store, transaction, bearer.entry);
  if (maxAge !== undefined && nowMs - loginMs > maxAge * 1000) {
    return fail("max_age_violation", "active re-authentication is required by max_age");
  }
  const code = ExpiringRows.newId(entropy, nowMs + CODE_LIFE_MS);
  const grant: CodeGrant = {
    provider: name,
    clientId,
    entityId: entity.id,
    issuedAt: transaction.appliedIndex,
    redirectUri,
    scopes: [...new Set(wanted)].filter((scope) => provider.scopes.includes(scope)),
    nonce: fields.get("nonce"),
    authTime: maxAge === undefined ? 0 : Math.floor((loginMs - aheadMs({ nowMs, presentMs })) / 1000),
    challenge,
    challengeMethod,
  };
  expiring.put(transaction, code, grant);
  return { kind: "data", data: { code, state } };
}

/** An assignment is a grant to the entity, like a policy. */
function whyUnadmitted({ noIdentityPolicies }: TokenEntry, hasAssignment: boolean): string | undefined {
  if (!hasAssignment) return "identity entity not authorized by client assignment";
  return (
    noIdentityPolicies && "this token has only its named policies: log in, or create it with no_identity_policies=false"
  );
}

/** Undefined if the entity is disabled, or has been deleted since the grant. */
function identityOfGrant(
  identities: Services["identities"],
  tx: SystemContext["transaction"],
  { entityId, issuedAt = 0 }: Pick<AccessGrant, "entityId" | "issuedAt">,
) {
  return identities.predatesRestore(tx, namespaceOf(tx), { entityId, issuedAt })
    ? undefined
    : identities.of(tx, entityId);
}

/** Creating a child is no authentication, so the oldest ancestor with the same entity counts. 0 if it lies too far up. */
function loginTimeMs(store: Services["tokens"]["store"], tx: SystemContext["transaction"], token: TokenEntry): number {
  let oldest = token;
  for (let generation = 0; generation < MOST_ANCESTORS; generation++) {
    const parent = oldest.parentHash && store.lookup(tx, oldest.parentHash, "read");
    if (parent?.entityId !== token.entityId) return oldest.creationTimeMs;
    oldest = parent;
  }
  return 0;
}

async function exchange(
  services: Services,
  { transaction, nowMs, presentMs }: SystemContext,
  fields: Fields<typeof TOKEN_FIELDS>,
  request: LogicalRequest,
): Promise<DataResponse> {
  const { identities, dependencies } = services;
  const { oidc, expiring } = identities;
  const headers = new Map([["Pragma", "no-cache"]]);
  const fail = (error: string, text: string): DataResponse => {
    return { kind: "data", status: 400, data: { error, error_description: text }, headers };
  };
  const unauthorized = (text: string): DataResponse => ({
    ...fail("invalid_client", text),
    status: 401,
    headers: new Map([...headers, ["WWW-Authenticate", "Basic"]]),
  });
  const presented = clientCredentials(request.headers?.get("authorization") ?? [], {
    id: fields.get("client_id"),
    secret: fields.get("client_secret"),
  });
  if (presented.id === "") return fail("invalid_request", "client_id parameter is required");
  const client = oidc.clientById(transaction, presented.id)?.client;
  const secretFits = client !== undefined && equalSecrets(client.clientSecret, presented.secret);
  if (client === undefined || (client.type === "confidential" && !secretFits)) {
    return unauthorized("client failed to authenticate");
  }
  const name = fields.get("name") ?? "";
  const provider = oidc.providers.get(transaction, name) ?? builtIn(name);
  if (provider === undefined) return fail("invalid_request", "provider not found");
  if (!allows(provider, client.clientId)) {
    return fail("invalid_client", "client is not authorized to use the provider");
  }
  if (fields.get("grant_type") !== "authorization_code") {
    return fail("unsupported_grant_type", "unsupported grant_type or parameter is empty value");
  }
  const code = fields.get("code");
  if (code === "") return fail("invalid_request", "code parameter is required");
  const redirectUri = fields.get("redirect_uri");
  if (redirectUri === "") return fail("invalid_request", "redirect_uri parameter is required");
  const grant = expiring.get<CodeGrant>(transaction, code, nowMs);
  if (grant === undefined || grant.clientId !== client.clientId || grant.provider !== name) {
    return fail("invalid_grant", "authorization grant is invalid or expired");
  }
  // Also after a failure, so that a stolen code allows one attempt only.
  expiring.delete(transaction, code);
  if (grant.redirectUri !== redirectUri) {
    return fail("invalid_grant", "the code was issued for another redirect_uri");
  }
  const verifier = fields.get("code_verifier");
  if (grant.challenge !== "" && verifier === "") {
    return fail("invalid_request", "expected code_verifier for token exchange");
  }
  if (grant.challenge === "" && verifier !== "") {
    return fail("invalid_request", "unexpected code_verifier for token exchange");
  }
  if (grant.challenge !== "" && !verifiesChallenge(verifier, grant)) {
    return fail("invalid_grant", "invalid code_verifier for token exchange");
  }
  const identity = identityOfGrant(identities, transaction, grant);
  const key = oidc.keys.get(transaction, client.key);
  if (identity?.entity === undefined || key === undefined) {
    return fail("invalid_request", "identity entity associated with the request not found");
  }
  if (!isAssigned(oidc, transaction, client, identity)) {
    return fail("invalid_request", "identity entity not authorized by client assignment");
  }
  const accessToken = sealAccessToken(dependencies.barrier, {
    provider: name,
    clientId: client.clientId,
    entityId: identity.entity.id,
    scopes: grant.scopes,
    expiresMs: Math.floor(nowMs) + client.accessTokenTtlSeconds * 1000,
    issuedAt: transaction.appliedIndex,
  });
  const issuedAt = Math.floor(presentMs() / 1000);
  const idToken = await signToken(key, {
    ...scopeClaims(services, { transaction, presentMs }, grant.scopes, identity),
    iss: await fullIssuer(services, transaction, provider.issuer, `identity/oidc/provider/${name}`),
    sub: identity.entity.id,
    aud: client.clientId,
    iat: issuedAt,
    exp: issuedAt + client.idTokenTtlSeconds,
    namespace: namespaceOf(transaction).id,
    at_hash: halfHash(accessToken, key.algorithm),
    c_hash: halfHash(code, key.algorithm),
    ...(grant.nonce !== "" && { nonce: grant.nonce }),
    ...(grant.authTime !== 0 && { auth_time: grant.authTime }),
  });
  if (idToken === undefined) return unauthorized("client is not authorized to use the key");
  const data = {
    access_token: accessToken,
    expires_in: client.accessTokenTtlSeconds,
    id_token: idToken,
    token_type: "Bearer",
  };
  return { kind: "data", data, headers };
}

function userinfo(
  services: Services,
  { transaction, nowMs, presentMs }: SystemContext,
  name: string,
  request: LogicalRequest,
): DataResponse {
  const { identities, dependencies } = services;
  const { oidc } = identities;
  const [authorization = ""] = request.headers?.get("authorization") ?? [];
  const token = /^bearer +(\S.*)$/i.exec(authorization)?.[1] ?? "";
  const grant = openAccessToken(dependencies.barrier, token, nowMs);
  const client = grant === undefined ? undefined : oidc.clientById(transaction, grant.clientId)?.client;
  const provider = oidc.providers.get(transaction, name) ?? builtIn(name);
  const identity = grant === undefined ? undefined : identityOfGrant(identities, transaction, grant);
  const valid =
    grant?.provider === name &&
    client !== undefined &&
    provider !== undefined &&
    allows(provider, client.clientId) &&
    identity?.entity !== undefined &&
    (grant.issuedAt ?? 0) >= (client.restoredAt ?? 0) &&
    isAssigned(oidc, transaction, client, identity);
  if (!valid || identity?.entity === undefined || grant === undefined) {
    const text = token === "" ? "access token must be sent as a Bearer token" : "permission denied";
    return {
      kind: "data",
      status: 401,
      data: { error: "invalid_token", error_description: text },
      headers: new Map([["WWW-Authenticate", `Bearer error="invalid_token",error_description="${text}"`]]),
    };
  }
  const claims = scopeClaims(services, { transaction, presentMs }, grant.scopes, identity);
  return { kind: "data", data: { ...(claims as JsonMembers), sub: identity.entity.id } };
}

/** The claims of all scopes that still exist. */
function scopeClaims(
  { identities }: Services,
  { transaction, presentMs }: Pick<SystemContext, "transaction" | "presentMs">,
  scopes: readonly string[],
  identity: Identity,
): Readonly<Record<string, unknown>> {
  const templates = scopes.map((scope) => identities.oidc.scopes.get(transaction, scope)?.template ?? "");
  return Object.assign({}, ...templates.map((template) => claimsOf(template, identity, presentMs())));
}

function isAssigned(
  oidc: CoreServices["identities"]["oidc"],
  tx: SystemContext["transaction"],
  { assignments }: OidcClient,
  { entity, templates }: Identity,
): boolean {
  if (assignments.includes(ALLOW_ALL)) return true;
  const groups = new Set(templates.groups.map(({ id }) => id));
  return assignments.some((name) => {
    const assignment = oidc.assignments.get(tx, name);
    if (assignment === undefined || entity === undefined) return false;
    return assignment.entityIds.includes(entity.id) || assignment.groupIds.some((id) => groups.has(id));
  });
}

/** OpenID Connect Core §3.1.3.6: the left half of the hash. */
function halfHash(text: string, algorithm: Algorithm): string {
  const digest = createHash(digestName(algorithm)).update(text).digest();
  return digest.subarray(0, digest.length / 2).toString("base64url");
}

/** In constant time: hashes have one length. */
function equalSecrets(a: string, b: string): boolean {
  const hash = (text: string): Uint8Array => createHash("sha256").update(utf8(text)).digest();
  return equalBytes(hash(a), hash(b));
}
