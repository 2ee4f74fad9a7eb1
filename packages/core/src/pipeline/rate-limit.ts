/** Applies the rate limits to a request before anything else is done for it, and to a login once its role is known. */
import { NamespaceSealedError } from "@strongroom/barrier";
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
import type { RequestState } from "./request-state.ts";
import type { RoutedRequest } from "./route.ts";

type Services = Pick<CoreServices, "quotas" | "namespaces" | "limiter" | "mounts" | "dependencies">;

/** Throws `QuotaError`. */
export function checkRate(services: Services, state: RequestState): void {
  const rules = rulesFor(services, state);
  const limit = rules && limitOf(services, state, rules);
  if (limit !== undefined) charge(services, state, limit, { isAudited: false });
}

/**
 * Applies the limit of the role that admitted a login, which the body need not name. A login counts once, however often
 * its transaction runs. Throws `QuotaError`.
 */
export function checkRoleRate(services: Services, state: RequestState, role: string | undefined): void {
  if (state.charged?.refusal !== undefined) throw state.charged.refusal;
  const limit = rulesFor(services, state)?.find({ namespace: state.namespace, path: state.request.path }, role);
  if (limit === undefined || limit.role === "" || limit.name === state.charged?.limitName) return;
  // The audit trail already has the request, so it needs the response.
  charge(services, state, limit, { isAudited: true });
}

/** Undefined if no limit can apply. */
function rulesFor({ quotas }: Services, { request }: RoutedRequest): QuotaRules<RateLimit> | undefined {
  const { settings, rules } = quotas.latest();
  if (rules.isEmpty) return undefined;
  const path = namespacePrefix(request) + request.path;
  return settings.exemptPaths.some((exempt) => covers(exempt, path)) ? undefined : rules;
}

function charge(
  { quotas, limiter, dependencies }: Services,
  state: RequestState,
  limit: Named<RateLimit>,
  { isAudited }: { readonly isAudited: boolean },
): void {
  const { settings } = quotas.latest();
  const { request } = state;
  const decision = limiter.decide(limit, request.remoteAddress, dependencies.clock.monotonicMs());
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
  state.charged = { limitName: limit.name };
  if (decision.allowed) return;
  state.charged.refusal = new QuotaError({
    type: "rate limit",
    name: limit.name,
    path: namespacePrefix(request) + request.path,
    isAudited: isAudited || settings.auditRefusals,
  });
  throw state.charged.refusal;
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
    // Later stages report what is wrong with the body or the namespace.
    if (error instanceof LogicalError || error instanceof NamespaceSealedError) return undefined;
    throw error;
  }
}

function covers(exempt: string, path: string): boolean {
  return exempt.endsWith("*") ? path.startsWith(exempt.slice(0, -1)) : path === exempt;
}
