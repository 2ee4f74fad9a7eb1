/** The plan and the result of an import from a server, as text and as data. They show names, but never secrets. */
import type { LeftOut } from "../items.ts";
import { listed, outcomeReport, type PlanReport, planReport, type Report, reasonLines, type Table } from "../report.ts";
import { isComplete, type Plan } from "../transfer.ts";
import type { Difference } from "./compare-access.ts";
import type { Copier, Ends, State } from "./copier.ts";
import { mountPathOf } from "./inventory.ts";
import { type Item, without } from "./kind.ts";
import { UNREADABLE } from "./mount-kinds.ts";
import type { MoveOutcome, MovePlan } from "./move.ts";
import { secretKey } from "./recorded-target.ts";
import { command, isSet, writeCommand } from "./settings.ts";
import { MOUNTS } from "./system-kinds.ts";

const ALL = Number.POSITIVE_INFINITY;

export function movePlanReport({ ends, copier, secrets }: MovePlan, table: Table): PlanReport {
  const counted = Map.groupBy(having(ends, copier, "new", "changed", "equal", "different"), ({ kind }) => kind.what);
  const counts = [...counted].map(([what, items]) => {
    const created = items.filter(({ path }) => copier.results.get(path)?.state === "new").length;
    return { what, new: created, existing: items.length - created };
  });
  const report = planReport(withSettings(secrets, ends, copier), table, counts);
  const changed = having(ends, copier, "changed").map(({ path }) => path);
  const kept = reasons(ends, copier, "different");
  const credentials = credentialsOf(ends, copier);
  const data = {
    ...report.body.data,
    will_change: changed,
    different: Object.fromEntries(kept),
    credentials: Object.fromEntries(credentials),
  };
  const text = (): string =>
    report.table() + listed("Will change", changed) + listed("Different, and will be kept", reasonLines(kept));
  return { body: { data }, table: text, preview: () => report.preview() + listed("Will change", changed) };
}

export function moveReport(
  { ends, secrets: secretsPlan }: MovePlan,
  { copier, secrets, access, disabled, exposed }: MoveOutcome,
): { readonly report: Report; readonly complete: boolean; readonly gained: boolean } {
  const plan = withSettings(secretsPlan, ends, copier);
  const nameOf = (path: string): string => labelOf(ends.from.items.get(path), path);
  const withheld = new Map([
    ...reasons(ends, copier, "withheld"),
    ...[...disabled].map(([path, hazard]) => [nameOf(path), `It is disabled here, because ${hazard}`] as const),
  ]);
  const kept = reasons(ends, copier, "different");
  const removed = removedAtSource(ends, secretsPlan);
  const usable = new Map([
    ...exposed,
    ...removed.logins.map((path) => [path, "it was deleted at the source"] as const),
  ]);
  const equal = having(ends, copier, "equal");
  const renamed = secretsPlan.mounts.flatMap(({ mount, names }) =>
    names.filter((name) => copier.ids.occurIn(name)).map((name) => mount.path + name),
  );
  const outcome = {
    verified: secrets.verified + equal.filter(({ path }) => !disabled.has(path)).length,
    different: [...kept.keys(), ...secrets.different],
    failed: new Map([...plan.unread, ...reasons(ends, copier, "failed"), ...secrets.failed]),
    warnings: new Map([
      ...secrets.warnings,
      ...renamed.map((path) => [path, "Its name has the ID of an object that has another ID here."] as const),
      ...(ends.record.problem === undefined
        ? []
        : [["the record for -replace was not kept", ends.record.problem] as const]),
    ]),
  };
  const gained = access.gains.length + usable.size > 0;
  const complete = isComplete(plan, outcome) && withheld.size + removed.all.length === 0 && !gained;
  const base = outcomeReport(plan, outcome, { complete, reasons: kept });
  const credentials = credentialsOf(ends, copier);
  const paused = [...ends.from.items.values()]
    .filter((item) => item.selected && copier.found(item)?.body["paused"] === true)
    .map(({ path }) => path);
  const paths = (test: (item: Item) => boolean): string[] => equal.filter(test).map(({ path }) => path);
  const data = {
    ...base.body.data,
    users_without_password: paths(({ kind }) => kind.what === "users"),
    roles_without_secret_ids: paths(({ body }) => body["bind_secret_id"] === true),
    reasons: Object.fromEntries(kept),
    withheld: Object.fromEntries(withheld),
    deleted_at_source: removed.all,
    credentials: Object.fromEntries(credentials),
    paused,
    access: { ...access, unrestricted: Object.fromEntries(usable) },
  };
  const line = ({ subject, path, capabilities }: Difference): string =>
    `${subject}: ${capabilities.join(", ")} on ${path}`;
  const subjects = access.by_source + access.by_evaluator;
  const table = (): string =>
    [
      base.table(),
      listed("Withheld, so that no client gains access. Remove the cause, and import again", reasonLines(withheld)),
      listed("Deleted at the source, and still here", removed.all),
      listed("Credentials to enter again, unless you did so after an earlier import", reasonLines(credentials), ALL),
      listed(`Static roles that do not rotate until \`${command("cut-over")}\``, paused),
      subjects === 0
        ? ""
        : `\nAccess was compared for ${subjects} entities, roles and users. The source answered for ${access.by_source} through existing tokens, and Strongroom's evaluator read its policies for ${access.by_evaluator}.${gained ? "" : " None gained access."}\n`,
      listed("Access lost", access.losses.map(line)),
      listed("ERROR: access gained", access.gains.map(line)),
      listed("ERROR: logins that work here without a restriction of the source", reasonLines(usable)),
    ].join("");
  return { report: { body: { data }, table }, complete, gained };
}

function having({ from }: Ends, copier: Copier, ...states: readonly State[]): readonly Item[] {
  return [...from.items.values()].filter(
    ({ path, selected }) => selected && states.some((state) => state === copier.results.get(path)?.state),
  );
}

function reasons(ends: Ends, copier: Copier, state: State): ReadonlyMap<string, string> {
  return new Map(
    having(ends, copier, state).map((item) => [labelOf(item, item.path), copier.results.get(item.path)?.reason ?? ""]),
  );
}

/** Adds the name to a path that has only an ID. */
function labelOf(item: Item | undefined, path: string): string {
  return item?.kind.byId !== undefined && isSet(item.body["name"]) ? `${path} (${String(item.body["name"])})` : path;
}

/** Adds to the plan of the secrets what the other objects leave out. */
function withSettings(secrets: Plan, ends: Ends, copier: Copier): Plan {
  const whatOf = ({ kind, mount }: Item): string =>
    mount === "sys/" || mount === "identity/" ? kind.what : `${kind.what} of ${mount}`;
  const groups = Map.groupBy(
    having(ends, copier, "left out"),
    (item) => `${whatOf(item)}\n${copier.results.get(item.path)?.reason}`,
  );
  const leftOut: LeftOut[] = [...groups].map(([key, items]) => {
    const [what = "", ...reason] = key.split("\n");
    const names = items.map(({ kind, name, body }) =>
      kind.byId && isSet(body["name"]) ? String(body["name"]) : name || kind.path,
    );
    const unexportable = items.every(({ kind }) => kind.unexportable);
    return { what, names, reason: reason.join(" "), ...(unexportable && { unexportable }) };
  });
  for (const { path } of having(ends, copier, "equal")) {
    const names = copier.results.get(path)?.lost ?? [];
    if (names.length > 0) leftOut.push({ what: `settings of ${path}`, names, reason: "Strongroom does not have them" });
  }
  const refused = new Map([...secrets.refused, ...reasons(ends, copier, "failed")]);
  return { ...secrets, leftOut, refused, unread: new Map([...ends.from.unread, ...secrets.unread]) };
}

/** The command for each credential that the source does not hand out, by the path here. */
function credentialsOf(ends: Ends, copier: Copier): ReadonlyMap<string, string> {
  const credentials = new Map<string, string>();
  for (const item of having(ends, copier, "new", "changed", "equal", "different", "failed")) {
    const { kind, body } = item;
    const here = copier.found(item) ?? item;
    const secrets = kind.secrets?.(body) ?? [];
    // An object that was refused may only lack its secrets, so its command has all settings.
    const isRefused = copier.results.get(item.path)?.state === "failed";
    if (isRefused && secrets.length === 0) continue;
    const settings = Object.entries(
      without(here.body, [...(kind.computed ?? []), "id", "type", "namespace_id", "namespace_path"]),
    );
    const others =
      kind.replacesAll || isRefused
        ? Object.fromEntries(settings.filter(([, value]) => isSet(value) || value === false))
        : {};
    const text =
      kind.credential?.(body, here) ?? (secrets.length > 0 ? writeCommand(here.path, others, secrets) : undefined);
    if (text !== undefined) credentials.set(here.path, text);
    const [path, fields] = (kind === MOUNTS && UNREADABLE.get(String(body["type"]))) || [];
    if (path !== undefined)
      credentials.set(mountPathOf(item) + path, writeCommand(mountPathOf(item) + path, {}, fields));
  }
  return credentials;
}

/** What an earlier import brought, the source no longer has, and the destination still has. */
function removedAtSource(
  { from, to, record }: Ends,
  secrets: Plan,
): { all: readonly string[]; logins: readonly string[] } {
  const unread = [...from.unread.keys(), ...secrets.unread.keys()];
  const wasRead = (path: string): boolean => !unread.some((each) => path.startsWith(each));
  const objects = record
    .entries()
    .filter(([path, { base = "" }]) => from.covered.has(base) && !from.items.has(path) && wasRead(path))
    .map(([path, imported]) => ({ path, ...imported }))
    .filter(({ path }) => to.items.has(path));
  const gone = secrets.mounts.flatMap(({ mount, names, existing }) => {
    const atSource = new Set(names);
    return [...existing].filter((name) => !atSource.has(name)).map((name) => mount.path + name);
  });
  return {
    all: [
      ...objects.map(({ path }) => path),
      ...gone.filter((path) => record.get(secretKey(path)) !== undefined && wasRead(path)),
    ],
    logins: objects.filter(({ login }) => login).map(({ path }) => path),
  };
}
