/** The report of `offboard` as text. */
import { coverageLines, offboardedText, ownAccess } from "@strongroom/workflows/offboard";
import type { OffboardingReport as Report } from "@strongroom/workflows/responses";
import { RemoteError } from "../errors.ts";
import type { ApiBody } from "../http/server-api.ts";
import { escapedTable } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";

export function reportOf(body: ApiBody | undefined): Report {
  const report = body?.data as Partial<Report> | undefined;
  if (Array.isArray(report?.problems)) return report as Report;
  throw new RemoteError("The response is not the report of an offboarding. Is this the address of a node?", 200);
}

export function reportText(report: Report): string {
  const parts = [accessLines(report), replaceLines(report), reviewLines(report), closingLines(report)];
  return parts.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join("\n").trimEnd()}\n`)).join("\n");
}

/** Returns what the client holds, and the verdict. */
function accessLines(report: Report): readonly string[] {
  const { clean, logins, tokens, leases, problems } = report;
  const { standing, grants } = ownAccess(report);
  const rows = [
    ...logins.map(({ kind, name, state }) => [kind, name, state, ""]),
    ...tokens.map(({ type, accessor, state, display_name: name, origin, path }) => [
      type === "batch" ? "batch tokens" : "token",
      accessor || path,
      state,
      `${name}, ${origin}`,
    ]),
    ...leases.map(({ id, state, error }) => ["lease", id, state, error]),
    ...standing.map((each) => [
      each.kind,
      each.path,
      each.state,
      each.destination + (each.has_owner ? "" : ", no owner"),
    ]),
    ...grants.map(({ kind, name, state, detail }) => [kind, name, state, detail]),
  ];
  const table = rows.length === 0 ? [] : [escapedTable(["Kind", "Name", "State", "Detail"], rows)];
  if (problems.length === 0) return clean === undefined ? table : [...table, withoutControls(offboardedText(report))];
  const reasons = problems.map((reason) => `  - ${withoutControls(reason)}`);
  return [...table, clean === undefined ? "Would not end:" : "Not ended:", ...reasons];
}

function replaceLines(report: Report): readonly string[] {
  const names = new Map(report.secrets.map(({ path, name }) => [path, name]));
  const nameOf = (path: string): string => names.get(path) ?? path;
  const rows = report.secrets.map((each) => [nameOf(each.path), each.state, secretDetail(each, each.via?.map(nameOf))]);
  const none =
    report.not_searched.length === 0
      ? "Replace: the records show no read or write of a current value."
      : "Replace: none found, but not all records were searched.";
  const list = rows.length === 0 ? [none] : ["Replace:", escapedTable(["Secret", "State", "Detail"], rows).trimEnd()];
  return [...list, ...coverageLines(report).map(withoutControls)];
}

function reviewLines({ review }: Report): readonly string[] {
  const rows = review.map(({ kind, name, detail }) => [kind, name, detail]);
  return rows.length === 0 ? [] : ["Review:", escapedTable(["Kind", "Name", "Detail"], rows)];
}

function closingLines({ client, clean, secrets, unchecked }: Report): readonly string[] {
  const lines = unchecked ? [`Not checked: ${withoutControls(unchecked)}.`] : [];
  const due = secrets.filter(({ state }) => state === "due").length;
  if (clean === undefined) lines.push(`This is the plan for ${withoutControls(client.name)}. Nothing was changed.`);
  else if (due > 0)
    lines.push(`${due === 1 ? "1 secret needs" : `${due} secrets need`} new values: see \`strongroom expiring\`.`);
  return lines;
}

function secretDetail(secret: Report["secrets"][number], via: readonly string[] = []): string {
  const { state, keys, certain, can_rotate: canRotate, detail } = secret;
  const followers = via.length === 0 ? "" : `via ${via.join(", ")}`;
  if (state === "rotated") return followers;
  const known = `${certain ? "knows" : "may know"} ${keys.join(", ")}`;
  return [known, followers, detail || (canRotate ? "can rotate" : "")].filter((part) => part !== "").join("; ");
}
