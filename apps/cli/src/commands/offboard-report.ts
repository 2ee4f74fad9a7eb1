/** The report of `offboard` as text. */
import { RemoteError } from "../errors.ts";
import type { ApiBody } from "../http/server-api.ts";
import { table } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";

type Items<T> = readonly Readonly<T & { state: string }>[];

interface Report {
  readonly client: { readonly name: string };
  /** Missing in a plan. */
  readonly clean?: boolean;
  readonly logins: Items<{ kind: string; name: string }>;
  readonly tokens: Items<{ accessor: string; display_name: string; origin: string; path: string; type: string }>;
  readonly leases: Items<{ id: string; error: string }>;
  readonly standing: Items<{ kind: string; path: string; destination: string; has_owner: boolean }>;
  readonly secrets: Items<{ path: string; keys: string[]; certain: boolean; can_rotate: boolean; detail: string }>;
  readonly problems: readonly string[];
}

export function reportOf(body: ApiBody | undefined): Report {
  const report = body?.data as Partial<Report> | undefined;
  if (Array.isArray(report?.problems)) return report as Report;
  throw new RemoteError("The response is not the report of an offboarding. Is this the address of a node?", 200);
}

export function reportText({ client, clean, logins, tokens, leases, standing, secrets, problems }: Report): string {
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
    ...secrets.map((each) => ["secret", each.path, each.state, secretDetail(each)]),
  ];
  const due = secrets.filter(({ state }) => state === "due").length;
  const lines = [
    ...(rows.length === 0
      ? []
      : [
          table(
            ["Kind", "Name", "State", "Detail"],
            rows.map((row) => row.map(withoutControls)),
          ),
        ]),
    ...(problems.length === 0 ? [] : [clean === undefined ? "Problems:" : "Not clean:"]),
    ...problems.map((problem) => `  - ${withoutControls(problem)}`),
  ];
  if (clean === undefined) lines.push(`This is the plan for ${withoutControls(client.name)}. Nothing was changed.`);
  if (clean === true) lines.push(`Clean: ${withoutControls(client.name)} has no access left.`);
  if (clean !== undefined && due > 0) {
    lines.push(`${due === 1 ? "1 secret needs" : `${due} secrets need`} new values: see \`strongroom expiring\`.`);
  }
  return `${lines.join("\n")}\n`;
}

function secretDetail({ state, keys, certain, can_rotate: canRotate, detail }: Report["secrets"][number]): string {
  if (state === "rotated") return "";
  const known = `${certain ? "knows" : "may know"} ${keys.join(", ")}`;
  return [known, detail || (canRotate ? "can rotate" : "")].filter((part) => part !== "").join("; ");
}
