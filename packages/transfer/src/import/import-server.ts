import { copySecrets, type Progress } from "../copy-secrets.ts";
import { Failures } from "../failures.ts";
import { predictedRefusal } from "../refusals.ts";
import { Rights } from "../rights.ts";
import { CompleteImport } from "../rows/complete-move.ts";
import { ServerSource } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import { AccessCheck } from "./access-check.ts";
import { reserveKeys, syncBridge } from "./bridge.ts";
import { copyCertificates } from "./certificates.ts";
import { type AccessReport, compareAccess } from "./compare-access.ts";
import { Copier } from "./copier.ts";
import { comesFirst, Deleter } from "./deletions.ts";
import { Gaps } from "./gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { inventoryOf, mountItemPath } from "./inventory.ts";
import { type Body, type Item, pick, put, type Stage } from "./kind.ts";
import { makeRoom, needsOfRoom, reportUnguarded } from "./make-room.ts";
import { ISSUERS } from "./mount-kinds.ts";
import { needsOfWrite } from "./object-needs.ts";
import type { ImportOutcome } from "./outcome.ts";
import type { ImportPlan } from "./plan.ts";
import { RecordedTarget } from "./recorded-target.ts";
import { foreseeRefusals } from "./refused-secrets.ts";
import { itemsInStage } from "./stages.ts";
import { markUnfinished, storeGaps } from "./store-gaps.ts";
import { ENFORCEMENTS, ENTITIES } from "./system-kinds.ts";

const WITHHELD = "It would grant more than at the source: ";

/** Throws the error that ended the work early. After that, the same command continues. */
export async function move(
  plan: ImportPlan,
  progress: Progress,
): Promise<ImportOutcome & { readonly access: AccessReport }> {
  const outcome = await runStages(plan, progress);
  const access = await compareAccess(plan.run, outcome.copier, outcome.accepted);
  await outcome.completeImport?.finish(plan.secrets, outcome.secrets);
  await storeGaps(plan, { ...outcome, access });
  await outcome.completeImport?.prove();
  return { ...outcome, access };
}

/** Returns the outcome of `move`. Without `findsGaps`, it skips the snapshot's rows, and assumes that the tokens have all rights. */
export async function foresee(
  given: ImportPlan,
  { findsGaps }: { readonly findsGaps: boolean },
): Promise<ImportOutcome> {
  const { to, record, target } = given.run;
  const rights = findsGaps ? new Rights(target) : undefined;
  const drafts = { to: { ...to, items: new Map(to.items) }, record: record.draft(), gaps: new Gaps(), plans: true };
  const plan = { ...given, run: { ...given.run, ...drafts, rights }, complete: findsGaps ? given.complete : undefined };
  const outcome = await runStages(plan, () => ({ add: () => undefined, end: () => undefined }));
  await outcome.completeImport?.finish(plan.secrets, outcome.secrets);
  if (findsGaps) {
    const access = await compareAccess(plan.run, outcome.copier, outcome.accepted);
    await storeGaps(plan, { ...outcome, access });
  }
  return outcome;
}

async function runStages(plan: ImportPlan, progress: Progress): Promise<ImportOutcome> {
  const { run, selection } = plan;
  const { record, plans } = run;
  const deletions = run.deletes ? plan.deletions : [];
  const copier = new Copier(run);
  const completeImport = plan.complete && new CompleteImport(plan.complete, { run, copier, plans, progress });
  await (plans ? completeImport?.foresee() : completeImport?.open());
  await markUnfinished(plan);
  if (!plans) await makeRoom(run, plan.administrators);
  await run.rights?.require(needsOfRoom(plan.administrators));
  reportUnguarded(run, plan.administrators);
  const total = run.from.items.size - itemsInStage(run, "last").length + deletions.filter(({ kept }) => !kept).length;
  const bar = progress("Copying settings", total);
  const copyStage = async (stage: Stage, copy = (item: Item): Promise<unknown> => copier.copy(item)): Promise<void> => {
    const items = itemsInStage(run, stage);
    const fresh = items.filter((item) => item.selected && copier.found(item) === undefined);
    await run.rights?.prepare(fresh.flatMap((item) => needsOfWrite(item, undefined)));
    for (const item of items) {
      if (stage !== "last") bar.add();
      await copy(item);
    }
    // An object may refer to one that comes later, or take the name that a later one gives up.
    for (const item of items) {
      const { partial, state } = copier.results.get(item.path) ?? {};
      if (partial || (state === "failed" && (item.kind.byId || item.kind === ENFORCEMENTS))) await copy(item);
    }
    await record.save();
  };
  const before = run.to.items.size;
  await copyStage("namespace");
  if (run.to.items.size > before && !plans) {
    // A new namespace has objects of its own, such as the policy `default`.
    for (const [path, item] of (await inventoryOf(run.target, selection, undefined, run.catalogue)).items)
      run.to.items.set(path, item);
  }
  const deleter = new Deleter(run, deletions);
  // A complete move serves no client yet, and a new object may need the name of a deleted one.
  await deleter.run(run.snapshot === undefined ? comesFirst : () => true, bar);
  await copyStage("mount");
  await completeImport?.after("mount");
  // An entity that an earlier run disabled stays so until the access check has judged it.
  const staysDisabled = (item: Item): boolean => item.kind === ENTITIES && record.get(item.path)?.partial === true;
  await copyStage("identity", (item) =>
    copier.copy(item, { override: staysDisabled(item) ? { disabled: true } : undefined }),
  );

  const accessCheck = new AccessCheck(run, copier);
  const disabled = await disableEntities(run, copier, accessCheck);
  await completeImport?.after("identity", accessCheck);
  await copyStage("alias");
  await completeImport?.copyMemberships(accessCheck);
  await completeImport?.after("alias", accessCheck);
  await accessCheck.closeLoopholes();
  await copyStage("setting", async (item) => {
    await copier.copy(item, { override: isSilent(item, run, copier) ? silenced(item) : undefined });
    accessCheck.note(item);
  });
  await completeImport?.after("setting", accessCheck);
  const unreserved = plans ? [] : await reserveKeys(run, copier);
  if (!plans) await keepCaseOfNames(run, copier);
  const [exposed, accepted] = [new Map<string, string>(), new Map<string, string>()];
  await copyStage("login", async (item) => {
    let objection = await accessCheck.objection(item);
    // The source of a file may be gone, so that no operator can remove the cause.
    const isOfFile = plan.secrets.notExported !== undefined;
    if (objection && isOfFile && [item.path, item.mount].some((path) => plan.accepted.includes(path))) {
      accepted.set(item.path, `Accepted, although ${objection}`);
      objection = undefined;
    }
    const remedy = isOfFile ? `. To take it anyway, import with -accept=${item.path}` : "";
    const result = await copier.copy(item, { withhold: objection && WITHHELD + objection + remedy });
    accessCheck.note(item);
    const isUsable = copier.found(item) !== undefined && record.get(item.path) !== undefined;
    const hazard = objection ?? (result.state === "withheld" ? result.reason : undefined);
    if (hazard !== undefined && isUsable) exposed.set(item.path, hazard);
  });
  await deleter.run(() => true, bar);
  bar.end();
  await completeImport?.after("login", accessCheck);

  const certificates = await copyCertificates(run, copier, plan.certificates, progress);
  for (const issuer of itemsInStage(run, "setting").filter(({ kind }) => kind === ISSUERS)) {
    const hazard = certificates.unrevoked.get(issuer.mount);
    if (copier.found(issuer) === undefined) continue;
    if (!isSilent(issuer, run, copier)) {
      if (hazard !== undefined) exposed.set(issuer.path, hazard);
    } else if (hazard === undefined) await copier.copy(issuer);
    else disabled.set(issuer.path, `It signs no CRL and no OCSP response here, because ${hazard}`);
  }
  await record.save();
  const secrets = await moveSecrets(plan, copier, progress);
  await record.save();
  await completeImport?.after("secrets", accessCheck);
  await copyStage("last", async (item) => {
    const objection = await accessCheck.objectionToShare(item);
    await copier.copy(item, { withhold: objection && WITHHELD + objection });
  });
  const bridge = new Map([...unreserved, ...(plans || run.addsOnly ? [] : await syncBridge(run))]);
  return { run, copier, secrets, bridge, certificates, deleter, disabled, exposed, accepted, completeImport };
}

/** A plan reads the values only from a snapshot, for its gaps or for `-delete`. The gap of a mount that has failed stands for its secrets. */
async function moveSecrets(plan: ImportPlan, copier: Copier, progress: Progress): Promise<ImportOutcome["secrets"]> {
  const { run, originals, secrets, complete } = plan;
  const mounts = secrets.mounts.filter(({ mount }) => copier.results.get(mountItemPath(mount))?.state !== "failed");
  const recorded = originals instanceof ServerSource && !run.addsOnly ? new RecordedTarget(run, originals) : undefined;
  const target =
    (run.plans ? recorded?.planned() : recorded) ??
    new ServerTarget(run.target, { restores: await run.target.isStrongroom() });
  const unread = new Map(secrets.unread);
  const predicted = run.plans && (await run.target.isStrongroom()) ? mounts : [];
  for (const path of predicted.flatMap(({ mount, names }) => names.map((name) => mount.path + name))) {
    const refusal = predictedRefusal(path);
    if (refusal !== undefined) unread.set(path, refusal);
  }
  const refused = run.rights ? await foreseeRefusals(plan, mounts, run.rights) : [];
  for (const [path, reason] of refused) if (!unread.has(path)) unread.set(path, reason);
  const reads = !run.plans || complete || (run.snapshot && run.deletes);
  const outcome = await copySecrets(originals, target, { ...secrets, unread, mounts: reads ? mounts : [] }, progress);
  return { ...outcome, overwritten: [...(recorded?.overwritten ?? [])].sort() };
}

/** True for an issuer that the import brings, and whose revocations have not all arrived yet. */
function isSilent(item: Item, { record }: ImportRun, copier: Copier): boolean {
  return item.kind === ISSUERS && (copier.match(item) === undefined || record.get(item.path)?.partial === true);
}

/** The settings with which an issuer calls no certificate good, even if it has its key. */
function silenced({ body }: Item): Body {
  const usages = String(body["usage"]).split(",");
  return { usage: usages.filter((name) => !name.endsWith("-signing")).join() };
}

/** Disables the entities that would gain access, and enables those for which the reason is gone. */
async function disableEntities(run: ImportRun, copier: Copier, accessCheck: AccessCheck): Promise<Map<string, string>> {
  const disabled = new Map<string, string>();
  // Only `-replace` disables an earlier copy that has an alias, since a client may use it.
  const inUse = new Set([...run.to.items.values()].flatMap(({ body }) => body["canonical_id"] ?? []));
  for (const entity of run.from.items.values()) {
    if (entity.kind !== ENTITIES || !entity.selected) continue;
    const hazard = await accessCheck.hazardOf(entity);
    if (hazard === undefined) {
      if (run.record.get(entity.path)?.partial) await copier.copy(entity);
      continue;
    }
    await copier.copy(entity, { override: { disabled: true }, force: !inUse.has(copier.found(entity)?.id ?? "") });
    if (copier.found(entity)?.body["disabled"] === true)
      disabled.set(entity.path, `It is disabled here, because ${hazard}`);
  }
  await run.record.save();
  return disabled;
}

/** An LDAP method folds the names of groups and users unless its settings, which come after them, say otherwise. */
async function keepCaseOfNames(run: ImportRun, copier: Copier): Promise<void> {
  for (const item of itemsInStage(run, "login")) {
    if (item.body["case_sensitive_names"] !== true) continue;
    const found = copier.found(item);
    const isNew = found === undefined || copier.provenance.isUntouched(found);
    if (!isNew || run.record.get(item.path) !== undefined) continue;
    await new Failures().attempt(item.path, async () => {
      await put(run.target, item.path, pick(item.body, ["case_sensitive_names"]));
      await copier.provenance.rememberDefault(item);
    });
  }
}
