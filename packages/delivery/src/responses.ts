/** Makes the request of a wanted secret, and reads the response. */
import { type ConsumerName, type JsonObject, parseObject, replyOf } from "@strongroom/client/http";
import { parseExactly } from "@strongroom/json/exact";
import type { Wanted } from "./mounts.ts";
import { heldIn } from "./reports.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Secret } from "./types.ts";

export interface Response {
  /** Undefined if nothing exists at the path. */
  readonly secret: Secret | undefined;
  /** The token that the request was made with. */
  readonly token: string | undefined;
  /** The server's time at the response. Undefined for a saved one. */
  readonly serverMs?: number | undefined;
  /** The local time at which a credential without a lease or a certificate was issued. */
  readonly issuedMs?: number | undefined;
}

export async function request(
  { session, onWrite }: Surroundings,
  wanted: Wanted,
  consumer: ConsumerName | undefined,
): Promise<Response> {
  const isRead = wanted.request.method === "GET";
  await session.authenticated();
  try {
    const { text, body, token, serverMs } = await session.call({ ...wanted.request, consumer, hasKey: !isRead });
    if (text === "" && isRead) return { secret: undefined, token, serverMs };
    const secret = secretOf(text || "{}", wanted, body);
    if (!isRead) onWrite?.({ path: wanted.request.path, secret });
    return { secret, token, serverMs };
  } catch (error) {
    if (isRead && isMissing(error)) return { secret: undefined, token: undefined };
    throw error;
  }
}

/**
 * A missing mount or namespace, the error page of a proxy, or the warning about a path that KV version 2 does not have,
 * must not look like a deleted secret.
 */
function isMissing(error: unknown): boolean {
  const reply = replyOf(error);
  const body = reply?.status === 404 ? parseObject(reply.body) : undefined;
  const errors = body?.["errors"];
  if (JSON.stringify(body?.["warnings"] ?? []).includes("versioned K/V")) return false;
  return Array.isArray(errors) ? errors.length === 0 : body !== undefined && "data" in body;
}

export function secretOf(json: string, wanted: Wanted, body: JsonObject = parseObject(json) ?? {}): Secret {
  const { data, lease_id: leaseId, lease_duration: seconds, renewable } = body;
  const secret = {
    data: (data ?? {}) as JsonObject,
    kvVersion: wanted.kvVersion,
    leaseId: typeof leaseId === "string" ? leaseId : "",
    leaseDurationSeconds: typeof seconds === "number" ? seconds : 0,
    renewable: renewable === true,
    json,
  };
  return { ...secret, report: heldIn(wanted, secret) };
}

/** Returns the `data` of a response, with the exact digits of numbers. */
export function dataOf(secret: Secret | undefined): JsonObject | undefined {
  return secret && (parseExactly(secret.json) as { data?: JsonObject }).data;
}

/** Makes a response of the `data` that a batch has returned. The other members are those of an `earlier` response. */
export function secretWith(data: JsonObject, wanted: Wanted, earlier: Secret | undefined): Secret {
  return secretOf(JSON.stringify({ ...(earlier && parseObject(earlier.json)), data }), wanted);
}

/** True if two responses differ at most in the ID of their request. */
export function isSameSecret(a: Secret | undefined, b: Secret | undefined): boolean {
  const content = (secret: Secret | undefined): string | undefined =>
    secret?.json.replace(/"request_id":"[^"]{0,64}"/, "");
  return content(a) === content(b);
}

/** The time until a version of KV is deleted by `delete_version_after`, which no watch reports. */
export function untilDeletionMs(secret: Secret | undefined, nowMs: number): number | undefined {
  if (secret?.kvVersion !== 2) return undefined;
  const atMs = Date.parse(String((secret.data["metadata"] as JsonObject | undefined)?.["deletion_time"]));
  return Number.isNaN(atMs) ? undefined : Math.max(0, atMs - nowMs);
}

/** The time until a one-time password is followed by the next. An earlier request would return the same one. */
export function untilNextCodeMs(secret: Secret | undefined): number | undefined {
  const { code, generated, expire_time: end } = secret?.data ?? {};
  const isCode = secret?.kvVersion === undefined && code !== undefined;
  return isCode && typeof generated === "number" && typeof end === "number" ? (end - generated) * 1000 : undefined;
}

/** The time until a static role rotates. */
export function untilRotationMs(secret: Secret | undefined): number | undefined {
  const { ttl, last_vault_rotation: rotated } = secret?.data ?? {};
  return secret?.kvVersion === undefined && rotated !== undefined && typeof ttl === "number" ? ttl * 1000 : undefined;
}
