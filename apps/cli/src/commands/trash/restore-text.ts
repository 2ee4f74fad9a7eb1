/** The words for entries of the trash and for their restores. */
import type { Restored } from "@strongroom/workflows/trash";
import { RemoteError } from "../../errors.ts";
import { escapedTable } from "../../output/output.ts";
import { minuteOf } from "../common/undo-line.ts";
import type { PlacedEntry } from "./trash-access.ts";

export function entryTable(entries: readonly PlacedEntry[]): string {
  const rows = entries.map(({ namespace, path, kind, deleted_by: by, deleted_time: time, purge_time: end, id }) => [
    namespace + path,
    kind,
    by,
    minuteOf(time),
    minuteOf(end),
    id,
  ]);
  return escapedTable(["Path", "Kind", "Deleted by", "Deleted", "Kept until", "ID"], rows);
}

export function subjectOf({ kind, namespace, path }: Pick<PlacedEntry, "kind" | "namespace" | "path">): string {
  return `the ${kind} ${namespace}${path}`;
}

/** Says who gains what, and what cannot return. */
export function effectLines({ gains, warnings }: Restored): readonly string[] {
  const byHolder = [...Map.groupBy(gains, ({ who }) => who)];
  const gained = byHolder.map(([who, all]) => `Access for ${who}: ${all.map(({ what }) => what).join(", ")}`);
  return [...gained, ...warnings].map((line) => `  ${line}`);
}

/** Returns a refusal in one line, for a list of several. */
export function reasonOf(error: Error): string {
  const refusal =
    error instanceof RemoteError && error.refusal?.subcode !== "approval_required" ? error.refusal : undefined;
  return (refusal?.errors.at(-1) ?? error.message)
    .replace(/^1 error occurred:\s*\*/, "")
    .replace(/\s+/g, " ")
    .trim();
}
