/**
 * Refuses a write of another client that changes how the administrators log in (ADR 149). It looks at what the handler has
 * done, so a new route needs no declaration.
 */
import { isDeepStrictEqual } from "node:util";
import { type Call, canonicalPolicyName, type EffectClass, effectOf, type LoginRole } from "@strongroom/logical";
import { SystemContext } from "../endpoint/system-context.ts";
import type { EngineTarget, Target } from "../endpoint/target.ts";
import { groupAbove, isMember, onlyAdministrators, policiesOf } from "../identity/administrators.ts";
import type { Group } from "../identity/group.ts";
import { IDENTITY_MOUNT, isAuthMount } from "../mounts/mount-entry.ts";
import { administratorLogins } from "./administrator-logins.ts";
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

/** Runs after the handler. Throws `PermissionDeniedError`. */
type Check = () => Promise<void>;

/** Call it before the handler of a write. Undefined if the write cannot concern the administrators, or is theirs. */
export function watchAdministrators(attempt: Attempt, admitted: Admitted, call: Call): Promise<Check> | undefined {
  const { services, tx, bearer } = attempt;
  const { target, context } = admitted;
  if (bearer === undefined || (target.kind === "engine" && !isAuthMount(target.engine.entry))) return undefined;
  const kind = effectOf(call.route, call.request.operation).class;
  const isWatched = mayChangeLogins(target, kind);
  // With sudo, a new token can have policies that its creator lacks.
  const givesPolicies =
    kind === "access" || (kind === "credential" && context instanceof SystemContext && context.sudo);
  const group = isWatched || givesPolicies ? groupAbove(services.identities, tx, bearer) : undefined;
  if (group === undefined) return undefined;
  if (givesPolicies) refuseHandingOut(group, policiesOf(bearer), call);
  if (!isWatched) return undefined;
  return target.kind === "engine" ? watchAuthMethod(attempt, target, group) : watchState(attempt, group);
}

function mayChangeLogins(target: Target, kind: EffectClass | undefined): boolean {
  if (kind === "none" || kind === "session") return false;
  if (target.kind === "engine" || target.mount.path === IDENTITY_MOUNT.path) return true;
  // An approval acts for others: for the author of a write, or for the group that has named its approvers.
  return (kind === "access" || kind === "setting") && target.declared?.batch === undefined;
}

function refuseHandingOut(group: Group, own: readonly string[], { route, fields }: Call): void {
  const given = Object.entries(route.fields ?? {})
    .filter(([, { namesPolicies, restricts }]) => namesPolicies === true && !restricts)
    .flatMap(([name]) => (fields.get(name) ?? []) as readonly string[])
    .map(canonicalPolicyName);
  const policy = group.policies.find((name) => given.includes(name) && !own.includes(name));
  if (policy !== undefined) throw onlyAdministrators(group, `hand out the policy ${policy}`);
}

async function watchState(attempt: Attempt, group: Group): Promise<Check> {
  const before = await administratorLogins(attempt);
  return async () => {
    if (!isDeepStrictEqual(await administratorLogins(attempt), before)) throw onlyAdministrators(group);
  };
}

/**
 * A user or a role whose logins all have one alias concerns only that entity. Anything else in an auth method could lead a
 * login to any of its aliases. A write counts even if it changes nothing, or it would confirm a guessed password.
 */
async function watchAuthMethod(attempt: Attempt, target: EngineTarget, group: Group): Promise<Check> {
  const { services, tx } = attempt;
  const { identities, mounts } = services;
  const { backend, mount, below } = target;
  const storage = mounts.storage(tx, target.engine);
  const path = below.split("/", 2).join("/");
  const findRole = (): LoginRole | undefined => {
    const role = backend.loginRole?.(storage, path);
    // The entry of a user that another system knows can put that user into a group.
    return role?.path === path && backend.users !== "external" ? role : undefined;
  };
  const refuseFor = async (alias: LoginRole["alias"]): Promise<void> => {
    if (alias === undefined) {
      if ((await administratorLogins(attempt))?.methods.has(mount.accessor)) throw onlyAdministrators(group);
      return;
    }
    const name = { mountAccessor: mount.accessor, name: alias.name, aliasCase: backend.aliasCase?.(storage) };
    const entity = identities.entities.byAliasName(tx, name);
    if (entity !== undefined && isMember(identities, tx, group, entity)) throw onlyAdministrators(group);
  };
  const before = findRole();
  if (before !== undefined) await refuseFor(before.alias);
  return async () => {
    const after = findRole();
    if (after !== undefined || (before === undefined && backend.users !== "stored")) await refuseFor(after?.alias);
  };
}
