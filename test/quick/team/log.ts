/** Compares the log of a secret with the ledger. */

import type { LoggedChange } from "@strongroom/workflows/change-log";
import { Violation } from "../model/violation.ts";
import type { Secret } from "./ledger.ts";
import type { Team } from "./team.ts";

export async function logOf({ server }: Team, path: string): Promise<readonly LoggedChange[]> {
  return (await server.read<{ changes: readonly LoggedChange[] }>("sys/changes", { path, limit: "500" })).changes ?? [];
}

/** Throws `Violation` unless the log has each kept version that no copy has brought, each change in a protected folder, and no value. */
export async function judgeLog(
  team: Team,
  { name, hasVersions, versions, protectedChanges }: Secret,
  exists: boolean,
): Promise<void> {
  const changes = await logOf(team, name);
  if (/<\d+>/.test(JSON.stringify(changes))) throw new Violation(`the log of ${name} shows a value`);
  const numbers = new Set(changes.flatMap(({ secrets }) => secrets.map(({ version }) => version)));
  const written = [...versions].flatMap(([number, { isCopied }]) => (isCopied ? [] : number));
  const missing = hasVersions && exists ? written.find((number) => !numbers.has(number)) : undefined;
  if (missing !== undefined) throw new Violation(`the log of ${name} lacks version ${missing}`);
  const left = changes.map(({ entity_id: id, approved_by: approvers }) =>
    [id, ...approvers.map((each) => each.entity_name)].join(),
  );
  for (const { who, isApproved } of protectedChanges) {
    const index = left.indexOf([who === "admin" ? "" : team.server.idOf(who), ...(isApproved ? ["cat"] : [])].join());
    if (index < 0)
      throw new Violation(`the log of ${name} lacks a change by ${who}${isApproved ? " that cat has approved" : ""}`);
    left.splice(index, 1);
  }
}
