/** The output of `leaks scan` for a person. */

import type { Finding, Scan } from "@strongroom/leaks";
import { counted } from "../output/counted.ts";
import { table } from "../output/output.ts";

/** The number of skipped files that are named for one reason. */
const SKIPPED_SHOWN = 5;

export function findingsTable(findings: readonly Finding[]): string {
  if (findings.length === 0) return "";
  const hasCommits = findings.some(({ commit }) => commit !== undefined);
  const rows = findings.map(({ file, line, commit = "", rule, secret }) => [
    `${printable(file)}:${line}`,
    ...(hasCommits ? [commit.slice(0, 12)] : []),
    secret === undefined ? rule : printable(`${secret.path}, key ${secret.key}`),
    secret === undefined
      ? ""
      : `${secret.current ? "current" : "old"}${secret.version === 0 ? "" : ` (version ${secret.version})`}`,
  ]);
  return `${table(["Place", ...(hasCommits ? ["Commit"] : []), "Secret", "Value"], rows)}\n`;
}

/** Returns a line for each error, and for the first files that were skipped for each reason. */
export function omissionLines({ omissions }: Scan): string {
  const line = (label: string, file: string, reason: string): string =>
    `${label}: ${printable(file)}: ${reason.split("\n").map(printable).join("\n")}\n`;
  const { errors = [], skipped = [] } = Object.groupBy(omissions, ({ isError }) => (isError ? "errors" : "skipped"));
  const groups = [...Map.groupBy(skipped, ({ reason }) => reason)].flatMap(([reason, alike]) => {
    const files = [...new Set(alike.map(({ file }) => file))];
    const more = files.length > SKIPPED_SHOWN ? [`${files.length - SKIPPED_SHOWN} more, which -format=json lists`] : [];
    return [...files.slice(0, SKIPPED_SHOWN), ...more].map((file) => line("Skipped", file, reason));
  });
  return [...errors.map(({ file, reason }) => line("Error", file, reason)), ...groups].join("");
}

export function summaryLine(scan: Scan, findings: readonly Finding[]): string {
  const { files, bytes, commits } = scan.scanned;
  const errors = scan.omissions.filter(({ isError }) => isError).length;
  const notes = [
    [scan.findings.length - findings.length, "accepted by the baseline"],
    [scan.excluded, "excluded"],
    [scan.omissions.length - errors, "skipped: the result covers only the rest"],
    [errors, "not read: the scan is incomplete"],
  ].flatMap(([count, what]) => (count === 0 ? [] : [`; ${count} ${what}`]));
  const size = `${(bytes / 2 ** 20).toFixed(1)} MiB`;
  const scope = commits > 0 ? counted(commits, "commit") : counted(files, "file");
  return `${counted(findings.length, "finding")} in ${scope} (${size})${notes.join("")}.\n`;
}

/** A name from outside must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, (character) => (character === "\t" ? " " : "?"));
}
