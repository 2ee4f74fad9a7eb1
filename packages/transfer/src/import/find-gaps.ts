/** Turns what an import has left out, withheld or failed to copy into gaps. Paths are those of the destination. */

import { accessFindings } from "./access-gaps.ts";
import type { AccessReport } from "./compare-access.ts";
import type { Copier } from "./copier.ts";
import { credentialsOf } from "./credentials.ts";
import type { Gap } from "./gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { type Item, secretsOf } from "./kind.ts";
import { ISSUERS } from "./mount-kinds.ts";
import type { ImportOutcome } from "./outcome.ts";
import type { ImportPlan } from "./plan.ts";
import { TRANSIT_KEYS } from "./transit-keys.ts";

export interface FoundGap extends Gap {
  /** A write to the path mends the gap if it has one of these fields. With an empty list, any write does. */
  readonly mendedBy?: readonly string[];
  /** The import cannot see whether an operator has entered it. True if the object is new, so that none can have. */
  readonly isUnentered?: boolean;
}

const NAMES_SHOWN = 3;

/** Returns the gaps, and the paths of the credentials that have come from the snapshot. */
export async function findGaps(
  plan: ImportPlan,
  outcome: ImportOutcome & { readonly access: AccessReport },
): Promise<{ readonly open: readonly FoundGap[]; readonly mended: readonly string[] }> {
  const { run, copier } = outcome;
  const open: FoundGap[] = [];
  const mended: string[] = [];
  for (const { path, item, command, isMended } of credentialsOf(run, copier)) {
    const isOfMount = item.kind.stage === "mount";
    const name = isOfMount ? path : nameOf(item, copier);
    if (isMended) mended.push(name);
    if (isMended || isTrackedThere(item) || (isOfMount && (await lacks(run, path)))) continue;
    const fields = [...(isOfMount ? [] : secretsOf(item)), ...fieldsIn(command)];
    const isUnentered = run.record.isNew(item.path) && copier.writes.has(item.path);
    const reason = command.includes(": ") ? command : `Its credential did not move: ${command}`;
    open.push({ path: name, reason, isUnentered, ...(fields.length > 0 && { mendedBy: fields }) });
  }
  // The gap of an issuer stands for its key.
  const issuers = [...run.from.items.values()].filter(({ kind }) => kind === ISSUERS);
  const issuersKeys = new Set(issuers.map(({ mount, body }) => `${mount}keys/${String(body["key_id"])}`));
  for (const item of run.from.items.values()) {
    const isReserved = item.kind === TRANSIT_KEYS && !outcome.bridge.has(`${item.path}/reservation`);
    const isCovered = isReserved || issuersKeys.has(item.path) || run.gaps.mended.has(item.path);
    if (item.selected) open.push(...gapsOf(item, outcome, isCovered));
  }
  for (const { item, reason } of accessFindings(plan, outcome))
    open.push({ path: `${nameOf(item, copier)}/access`, reason });
  const unread = [...run.from.unread, ...plan.secrets.unread];
  open.push(...unread.map(([path, why]) => ({ path, reason: `The source did not show it: ${why}` })));
  return { open: [...open, ...gapsInContents(plan, outcome)], mended };
}

/**
 * Returns what is here, but not as the source has it. A complete move leaves no old server to ask, so its cut-over would
 * lose the source's last writes, or bring back what the source has deleted.
 */
export function findDivergences(
  { run, deletions }: ImportPlan,
  { copier, deleter, secrets }: ImportOutcome,
): readonly Gap[] {
  const reported = new Set(run.gaps.reported.map(({ path }) => path));
  const settings = [...run.from.items.values()].flatMap((item) => {
    const { state, reason = "" } = copier.results.get(item.path) ?? {};
    if (!item.selected || state !== "different" || reported.has(item.path)) return [];
    return { path: `${nameOf(item, copier)}/settings`, reason: `It differs from the source's: ${reason}` };
  });
  const stale = deletions.filter(({ path }) => !deleter.deleted.has(path));
  const objects = stale.flatMap(({ item, path, kept = "Import again with -delete" }) =>
    item === undefined ? [] : { path: `${path}/deleted`, reason: `The source has deleted it. ${kept}` },
  );
  const staleSecrets = stale.filter(({ item }) => item === undefined).map(({ path }) => path);
  const mounts = new Set([...run.from.kvMounts, ...run.to.kvMounts].map(({ path }) => path));
  const contents = [...mounts].flatMap((mount) =>
    gapsInMount(mount, [
      [
        "different-secrets",
        "Written here. Import again with -delete, or delete those that were made here",
        secrets.different,
      ],
      ["deleted-secrets", "Deleted at the source. Import again with -delete", staleSecrets],
    ]),
  );
  return [...settings, ...objects, ...contents];
}

/** Returns the settings of an object that its copy lacks. */
export function lostSettings(item: Item, { keepIds }: ImportRun, copier: Copier): readonly string[] {
  const hasOtherId = keepIds && item.kind.withId !== undefined && (copier.found(item) ?? item).id !== item.id;
  return [...(copier.results.get(item.path)?.lost ?? []), ...(item.lost ?? []), ...(hasOtherId ? ["id"] : [])];
}

/** `isCovered`: if the object is left out, another gap stands for it, or it has come from the snapshot. */
function gapsOf(item: Item, { run, copier, disabled }: ImportOutcome, isCovered: boolean): readonly FoundGap[] {
  const path = nameOf(item, copier);
  const { state, reason = "" } = copier.results.get(item.path) ?? {};
  if (state === "left out") {
    // An operator creates such an object by hand. For any other, the next import decides.
    const byHand = reason === item.kind.obstacle?.(item.body, item) && { mendedBy: [], isUnentered: false };
    return isCovered ? [] : [{ path, reason: `Left out (${item.kind.what}). ${reason}`, ...byHand }];
  }
  if (state === "withheld") return [{ path, reason: `Withheld. ${reason}. Remove the cause, and import again` }];
  if (state === "failed") return [{ path, reason: `The import failed: ${reason}` }];
  const lost = state === "different" ? [] : lostSettings(item, run, copier);
  // The object's own path may have a gap that a credential mends.
  return [
    ...(disabled.has(item.path) ? [{ path: `${path}/disabled`, reason: disabled.get(item.path) ?? "" }] : []),
    ...(lost.length > 0 ? [{ path: `${path}/settings`, reason: `The copy lacks ${lost.join(", ")}` }] : []),
  ];
}

/** A mount may have a million secrets or certificates, so one gap stands for all that failed. */
function gapsInContents(plan: ImportPlan, { secrets, certificates }: ImportOutcome): readonly Gap[] {
  const mounts = [...plan.run.from.kvMounts.map(({ path }) => path), ...plan.certificates.map(({ mount }) => mount)];
  const failed = [...secrets.failed.keys(), ...certificates.failed.keys()];
  const lossy = secrets.lost.flatMap(({ names }) => names);
  return mounts.flatMap((mount) =>
    gapsInMount(mount, [
      ["failed-copies", "Not copied. Remove the cause, and import again", failed],
      ["lost-settings", "The copies lack settings that Strongroom does not have", lossy],
    ]),
  );
}

/** Returns one gap for each kind that has paths in the mount. */
function gapsInMount(
  mount: string,
  kinds: readonly (readonly [name: string, reason: string, paths: readonly string[]])[],
): readonly Gap[] {
  return kinds.flatMap(([name, reason, all]) => {
    const paths = all.filter((path) => path.startsWith(mount)).sort();
    const more = paths.length > NAMES_SHOWN ? ` and ${paths.length - NAMES_SHOWN} more` : "";
    return paths.length === 0
      ? []
      : { path: mount + name, reason: `${reason}: ${paths.slice(0, NAMES_SHOWN).join(", ")}${more}` };
  });
}

function nameOf(item: Item, copier: Copier): string {
  if (item.kind.stage === "mount") return mountPathOf(item).slice(0, -1);
  const here = copier.found(item) ?? item;
  return item.kind.deletionPath?.(here) ?? here.path;
}

/** The destination itself knows which users, roles and people lack their passwords, secret IDs and enrolments. */
function isTrackedThere({ kind }: Item): boolean {
  return kind.bridged === true || kind.path === "mfa/method/totp/";
}

function fieldsIn(command: string): readonly string[] {
  return command.split(" ").flatMap((word) => (word.endsWith("=@FILE") ? word.slice(0, word.indexOf("=")) : []));
}

/** True if the source says that it has no such settings, as an SSH mount without a CA does. */
async function lacks({ source }: ImportRun, path: string): Promise<boolean> {
  const { status, refusal } = await source.send({ method: "GET", path });
  return status === 400 && /haven't been configured|no default issuer/.test(String(refusal?.errors));
}
