/** Applies the rate limits to a request before anything else is done for it, and to a login once its role is known. */
import { InvalidPathError, NamespaceSealedError } from "@strongroom/barrier";
import { JsonError, LogicalError, UNAUTHENTICATED_JSON_LIMITS } from "@strongroom/logical";
import { Transaction } from "@strongroom/storage";
import { enterNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { isLogin, resolveTarget, type Target } from "../endpoint/target.ts";
import { QuotaError } from "../quotas/quota-error.ts";
import { isExempt, type Named, type QuotaPlace } from "../quotas/quota-rules.ts";
import type { RateLimit } from "../quotas/rate-limiter.ts";
import { namespacePrefix } from "../request/request.ts";
import type { RequestBody } from "./request-body.ts";
import type { RequestState } from "./request-state.ts";
import { followed, type RoutedRequest } from "./route.ts";
import { servedPlace } from "./served-place.ts";

type Services = Pick<
  CoreServices,
  "leases" | "quotas" | "namespaces" | "limiter" | "mounts" | "tokens" | "dependencies"
>;

/** Counts a request against its rate limit. Throws `QuotaError` if the limit is exceeded. */
export function checkRate(services: Services, state: RequestState): void {
  const limit = services.quotas.latest().rules.isEmpty ? undefined : limitOf(services, state);
  if (limit !== undefined) charge(services, state, limit, { isAudited: state.request.via !== undefined });
}

/**
 * Applies the limit of the role that admitted a login, which the body need not name. A login counts once, however often
 * its transaction runs. Throws `QuotaError`.
 */
export function checkRoleRate(services: Services, state: RequestState, target: Target, role: string | undefined): void {
  if (state.charged?.refusal !== undefined) throw state.charged.refusal;
  const limit = limitAt(services, { namespace: state.namespace, path: target.path, spelling: target.spelling }, role);
  if (limit === undefined || limit.role === "" || limit.name === state.charged?.limitName) return;
  // The audit trail already has the request, so it needs the response.
  charge(services, state, limit, { isAudited: true });
}

function limitAt({ quotas }: Services, place: QuotaPlace, role: string | undefined): Named<RateLimit> | undefined {
  const { settings, rules } = quotas.latest();
  const { exemptPaths, absoluteExemptPaths = [] } = settings;
  return isExempt(exemptPaths, place) || isExempt(absoluteExemptPaths, place) ? undefined : rules.find(place, role);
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

/** The limit of a request, as far as this worker's own state shows its namespace, target and role. */
function limitOf(services: Services, routed: RoutedRequest): Named<RateLimit> | undefined {
  const { dependencies, namespaces, mounts, quotas } = services;
  const { sent, system, body } = routed;
  const snapshot = dependencies.store.localSnapshot();
  try {
    const tx = new Transaction(snapshot, { readOnly: true });
    const tree = namespaces.tree(tx, "read");
    const served = unlessRefused(() => servedPlace(services, tx, tree, sent)) ?? tree.locate(sent);
    const { namespace: named, path } = served ?? { namespace: ROOT_NAMESPACE, path: sent.path };
    const namespace = unlessRefused(() => followed(services, tx, routed, { tree, named })) ?? named;
    const target = unlessRefused(() =>
      resolveTarget(system, path, () => mounts.table(enterNamespace(tx, namespace), "read")),
    );
    const place = { namespace, path: target?.path ?? path, spelling: target?.spelling };
    const needsRole = sent.operation === "update" && quotas.latest().rules.needsRole(place);
    return limitAt(services, place, needsRole ? unlessRefused(() => roleOf(services, tx, target, body)) : undefined);
  } finally {
    snapshot.release();
  }
}

/** Undefined unless the request is a login with a role. */
function roleOf(
  { mounts }: Services,
  tx: Transaction,
  target: Target | undefined,
  body: RequestBody,
): string | undefined {
  if (target?.kind !== "engine" || target.backend.roleOfLogin === undefined || !isLogin(target)) return undefined;
  const object = body.object(UNAUTHENTICATED_JSON_LIMITS);
  return object === undefined ? undefined : target.backend.roleOfLogin(mounts.storage(tx, target.engine), object);
}

/** Later stages report what is wrong with the path, the body or the namespace. The request counts all the same. */
function unlessRefused<T>(find: () => T): T | undefined {
  try {
    return find();
  } catch (error) {
    const refusals = [LogicalError, JsonError, InvalidPathError, NamespaceSealedError];
    if (refusals.some((kind) => error instanceof kind)) return undefined;
    throw error;
  }
}
