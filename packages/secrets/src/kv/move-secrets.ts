/** Moves secrets with every version and all that belongs to them, or refuses before it changes anything (ADR 137). */
import {
  denied,
  flatMapPaced,
  type MountTrash,
  type MoveFinding,
  type MovePlan,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import type { Move, MoveStep, SurveyScope } from "./belonging.ts";
import { BELONGINGS } from "./belongings.ts";
import { changeOf } from "./changes.ts";
import { keptVersions, movesAlone } from "./command-size.ts";
import { requireShown, takesDeleted } from "./copy-access.ts";
import { plannedShares, recordTransfer, type Transferred, versionsOf, writeSecrets } from "./copy-secrets.ts";
import { KvRows } from "./kv-rows.ts";
import { planTrashMove, type TrashedSecret, trashedBelow } from "./moved-trash.ts";
import { versionsKept } from "./retention.ts";
import { checkedRoute, type PlannedSecret, planTransfer, type Transfer, type TransferPlan } from "./transfer-plan.ts";

/** What the preparation of a move has listed. */
export interface MoveSurvey {
  /** In the order of `BELONGINGS`. */
  readonly belongings: readonly unknown[];
  readonly trashed: readonly TrashedSecret[];
}

/** An error or a warning has the sentences of so many findings. The plan has all. */
const MAX_TOLD = 3;

export async function surveyMove(scope: SurveyScope, trash: MountTrash | undefined): Promise<MoveSurvey> {
  const belongings: unknown[] = [];
  for (const belonging of BELONGINGS) belongings.push(await belonging.survey?.(scope));
  return { belongings, trashed: trash && scope.folder !== undefined ? await trashedBelow(trash, scope.folder) : [] };
}

/** Throws `LogicalError` if the token may not move the secrets themselves, or if a name is taken. */
export async function describeMove(context: RequestContext, transfer: Transfer, survey: MoveSurvey): Promise<MovePlan> {
  const { plan, findings } = await planMove(context, transfer, survey);
  const counts = { secrets: plan.secrets.length, versions: versionsOf(plan), skipped: plan.skipped };
  return { counts, fits: plan.size.fits, findings: [...findings, ...(await oversized(context, plan))] };
}

/** Names the secrets that could not even move one by one. */
async function oversized(context: RequestContext, { secrets, target, size }: TransferPlan): Promise<MoveFinding[]> {
  const rows = KvRows.of(context);
  const findings: MoveFinding[] = [];
  for (const { name, key, metadata } of size.fits ? [] : secrets) {
    const numbers = keptVersions(metadata);
    await context.storage.pacer.step(numbers.length);
    const fits = (sizes: readonly number[]): boolean =>
      movesAlone(target.mount.path + key, [metadata.customMetadata.length, ...sizes]);
    // Most secrets fit whatever their versions hold, and so need not be read.
    if (fits(numbers.map(() => LIMITS.rowBytes))) continue;
    if (fits(await flatMapPaced(context.storage.pacer, numbers, (number) => [rows.data(name, number).length])))
      continue;
    const text = `${context.mount.path}${name} is too large for one request: destroy some of its versions.`;
    findings.push({ kind: "size", outcome: "refused", text });
  }
  return findings;
}

/** `survey` is undefined in a batch. Throws `LogicalError`. */
export async function moveSecrets(
  context: RequestContext,
  transfer: Transfer,
  { survey, isForced }: { readonly survey: MoveSurvey | undefined; readonly isForced: boolean },
): Promise<Transferred> {
  const { storage, nowMs } = context;
  const { plan, steps, findings, trashNames, isIncomplete } = await planMove(context, transfer, survey);
  const told = (outcome: MoveFinding["outcome"]) => sentencesOf(findings.filter((each) => each.outcome === outcome));
  const [denial, obstacle, inUse] = [told("denied"), told("refused"), told("in_use")];
  if (denial !== undefined) throw denied(`nothing was moved. ${denial}`);
  if (obstacle !== undefined) throw refused(`nothing was moved. ${obstacle}`);
  if (inUse !== undefined && !isForced)
    throw refused(`nothing was moved, because the old path is in use. ${inUse} To move anyway, set force`, "in_use");
  const moveShares = await plannedShares(context, transfer, plan);
  const { counts, warnings, logged } = await writeSecrets(context, transfer, plan);
  const rows = KvRows.of(context);
  for (const { name, metadata } of plan.secrets) {
    await storage.pacer.step();
    for (const number of keptVersions(metadata)) rows.deleteData(name, number);
    rows.deleteMetadata(name);
  }
  const removed = ({ name, metadata: before }: PlannedSecret) =>
    changeOf({ name, operation: "metadata-delete", before, after: undefined }, nowMs);
  storage.announce?.(plan.secrets.map(removed), nowMs);
  for (const step of steps) await step.apply?.();
  const hasMoved = counts.secrets > 0 || findings.some(({ outcome }) => outcome === "moves");
  if (hasMoved) await recordTransfer(context, transfer, plan, trashNames);
  // Their earlier changes follow the secrets, and this one stays with the old names.
  storage.log?.add(
    plan.secrets.map(({ name }) => ({ name, operation: "move-out" })),
    context,
  );
  plan.target.storage.log?.add(logged, context);
  const limits = sentencesOf(findings.filter(({ kind }) => kind === "max_versions"));
  warnings.push(...[limits, inUse].filter((each) => each !== undefined), ...(await moveShares()));
  return { counts, warnings, isFound: hasMoved || counts.skipped > 0, isIncomplete };
}

async function planMove(context: RequestContext, transfer: Transfer, survey: MoveSurvey | undefined) {
  const others = present(context.others, "a request moves secrets");
  const { plan, findings: ofVersions } = withAllVersions(context, await planTransfer(context, transfer));
  const { target } = plan;
  const move: Move = {
    context: { ...context, others },
    target,
    names: new Map(plan.secrets.map(({ name, key }) => [name, key])),
    folders: transfer.folders,
    isPartial: plan.skipped > 0,
  };
  const steps: MoveStep[] = [];
  for (const [index, belonging] of BELONGINGS.entries())
    steps.push(await belonging.planMove(move, survey?.belongings[index]));
  const justDeleted = plan.vanished.flatMap((name) =>
    transfer.folders ? (context.mountTrash?.().idsAt(`metadata/${name}`) ?? []).map((id) => ({ id, name })) : [],
  );
  const trashed = [...(survey?.trashed ?? []), ...justDeleted];
  const trashNames = new Map<string, string>();
  const { isIncomplete, ...ofTrash } = await planTrashMove(move, {
    listed: trashed,
    size: plan.size,
    isInSteps: transfer.isInSteps === true,
    requireAccess(names) {
      const route = checkedRoute(context, transfer, { ...names, target, hasVersions: true });
      requireShown(others, route.source);
      takesDeleted(others, route);
      trashNames.set(names.name, names.key);
    },
  });
  steps.push(ofTrash);
  const findings = [...ofVersions, ...steps.flatMap((step) => step.findings)];
  return { plan, steps, trashNames, findings, isIncomplete };
}

/** A secret gets the limit of its old engine as its own, if the next write in the new one would drop its history. */
function withAllVersions(context: RequestContext, plan: TransferPlan) {
  const [source, target] = [KvRows.of(context).config(), KvRows.of(plan.target).config()];
  const findings: MoveFinding[] = [];
  const secrets = plan.secrets.map((secret) => {
    const { name, metadata, versions } = secret;
    const maxVersions = versionsKept(source, metadata);
    if (versionsKept(target, metadata) >= Math.min(versions.length, maxVersions)) return secret;
    const text = `${context.mount.path}${name} gets max_versions=${maxVersions}, because ${plan.target.mount.path} keeps fewer versions.`;
    findings.push({ kind: "max_versions", outcome: "moves", text });
    return { ...secret, metadata: { ...metadata, maxVersions } };
  });
  if (secrets.length > 0 && target.deleteVersionAfterSeconds > 0 && plan.target.mount.uuid !== context.mount.uuid) {
    const text = `The delete_version_after of ${plan.target.mount.path} applies to the moved versions. They can be undeleted.`;
    findings.push({ kind: "delete_version_after", outcome: "stays", text });
  }
  return { plan: { ...plan, secrets }, findings };
}

function sentencesOf(findings: readonly MoveFinding[]): string | undefined {
  if (findings.length === 0) return undefined;
  const more = findings.length - MAX_TOLD;
  const rest = more > 0 ? [`\`strongroom kv move -plan\` names ${more} more.`] : [];
  return [...findings.slice(0, MAX_TOLD).map(({ text }) => text), ...rest].join(" ");
}
