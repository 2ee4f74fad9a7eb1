/** What a restore may bring back, and what stays ended. */

import { isUser } from "../steps/step.ts";
import type { Entity, Method, State, Trashed } from "./state.ts";

/** A name that the auth method does not know is judged by the latest earlier one that does. */
export function isRefused(state: State, alias: string): boolean {
  const verdictOf = ({ entities, leavers }: Method): boolean | undefined => {
    const entity = entities.get(alias);
    if (entity?.isDeleted) return (entity.isDisabled && entity.wasOffboarded) || leavers.has(alias) || undefined;
    return entity?.isDisabled ?? (leavers.has(alias) || undefined);
  };
  return [state, ...state.formerMethods].map(verdictOf).find((verdict) => verdict !== undefined) ?? false;
}

/** A restore never overwrites, and gives no leaver's name to an enabled entity. */
export function mayRestore(state: State, trashed: Trashed): boolean {
  if (trashed.isPurged) return false;
  switch (trashed.kind) {
    case "policy":
      return state.rulesOf(trashed.name) === undefined && state.nowMs < trashed.endMs;
    case "user":
      return !state.users.has(trashed.name);
    case "group":
      return !state.groups.has(trashed.name);
    case "entity":
      return trashed.aliases.every(
        (alias) => !state.entities.has(alias) && (trashed.entity.isDisabled || !isRefused(state, alias)),
      );
    case "role":
      return !state.roles.has(trashed.path);
    case "auth method":
      return true;
  }
}

/** Disables a person, and the other entities of their logins that a restore could bring back into use. */
export function lockOut(state: State, person: Entity): void {
  const aliases = [state, ...state.formerMethods].flatMap(({ entities }) =>
    [...entities].flatMap(([alias, entity]) => (entity === person ? alias : [])),
  );
  const own = [...state.entities].flatMap(([alias, entity]) => (entity === person ? alias : []));
  const deleted = state.trash.flatMap((each) =>
    each.kind === "entity" && each.aliases.some((alias) => own.includes(alias)) ? each.entity : [],
  );
  const former = state.formerMethods.flatMap(({ entities }) => aliases.flatMap((each) => entities.get(each) ?? []));
  for (const each of [person, ...deleted, ...former]) Object.assign(each, { isDisabled: true, wasOffboarded: true });
  for (const { leavers } of state.formerMethods) for (const alias of aliases.filter(isUser)) leavers.add(alias);
}

export function purge({ trash }: State, path: string): void {
  for (const each of trash) if (each.path === path) each.isPurged = true;
}
