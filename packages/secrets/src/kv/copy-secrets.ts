/** Writes the secrets of a copy or a move with their versions and settings, in one transaction. */
import {
  type LoggedSecret,
  LogicalError,
  type MountInfo,
  type MoveEnd,
  type RequestContext,
  type SecretChange,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { copyExposure } from "../common/exposures.ts";
import { changeOf } from "./changes.ts";
import { nextGeneration } from "./generations.ts";
import { KvRows } from "./kv-rows.ts";
import { loggedSecret } from "./logged-secret.ts";
import { limitWarnings, storeVersions } from "./store-versions.ts";
import { planTransfer, type Transfer, type TransferPlan } from "./transfer-plan.ts";

export interface Transferred {
  readonly counts: { readonly secrets: number; readonly versions: number; readonly skipped: number };
  readonly warnings: readonly string[];
  /** False if the source has nothing. */
  readonly isFound: boolean;
  /** True if a move in steps has left secrets in the trash for a further request. */
  readonly isIncomplete?: boolean;
}

/** Throws `LogicalError` if one of the secrets is refused. */
export async function copySecrets(context: RequestContext, transfer: Transfer): Promise<Transferred> {
  const plan = await planTransfer(context, transfer);
  const shareWarnings = await plannedShares(context, transfer, plan);
  const { counts, warnings, logged } = await writeSecrets(context, transfer, plan);
  for (const { name, key } of plan.secrets) {
    await context.storage.pacer.step();
    plan.size.addWithJob(key, copyExposure({ storage: context.storage, name }, plan.target.storage, key));
  }
  requireRoom(plan);
  if (counts.secrets > 0) await recordTransfer(context, transfer, plan);
  plan.target.storage.log?.add(logged, context);
  if (plan.withheld > 0)
    warnings.push(
      `Deleted versions were copied as destroyed, because this token may not undelete them: ${plan.withheld}.`,
    );
  return { counts, warnings: [...warnings, ...(await shareWarnings())], isFound: counts.secrets + counts.skipped > 0 };
}

/** Stores the secrets at the destination. Throws `LogicalError`. */
export async function writeSecrets(
  context: RequestContext,
  { kind }: Transfer,
  plan: TransferPlan,
): Promise<Pick<Transferred, "counts"> & { readonly warnings: string[]; readonly logged: readonly LoggedSecret[] }> {
  const { target, secrets, skipped } = plan;
  const { others, nowMs } = context;
  requireRoom(plan);
  const changed = { dropped: 0, shortened: 0 };
  const written: SecretChange[] = [];
  const logged: LoggedSecret[] = [];
  for (const { name, ...secret } of secrets) {
    await context.storage.pacer.step();
    others?.recordRead(`${context.mount.path}data/${name}`);
    const stored = present(
      storeVersions(context, target, { kind: "history", ...secret, how: kind }),
      "the name is free",
    );
    const arrival = { name: secret.key, before: undefined, after: stored.metadata };
    written.push(changeOf({ ...arrival, operation: "data-write" }, nowMs));
    logged.push(loggedSecret({ ...arrival, operation: kind === "move" ? "move-in" : kind }, nowMs));
    changed.dropped += stored.dropped;
    changed.shortened += stored.shortened;
  }
  target.storage.announce?.(written, nowMs);
  const counts = { secrets: secrets.length, versions: versionsOf(plan) - changed.dropped, skipped };
  return { counts, warnings: limitWarnings(changed), logged };
}

/** Counts the versions that have data. */
export function versionsOf({ secrets }: TransferPlan): number {
  return secrets.reduce((sum, { versions }) => sum + versions.filter(({ record }) => !record.destroyed).length, 0);
}

/**
 * Stores where the secrets have gone, with those in the trash. Searches, consumers and open requests find them by that record.
 * `trashed` maps the old names of these to their new ones.
 */
export async function recordTransfer(
  context: RequestContext,
  transfer: Transfer,
  { target, secrets }: TransferPlan,
  trashed: ReadonlyMap<string, string> = new Map(),
): Promise<void> {
  const start = startsOf(transfer);
  const ends = { from: endOf(context.mount, start.source), to: endOf(target.mount, start.target) };
  const live = new Map(secrets.map(({ name, key }) => [name, key]));
  const names: string[] = [];
  const [from, to]: [string[], string[]] = [[], []];
  for (const [name, key] of new Map([...live, ...trashed])) {
    await context.storage.pacer.step();
    const rest = name.slice(start.source.length);
    names.push(rest);
    if (transfer.kind === "move" && isTaken(context, name)) from.push(rest);
    // A moved secret of the trash has a generation itself, so its name always counts.
    if (trashed.has(name) || nextGeneration(target.storage, key) > 0) to.push(rest);
  }
  const shared = from.length + to.length > 0 && { shared: { from, to } };
  context.others?.recordMove?.({ kind: transfer.kind, ...ends, names, ...shared }, context.nowMs);
}

/** True if a secret has the name, also in the trash. */
function isTaken(context: RequestContext, name: string): boolean {
  return nextGeneration(context.storage, name) > 0 || KvRows.of(context).metadata(name) !== undefined;
}

/** Returns the function that takes the shares of a folder along and warns of what the secrets are open to, once they have arrived. */
export async function plannedShares(
  { others, mount }: RequestContext,
  transfer: Transfer,
  { target, secrets }: TransferPlan,
): Promise<() => Promise<readonly string[]>> {
  if (transfer.leavesShares || secrets.length === 0) return async () => [];
  const { source: from, target: to } = startsOf(transfer);
  const finish = await others?.planShareMove?.({
    from: { mountUuid: mount.uuid, folder: from },
    to: { mountUuid: target.mount.uuid, folder: to },
    isCopy: transfer.kind === "copy",
    isOccupied: () => isOccupied(target, to),
  });
  return finish ?? (async () => []);
}

export async function isOccupied(mount: Pick<RequestContext, "storage" | "mount">, folder: string): Promise<boolean> {
  return (await KvRows.of(mount).list(folder, { limit: 1 })).length > 0;
}

function requireRoom({ size }: TransferPlan): void {
  if (size.fits) return;
  const text = "the secrets are too many or too large for one request; copy fewer at a time";
  throw new LogicalError("value_too_large", text, { fromState: true });
}

/** Returns the two folders, or the two names of a single secret. */
function startsOf({ folders, names }: Transfer): NonNullable<Transfer["folders"]> {
  if (folders !== undefined) return folders;
  const [source, target] = present([...names][0], "one secret moves");
  return { source, target };
}

function endOf(mount: MountInfo, name: string): MoveEnd {
  return { mountPath: mount.path, mountUuid: mount.uuid, path: `data/${name}` };
}
