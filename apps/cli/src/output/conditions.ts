/** Shows the conditions that a node reports. */
import type { ReportedCondition } from "@strongroom/runtime";
import { RemoteError } from "../errors.ts";
import { conditionsOf } from "../http/conditions.ts";
import type { Connection } from "../http/connection.ts";
import type { Terminal } from "../input/terminal.ts";

/** Returns the summary with the subjects and the start, on one line. */
export function conditionLine(condition: ReportedCondition): string {
  const { kind, state, summary, subjects, count, since, acceptance } = condition;
  const named = subjects.map(({ name, detail }) => (name && detail ? `${name}: ${detail}` : name || detail));
  const total = (count ?? 0) > Math.max(1, subjects.length) ? [`${count} in all`] : [];
  const facts = [...named, ...total, ...(since === null ? [] : [`since ${since.slice(0, 19)}Z`])].join("; ");
  const lead = state === "unknown" ? `The check for ${kind} has no result.` : summary;
  const note = acceptance ? ` Accepted until ${acceptance.until.slice(0, 19)}Z. ${acceptance.reason}`.trimEnd() : "";
  // A detail can quote an outside system.
  return ((facts === "" ? lead : `${lead} (${facts})`) + note).replaceAll(/\p{Cc}/gu, " ");
}

/** Returns a paragraph for each condition, and nothing if there are none. */
export function conditionsText(conditions: readonly ReportedCondition[]): string {
  return conditions
    .map((condition) => {
      const { state, severity, kind, remedy } = condition;
      if (state === "unknown") return `\n[unknown] ${conditionLine(condition)}\n`;
      if (state === "accepted") return `\n[accepted] ${kind}: ${conditionLine(condition)}\n`;
      return `\n[${severity}] ${kind}: ${conditionLine(condition)}\n  → ${remedy}\n`;
    })
    .join("");
}

/** Returns the result of a request about a node. If the node refuses it, its own reasons go to standard error first. */
export async function explained<T>(
  request: Promise<T>,
  connection: Connection,
  terminal: Pick<Terminal, "error">,
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const { conditions = [] } =
      (isUnavailable(error) && (await conditionsOf({ ...connection, token: undefined }))) || {};
    if (conditions.length > 0) terminal.error(`${conditionsText(conditions).trimStart()}\n`);
    throw error;
  }
}

function isUnavailable(error: unknown): boolean {
  if (error instanceof RemoteError) return (error.status ?? 0) >= 500;
  return error instanceof Error && isUnavailable(error.cause);
}
