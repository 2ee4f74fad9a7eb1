/** Imports what logins have written to the entities of moved tokens: the metadata of aliases, and the external groups. */
import type { Item } from "../move/kind.ts";
import { isSet } from "../move/settings.ts";
import { digestOf, type Ledger, type Moved } from "./ledger.ts";
import { type CredentialContext, type TokenDecision, UNSELECTED } from "./token-decisions.ts";

/** Returns the reasons by the source's IDs of the entities that the destination has refused. */
export async function copyAliases(
  { copier, tokenGuard: guard }: CredentialContext,
  ledger: Ledger,
  decisions: readonly TokenDecision[],
): Promise<ReadonlyMap<string | undefined, string>> {
  const unselected = decisions.filter(({ token, reason }) => reason === UNSELECTED && token.entityId !== "");
  for (const { entity } of unselected) if (entity !== undefined) ledger.keep(entity.path);
  // `-only` may have left the entities of a namespace unread.
  const unseen = new Set(unselected.flatMap(({ entity, token }) => (entity ? [] : token.store.namespace.path)));
  for (const namespace of unseen) ledger.keepBelow(`${namespace}identity/`);
  const entities = new Set(decisions.flatMap(({ entity, verdict }) => (verdict === "moves" && entity) || []));
  const itemOf = (entity: Item): (Moved & { readonly entity: Item })[] => {
    const metadata = guard.source.aliasesOf(entity).flatMap(({ body }) => {
      const accessor = copier.ids.get(body["mount_accessor"]);
      return accessor !== undefined && isSet(body["metadata"]) ? [[accessor, body["metadata"]] as const] : [];
    });
    const groupIds = guard.externalGroupsOf(entity).flatMap((group) => copier.found(group)?.id ?? []);
    if (metadata.length + groupIds.length === 0) return [];
    const body = { entity_id: copier.found(entity)?.id, metadata: Object.fromEntries(metadata), group_ids: groupIds };
    return [{ entity, name: entity.path, namespace: entity.namespace, digest: digestOf(body), body: () => body }];
  };
  const refusals = new Map<string | undefined, string>();
  await ledger.put([...entities].flatMap(itemOf), ({ entity }, outcome) => {
    if (typeof outcome !== "string")
      refusals.set(entity.id, `their entity lacks what its logins gave it: ${outcome.refusal}`);
  });
  return refusals;
}
