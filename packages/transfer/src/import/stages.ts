/** The order in which an import copies the objects of a server. */
import type { ImportRun } from "./import-run.ts";
import type { Item, Stage } from "./kind.ts";
import { POLICY, SHARES } from "./system-kinds.ts";

export const STAGES: readonly Stage[] = ["namespace", "mount", "identity", "alias", "setting", "login", "last"];

export function itemsInStage({ from }: ImportRun, stage: Stage): readonly Item[] {
  const items = [...from.items.values()].filter(({ kind }) => (kind.stage ?? "setting") === stage);
  // A policy may name the entities and groups of any namespace, and the approvers of a folder hold its editors.
  const waits = ({ kind, body }: Item): boolean => kind === POLICY || (kind === SHARES && body["role"] === "editor");
  return [...items.filter((item) => !waits(item)), ...items.filter(waits)];
}
