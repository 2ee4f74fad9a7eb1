/** The requests of each way to log in. */

import { BASE, currentNamespace } from "../../api/location.ts";
import { orElse, request, write } from "../../api/request.ts";
import type { Login } from "../../session/lifetime.ts";

interface SecondFactor {
  readonly id: string;
  readonly type: string;
  readonly uses_passcode?: boolean;
  /** Set for an authenticator app for which the person has no secret. */
  readonly enrolled?: false;
}

export interface MfaRequirement {
  readonly mfa_request_id: string;
  /** Each constraint is met by any one of its methods. */
  readonly mfa_constraints: Readonly<Record<string, { readonly any: readonly SecondFactor[] }>>;
}

/** A token, or the second factors that the login still needs. */
export interface Auth extends Login {
  readonly client_token: string;
  readonly policies: readonly string[] | null;
  readonly mfa_requirement?: MfaRequirement | null;
}

export interface OidcLogin {
  readonly mount: string;
  readonly namespace: string;
  readonly nonce: string;
  /** The page of the console at which the login began. */
  readonly page: string;
}

/** A wrapping token with the origin of its response. */
export interface Wrapping {
  readonly token: string;
  readonly creation_path: string;
  readonly creation_time: string;
  readonly creation_ttl: number;
}

/** The root namespace knows the wrapping tokens of all others. */
export const ANONYMOUS = { token: "", namespace: "" } as const;

const OIDC_KEY = "strongroom-oidc-login";

/** Returns undefined for any other token. A wrapping token is spent by any request that it authenticates, but not by this. */
export async function wrappingOf(token: string): Promise<Wrapping | undefined> {
  const lookup = write<Omit<Wrapping, "token">>("sys/wrapping/lookup", { token }, ANONYMOUS);
  const origin = await orElse(lookup, [400, 403, 404], undefined);
  return origin && { ...origin, token };
}

export function logInWithPassword(login: { mount: string; username: string; password: string }): Promise<Auth> {
  return authOf(`auth/${login.mount}/login/${login.username}`, { password: login.password });
}

/** `codes` has a code for each chosen method, or an empty one for a push message. */
export function giveSecondFactors(requestId: string, codes: ReadonlyMap<string, string>): Promise<Auth> {
  const payload = Object.fromEntries([...codes].map(([id, code]) => [id, code === "" ? [] : [code]]));
  return authOf("sys/mfa/validate", { mfa_request_id: requestId, mfa_payload: payload });
}

/** Returns the address to which the provider sends the browser back. It is the one that Vault's console uses. */
export function redirectUriOf(mount: string): string {
  return `${location.origin}${BASE}/vault/auth/${mount}/oidc/callback`;
}

/** Begins a login. Returns the provider's address, and the nonce with which its answer is redeemed. */
export async function oidcAddress(mount: string, role: string): Promise<{ address: string; nonce: string }> {
  const nonce = crypto.getRandomValues(new Uint32Array(5)).join("-");
  const body = { role, redirect_uri: redirectUriOf(mount), client_nonce: nonce };
  const { auth_url: address } = await write<{ auth_url: string }>(`auth/${mount}/oidc/auth_url`, body, { token: "" });
  if (!/^https?:/.test(address)) throw new Error(`The role must allow the redirect URI ${body.redirect_uri}.`);
  return { address, nonce };
}

/** Sends this tab to the provider. A popup could be blocked, or lose its opener. */
export async function startOidc(mount: string, role: string): Promise<void> {
  const { address, nonce } = await oidcAddress(mount, role);
  const page = location.pathname.slice(BASE.length) + location.search;
  sessionStorage.setItem(OIDC_KEY, JSON.stringify({ mount, namespace: currentNamespace(), nonce, page }));
  location.assign(address);
}

/** Returns the login that this tab has started, once. */
export function takeOidcLogin(): OidcLogin | undefined {
  const stored = sessionStorage.getItem(OIDC_KEY);
  sessionStorage.removeItem(OIDC_KEY);
  return stored === null ? undefined : (JSON.parse(stored) as OidcLogin);
}

/** Redeems the provider's answer. The nonce ties it to this tab, so the link of another login is refused. */
export async function finishOidc(
  { mount, namespace, nonce }: Omit<OidcLogin, "page">,
  answer: URLSearchParams,
): Promise<Auth> {
  const [state = "", code = "", error = ""] = ["state", "code", "error"].map((name) => answer.get(name) ?? "");
  const query = { state, code, error, error_description: answer.get("error_description") ?? "", client_nonce: nonce };
  const call = { path: `auth/${mount}/oidc/callback`, query, namespace };
  return (await request<{ auth: Auth }>({ operation: "read", token: "", ...call })).auth;
}

export async function authOf(path: string, body: object): Promise<Auth> {
  return (await request<{ auth: Auth }>({ operation: "update", path, body, token: "" })).auth;
}
