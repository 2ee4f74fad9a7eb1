/**
 * Moves the destination's own administrators out of the source's way, so that the source's objects arrive whole and none of
 * them locks an administrator out (ADR 122). Each step is one write, after which tokens and passwords work as before.
 */

import { LocalError } from "@strongroom/client/commands";
import { DEFAULT_POLICY, type PathRule } from "@strongroom/policy";
import type { PacedApi } from "../paced-api.ts";
import type { Need } from "../rights.ts";
import { AccessModel, policiesOf, policyPath } from "./access-model.ts";
import { Administrators, type Ends } from "./administrators.ts";
import { moveLogins, renameEntities, renameGroup, renamePolicy } from "./free-names.ts";
import type { ImportRun } from "./import-run.ts";
import type { Inventory } from "./inventory.ts";
import { type Item, put, strings } from "./kind.ts";
import { hasDefaults } from "./provenance.ts";
import { change, loginCommand, type Room } from "./room.ts";
import { command } from "./settings.ts";
import { ENFORCEMENTS } from "./system-kinds.ts";

const GUARD_PATH = "sys/administrators";
const DEFAULT_PATH = policyPath("", DEFAULT_POLICY);

/** Changes both inventories as if the writes were made. Only a complete move takes the names that `setup` has chosen. */
export function planRoom(ends: Ends, { isComplete }: { readonly isComplete: boolean }): Room {
  const room: Room = { notices: [], writes: [] };
  // Without the record, an earlier copy cannot be told from an object that was made here.
  if (ends.record.problem !== undefined) return room;
  const renames = isComplete ? [renameEntities, renameGroup, renamePolicy, moveLogins] : [renameEntities];
  const steps = [...renames, outweighDefaultPolicy, leaveDefaultPolicy, exemptFromMfa];
  for (const step of steps) step(ends, new Administrators(ends), room);
  return room;
}

/**
 * The wildcards of the source's policies also match the administrators' objects, so the destination must guard these
 * (ADR 149). `setup` of the last release has not asked for that.
 */
export async function planGuard(target: PacedApi, { group }: Administrators, room: Room): Promise<void> {
  if (group === undefined || target.inNamespace) return;
  const { status, json } = await target.call({ method: "GET", path: GUARD_PATH }, [400, 403, 404]);
  if (status !== 200) {
    room.unguarded = `An imported policy may be able to change the administrators' logins. Upgrade all members, and import again with sudo on ${GUARD_PATH}.`;
    room.notices.push(room.unguarded);
  } else if (json?.data?.["group_id"] === "") {
    room.writes.push({ path: GUARD_PATH, body: { group_id: group.id } });
    room.notices.push("From now on, only administrators can change how they log in.");
  }
}

export function reportUnguarded({ gaps }: ImportRun, { unguarded }: Room): void {
  if (unguarded !== undefined) gaps.reported.push({ path: GUARD_PATH, reason: unguarded });
}

/** Throws `RemoteError`, or `LocalError` if the operator must log in again. The next import plans the writes that are still missing. */
export async function makeRoom({ target }: ImportRun, { writes, refusal }: Room): Promise<void> {
  for (const { path, body } of writes) await (body ? put(target, path, body) : target.call({ method: "DELETE", path }));
  if (refusal !== undefined) throw new LocalError(refusal);
}

/** The requests of `makeRoom`. One may need what an earlier one creates. */
export function needsOfRoom({ writes }: Room): readonly Need[] {
  return writes.map(({ path, body }) => ({ operation: body ? "update" : "delete", path, ignoresGates: true }));
}

/**
 * Only the most specific rule applies, so a rule that the source has added to `default` would replace the administrators' rule
 * for `*`. Their policy gets each such path with the capabilities that it has there now.
 */
function outweighDefaultPolicy({ from, to }: Ends, { policy }: Administrators, room: Room): void {
  if (policy === undefined) return;
  const here = new AccessModel(to.items);
  const known = new Set(here.policy(policy.path)?.rules.map(({ pattern }) => pattern));
  const patterns = new Set(editedDefaultRules(from).map(({ pattern }) => pattern));
  const { acl } = here.access([policy.path], []);
  const rules = [...patterns]
    .filter((pattern) => !known.has(pattern))
    .flatMap((pattern) => {
      const capabilities = acl.capabilities(pattern).filter((name) => name !== "deny");
      const rule = `\npath ${JSON.stringify(pattern)} {\n  capabilities = ${JSON.stringify(capabilities)}\n}\n`;
      return capabilities.length === 0 ? [] : rule;
    });
  if (rules.length === 0) return;
  change({ to, room }, policy, { policy: String(policy.body["policy"]) + rules.join("") });
  room.notices.push(`The source has edited the policy default, so ${policy.name} gets a rule for each added path.`);
}

/**
 * No other policy outweighs a deny or a condition in `default`, so the administrators' next logins lack that policy. A token
 * cannot lose it, so the import does not go on with a token that it would bind.
 */
function leaveDefaultPolicy({ from, to, caller }: Ends, { logins }: Administrators, room: Room): void {
  if (!editedDefaultRules(from).some(restricts)) return;
  for (const { alias, mount, user } of logins) {
    if (user === undefined) continue;
    const body = { token_no_default_policy: true };
    if (user.body["token_no_default_policy"] !== true) change({ to, room }, user, body);
    const isBound = alias.body["canonical_id"] === caller?.entityId && caller?.policies.includes(DEFAULT_POLICY);
    const staysBound = policiesOf({ ...user, body: { ...user.body, ...body } }).includes(DEFAULT_PATH);
    if (!isBound || staysBound) continue;
    const login = loginCommand(mount, user.name);
    room.notices.push("The source's policy default would restrict your token, so the import asks you to log in again.");
    room.refusal = `The source's policy default would restrict your token, so nothing was copied. The administrators' next logins lack that policy. Log in again, and repeat the import: ${login}`;
  }
}

/** Returns the rules of the source's policy `default`, if the import brings an edited one. */
function editedDefaultRules({ items }: Inventory): readonly PathRule[] {
  const policy = items.get(DEFAULT_PATH);
  if (policy?.selected !== true || hasDefaults(policy)) return [];
  return new AccessModel(items).policy(DEFAULT_PATH)?.rules ?? [];
}

function restricts(rule: PathRule): boolean {
  const conditions = [rule.allowedParameters, rule.deniedParameters, rule.gate, rule.listFilter];
  return (
    rule.capabilities.has("deny") ||
    conditions.some((condition) => condition !== undefined) ||
    rule.requiredParameters.length > 0 ||
    rule.minWrappingTtlSeconds > 0 ||
    rule.maxWrappingTtlSeconds > 0
  );
}

/** An administrator is not enrolled in the source's MFA methods. An enforcement that asks one here already goes on asking. */
function exemptFromMfa({ from, to }: Ends, { logins }: Administrators, room: Room): void {
  const covers = ({ body }: Item, { items }: Inventory, mount: Item): boolean =>
    strings(body["auth_method_types"]).includes(String(mount.body["type"])) ||
    strings(body["auth_method_accessors"]).includes(items.get(mount.path)?.id ?? "");
  for (const enforcement of from.items.values()) {
    if (enforcement.kind !== ENFORCEMENTS || enforcement.namespace !== "") continue;
    const here = to.items.get(enforcement.path);
    const ids = logins.flatMap(({ alias, mount }) => {
      const id = String(alias.body["canonical_id"]);
      const isAsked = here && covers(here, to, mount) && !strings(here.body["exempt_entity_ids"]).includes(id);
      return covers(enforcement, from, mount) && !isAsked ? id : [];
    });
    if (ids.length === 0) continue;
    const exempt_entity_ids = [...new Set([...strings(enforcement.body["exempt_entity_ids"]), ...ids])];
    from.items.set(enforcement.path, { ...enforcement, body: { ...enforcement.body, exempt_entity_ids } });
    room.notices.push(
      `The MFA enforcement ${enforcement.name} exempts this cluster's administrators. Once they have enrolled: ${command("write", enforcement.path, "exempt_entity_ids=")}`,
    );
  }
}
