/** Searches the restored cluster's own audit trail for renames. After one, a recorded path may no longer find its object. */
import type { AuditHeads, SearchPage } from "@strongroom/audit";
import { CATALOGUE } from "@strongroom/catalogue";
import type { PacedApi } from "@strongroom/transfer";
import { OVERLAP_MS } from "./history.ts";
import type { Renamable } from "./lost-writes.ts";

/** False only if a complete search finds no such rename. `since` is the time of the restore. */
export async function mayHaveRenamed(
  api: PacedApi,
  kind: Renamable,
  since: string,
  heads: AuditHeads,
): Promise<boolean> {
  // A search allows for late records of a departed node, so a restore right after its backup has a gap that hides nothing.
  const isJustBefore = (time: string): boolean => time <= since && Date.parse(since) - Date.parse(time) < OVERLAP_MS;
  const former = heads.streams.filter(({ time }) => isJustBefore(time)).map(({ node }) => node);
  for (const { category, type, routes } of CATALOGUE) {
    for (const { pattern } of routes.filter(({ effects }) => effects?.update?.renames === kind)) {
      const path = `*${category === "system" ? type : "/"}${pattern.replace(/[:*]\w+/g, "*")}`;
      const query = { path, since, operations: "update", limit: "1" };
      const { json } = await api.call({ method: "GET", path: "sys/audit-search", query }, [403, 404]);
      const page = json?.data as SearchPage | undefined;
      if (page?.requests?.length !== 0) return true;
      if (page.gaps.some((gap) => gap.kind !== "departed" || !former.includes(gap.node))) return true;
    }
  }
  return false;
}
