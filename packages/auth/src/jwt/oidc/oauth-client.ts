/** The mount as the provider's client: redeems a code, and verifies the ID token (OpenID Connect Core §3.1.3). */

import { LogicalError, type PrepareContext, type RequestContext, refused } from "@strongroom/logical";
import type { Claims } from "../../common/signed-jwt.ts";
import { CONFIG, type JwtConfig } from "../config-row.ts";
import type { ProviderCache } from "../provider.ts";
import { callProvider, fetchDocument } from "../provider-http.ts";
import { audiencesOf, checkValidity, clockSkewSeconds, invalidToken, timeClaim } from "../registered-claims.ts";
import { type JwtRole, requireRole } from "../role-row.ts";
import { referencedGroups } from "./entra-groups.ts";
import type { LoginState } from "./login-state.ts";
import { checkUnconfirmed } from "./outcome-row.ts";

type Form = Readonly<Record<string, string>>;

interface Redeemed {
  readonly config: JwtConfig;
  readonly claims: Claims;
}

const SECRET_FIELDS = ["code", "code_verifier", "device_code"];
const MAX_DESCRIPTION_LENGTH = 300;

/** Exchanges `grant` for the claims of the ID token and of the userinfo endpoint. Throws `LogicalError`. */
export async function redeem(
  providers: ProviderCache,
  context: PrepareContext,
  state: LoginState,
  grant: Form,
): Promise<Redeemed> {
  const { storage, nowMs, mount } = context;
  checkUnconfirmed(storage, state);
  const config = CONFIG.require(storage);
  const role = requireRole(storage, state.role, "oidc");
  const provider = providers.of(config, mount);
  const { tokenUrl, userinfoUrl } = await provider.discovery.get(nowMs);
  const { id_token: idToken, access_token: accessToken } = await postAsClient(context, config, tokenUrl, grant);
  if (typeof idToken !== "string") throw refused("the provider's response has no id_token");
  const verified = await provider.verify(idToken, nowMs);
  checkIdToken(verified, config.oidc_client_id, role, nowMs);
  if (state.mode !== "device" && verified["nonce"] !== state.nonce) throw invalidToken("invalid nonce claim");
  if (typeof accessToken !== "string") return { config, claims: verified };
  const claims = { ...verified, ...(await referencedGroups(verified, { config, role, accessToken })) };
  if (userinfoUrl === "") return { config, claims };
  // Some providers refuse their own token there. A role that needs one of these claims then refuses the login.
  const request = { url: userinfoUrl, headers: { authorization: `Bearer ${accessToken}` } };
  const userinfo = await fetchDocument(config, "user information", request).catch(() => undefined);
  return { config, claims: userinfo?.["sub"] === claims["sub"] ? { ...claims, ...userinfo } : claims };
}

/** The result of `redeem` as the operation's `prepare`. Undefined if that must run first. */
export function redeemedClaims({ storage, prepared }: RequestContext): Claims | undefined {
  if (prepared === undefined) return undefined;
  const { config, claims } = prepared as Redeemed;
  return CONFIG.differsFrom(storage, config) ? undefined : claims;
}

/** Sends the client's credentials in the header, and else in the form (RFC 6749 §2.3.1). Throws `LogicalError`. */
export async function postAsClient(
  { logger, mount }: PrepareContext,
  config: JwtConfig,
  url: string,
  fields: Form,
): Promise<Claims> {
  if (url === "") throw refused("the provider's discovery document has no endpoint for the role's callback_mode");
  const { oidc_client_id: id, oidc_client_secret: secret } = config;
  const authorization = `Basic ${btoa(`${formEncoded(id)}:${formEncoded(secret)}`)}`;
  let { status, json } = await callProvider(config, { url, form: fields, headers: { authorization } });
  if (status === 401 || json?.["error"] === "invalid_client" || json?.["error"] === "invalid_request") {
    ({ status, json } = await callProvider(config, { url, form: { ...fields, client_id: id, client_secret: secret } }));
  }
  // An error of a gateway, such as 503 with an object, is no verdict of the provider.
  if (json?.["error"] !== undefined && (status < 429 || typeof json["error"] === "string")) {
    const refusal = providerRefusal(json["error"]);
    const description = json["error_description"];
    if (typeof description === "string" && !isWaiting(json["error"])) {
      const sent = [
        secret,
        formEncoded(secret),
        authorization.slice("Basic ".length),
        ...SECRET_FIELDS.map((name) => fields[name]),
      ];
      logger?.warn(refusal.message, { mount: mount.path, description: loggable(description, sent) });
    }
    throw refusal;
  }
  if (status === 200 && json !== undefined) return json;
  throw new LogicalError("external_error", `${new URL(url).origin}: status ${status} without an OAuth response`);
}

/** Repeats only an error code, never the provider's or the browser's own text. */
export function providerRefusal(error: unknown): LogicalError {
  const code = typeof error === "string" && /^[a-z_]{1,40}$/.test(error) ? error : "unknown_error";
  return refused(isWaiting(code) ? code : `the provider refused the login: ${code}`);
}

/** Polling clients expect these two as the whole message (RFC 8628 §3.5). */
function isWaiting(code: unknown): boolean {
  return code === "authorization_pending" || code === "slow_down";
}

/** Shortens a provider's text to one line, without the secrets of the request that it may repeat. */
function loggable(text: string, secrets: readonly (string | undefined)[]): string {
  const redacted = secrets.reduce<string>(
    (rest, secret) => (secret ? rest.replaceAll(secret, "[redacted]") : rest),
    text,
  );
  return redacted.slice(0, MAX_DESCRIPTION_LENGTH).replace(/[\s\p{Cc}]+/gu, " ");
}

function checkIdToken(claims: Claims, clientId: string, role: JwtRole, nowMs: number): void {
  checkValidity(claims, role, nowMs);
  if (typeof claims["sub"] !== "string") throw invalidToken("the ID token has no sub claim");
  if (!audiencesOf(claims).includes(clientId) || (claims["azp"] ?? clientId) !== clientId) {
    throw invalidToken("the ID token was issued to another client");
  }
  if (
    role.max_age > 0 &&
    nowMs / 1000 - (timeClaim(claims, "auth_time") ?? 0) > role.max_age + clockSkewSeconds(role)
  ) {
    throw invalidToken("the auth_time claim is missing or older than max_age");
  }
}

function formEncoded(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}
