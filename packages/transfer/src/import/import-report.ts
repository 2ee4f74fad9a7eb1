/** The plan and the result of an import from a server, as text and as data. They show names, but never secrets. */
import { verdictOf } from "@strongroom/runtime";
import { isComplete, type Plan } from "../copy-secrets.ts";
import type { LeftOut } from "../items.ts";
import { listed, outcomeReport, type PlanReport, planReport, type Report, reasonLines, type Table } from "../report.ts";
import type { AccessReport, Difference } from "./compare-access.ts";
import type { Copier } from "./copier.ts";
import type { State } from "./copy-result.ts";
import { credentialsOf } from "./credentials.ts";
import type { Deletion } from "./deletions.ts";
import { lostSettings } from "./find-gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { type Findings, MAKES_ROOM } from "./import-summary.ts";
import { LIFETIMES, unknownSettings } from "./inherited.ts";
import { mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import type { Affected } from "./other-effects.ts";
import type { ImportOutcome } from "./outcome.ts";
import type { ImportPlan } from "./plan.ts";
import { programData, programLine } from "./plugin-uses.ts";
import { command, isSet } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";

const ALL = Number.POSITIVE_INFINITY;
const STILL_HERE = "Deleted at the source, and still here. -delete removes those that are as imported";

const OTHER_EFFECTS = "Equal, but a client may have more access here. Change each, or name it with -accept";
const GAPS = "Gaps, which hold up the cut-over until they are mended or dismissed";
const KEEP_SOURCE = `\nKeep the old server until \`${command("bridge", "status")}\` lists no gap.\n`;

/** `outcome` is the one that `foresee` has returned. */
export function importPlanReport(
  plan: ImportPlan,
  outcome: ImportOutcome,
  table: Table,
): PlanReport & { readonly findings: Findings } {
  const [{ secrets, certificates }, { run, copier }] = [plan, outcome];
  const arriving = having(run, copier, "equal", "different");
  const counts = [...Map.groupBy(arriving, ({ kind }) => kind.what)].map(([what, items]) => {
    const created = items.filter(({ path }) => copier.writes.get(path) === "new").length;
    return { what, new: created, existing: items.length - created };
  });
  for (const { mount, revoked, issued, existing } of certificates) {
    counts.push({ what: `certificates in ${mount}`, new: revoked.length + issued.length, existing });
  }
  const unread = new Map([
    ...outcome.secrets.failed,
    ...outcome.certificates.failed,
    ...outcome.deleter.failures.reasons,
  ]);
  const report = planReport(withSettings({ ...secrets, unread }, run, copier), table, counts);
  const changed = arriving.map(({ path }) => path).filter((path) => copier.writes.get(path) === "changed");
  const { withheld, kept, effects, ...shared } = sharedSections(plan, outcome);
  const data = {
    ...report.body.data,
    ...shared.data,
    will_change: changed,
    will_delete: [...outcome.deleter.deleted],
    will_withhold: Object.fromEntries(withheld),
    different: Object.fromEntries(kept),
  };
  const actions = (max?: number): string => listed("Will change", changed, max) + deletionsText(plan, outcome);
  const text = (max?: number): string =>
    report.table(max) +
    actions(max) +
    listed("Will withhold, so that no client gains access", reasonLines(withheld), max) +
    listed("Different, and will be kept", reasonLines(kept), max) +
    shared.text(max) +
    effects.text(max) +
    (outcome.completeImport === undefined
      ? listed(GAPS, reasonLines(run.gaps.open)) + listed(MAKES_ROOM, plan.administrators.notices)
      : "");
  const findings = {
    plans: true,
    count:
      counts.reduce((sum, row) => sum + row.new + row.existing, 0) +
      secrets.mounts.reduce((sum, { names }) => sum + names.length, 0),
    gaps: run.gaps.open,
    notices: plan.administrators.notices,
    remarks: {
      "to delete": plan.deletions.filter(({ kept }) => run.deletes && kept === undefined).length,
      "to overwrite": outcome.secrets.overwritten.length,
      ...shared.remarks,
    },
  };
  return { body: { data }, fails: report.fails, table: text, preview: () => report.preview() + actions(), findings };
}

/** Lists all that the import will delete or overwrite. Empty if that is nothing. */
export function deletionsText({ deletions, run }: ImportPlan, foreseen?: ImportOutcome): string {
  const doomed = deletions.filter(({ kept }) => run.deletes && kept === undefined);
  return (
    listed("Will delete, as the source has", doomed.map(deletionLine), ALL) +
    listed("Will delete what was written here to these copies", foreseen?.secrets.overwritten ?? [], ALL)
  );
}

function deletionLine({ item, path, kept }: Deletion): string {
  const isContainer = item?.kind.stage === "mount" || item?.kind.stage === "namespace";
  const note = kept === undefined ? (isContainer ? ", with all in it" : "") : `: ${kept}`;
  return labelOf(item, path) + note;
}

export function importReport(
  importPlan: ImportPlan,
  done: ImportOutcome & { readonly access: AccessReport },
): { readonly report: Report; readonly findings: Findings } & Record<"complete" | "failed" | "gained", boolean> {
  const { copier, secrets, certificates, deleter, bridge, access, disabled, exposed, completeImport } = done;
  const shared = sharedSections(importPlan, done, access.doubts);
  const { withheld, kept, effects, removed, uncompared, credentials } = shared;
  const { run, secrets: secretsPlan } = importPlan;
  const plan = withSettings(
    { ...secretsPlan, leftOut: [...secretsPlan.leftOut, ...certificates.leftOut] },
    run,
    copier,
  );
  const usable = new Map([
    ...exposed,
    ...removed.filter(({ login }) => login).map(({ path }) => [path, "it was deleted at the source"] as const),
  ]);
  const equal = having(run, copier, "equal");
  const isWhole = (item: Item): boolean =>
    !disabled.has(item.path) && !uncompared.has(item.path) && lostSettings(item, run, copier).length === 0;
  const renamed = secretsPlan.mounts.flatMap(({ mount, names }) =>
    names.filter((name) => copier.ids.occurIn(name)).map((name) => mount.path + name),
  );
  const outcome = {
    ...secrets,
    verified: secrets.verified + equal.filter(isWhole).length,
    different: [...kept.keys(), ...secrets.different],
    failed: new Map([...plan.unread, ...certificates.failed, ...deleter.failures.reasons, ...secrets.failed]),
    warnings: new Map([
      ...secrets.warnings,
      ...bridge,
      ...renamed.map((path) => [path, "Its name has the ID of an object that has another ID here."] as const),
    ]),
  };
  if (run.record.problem) outcome.warnings.set("the record for -replace was not kept", run.record.problem);
  if (run.gaps.problem)
    outcome.warnings.set("the gaps were not stored, so cut-over will not know them", run.gaps.problem);
  const gained = access.gains.length + usable.size > 0;
  // Credentials of unknown lifetime may last far longer here. KV has none, and a server's lockouts need a token of its root.
  const hidesLifetimes = equal.some(
    (item) => item.body["type"] !== "kv" && hiddenSettings(item, run).some((name) => LIFETIMES.includes(name)),
  );
  const open = withheld.size + removed.length + Object.keys(access.doubts).length + effects.open.length;
  const gains = [...access.gains.map(differenceLine), ...reasonLines(usable)];
  const findings = {
    plans: false,
    count: outcome.verified,
    gaps: run.gaps.open,
    notices: importPlan.administrators.notices,
    remarks: {
      "with more access": gains.length,
      "with less access": access.losses.length,
      deleted: deleter.deleted.size,
      overwritten: secrets.overwritten.length,
      "changed on the way": outcome.warnings.size,
      ...shared.remarks,
    },
  };
  // In a complete move, all that is missing or grants more is a gap until an operator dismisses it.
  const complete =
    completeImport === undefined
      ? isComplete(plan, outcome) && open === 0 && !gained && !hidesLifetimes
      : run.gaps.open.size === 0;
  const base = outcomeReport(plan, outcome, complete, kept);
  const paused = [...run.from.items.values()]
    .filter((item) => item.selected && copier.found(item)?.body["paused"] === true)
    .map(({ path }) => path);
  const paths = (test: (item: Item) => boolean): string[] =>
    equal.filter((item) => test(item) && !run.gaps.mended.has(item.path)).map(({ path }) => path);
  const verdict = verdictOf({
    against: gains,
    doubts: [...effects.open, ...reasonLines(uncompared), ...reasonLines(run.from.unread)],
  });
  const data = {
    ...base.body.data,
    ...shared.data,
    users_without_password: paths(({ kind }) => kind.what === "users" && kind.secrets !== undefined),
    roles_without_secret_ids: paths(({ body }) => body["bind_secret_id"] === true),
    reasons: Object.fromEntries(kept),
    withheld: Object.fromEntries(withheld),
    deleted: [...deleter.deleted],
    certificates: certificates.copied,
    paused,
    access: { ...access, unrestricted: Object.fromEntries(usable), verdict },
  };
  const subjects = access.by_source + access.by_evaluator;
  const scope = verdict.answer === "yes" ? "" : " in what was compared";
  const noGain = gained || importPlan.affected.length > 0 ? "" : ` None gained access${scope}.`;
  const table = (max?: number): string =>
    [
      base.table(max),
      certificates.copied === 0 ? "" : `\n${certificates.copied} certificates were copied, with their revocations.\n`,
      listed("Deleted here, as at the source", [...deleter.deleted], max),
      listed("Copies that have lost what was written here", secrets.overwritten, ALL),
      listed(
        "Withheld, so that no client gains access. Remove the cause, and import again",
        reasonLines(withheld),
        max,
      ),
      shared.text(max),
      listed("Credentials to enter again at the destination, unless you have done so", reasonLines(credentials), ALL),
      listed(`Static roles and root credentials that do not rotate until \`${command("cut-over")}\``, paused, max),
      subjects === 0
        ? noGain && `\nNo client needed to be compared.${noGain}\n`
        : `\nAccess was compared for ${subjects} entities, roles and users. The source answered for ${access.by_source} through existing tokens, and Strongroom's evaluator read its policies for ${access.by_evaluator}.${noGain}\n`,
      effects.text(max),
      listed("Access lost", access.losses.map(differenceLine), max),
      listed("ERROR: access gained", access.gains.map(differenceLine), max),
      listed("ERROR: logins and issuers that work here without a restriction of the source", reasonLines(usable), max),
      run.addsOnly || completeImport || run.gaps.open.size + credentials.size + plan.leftOut.length === 0
        ? ""
        : KEEP_SOURCE,
    ].join("");
  const failed = gained || withheld.size + outcome.failed.size + outcome.different.length > 0;
  return { report: { body: { data }, table }, findings, complete, gained, failed };
}

function differenceLine({ subject, path, capabilities, without: condition }: Difference): string {
  return `${subject}: ${capabilities.join(", ")} on ${path}${condition ? `, without the ${condition} of the source` : ""}`;
}

/** The parts that a plan and a result have in common. */
function sharedSections(plan: ImportPlan, outcome: ImportOutcome, doubts = {}) {
  const { run, copier, deleter, disabled, accepted, secrets } = outcome;
  const named = [...disabled].map(([path, reason]) => [labelOf(run.from.items.get(path), path), reason] as const);
  const withheld = new Map([...named, ...reasons(run, copier, "withheld")]);
  const removed = plan.deletions.filter(({ path }) => !deleter.deleted.has(path));
  const uncompared = new Map([...notCompared(run, copier), ...accepted, ...Object.entries<string>(doubts)]);
  const missing = credentialsOf(run, copier).filter(({ isMended }) => !isMended);
  const credentials = new Map(missing.map((each) => [each.path, each.command]));
  const noted = new Map(plan.leftovers);
  for (const [path, { note }] of copier.results) if (note !== undefined) noted.set(path, note);
  for (const { path, body } of having(run, copier, "equal"))
    if (isSet(body["temporary_members"])) noted.set(path, "Its members with an end must ask for access again");
  const effects = effectsReport(plan);
  const maps = { not_compared: uncompared, credentials, noted, gaps: run.gaps.open };
  const objects = Object.entries(maps).map(([name, map]) => [name, Object.fromEntries(map)] as const);
  const lists = { deleted_at_source: removed.map(({ path }) => path), overwritten: secrets.overwritten };
  const data = {
    ...effects.data,
    ...lists,
    administrator: plan.administrators.notices,
    plugins: plan.programs.map(programData),
    ...Object.fromEntries(objects),
  };
  const text = (max?: number): string =>
    listed("Programs of plugins", plan.programs.map(programLine), ALL) +
    listed(STILL_HERE, removed.map(deletionLine), max) +
    listed("Not compared", reasonLines(uncompared), max) +
    listed("Noted, and no gap", reasonLines(noted), max);
  const remarks = { "not compared": uncompared.size, noted: noted.size, "programs of plugins": plan.programs.length };
  return {
    withheld,
    kept: reasons(run, copier, "different"),
    effects,
    removed,
    uncompared,
    credentials,
    remarks,
    data,
    text,
  };
}

/** Sorts the objects that have another effect here into those that the operator has accepted, and the open ones. */
function effectsReport({ run, affected, accepted }: ImportPlan) {
  const isAccepted = ({ path }: Affected): boolean => accepted.includes(path);
  const linesOf = (some: readonly Affected[]): string[] =>
    some.map(({ path, reason }) => `${labelOf(run.from.items.get(path), path)}: ${reason}`);
  const open = linesOf(affected.filter((one) => !isAccepted(one)));
  return {
    open,
    data: { other_effects: affected.map((one) => ({ ...one, accepted: isAccepted(one) })) },
    text: (max?: number): string =>
      listed(OTHER_EFFECTS, open, ALL) +
      listed("Accepted, although a client may have more access here", linesOf(affected.filter(isAccepted)), max),
  };
}

function having({ from }: ImportRun, copier: Copier, ...states: readonly State[]): readonly Item[] {
  return [...from.items.values()].filter(
    ({ path, selected }) => selected && states.some((state) => state === copier.results.get(path)?.state),
  );
}

function reasons(run: ImportRun, copier: Copier, state: State): ReadonlyMap<string, string> {
  return new Map(
    having(run, copier, state).map((item) => [labelOf(item, item.path), copier.results.get(item.path)?.reason ?? ""]),
  );
}

/** Adds the name to a path that has only an ID. */
function labelOf(item: Item | undefined, path: string): string {
  return item?.kind.byId !== undefined && isSet(item.body["name"]) ? `${path} (${String(item.body["name"])})` : path;
}

/** Adds to the plan of the secrets what the other objects leave out. */
function withSettings(secrets: Plan, run: ImportRun, copier: Copier): Plan {
  const whatOf = ({ kind, mount }: Item): string =>
    mount === "sys/" || mount === "identity/" ? kind.what : `${kind.what} of ${mount}`;
  const groups = Map.groupBy(
    having(run, copier, "left out").filter(({ path }) => !run.gaps.mended.has(path)),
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
  for (const item of having(run, copier, "equal", "default")) {
    const names = lostSettings(item, run, copier);
    const reason = names.includes("id")
      ? "It was created here with another ID. To keep the source's, delete it and sys/import-record, and import again"
      : "The copy does not have them";
    if (names.length > 0) leftOut.push({ what: `settings of ${labelOf(item, item.path)}`, names, reason });
  }
  leftOut.push(...secrets.leftOut, ...(run.addsOnly ? lostRules(run, copier) : []));
  const unread = new Map([...run.from.unread, ...secrets.unread, ...reasons(run, copier, "failed")]);
  return { ...secrets, leftOut, unread };
}

/** The rules of exported policies that match nothing here, because the export lacks the auth methods that they name. */
function lostRules(run: ImportRun, copier: Copier): readonly LeftOut[] {
  const here = new Set([...run.to.items.values()].map(({ id }) => id));
  const reason = "The auth methods have other accessors at the destination. Edit these rules of the copy";
  return having(run, copier, "equal").flatMap((item) => {
    const used = String(copier.found(item)?.body["policy"]).match(/(?<=\{\{\s{0,8}identity\.entity\.aliases\.)[\w-]+/g);
    const names = [...new Set(used)].filter((accessor) => !here.has(accessor));
    return names.length === 0 ? [] : { what: `accessors in the templates of ${item.path}`, names, reason };
  });
}

/** The settings of a mount whose effect at the source is unknown. */
function hiddenSettings({ kind, body }: Item, { addsOnly }: ImportRun): readonly string[] {
  return addsOnly || kind.stage !== "mount" ? [] : unknownSettings(body, kind === AUTH_MOUNTS);
}

/** What the import could not look at although it may matter, with the reasons. What it should have copied is listed as failed. */
function notCompared(run: ImportRun, copier: Copier): ReadonlyMap<string, string> {
  const mounts = having(run, copier, "equal", "default", "different").flatMap((item) => {
    const names = hiddenSettings(item, run);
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
  const parents = run.source.inNamespace ? [[`the namespaces above ${run.source.namespace}/`, above] as const] : [];
  return new Map([...mounts, ...parents, ...run.from.unknown, ...run.to.unknown, ...run.to.unread]);
}
