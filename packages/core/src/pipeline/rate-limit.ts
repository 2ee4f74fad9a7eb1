/** Applies the rate limits to a request before anything else is done for it. */
import { LogicalError, UNAUTHENTICATED_JSON_LIMITS } from "@strongroom/logical";
import { Transaction } from "@strongroom/storage";
import { enterNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { findMount } from "../mounts/mounts.ts";
import { QuotaError } from "../quotas/quota-error.ts";
import type { Named, QuotaRules } from "../quotas/quota-rules.ts";
import type { RateLimit } from "../quotas/rate-limiter.ts";
import { namespacePrefix } from "../request/request.ts";
import type { CoreServices } from "../system/services.ts";
import type { RequestBody } from "./request-body.ts";
import type { RoutedRequest } from "./route.ts";

type Services = Pick<CoreServices, "quotas" | "namespaces" | "limiter" | "mounts" | "dependencies">;

/** Throws `QuotaError`. */
export function checkRate(services: Services, routed: RoutedRequest): void {
  const { quotas, limiter, dependencies } = services;
  const { settings, rules } = quotas.latest();
  const { request } = routed;
  const { remoteAddress } = request;
  const path = namespacePrefix(request) + request.path;
  if (rules.isEmpty || settings.exemptPaths.some((exempt) => covers(exempt, path))) return;
  const limit = limitOf(services, routed, rules);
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
  if (!decision.allowed)
    throw new QuotaError({ type: "rate limit", name: limit.name, path, isAudited: settings.auditRefusals });
}

/** The limit of a request, as far as this worker's own state shows its namespace and role. */
function limitOf(
  services: Services,
  { sent, body }: RoutedRequest,
  rules: QuotaRules<RateLimit>,
): Named<RateLimit> | undefined {
  const snapshot = services.dependencies.store.localSnapshot();
  try {
    const tx = new Transaction(snapshot, { readOnly: true });
    const place = services.namespaces.tree(tx, "read").locate(sent) ?? { namespace: ROOT_NAMESPACE, path: sent.path };
    const needsRole = sent.operation === "update" && rules.needsRole(place);
    return rules.find(
      place,
      needsRole ? roleOf(services, enterNamespace(tx, place.namespace), place.path, body) : undefined,
    );
  } finally {
    snapshot.release();
  }
}

/** Undefined unless the request is a login with a role. */
function roleOf({ mounts }: Services, tx: Transaction, path: string, body: RequestBody): string | undefined {
  try {
    const mount = findMount(mounts.table(tx, "read"), path);
    if (mount?.backend.roleOfLogin === undefined) return undefined;
    if (mount.backend.route(path.slice(mount.entry.path.length))?.route.access !== "login") return undefined;
    const object = body.object(UNAUTHENTICATED_JSON_LIMITS);
    return object === undefined ? undefined : mount.backend.roleOfLogin(mounts.storage(tx, mount), object);
  } catch (error) {
    // The handler reports what is wrong with the body.
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}

function covers(exempt: string, path: string): boolean {
  return exempt.endsWith("*") ? path.startsWith(exempt.slice(0, -1)) : path === exempt;
}
