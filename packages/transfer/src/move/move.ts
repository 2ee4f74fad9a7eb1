/** Imports a whole server: its objects stage by stage, its secrets, and then the comparison of access. */
import { CATALOGUE, type Catalogue } from "@strongroom/catalogue";
import { LocalError } from "@strongroom/client/commands";
import { Carriage, type Complete, type CompleteOptions, completeOf } from "../carry/carriage.ts";
import { CARRIERS } from "../carry/carriers.ts";
import { joinsOf } from "../carry/joins.ts";
import { Failures } from "../failures.ts";
import type { Source } from "../items.ts";
import type { PacedApi } from "../paced-api.ts";
import type { Selection } from "../selection.ts";
import { ServerSource } from "../server-source.ts";
import { type Outcome, type Plan, type Progress, planTransfer, transfer } from "../transfer.ts";
import { reserveKeys, syncBridge } from "./bridge.ts";
import {
  type CertificatesOutcome,
  copyCertificates,
  type MountCertificates,
  planCertificates,
} from "./certificates.ts";
import { type AccessReport, compareAccess } from "./compare-access.ts";
import { Copier, type Ends } from "./copier.ts";
import { comesFirst, Deleter, type Deletion, planDeletions } from "./deletions.ts";
import { foreseeWithheld } from "./forecast.ts";
import { Gaps } from "./gaps.ts";
import { disabledBecause, entitiesInUse, Guard, withheldBecause } from "./guard.ts";
import { inventoryOf } from "./inventory.ts";
import { type Body, type Item, pick, put, type Stage } from "./kind.ts";
import { ISSUERS } from "./mount-kinds.ts";
import { type Affected, otherEffects } from "./other-effects.ts";
import { ImportRecord } from "./record.ts";
import { RecordedTarget } from "./recorded-target.ts";
import { itemsOf, STAGES } from "./stages.ts";
import { markUnfinished, storeGaps } from "./store-gaps.ts";
import { ENTITIES } from "./system-kinds.ts";

export interface MoveOptions extends Pick<Ends, "source" | "target" | "replace" | "keepIds"> {
  /** Applies the source's deletions. */
  readonly deletes: boolean;
  /** The backends of the destination. The default is those of this release. */
  readonly catalogue?: Catalogue;
  /** The paths of the objects whose other effect here the operator accepts. */
  readonly accepted?: readonly string[];
  /** Makes it a complete move, which also brings what only the source's snapshot has. */
  readonly complete?: CompleteOptions | undefined;
}

export interface MovePlan {
  readonly ends: Ends;
  readonly selection: Selection;
  /** Has the state of each object, as far as it is known without writing. */
  readonly copier: Copier;
  /** The logins that the guard will withhold, and the entities that it will disable, with the reasons. */
  readonly withheld: ReadonlyMap<string, string>;
  readonly secrets: Plan;
  readonly certificates: readonly MountCertificates[];
  /** What the source has deleted. It is deleted here only with `deletes`. */
  readonly deletions: readonly Deletion[];
  readonly deletes: boolean;
  /** The objects that have another effect here, and the paths of those that the operator accepts. */
  readonly affected: readonly Affected[];
  readonly accepted: readonly string[];
  readonly complete: Complete | undefined;
}

export interface MoveOutcome {
  readonly copier: Copier;
  readonly secrets: Outcome;
  readonly certificates: CertificatesOutcome;
  readonly deleter: Deleter;
  readonly access: AccessReport;
  /** The names that were not reserved, and the problems of bridges. */
  readonly bridge: ReadonlyMap<string, string>;
  /** The entities that arrived disabled, and the issuers that publish nothing, with sentences that say why. */
  readonly disabled: ReadonlyMap<string, string>;
  /** The logins and issuers that work here although a restriction is missing, with the reasons. */
  readonly exposed: ReadonlyMap<string, string>;
  /** What a complete move has proven, copied and left. */
  readonly carriage: Carriage | undefined;
}

/** Reads both ends, and writes nothing. Throws `LocalError` if a selected part does not exist. */
export async function planMove(
  { deletes, accepted = [], complete: given, ...options }: MoveOptions,
  selection: Selection,
): Promise<MovePlan> {
  const { source, target, catalogue = CATALOGUE } = options;
  const from = await inventoryOf(source, selection, undefined, catalogue);
  selection.requireMatches();
  const to = await inventoryOf(target, selection, undefined, catalogue);
  const name = await nameOf(source);
  if (name === (await nameOf(target))) {
    throw new LocalError("The source is also the destination. Set the destination with -address or -namespace.");
  }
  const record = new ImportRecord(target, name);
  await record.read();
  if (options.keepIds) record.keepIds();
  const complete = given && completeOf(given, { source, from, record }, selection);
  const clusterId = name.slice(0, name.indexOf(" "));
  const snapshot = complete && {
    snapshot: complete.snapshot,
    joinOf: joinsOf(CARRIERS, complete.snapshot, { source, clusterId }),
  };
  const ends = { ...options, ...snapshot, catalogue, from, to, record, gaps: new Gaps(), clusterId };
  const copier = new Copier(ends, { plans: true });
  for (const stage of STAGES) await eachUntilComplete(itemsOf(ends, stage), copier, (item) => copier.copy(item));

  const unread = new Failures();
  const originals = complete?.secrets ?? new ServerSource(source);
  const mounts: { mount: (typeof from.kvMounts)[number]; names: readonly string[] }[] = [];
  for (const mount of from.kvMounts) mounts.push({ mount, names: await originals.names(mount, unread) });
  const outline = { entries: [], mounts, leftOut: [], unread: unread.reasons, notExported: [] };
  const listed: Pick<Source, "outline"> = { outline: async () => outline };
  const secrets = await planTransfer(listed, new RecordedTarget(ends, originals), selection);
  const [certificates, deletions] = [await planCertificates(ends), await planDeletions(ends, copier, secrets)];
  const affected = await otherEffects(ends, copier);
  const withheld = await foreseeWithheld(ends, copier);
  return { ends, selection, copier, withheld, secrets, certificates, deletions, deletes, affected, accepted, complete };
}

/** Counts what a complete move would bring from the snapshot, and writes nothing. Returns undefined for another import. */
export async function planCarriage(
  { complete, ends, copier, secrets }: MovePlan,
  progress: Progress,
): Promise<Carriage | undefined> {
  const carriage = complete && new Carriage(complete, { ends, copier, plans: true, progress });
  for (const stage of [...STAGES, "secrets"] as const) await carriage?.after(stage);
  await carriage?.finish(secrets);
  return carriage;
}

/** Throws the error that ended the work early. After that, the same command continues. */
export async function move(plan: MovePlan, progress: Progress): Promise<MoveOutcome> {
  const { ends, selection } = plan;
  const deletions = plan.deletes ? plan.deletions : [];
  const { record } = ends;
  const copier = new Copier(ends, { plans: false });
  const carriage = plan.complete && new Carriage(plan.complete, { ends, copier, plans: false, progress });
  await carriage?.open();
  await markUnfinished(plan);
  const bar = progress(
    "Copying settings",
    ends.from.items.size - itemsOf(ends, "last").length + deletions.filter(({ kept }) => kept === undefined).length,
  );
  const run = async (
    stage: Stage,
    copy: (item: Item) => Promise<unknown> = (item) => copier.copy(item),
  ): Promise<void> => {
    await eachUntilComplete(itemsOf(ends, stage), copier, async (item) => {
      if (stage !== "last" && !copier.results.has(item.path)) bar.add();
      await copy(item);
    });
    await record.save();
  };
  const before = ends.to.items.size;
  await run("namespace");
  if (ends.to.items.size > before) {
    // A new namespace has objects of its own, such as the policy `default`.
    for (const [path, item] of (await inventoryOf(ends.target, selection, undefined, ends.catalogue)).items)
      ends.to.items.set(path, item);
  }
  const deleter = new Deleter(ends, deletions);
  await deleter.run(comesFirst, () => bar.add());
  await run("mount");
  await carriage?.after("mount");
  // An entity that an earlier run disabled stays so until the guard has judged it.
  const staysDisabled = (item: Item): boolean => item.kind === ENTITIES && record.get(item.path)?.partial === true;
  await run("identity", (item) =>
    copier.copy(item, { override: staysDisabled(item) ? { disabled: true } : undefined }),
  );

  const guard = new Guard(ends, copier);
  const disabled = await disableEntities(ends, copier, guard);
  await carriage?.after("identity", guard);
  await run("alias");
  await carriage?.after("alias", guard);
  await guard.closeLoopholes();
  await run("setting", async (item) => {
    await copier.copy(item, { override: isSilent(item, ends, copier) ? silenced(item) : undefined });
    guard.note(item);
  });
  await carriage?.after("setting", guard);
  const unreserved = await reserveKeys(ends, copier);
  await keepCaseOfNames(ends, copier);
  const exposed = new Map<string, string>();
  await run("login", async (item) => {
    const objection = await guard.objection(item);
    const result = await copier.copy(item, { withhold: objection && withheldBecause(objection) });
    guard.note(item);
    const isUsable = copier.found(item) !== undefined && record.get(item.path) !== undefined;
    const hazard = objection ?? (result.state === "withheld" ? result.reason : undefined);
    if (hazard !== undefined && isUsable) exposed.set(item.path, hazard);
  });
  await deleter.run(
    (deletion) => !comesFirst(deletion),
    () => bar.add(),
  );
  bar.end();
  await carriage?.after("login", guard);

  const certificates = await copyCertificates(ends, copier, plan.certificates, progress);
  for (const issuer of itemsOf(ends, "setting").filter(({ kind }) => kind === ISSUERS)) {
    const hazard = certificates.unrevoked.get(issuer.mount);
    if (copier.found(issuer) === undefined) continue;
    if (!isSilent(issuer, ends, copier)) {
      if (hazard !== undefined) exposed.set(issuer.path, hazard);
    } else if (hazard === undefined) await copier.copy(issuer);
    else disabled.set(issuer.path, `It signs no CRL and no OCSP response here, because ${hazard}`);
  }
  await record.save();
  const originals = plan.complete?.secrets ?? new ServerSource(ends.source);
  const secrets = await transfer(originals, new RecordedTarget(ends, originals), plan.secrets, progress);
  await record.save();
  await carriage?.after("secrets", guard);
  await run("last", async (item) => {
    const objection = await guard.objectionToShare(item);
    await copier.copy(item, { withhold: objection && withheldBecause(objection) });
  });
  const bridge = new Map([...unreserved, ...(await syncBridge(ends))]);
  const access = await compareAccess(ends, copier);
  await carriage?.finish(plan.secrets, secrets);
  const outcome = { copier, secrets, bridge, certificates, deleter, disabled, exposed, access, carriage };
  await storeGaps(plan, outcome);
  await carriage?.prove();
  return outcome;
}

/** True for an issuer that the import brings, and whose revocations have not all arrived yet. */
function isSilent(item: Item, { record }: Ends, copier: Copier): boolean {
  return item.kind === ISSUERS && (copier.match(item) === undefined || record.get(item.path)?.partial === true);
}

/** The settings with which an issuer calls no certificate good, even if it has its key. */
function silenced({ body }: Item): Body {
  return {
    usage: String(body["usage"])
      .split(",")
      .filter((name) => !/^(?:crl|ocsp)-signing$/.test(name))
      .join(),
  };
}

/** Names a namespace of a cluster, through whichever node it is reached. */
async function nameOf(api: PacedApi): Promise<string> {
  const { json } = await api.send({ method: "GET", path: "sys/seal-status" });
  const id = json?.["cluster_id"];
  return `${typeof id === "string" ? id : api.address} ${api.namespace}`;
}

/** Groups refer to groups, and the keys of OIDC to its clients, which may come later. Those are copied twice. */
async function eachUntilComplete(
  items: readonly Item[],
  copier: Copier,
  copy: (item: Item) => Promise<unknown>,
): Promise<void> {
  for (const item of items) await copy(item);
  for (const item of items) if (copier.results.get(item.path)?.partial) await copy(item);
}

/** Disables the entities that would gain access, and enables those for which the reason is gone. */
async function disableEntities(ends: Ends, copier: Copier, guard: Guard): Promise<Map<string, string>> {
  const disabled = new Map<string, string>();
  const inUse = entitiesInUse(ends.to);
  for (const entity of ends.from.items.values()) {
    if (entity.kind !== ENTITIES || !entity.selected) continue;
    const hazard = await guard.hazardOf(entity);
    if (hazard === undefined) {
      if (ends.record.get(entity.path)?.partial) await copier.copy(entity);
      continue;
    }
    await copier.copy(entity, { override: { disabled: true }, force: !inUse.has(copier.found(entity)?.id) });
    if (copier.found(entity)?.body["disabled"] === true) disabled.set(entity.path, disabledBecause(hazard));
  }
  await ends.record.save();
  return disabled;
}

/** An LDAP method folds the names of groups and users unless its settings, which come after them, say otherwise. */
async function keepCaseOfNames(ends: Ends, copier: Copier): Promise<void> {
  for (const item of itemsOf(ends, "login")) {
    if (item.body["case_sensitive_names"] !== true) continue;
    const found = copier.found(item);
    const isNew = found === undefined || copier.isUntouched(found);
    if (!isNew || ends.record.get(item.path) !== undefined) continue;
    await new Failures().attempt(item.path, async () => {
      await put(ends.target, item.path, pick(item.body, ["case_sensitive_names"]));
      await copier.rememberDefault(item);
    });
  }
}
