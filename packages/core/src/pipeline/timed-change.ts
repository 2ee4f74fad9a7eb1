/** Records what a request sets up with a membership that has an end, since that outlasts the membership. */
import { effectOf, type LogicalRequest, type LogicalResponse, NEW_NAME, type Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, inNamespace, type Namespace } from "../common/namespace.ts";
import { effectPathsOf } from "../endpoint/effect-paths.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import type { Target } from "../endpoint/target.ts";
import { recordTimedChange } from "../identity/timed-changes.ts";
import type { Admitted } from "./admit.ts";
import { boundsOf } from "./origin.ts";
import { isPermittedAs } from "./permit.ts";
import type { Attempt } from "./request-state.ts";

export type ChangeRecorder = (tx: Transaction, response: LogicalResponse) => void;

/**
 * Decides before the handler runs, which may change the token's own rights. Undefined unless the request needs such a
 * membership, and sets up access.
 */
export function changeRecorder(attempt: Attempt, { target, asked, context }: Admitted): ChangeRecorder | undefined {
  const { services, state, tx, bearer, nowMs } = attempt;
  if (state.grounds === undefined && bearer?.entry.origin?.bounds === undefined) return undefined;
  const { operation } = asked;
  const route = target.match?.route;
  if (route?.operations[operation] === undefined || !state.changes) return undefined;
  if (!setsUpAccess(target, operation)) return undefined;
  const { asksPolicies } = effectOf(route, operation);
  // The questions of the handler are not known yet, so any membership may be needed.
  const bounds = boundsOf(attempt, (without) => !asksPolicies && isPermittedAs(attempt, without, undefined));
  const { groups, entities, rows } = services.identities;
  const changes = bounds.map((bound) => {
    const home = present(enclosingOwner(state.namespace, bound), "a token works below the groups of its creators");
    const names = inNamespace(tx, home, () => ({
      groupName: groups.get(tx, bound.groupId)?.name ?? bound.groupId,
      entityName: entities.get(tx, bound.entityId)?.name ?? bound.entityId,
    }));
    const path = objectPath(attempt, target, asked, home);
    return { home, change: { bound, ...names, path, operation, timeMs: Math.floor(nowMs) } };
  });
  if (changes.length === 0) return undefined;
  return (writing, response) => {
    // A token or a lease ends with the membership.
    const ends = "lease" in response ? response.lease : context instanceof SystemContext && context.auth;
    if (ends || response.kind === "refusal" || response.kind === "need" || response.kind === "not-found") return;
    const accessor = (response.kind === "data" && response.wrappedAccessor) || "";
    services.dependencies.barrier.answeredList(writing);
    for (const { home, change } of changes)
      inNamespace(writing, home, () => recordTimedChange(rows.view(writing), { ...change, accessor }));
  };
}

/** True if the operation changes who may do what, issues a credential, or configures an auth method. */
export function setsUpAccess({ match, path }: Target, operation: Operation): boolean {
  const kind = match && effectOf(match.route, operation).class;
  return (
    ["access", "credential", "certificate"].includes(kind ?? "") || (kind === "setting" && path.startsWith("auth/"))
  );
}

/** Prefers a path with the object's name, if the request has that in its body. */
function objectPath(
  { services, systems, tx, state: { namespace } }: Attempt,
  target: Target,
  request: LogicalRequest,
  home: Namespace,
): string {
  const own = namespace.path.slice(home.path.length) + target.path;
  if (target.match?.captures.size !== 0) return own;
  const question = { namespace, target, operation: request.operation, request };
  const named = effectPathsOf({ services, systems, tx, home }, question).findLast(
    ({ path, isMutual }) => isMutual && path.startsWith(`${own}/`) && !path.includes(NEW_NAME) && !/[*+]/.test(path),
  );
  return named?.path ?? own;
}
