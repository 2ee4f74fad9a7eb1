/** Applies the rate limits to a request before anything else is done for it. */
import { LogicalError, UNAUTHENTICATED_JSON_LIMITS } from "@strongroom/logical";
import { Transaction } from "@strongroom/storage";
import { enterNamespace } from "../common/namespace.ts";
import { findMount } from "../mounts/mounts.ts";
import { namespacePrefix } from "../request/request.ts";
import type { CoreServices } from "../system/services.ts";
import type { RoutedRequest } from "./route.ts";

type Services = Pick<CoreServices, "quotas" | "limiter" | "mounts" | "dependencies">;

/** The error of a request beyond its limit, which the caller records only if `isAudited`. */
export class RateLimitError extends LogicalError {
  readonly isAudited: boolean;

  constructor(path: string, isAudited: boolean) {
    super("overloaded", `request path ${JSON.stringify(path)}: rate limit quota exceeded`);
    this.isAudited = isAudited;
  }
}

/** Throws `RateLimitError`. */
export function checkRate(services: Services, routed: RoutedRequest): void {
  const { quotas, limiter, dependencies } = services;
  const { settings, rules } = quotas.latest();
  const { request } = routed;
  const { remoteAddress } = request;
  const path = namespacePrefix(request) + request.path;
  if (rules.isEmpty || settings.exemptPaths.some((exempt) => covers(exempt, path))) return;
  const role = rules.needsRole(path) ? roleOf(services, routed) : undefined;
  const limit = rules.find(path, role);
  if (limit === undefined) return;
  const decision = limiter.decide(limit, remoteAddress, dependencies.clock.monotonicMs());
  const reset = String(decision.resetSeconds);
  const headers: [string, string][] = settings.responseHeaders
    ? [
        ["X-Ratelimit-Limit", String(decision.limit)],
        ["X-Ratelimit-Remaining", String(decision.remaining)],
        ["X-Ratelimit-Reset", reset],
      ]
    : [];
  if (!decision.allowed) headers.push(["Retry-After", reset]);
  if (headers.length > 0) request.answerHeaders?.(new Map(headers));
  if (!decision.allowed) throw new RateLimitError(path, settings.auditRefusals);
}

/** The role of a login, as far as this worker's own state shows it. */
function roleOf({ mounts, dependencies }: Services, { request, namespace, body }: RoutedRequest): string | undefined {
  if (request.operation !== "update") return undefined;
  const snapshot = dependencies.store.localSnapshot();
  try {
    const tx = enterNamespace(new Transaction(snapshot, { readOnly: true }), namespace);
    const mount = findMount(mounts.table(tx, "read"), request.path);
    if (mount?.backend.roleOfLogin === undefined) return undefined;
    if (mount.backend.route(request.path.slice(mount.entry.path.length))?.route.access !== "login") return undefined;
    const object = body.object(UNAUTHENTICATED_JSON_LIMITS);
    return object === undefined ? undefined : mount.backend.roleOfLogin(mounts.storage(tx, mount), object);
  } catch (error) {
    // The handler reports what is wrong with the body.
    if (error instanceof LogicalError) return undefined;
    throw error;
  } finally {
    snapshot.release();
  }
}

function covers(exempt: string, path: string): boolean {
  return exempt.endsWith("*") ? path.startsWith(exempt.slice(0, -1)) : path === exempt;
}
