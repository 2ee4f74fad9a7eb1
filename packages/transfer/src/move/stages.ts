/** The order in which an import copies the objects of a server. */
import type { Ends } from "./copier.ts";
import type { Item, Stage } from "./kind.ts";
import { POLICY } from "./system-kinds.ts";

export const STAGES: readonly Stage[] = ["namespace", "mount", "identity", "alias", "setting", "login", "last"];

export function itemsOf({ from }: Ends, stage: Stage): readonly Item[] {
  const items = [...from.items.values()].filter(({ kind }) => (kind.stage ?? "setting") === stage);
  // A policy may name the entities and groups of any namespace.
  return [...items.filter(({ kind }) => kind !== POLICY), ...items.filter(({ kind }) => kind === POLICY)];
}
