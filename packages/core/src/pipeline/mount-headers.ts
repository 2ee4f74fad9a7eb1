/**
 * The headers that pass between a client and an engine: only those that the path or the mount's settings allow, and
 * never the request's own token (CVE-2026-4525), since it authorizes more than this engine.
 */

import { isLogin, type Target } from "../endpoint/target.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { CoreRequest } from "../request/request.ts";
import { FIELD_VALUE } from "../request/result.ts";

export const MFA_HEADER = "x-vault-mfa";
const BEARER = /^bearer /i;
const TOKEN_HEADER = "x-vault-token";
/** Headers that frame a response or control how clients interpret it. No setting lets an engine set them. */
const LISTENER_HEADERS: ReadonlySet<string> = new Set([
  "cache-control",
  "connection",
  "content-encoding",
  "content-length",
  "content-type",
  "date",
  "keep-alive",
  "strict-transport-security",
  "strongroom-request-id",
  "trailer",
  "transfer-encoding",
  "upgrade",
  "x-vault-namespace",
]);

/**
 * Returns the request headers that an engine may see, by lower-case name, or undefined if none are allowed or none were
 * sent.
 */
export function givenHeaders(
  { passthroughRequestHeaders }: MountEntry,
  header: CoreRequest["header"],
  declared: readonly string[] = [],
): ReadonlyMap<string, readonly string[]> | undefined {
  if (passthroughRequestHeaders.length + declared.length === 0 || header === undefined) return undefined;
  const given = new Map<string, readonly string[]>();
  for (const name of [...declared, ...passthroughRequestHeaders].map((tuned) => tuned.toLowerCase())) {
    if (name === TOKEN_HEADER) continue;
    const came = header(name);
    const values = name === "authorization" ? came.filter((value) => !BEARER.test(value)) : came;
    if (values.length > 0) given.set(name, values);
  }
  return given.size === 0 ? undefined : given;
}

/** The headers that an endpoint of the server's own declares, by lower-case name; undefined if none were sent. */
export function declaredHeaders(
  header: CoreRequest["header"],
  declared: readonly string[] = [],
): ReadonlyMap<string, readonly string[]> | undefined {
  if (declared.length === 0 || header === undefined) return undefined;
  const sent = declared.map((name) => [name, header(name)] as const).filter(([, values]) => values.length > 0);
  return sent.length === 0 ? undefined : new Map(sent);
}

/** The headers by which the target may authenticate a client: those that it declares, and the second factor of a login. */
export function credentialHeaders(
  target: Target,
  header: CoreRequest["header"],
): ReadonlyMap<string, readonly string[]> | undefined {
  const declared = target.match?.route.requestHeaders ?? [];
  return declaredHeaders(header, isLogin(target) ? [...declared, MFA_HEADER] : declared);
}

/** The engine's headers that are sent to the client; undefined if there are none. */
export function answeredHeaders(
  { allowedResponseHeaders }: MountEntry,
  headers: ReadonlyMap<string, string> | undefined,
): ReadonlyMap<string, string> | undefined {
  if (headers === undefined || allowedResponseHeaders.length === 0) return undefined;
  const allowed = new Set(allowedResponseHeaders.map((name) => name.toLowerCase()));
  for (const name of LISTENER_HEADERS) allowed.delete(name);
  const kept = [...headers].filter(([name, value]) => allowed.has(name.toLowerCase()) && FIELD_VALUE.test(value));
  return kept.length === 0 ? undefined : new Map(kept);
}
