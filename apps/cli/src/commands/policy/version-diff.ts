/** The lines that differ between two versions of a policy. */
import { structuredPatch } from "diff";
import type { ServerApi } from "../../http/server-api.ts";
import type { Printable } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { readHistory, readVersion } from "./versions.ts";

/** Without `to`, the comparison is with the last version. */
export async function versionDiff(
  api: ServerApi,
  name: string,
  { from, to: given }: { readonly from: number; readonly to: number | undefined },
): Promise<Printable> {
  const to = given ?? (await readHistory(api, name)).history.version;
  const textOf = async (version: number): Promise<string> => (await readVersion(api, name, version)).text;
  const changes = changedLines(await textOf(from), await textOf(to));
  const lines = changes.length === 0 ? [] : [`--- ${name} version ${from}`, `+++ ${name} version ${to}`, ...changes];
  return {
    body: { data: { name, from, to, diff: lines.map((line) => `${line}\n`).join("") } },
    table: () => `${printable(lines) || `The versions ${from} and ${to} have the same text.`}\n`,
  };
}

/** Returns the hunks of a unified diff, line by line. */
export function changedLines(before: string, after: string): string[] {
  const ended = (text: string): string => text && `${text.trimEnd()}\n`;
  const { hunks } = structuredPatch("", "", ended(before), ended(after), "", "", { context: 3 });
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`,
    ...lines,
  ]);
}

/** Joins lines, and escapes their control characters except tabs. */
export function printable(lines: readonly string[]): string {
  return lines.map((line) => line.split("\t").map(withoutControls).join("\t")).join("\n");
}
