/** The order in which an import copies the objects of a server. */
import type { ImportRun } from "./import-run.ts";
import type { Item, Stage } from "./kind.ts";
import { POLICY, PROTECTIONS, SHARES } from "./system-kinds.ts";

export const STAGES: readonly Stage[] = ["namespace", "mount", "identity", "alias", "setting", "login", "last"];

export function itemsInStage({ from }: ImportRun, stage: Stage): readonly Item[] {
  const items = [...from.items.values()].filter(({ kind }) => (kind.stage ?? "setting") === stage);
  // A policy may name the entities and groups of any namespace, and the approvers of a folder hold its editors.
  const waits = ({ kind, body }: Item): boolean => kind === POLICY || (kind === SHARES && body["role"] === "editor");
  // A protection arrives as a whole, since a second approver would wait for the first.
  const rankOf = (item: Item): number => (item.kind === PROTECTIONS ? 0 : waits(item) ? 2 : 1);
  return items.toSorted((a, b) => rankOf(a) - rankOf(b));
}
