/** The plan and the result of an import from a server, as text and as data. They show names, but never secrets. */
import { verdictOf } from "@strongroom/runtime";
import type { LeftOut } from "../items.ts";
import { listed, outcomeReport, type PlanReport, planReport, type Report, reasonLines, type Table } from "../report.ts";
import { isComplete, type Plan } from "../transfer.ts";
import type { Difference } from "./compare-access.ts";
import type { Copier, Ends, State } from "./copier.ts";
import { credentialsOf } from "./credentials.ts";
import type { Deletion } from "./deletions.ts";
import { lostOf } from "./find-gaps.ts";
import { LIFETIMES, unknownSettings } from "./inherited.ts";
import { mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import type { MoveOutcome, MovePlan } from "./move.ts";
import type { Affected } from "./other-effects.ts";
import { command, isSet } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";

const ALL = Number.POSITIVE_INFINITY;
const STILL_HERE = "Deleted at the source, and still here. -delete removes those that are as imported";

const OTHER_EFFECTS = "Equal, but a client may have more access here. Change each, or name it with -accept";
const GAPS = "Gaps, which hold up the cut-over until they are mended or dismissed";
const KEEP_SOURCE = `\nKeep the old server until \`${command("bridge", "status")}\` lists no gap.\n`;

export function movePlanReport(plan: MovePlan, table: Table): PlanReport {
  const { ends, copier, secrets, certificates } = plan;
  // An entity arrives all the same, disabled.
  const arrives = ({ kind, path }: Item): boolean => kind.stage !== "login" || !plan.withheld.has(path);
  const arriving = having(ends, copier, "new", "changed", "equal", "different").filter(arrives);
  const counted = Map.groupBy(arriving, ({ kind }) => kind.what);
  const counts = [...counted].map(([what, items]) => {
    const created = items.filter(({ path }) => copier.results.get(path)?.state === "new").length;
    return { what, new: created, existing: items.length - created };
  });
  for (const { mount, revoked, issued, existing } of certificates) {
    counts.push({ what: `certificates in ${mount}`, new: revoked.length + issued.length, existing });
  }
  const unread = new Map([...secrets.unread, ...certificates.flatMap((one) => [...one.unread])]);
  const report = planReport(withSettings({ ...secrets, unread }, ends, copier), table, counts);
  const changed = having(ends, copier, "changed")
    .filter(arrives)
    .map(({ path }) => path);
  const withheld = withheldOf(ends, copier, plan.withheld);
  const kept = reasons(ends, copier, "different");
  const credentials = commandsOf(ends, copier);
  const doomed = doomedBy(plan);
  const staying = plan.deletions.filter(({ kept: reason }) => !plan.deletes || reason !== undefined);
  const uncompared = notCompared(ends, copier);
  const effects = effectsReport(plan);
  const data = {
    ...report.body.data,
    ...effects.data,
    will_change: changed,
    will_delete: doomed.map(({ path }) => path),
    will_withhold: Object.fromEntries(withheld),
    deleted_at_source: staying.map(({ path }) => path),
    different: Object.fromEntries(kept),
    not_compared: Object.fromEntries(uncompared),
    credentials: Object.fromEntries(credentials),
  };
  const actions = listed("Will change", changed) + deletionsText(plan);
  const text = (): string =>
    report.table() +
    actions +
    listed("Will withhold, so that no client gains access", reasonLines(withheld)) +
    listed("Different, and will be kept", reasonLines(kept)) +
    listed(STILL_HERE, staying.map(deletionLine)) +
    effects.text +
    listed("Not compared", reasonLines(uncompared));
  return { body: { data }, table: text, preview: () => report.preview() + actions };
}

/** Lists all that the import will delete. Empty if that is nothing. */
export function deletionsText(plan: MovePlan): string {
  return listed("Will delete, as the source has", doomedBy(plan).map(deletionLine), ALL);
}

function doomedBy({ deletions, deletes }: MovePlan): readonly Deletion[] {
  return deletes ? deletions.filter(({ kept }) => kept === undefined) : [];
}

function deletionLine({ item, path, kept }: Deletion): string {
  const isContainer = item?.kind.stage === "mount" || item?.kind.stage === "namespace";
  const note = kept === undefined ? (isContainer ? ", with all in it" : "") : `: ${kept}`;
  return labelOf(item, path) + note;
}

export function moveReport(
  movePlan: MovePlan,
  { copier, secrets, certificates, deleter, bridge, access, disabled, exposed, carriage }: MoveOutcome,
): { readonly report: Report; readonly complete: boolean; readonly gained: boolean } {
  const { ends, secrets: secretsPlan, deletions } = movePlan;
  const effects = effectsReport(movePlan);
  const plan = withSettings({ ...secretsPlan, leftOut: certificates.leftOut }, ends, copier);
  const withheld = withheldOf(ends, copier, disabled);
  const kept = reasons(ends, copier, "different");
  const removed = deletions.filter(({ path }) => !deleter.deleted.has(path));
  const usable = new Map([
    ...exposed,
    ...removed.filter(({ login }) => login).map(({ path }) => [path, "it was deleted at the source"] as const),
  ]);
  const equal = having(ends, copier, "equal");
  const uncompared = new Map([...notCompared(ends, copier), ...Object.entries(access.doubts)]);
  const isWhole = (item: Item): boolean =>
    !disabled.has(item.path) && !uncompared.has(item.path) && lostOf(item, ends, copier).length === 0;
  const renamed = secretsPlan.mounts.flatMap(({ mount, names }) =>
    names.filter((name) => copier.ids.occurIn(name)).map((name) => mount.path + name),
  );
  const outcome = {
    ...secrets,
    verified: secrets.verified + equal.filter(isWhole).length,
    different: [...kept.keys(), ...secrets.different],
    failed: new Map([
      ...plan.unread,
      ...reasons(ends, copier, "failed"),
      ...certificates.failed,
      ...deleter.failures.reasons,
      ...secrets.failed,
    ]),
    warnings: new Map([
      ...secrets.warnings,
      ...bridge,
      ...renamed.map((path) => [path, "Its name has the ID of an object that has another ID here."] as const),
      ...(ends.record.problem === undefined
        ? []
        : [["the record for -replace was not kept", ends.record.problem] as const]),
      ...(ends.gaps.problem === undefined
        ? []
        : [["the gaps were not stored, so cut-over will not know them", ends.gaps.problem] as const]),
    ]),
  };
  const gained = access.gains.length + usable.size > 0;
  // Credentials of unknown lifetime may last far longer here. KV has none, and a server's lockouts need a token of its root.
  const hidesLifetimes = equal.some(
    (item) => item.body["type"] !== "kv" && unknownOf(item).some((name) => LIFETIMES.includes(name)),
  );
  const open = withheld.size + removed.length + Object.keys(access.doubts).length + effects.open.length;
  const complete =
    isComplete(plan, outcome) &&
    open === 0 &&
    !gained &&
    !hidesLifetimes &&
    (carriage === undefined || ends.gaps.open.size === 0);
  const base = outcomeReport(plan, outcome, { complete, reasons: kept });
  const credentials = commandsOf(ends, copier);
  const paused = [...ends.from.items.values()]
    .filter((item) => item.selected && copier.found(item)?.body["paused"] === true)
    .map(({ path }) => path);
  const paths = (test: (item: Item) => boolean): string[] =>
    equal.filter((item) => test(item) && !ends.gaps.isMended(item.path)).map(({ path }) => path);
  const line = ({ subject, path, capabilities, without: condition }: Difference): string =>
    `${subject}: ${capabilities.join(", ")} on ${path}${condition ? `, without the ${condition} of the source` : ""}`;
  const verdict = verdictOf({
    against: [...access.gains.map(line), ...reasonLines(usable)],
    doubts: [...effects.open, ...reasonLines(uncompared), ...reasonLines(ends.from.unread)],
  });
  const data = {
    ...base.body.data,
    ...effects.data,
    users_without_password: paths(({ kind }) => kind.what === "users" && kind.secrets !== undefined),
    roles_without_secret_ids: paths(({ body }) => body["bind_secret_id"] === true),
    reasons: Object.fromEntries(kept),
    withheld: Object.fromEntries(withheld),
    deleted_at_source: removed.map(({ path }) => path),
    deleted: [...deleter.deleted],
    not_compared: Object.fromEntries(uncompared),
    certificates: certificates.copied,
    credentials: Object.fromEntries(credentials),
    paused,
    gaps: Object.fromEntries(ends.gaps.open),
    access: { ...access, unrestricted: Object.fromEntries(usable), verdict },
  };
  const subjects = access.by_source + access.by_evaluator;
  const scope = verdict.answer === "yes" ? "" : " in what was compared";
  const noGain = gained || movePlan.affected.length > 0 ? "" : ` None gained access${scope}.`;
  const table = (): string =>
    [
      base.table(),
      certificates.copied === 0 ? "" : `\n${certificates.copied} certificates were copied, with their revocations.\n`,
      listed("Not compared", reasonLines(uncompared)),
      listed("Deleted here, as at the source", [...deleter.deleted]),
      listed("Withheld, so that no client gains access. Remove the cause, and import again", reasonLines(withheld)),
      listed(STILL_HERE, removed.map(deletionLine)),
      listed("Credentials to enter again, unless you did so after an earlier import", reasonLines(credentials), ALL),
      listed(`Static roles and root credentials that do not rotate until \`${command("cut-over")}\``, paused),
      subjects === 0
        ? ""
        : `\nAccess was compared for ${subjects} entities, roles and users. The source answered for ${access.by_source} through existing tokens, and Strongroom's evaluator read its policies for ${access.by_evaluator}.${noGain}\n`,
      effects.text,
      listed("Access lost", access.losses.map(line)),
      listed("ERROR: access gained", access.gains.map(line)),
      listed("ERROR: logins and issuers that work here without a restriction of the source", reasonLines(usable)),
      carriage === undefined ? "" : listed(GAPS, [...ends.gaps.open.keys()]),
      ends.gaps.open.size + credentials.size + plan.leftOut.length === 0 ? "" : KEEP_SOURCE,
    ].join("");
  return { report: { body: { data }, table }, complete, gained };
}

/** Sorts the objects that have another effect here into those that the operator has accepted, and the open ones. */
function effectsReport({ ends, affected, accepted }: MovePlan) {
  const isAccepted = ({ path }: Affected): boolean => accepted.includes(path);
  const linesOf = (some: readonly Affected[]): string[] =>
    some.map(({ path, reason }) => `${labelOf(ends.from.items.get(path), path)}: ${reason}`);
  const open = linesOf(affected.filter((one) => !isAccepted(one)));
  return {
    open,
    data: { other_effects: affected.map((one) => ({ ...one, accepted: isAccepted(one) })) },
    text:
      listed(OTHER_EFFECTS, open, ALL) +
      listed("Accepted, although a client may have more access here", linesOf(affected.filter(isAccepted))),
  };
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

/** The objects that the copier withholds, and the `further` ones, with the reasons. */
function withheldOf(ends: Ends, copier: Copier, further: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const named = [...further].map(([path, reason]) => [labelOf(ends.from.items.get(path), path), reason] as const);
  return new Map([...reasons(ends, copier, "withheld"), ...named]);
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
    having(ends, copier, "left out").filter(({ path }) => !ends.gaps.isMended(path)),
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
  for (const item of having(ends, copier, "new", "changed", "equal", "default")) {
    const names = lostOf(item, ends, copier);
    const reason = names.includes("id")
      ? "It was created here with another ID. To keep the source's, delete it and sys/import-record, and import again"
      : "The copy does not have them";
    if (names.length > 0) leftOut.push({ what: `settings of ${labelOf(item, item.path)}`, names, reason });
  }
  leftOut.push(...secrets.leftOut);
  const refused = new Map([...secrets.refused, ...reasons(ends, copier, "failed")]);
  return { ...secrets, leftOut, refused, unread: new Map([...ends.from.unread, ...secrets.unread]) };
}

/** The settings of a mount whose effect at the source is unknown. */
function unknownOf({ kind, body }: Item): readonly string[] {
  return kind.stage !== "mount" ? [] : unknownSettings(body, kind === AUTH_MOUNTS);
}

/** What the import could not look at although it may matter, with the reasons. What it should have copied is listed as failed. */
function notCompared(ends: Ends, copier: Copier): ReadonlyMap<string, string> {
  const mounts = having(ends, copier, "new", "changed", "equal", "default", "different").flatMap((item) => {
    const names = unknownOf(item);
    const hidden = [
      ...(names.some((name) => LIFETIMES.includes(name))
        ? [`${item.namespace}sys/mounts/${mountPathOf(item).slice(item.namespace.length)}tune`]
        : []),
      ...(names.some((name) => !LIFETIMES.includes(name)) ? ["sys/config/state/sanitized"] : []),
    ];
    const reason = `It inherits ${names.join(", ")} from the source's configuration, and ${hidden.join(" and ")} did not show that`;
    return names.length === 0 ? [] : [[item.path, reason] as const];
  });
  const above = "The import sees no group and no MFA enforcement there, which may restrict the clients of this one";
  const parents = ends.source.inNamespace ? [[`the namespaces above ${ends.source.namespace}/`, above] as const] : [];
  return new Map([...mounts, ...parents, ...ends.from.unknown, ...ends.to.unknown, ...ends.to.unread]);
}

/** The command for each credential that an operator must enter, by the path here. */
function commandsOf(ends: Ends, copier: Copier): ReadonlyMap<string, string> {
  const missing = credentialsOf(ends, copier).filter(({ isMended }) => !isMended);
  return new Map(missing.map(({ path, command: text }) => [path, text]));
}
