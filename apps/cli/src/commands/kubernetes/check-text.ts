/** The report of `kubernetes check` for a person. */
import type { Report } from "@strongroom/kubernetes/takeover";
import { printable } from "../../leaks/findings-text.ts";
import { counted } from "../../output/counted.ts";
import { type Row, table } from "../../output/output.ts";

const VERDICTS = ["served", "refused", "left", "unknown"] as const;
const EFFECTS = ["unchanged", "changed", "created", "deleted", "not compared"] as const;

export function reportText({ objects, unmanaged, gaps, stopping }: Report): string {
  const effects = objects.flatMap((finding) => (finding.secrets ?? []).map((secret) => ({ ...secret, finding })));
  const refused = objects.filter(({ verdict }) => verdict === "refused");
  const unchecked = effects.some(({ data }) => data === "not compared")
    ? "Some Secrets were not compared, and no login was tried."
    : "No login was tried.";
  const sections = [
    tableOf(
      ["Kind", "Object", "Verdict", "Reason"],
      objects.map((one) => [
        one.kind,
        nameOf(one),
        one.verdict,
        one.verdict === "refused" ? "see below" : (one.reason ?? ""),
      ]),
    ),
    tableOf(
      ["Secret", "Written by", "Data", "Detail"],
      effects.map(({ finding, ...one }) => [
        nameOf(one),
        `${finding.kind}/${finding.name}`,
        one.data,
        one.detail ?? "",
      ]),
    ),
    tableOf(
      ["Unmanaged Secret", "Type"],
      unmanaged.map((one) => [nameOf(one), one.type]),
    ),
    ...refused.map(({ kind, source, reason = "", advice = "", ...place }) =>
      linesOf([`Refused: ${kind} ${nameOf(place)}${source ? ` in ${source}` : ""}`, `  ${reason}`, `  ${advice}`]),
    ),
    linesOf(gaps.map((gap) => `Not read: ${gap}`)),
    linesOf([
      `${counted(objects.length, "object")}${tally(VERDICTS, objects, "verdict")}.`,
      `${counted(effects.length, "Secret")}${tally(EFFECTS, effects, "data")}. ${unmanaged.length} unmanaged.`,
      stopping > 0
        ? `${counted(stopping, "object")} would stop working or change a Secret.`
        : `Nothing that was checked would stop working. ${unchecked}`,
    ]),
  ];
  return sections.filter((section) => section !== "").join("\n");
}

function nameOf({ namespace, name }: { readonly namespace: string | undefined; readonly name: string }): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

function tableOf(header: Row, rows: readonly Row[]): string {
  const shown = rows.map((row) => row.map(printable));
  return rows.length === 0 ? "" : table(header, shown);
}

function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${printable(line.replaceAll("\n", " "))}\n`).join("");
}

function tally<T>(words: readonly string[], items: readonly T[], key: keyof T): string {
  const found = items.map((item) => String(item[key]));
  const counts = words
    .filter((word) => found.includes(word))
    .map((word) => `${found.filter((one) => one === word).length} ${word}`);
  return counts.length === 0 ? "" : `: ${counts.join(", ")}`;
}
