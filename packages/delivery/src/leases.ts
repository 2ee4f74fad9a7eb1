/** The requests that renew, look up and revoke what a response has granted: a lease, or a token. */
import {
  type ApiRequest,
  type CallOptions,
  isInvalidToken,
  type JsonObject,
  type Lifetime,
  PermissionDeniedError,
  parseObject,
  replyOf,
} from "@strongroom/client/http";
import { asError } from "@strongroom/runtime";
import type { Surroundings } from "./surroundings.ts";
import type { Secret } from "./types.ts";

export interface Lease extends Lifetime {
  /** Empty for a token. */
  readonly id: string;
  renew(options: CallOptions): Promise<Lifetime>;
  /** The seconds that are left, or undefined if the lease has ended or the token may not ask. */
  readonly lookUp: () => Promise<number | undefined>;
  revoke(options: CallOptions): Promise<void>;
}

/** Undefined if the response grants nothing. `path` is that of its request. */
export function leaseOf(around: Surroundings, secret: Secret, path: string): Lease | undefined {
  if (secret.leaseId !== "") return secretLease(around, secret, path);
  const auth = secret.json.includes('"client_token"') ? member(parseObject(secret.json), "auth") : {};
  const token = auth["client_token"];
  return typeof token === "string" ? tokenLease(around, { token, ...lifetimeIn(auth) }, path) : undefined;
}

function secretLease({ session, note }: Surroundings, secret: Secret, path: string): Lease {
  const { leaseId: id, leaseDurationSeconds, renewable } = secret;
  const call = async (verb: string, options: CallOptions, more: JsonObject = {}): Promise<JsonObject> =>
    (await session.call({ method: "PUT", path: `sys/leases/${verb}`, data: { lease_id: id, ...more } }, options)).body;
  return {
    id,
    ttlSeconds: leaseDurationSeconds || Number.POSITIVE_INFINITY,
    renewable,
    async renew(options) {
      const body = await call("renew", options);
      note("renew", path);
      return { ttlSeconds: Number(body["lease_duration"] ?? 0), renewable: body["renewable"] === true };
    },
    lookUp: () => secondsLeft(call("lookup", {})),
    async revoke(options) {
      try {
        await call("revoke", options);
      } catch (error) {
        if (!isDeniedByPolicy(error)) throw error;
        // The default policy allows no revocation, but a renewal can shorten a lease. Any other ends with its token.
        if (!renewable || (await unlessRefused(call("renew", options, { increment: 1 }))) === undefined) return;
      }
      note("revoke", path);
    },
  };
}

/** A token that a consumer asked for, or that the delivery's own login created. */
export function tokenLease(
  { session, context, note }: Surroundings,
  { token, namespace, ...lifetime }: Lifetime & Pick<ApiRequest, "token" | "namespace">,
  path: string,
): Lease {
  const call = async (method: "GET" | "PUT", verb: string, options: CallOptions): Promise<JsonObject> => {
    const request = { method, path: `auth/token/${verb}-self`, token, namespace };
    return (await session.caller.call(request, { signal: context.closed, ...options })).body;
  };
  return {
    id: "",
    ...lifetime,
    async renew(options) {
      const body = await call("PUT", "renew", options);
      note("renew", path);
      return lifetimeIn(member(body, "auth"));
    },
    lookUp: () => secondsLeft(call("GET", "lookup", {})),
    async revoke(options) {
      if ((await unlessRefused(call("PUT", "revoke", options))) !== undefined) note("revoke", path);
    },
  };
}

/** True if the server has refused a request because the lease has ended. Vault's API tells that only by its text. */
export function isUnknownLease(error: unknown): boolean {
  return replyOf(error)?.status === 400 && /lease not found|invalid lease/.test(asError(error).message);
}

function lifetimeIn(auth: JsonObject): Lifetime {
  return {
    ttlSeconds: Number(auth["lease_duration"]) || Number.POSITIVE_INFINITY,
    renewable: auth["renewable"] === true,
  };
}

async function secondsLeft(lookup: Promise<JsonObject>): Promise<number | undefined> {
  const { ttl, state } = member(await unlessRefused(lookup), "data");
  // A lease has a state from its end until its revocation is complete.
  return typeof ttl === "number" && state === undefined ? ttl : undefined;
}

async function unlessRefused(response: Promise<JsonObject>): Promise<JsonObject | undefined> {
  try {
    return await response;
  } catch (error) {
    if ([400, 403, 404].includes(replyOf(error)?.status ?? 0)) {
      return undefined;
    }
    throw error;
  }
}

function isDeniedByPolicy(error: unknown): boolean {
  return error instanceof PermissionDeniedError && !isInvalidToken(error);
}

function member(object: JsonObject | undefined, name: string): JsonObject {
  return (object?.[name] ?? {}) as JsonObject;
}
