/** `strongroom export FILE`. Nothing is decided here: the file keeps what the access check of a later import needs. */

import { copySecrets, type Progress, planSecrets } from "../copy-secrets.ts";
import type { Exported } from "../import/plan.ts";
import { MOUNTS } from "../import/system-kinds.ts";
import { listed, outcomeReport, type PlanReport, planReport, type Report, type Table } from "../report.ts";
import { Rights } from "../rights.ts";
import { refusedSecrets, sourceNeeds } from "../secret-needs.ts";
import type { ExportFileTarget } from "./file.ts";
import { toEntries } from "./lines.ts";

interface FilePlan extends PlanReport {
  write(file: ExportFileTarget, progress: Progress): Promise<{ readonly report: Report; readonly failed: boolean }>;
}

/** With `checksRights`, the plan also lists the secrets that the token may not read. */
export async function planFile(
  { from, unread, leftOut, secrets, source }: Exported,
  table: Table,
  { checksRights }: { readonly checksRights: boolean },
): Promise<FilePlan> {
  const items = [...from.items.values()];
  const entries = items.filter(({ selected }) => selected).flatMap(toEntries);
  const kinds = Map.groupBy(entries, ({ kind }) => kind.replace(/y$/, "ie").replace(/s?$/, "s"));
  const [users = [], roles = []] = ["users", "roles"].map((kind) => kinds.get(kind)?.map(({ path }) => path));
  const names = await planSecrets(secrets, from.kvMounts);
  const refused = await refusedSecrets(new Rights(source), checksRights ? names.mounts : [], sourceNeeds);
  const plan = { ...names, leftOut, unread: new Map([...unread, ...names.unread, ...refused]) };
  const counts = [...kinds].map(([what, { length }]) => ({ what, new: length, existing: 0 }));
  const write: FilePlan["write"] = async (file, progress) => {
    for (const entry of entries) await file.put({ entry });
    for (const { kind, selected, path, id, body } of kinds.has("auth methods") ? items : [])
      if (!selected && kind !== MOUNTS) await file.put({ restriction: { path, id, body } });
    await file.put({ has_all_restrictions: from.unknown.size + from.unread.size === 0 });
    for (const mount of from.kvMounts) await file.put({ mount });
    for (const item of leftOut) await file.put({ left_out: item });
    const outcome = await copySecrets(secrets, file, plan, progress);
    const base = outcomeReport(plan, { ...outcome, verified: outcome.verified + entries.length });
    const data = { ...base.body.data, users_without_password: users, roles_without_secret_ids: roles };
    const text = (): string => base.table() + listed("Without their passwords and secret IDs", [...users, ...roles]);
    return { report: { body: { data }, table: text }, failed: outcome.failed.size + outcome.different.length > 0 };
  };
  return { ...planReport(plan, table, counts), write };
}
