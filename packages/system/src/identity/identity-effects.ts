/** The names of entities and groups, so that a gate on the path with the name also covers that with the ID. */

import type { SystemTouchContext } from "@strongroom/core/endpoint";
import { NEW_NAME, type ObjectName, type Touch } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

interface Named {
  readonly id: string;
  readonly name: string;
}

interface Store {
  get(tx: Transaction, id: string): Named | undefined;
  byName(tx: Transaction, name: string): Named | undefined;
}

/** Returns the names of the object with this ID, or else with this name. A `name` beside an ID is the one that it gets. */
export function namesIn(store: Store, tx: Transaction, { id, name }: ObjectName): readonly ObjectName[] {
  const found = id ? store.get(tx, id) : name ? store.byName(tx, name) : undefined;
  // A question about a pattern has a wildcard for the one, and so any value for the other.
  const unknown = /[*+]$/.test(id || name || "") ? undefined : NEW_NAME;
  const names = [found?.name, name].filter(Boolean);
  return (names.length > 0 ? names : [unknown]).map((each) => ({ id: found?.id ?? (id || unknown), name: each }));
}

/** Declares changes of entities or groups. An empty ID stands for a new one. */
export function changesOf(kind: "entity" | "group", ids: readonly (string | undefined)[]): readonly Touch[] {
  return ids.flatMap((id) =>
    id === undefined ? [] : { operation: "update", path: `identity/${kind}/id/${id || NEW_NAME}` },
  );
}

/** Returns `names` for the effect of a route with the fields `id` and `name`. */
export function namedByFields(
  store: Store,
): (context: SystemTouchContext, fields: { get(name: "id" | "name"): string | undefined }) => readonly ObjectName[] {
  return ({ transaction }, fields) => namesIn(store, transaction, { id: fields.get("id"), name: fields.get("name") });
}
