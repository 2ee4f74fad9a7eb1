/** The report of `offboard` as text. */
import type { Verdict } from "@strongroom/runtime";
import type { OffboardingReport } from "@strongroom/sharing/responses";
import { RemoteError } from "../errors.ts";
import type { ApiBody } from "../http/server-api.ts";
import { escapedTable } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";
import { verdictIn } from "../output/verdict.ts";

type Report = OffboardingReport & { readonly verdict: Verdict };

export function reportOf(body: ApiBody | undefined): Report {
  const report = body?.data as Partial<Report> | undefined;
  if (Array.isArray(report?.problems))
    return { ...(report as Report), verdict: verdictIn(report, { against: report.problems }) };
  throw new RemoteError("The response is not the report of an offboarding. Is this the address of a node?", 200);
}

export function reportText(report: Report): string {
  const { client, clean, logins, tokens, leases, standing, grants = [], secrets, problems, verdict } = report;
  const names = new Map(secrets.map(({ path, name }) => [path, name]));
  const nameOf = (path: string): string => names.get(path) ?? path;
  const against = verdict.answer === "no" ? verdict.reasons : [];
  const doubts = problems.filter((problem) => !against.includes(problem));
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
    ...secrets.map((each) => ["secret", nameOf(each.path), each.state, secretDetail(each, each.via?.map(nameOf))]),
  ];
  const due = secrets.filter(({ state }) => state === "due").length;
  const lines = [
    ...(rows.length === 0 ? [] : [escapedTable(["Kind", "Name", "State", "Detail"], rows)]),
    ...listed(clean === undefined ? "Problems:" : "Not clean:", against),
    ...listed(`Unknown whether ${against.length > 0 ? "more" : "anything"} is left:`, doubts),
  ];
  if (clean === undefined) lines.push(`This is the plan for ${withoutControls(client.name)}. Nothing was changed.`);
  else if (verdict.answer === "yes") lines.push(`Clean: ${withoutControls(client.name)} has no access left.`);
  if (clean && report.unchecked) lines.push(`Not checked: ${withoutControls(report.unchecked)}.`);
  if (clean !== undefined && due > 0) {
    lines.push(`${due === 1 ? "1 secret needs" : `${due} secrets need`} new values: see \`strongroom expiring\`.`);
  }
  return `${lines.join("\n")}\n`;
}

function listed(heading: string, reasons: readonly string[]): string[] {
  return reasons.length === 0 ? [] : [heading, ...reasons.map((reason) => `  - ${withoutControls(reason)}`)];
}

function secretDetail(secret: Report["secrets"][number], via: readonly string[] = []): string {
  const { state, keys, certain, can_rotate: canRotate, detail } = secret;
  const followers = via.length === 0 ? "" : `via ${via.join(", ")}`;
  if (state === "rotated") return followers;
  const known = `${certain ? "knows" : "may know"} ${keys.join(", ")}`;
  return [known, followers, detail || (canRotate ? "can rotate" : "")].filter((part) => part !== "").join("; ");
}
