/** The output of `leaks scan` for a person. */
import type { Finding, Scan } from "@strongroom/leaks";
import { table } from "../output/output.ts";

const OMISSIONS_SHOWN = 20;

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

/** Returns a line for each error, and for the first files that were skipped. */
export function omissionLines({ omissions }: Scan): string {
  const skipped = omissions.filter(({ isError }) => !isError);
  const lines = [...omissions.filter(({ isError }) => isError), ...skipped.slice(0, OMISSIONS_SHOWN)].map(
    ({ file, reason, isError }) =>
      `${isError ? "Error" : "Skipped"}: ${printable(file)}: ${reason.split("\n").map(printable).join("\n")}\n`,
  );
  const more = skipped.length - OMISSIONS_SHOWN;
  return lines.join("") + (more > 0 ? `Skipped ${more} more, which -format=json lists.\n` : "");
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

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** A name from outside must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, (character) => (character === "\t" ? " " : "?"));
}
