/** Prints the report of a plan or of an import. That of a complete move is a summary, with the rest in a file. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/os";
import { asError, trimEnd } from "@strongroom/runtime";
import {
  type Findings,
  type ImportOutcome,
  notesOf,
  outsideStorage,
  type Report,
  summaryText,
  withMounts,
} from "@strongroom/transfer";
import type { Context } from "../../input/context.ts";
import { formatFrom } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";

interface Reported extends Pick<ImportOutcome, "completeImport" | "run"> {
  readonly report: Report;
  readonly findings: Findings;
  /** The import is part of a cut-over. */
  readonly isLast: boolean;
}

export async function printReport(
  context: Context,
  flags: Readonly<Record<"format" | "report", string | undefined>>,
  { run, completeImport, report, findings, isLast }: Reported,
): Promise<number> {
  const format = formatFrom(context, flags.format);
  if (completeImport === undefined) return print(context, format, report);
  const details = withMounts(report, completeImport, { table, plans: findings.plans });
  const outside = await outsideStorage(run);
  const source = isLast ? undefined : trimEnd(run.source.address, "/");
  const around = { checklist: outside, notes: notesOf(completeImport.tallies), source };
  const whole = (): string => `${summaryText(findings, around, true)}\n${details.table(Number.POSITIVE_INFINITY)}`;
  const file = format === "table" || flags.report !== undefined ? save(context, whole(), flags.report) : undefined;
  return print(context, format, {
    body: { data: { ...details.body.data, outside_storage: outside } },
    table: () =>
      file === undefined ? whole() : `${summaryText(findings, around, false)}\nThe whole report: ${file}\n`,
  });
}

/** Returns the path of the file. The import has happened by now, so a failure is only a warning, and returns undefined. */
function save({ terminal }: Context, text: string, given: string | undefined): string | undefined {
  try {
    const path = given ?? join(temporaryDirectory("strongroom-import-"), "report.txt");
    writeFileSync(path, text);
    return path;
  } catch (error) {
    terminal.error(`WARNING! The report was not saved: ${asError(error).message}\n`);
    return undefined;
  }
}
