/** Reads what an import needs to know of its source and its destination. It writes nothing. */
import { CATALOGUE, type Catalogue } from "@strongroom/catalogue";
import { LocalError } from "@strongroom/client/commands";
import { DEFAULT_POLICY } from "@strongroom/policy";
import { type Plan, planSecrets } from "../copy-secrets.ts";
import { Failures } from "../failures.ts";
import type { KvMount, LeftOut, Source } from "../items.ts";
import type { PacedApi } from "../paced-api.ts";
import { type Complete, type CompleteOptions, checkSnapshot } from "../rows/complete-move.ts";
import { joinsOf } from "../rows/joins.ts";
import { ROW_IMPORTERS } from "../rows/row-importers.ts";
import type { Selection } from "../selection.ts";
import { ServerSource } from "../server-source.ts";
import { policyPath } from "./access-model.ts";
import { Administrators, type Caller } from "./administrators.ts";
import { type MountCertificates, planCertificates } from "./certificates.ts";
import { Copier } from "./copier.ts";
import { type Deletion, planDeletions } from "./deletions.ts";
import { Gaps } from "./gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { idOfOpenMove } from "./import-state.ts";
import { type Inventory, inventoryOf, mountItemPath } from "./inventory.ts";
import { strings } from "./kind.ts";
import { checkNames, dropLeftovers } from "./leftovers.ts";
import { planGuard, planRoom } from "./make-room.ts";
import { type Affected, otherEffects } from "./other-effects.ts";
import { markPluginUses, type NeededProgram } from "./plugin-uses.ts";
import { ImportRecord } from "./record.ts";
import { resumeRehearsal } from "./rehearsal.ts";
import type { Room } from "./room.ts";
import { differences } from "./settings.ts";
import { freeSetupMount } from "./setup-mount.ts";
import { itemsInStage, STAGES } from "./stages.ts";
import { POLICY } from "./system-kinds.ts";

/** The part of a server that an export copies, read from that server or from a file. */
export interface Exported extends Pick<Plan, "leftOut" | "notExported" | "unread">, Pick<ImportRun, "from" | "source"> {
  readonly selection: Selection;
  readonly secrets: Source;
}

export interface ImportOptions extends Pick<ImportRun, "source" | "target" | "replace" | "deletes" | "keepIds"> {
  readonly exported?: Exported;
  /** The backends of the destination. The default is those of this release. */
  readonly catalogue?: Catalogue;
  /** The paths of the objects whose other effect here the operator accepts. */
  readonly accepted?: readonly string[];
  /** Makes it a complete move, which also brings what only the source's snapshot has. */
  readonly complete?: CompleteOptions | undefined;
}

export interface ImportPlan {
  readonly run: ImportRun;
  readonly selection: Selection;
  /** Reads the secrets. */
  readonly originals: Source;
  readonly secrets: Plan;
  readonly certificates: readonly MountCertificates[];
  /** What the source has deleted. It is deleted here only with `deletes`. */
  readonly deletions: readonly Deletion[];
  /** The objects that have another effect here, and the paths of those that the operator accepts. */
  readonly affected: readonly Affected[];
  readonly accepted: readonly string[];
  /** What refers to nothing at the source, by path. */
  readonly leftovers: ReadonlyMap<string, string>;
  /** The programs of the plugins that a complete move needs. */
  readonly programs: readonly NeededProgram[];
  readonly complete: Complete | undefined;
  /** What changes for the destination's own administrators before the first copy. */
  readonly administrators: Room;
}

/** Throws `LocalError` if a selected part does not exist. */
export async function planImport(
  { accepted = [], exported, ...options }: ImportOptions,
  selection: Selection,
): Promise<ImportPlan> {
  const { source, target, catalogue = CATALOGUE } = options;
  const addsOnly = exported !== undefined;
  const from = exported?.from ?? (await inventoryOf(source, selection, undefined, catalogue));
  if (!addsOnly) selection.requireMatches();
  const to = await inventoryOf(target, selection, (kind) => !(addsOnly && kind.isOptional), catalogue);
  const name = await nameOf(source);
  if (name === (await nameOf(target)))
    throw new LocalError("The source is also the destination. Set the destination with -address or -namespace.");
  const isVault = !addsOnly && !(await source.isStrongroom());
  if (isVault) checkNames(from);
  const leftovers = addsOnly ? new Map() : dropLeftovers(from, isVault);
  const programs = await markPluginUses(from, { target, catalogue, snapshot: options.complete?.snapshot });
  const record = new ImportRecord(addsOnly ? undefined : target, name);
  await record.read();
  if (options.keepIds) record.keepIds();
  const complete = options.complete && checkSnapshot(options.complete, { source, from, record }, selection);
  const offboarded = complete ? await resumeRehearsal(complete.root, { target, record }) : new Set<string>();
  record.move = complete && (await idOfOpenMove(complete.root));
  const [clusterId, snapshot] = [name.slice(0, name.indexOf(" ")), complete?.snapshot];
  const ends = { from, to, record, caller: addsOnly ? undefined : await callerOf(target) };
  const administrators: Room = addsOnly
    ? { notices: [], writes: [] }
    : planRoom(ends, { isComplete: complete !== undefined });
  if (!addsOnly) await planGuard(target, new Administrators(ends), administrators);
  if (complete !== undefined) await freeSetupMount(target, ends, administrators);
  const state = {
    from,
    to,
    record,
    administrators: new Administrators(ends),
    gaps: new Gaps(),
    offboarded,
    joinOf: snapshot && joinsOf(ROW_IMPORTERS, snapshot, { source, clusterId, record }),
  };
  const run = { ...options, ...state, snapshot, catalogue, clusterId, addsOnly, plans: false };
  const leftOut = exported ? [...exported.leftOut, ...keepDefaultPolicy(run)] : [];
  const copier = new Copier(run);
  for (const item of STAGES.flatMap((stage) => itemsInStage(run, stage))) copier.match(item);

  const originals = exported?.secrets ?? complete?.secrets ?? new ServerSource(source);
  const listed = await planSecrets(originals, from.kvMounts, (mount) => existingSecrets(run, mount));
  const unread = new Map([...(exported?.unread ?? []), ...listed.unread]);
  const secrets = { ...listed, unread, leftOut, notExported: exported?.notExported };
  const [certificates, deletions] = [await planCertificates(run), await planDeletions(run, copier, secrets)];
  const affected = isVault ? await otherEffects(run, copier) : [];
  return {
    run,
    selection,
    originals,
    secrets,
    certificates,
    deletions,
    affected,
    accepted,
    leftovers,
    programs,
    complete,
    administrators,
  };
}

/** Throws `LocalError` if the destination has a mount of its own there that cannot take the secrets. */
async function existingSecrets(
  { target, to, record }: ImportRun,
  mount: KvMount,
): Promise<readonly string[] | undefined> {
  const list = (): Promise<readonly string[]> => new ServerSource(target).names(mount);
  // A namespace may be locked. Each write to it then fails with the reason.
  if (to.kvMounts.some(({ path, versioned }) => path === mount.path && versioned === mount.versioned))
    return mount.namespace ? new Failures().attempt(mount.path, list) : list();
  if (!to.items.has(mountItemPath(mount)) || record.get(mountItemPath(mount)) !== undefined) return undefined;
  throw new LocalError(
    `The mount ${mount.path} exists with another type or KV version. Move it with \`strongroom secrets move\`, or leave it out with -only.`,
  );
}

/** An export never writes the policy `default`. Two that are as their servers ship them count as the same. */
function keepDefaultPolicy({ from, to }: Record<"from" | "to", Inventory>): readonly LeftOut[] {
  const [there, here] = [from, to].map(({ items }) => items.get(policyPath("", DEFAULT_POLICY)));
  if (there === undefined || here === undefined) return [];
  const [isShipped, isShippedHere] = [there, here].map(({ body, name }) => POLICY.isDefault?.(body, name));
  from.items.set(there.path, { ...(isShipped && isShippedHere ? here : there), selected: false });
  if (isShipped || !there.selected || differences(here.body, there.body).length === 0) return [];
  const reason =
    "It was edited at the source, and the destination keeps its own. Write it with: strongroom policy write";
  return [{ what: "policy default", names: [], reason }];
}

async function callerOf(api: PacedApi): Promise<Caller> {
  const { json } = await api.send({ method: "GET", path: "auth/token/lookup-self" });
  return { entityId: json?.data?.["entity_id"] as string | undefined, policies: strings(json?.data?.["policies"]) };
}

/** Names a namespace of a cluster, through whichever node it is reached. */
async function nameOf(api: PacedApi): Promise<string> {
  const { json } = await api.send({ method: "GET", path: "sys/seal-status" });
  const id = json?.["cluster_id"];
  return `${typeof id === "string" ? id : api.address} ${api.namespace}`;
}
