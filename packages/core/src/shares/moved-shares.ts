/** Judges what a move does to shares, and takes them along with their folder. The rules of policies stay at their paths. */
import type { FolderMove } from "@strongroom/logical";
import {
  CompiledAcl,
  commonPath,
  compileAcl,
  conditionsOf,
  type Gain,
  gainsWithin,
  NO_IDENTITY,
  type PathRule,
  parsePattern,
  widestPattern,
} from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { Mounts } from "../mounts/mounts.ts";
import { permissionIn } from "../policies/permission.ts";
import type { PolicyStore } from "../policies/policy-store.ts";
import { overlapping } from "../policies/reach.ts";
import type { DirectWriters } from "./direct-writers.ts";
import { isSameShare, type Share } from "./share-rows.ts";
import { rulesOfRole } from "./share-rules.ts";
import type { ShareStore } from "./share-store.ts";
import {
  isFolder,
  pathOfFolder,
  type Section,
  type SharedFolder,
  sectionsOf,
  WRITES,
  whyUnshareable,
} from "./shared-folder.ts";

const LISTS = ["list", "scan"];

export interface MoveServices {
  readonly mounts: Mounts;
  readonly policies: PolicyStore;
  readonly shares: ShareStore;
}

/** Returns the ACL of a token, or only the part of it that has no end. */
export type AclSource = (only?: "lasting") => CompiledAcl;

/** For a single secret, each `folder` is its name, without a slash at the end. */
interface Ends {
  readonly from: SharedFolder;
  readonly to: SharedFolder;
}

type Reach = Pick<Share, "role" | "folder">;

interface Obstacle {
  readonly text: string;
  /** True if the shares of the source must not go along. */
  readonly holdsShares?: boolean;
}

/**
 * Returns the first request of a role that an ACL does not allow without limits. Gates do not count: the caller must meet
 * them. `sections` selects the routes.
 */
export async function lackingRight(
  tx: Transaction,
  acl: CompiledAcl,
  { role, ...place }: SharedFolder & Pick<Share, "role">,
  sections: readonly Section[] = sectionsOf(place, role),
): Promise<Gain | undefined> {
  const acls = { before: acl, after: new CompiledAcl([]).withShares(rulesOfRole(place, role, acl.prefix)) };
  for (const { path, operations } of sections) {
    const gains = await gainsWithin(acls, { pattern: `${acl.prefix}${path}*`, operations }, tx.pacer);
    const lacking = gains.find(({ wasGated }) => !wasGated);
    if (lacking !== undefined) return lacking;
  }
  return undefined;
}

/** Returns the policies that would restrict shares of `to` if the secrets were still at `from`. Their holders can change, and do not count. */
export async function escapedPolicies(
  { policies }: MoveServices,
  tx: Transaction,
  ends: Ends,
  shares: readonly Reach[],
): Promise<readonly string[]> {
  const giving = shares.filter(givesAccess);
  if (giving.length === 0) return [];
  const escaped: string[] = [];
  // A rule may name a folder's list without the last slash.
  const scopes = sectionsOf(ends.from, "editor").map(({ path }) => parsePattern(`${path.replace(/\/$/, "")}*`));
  const names = new Set<string>();
  for await (const { name } of overlapping(tx.pacer, policies.reaches(tx), scopes)) names.add(name);
  for (const name of [...names].sort()) {
    const { text = "", rules = [] } = tx.unguarded(() => policies.get(tx, name)) ?? {};
    await tx.pacer.step(text.length);
    const widened = rules.map((rule) => ({ ...rule, template: [widestPattern(rule).key] }));
    if (await isEscaped(tx, widened, ends, giving)) escaped.push(name);
  }
  return escaped;
}

/** Implements `OtherPaths.planShareMove` for a token with the ACL `mover`. */
export async function planShareMove(
  services: MoveServices,
  tx: Transaction,
  mover: AclSource,
  move: FolderMove,
): Promise<() => Promise<readonly string[]>> {
  const { mounts, shares } = services;
  const placeOf = ({ mountUuid, folder }: FolderMove["from"]): SharedFolder => ({
    mount: present(mounts.all(tx, "read").enabled(mountUuid), "a move is between enabled mounts"),
    folder,
  });
  const [from, to] = [placeOf(move.from), placeOf(move.to)];
  const isNew = ({ role, mountUuid, folder }: Share): boolean =>
    role !== "approver" && !(mountUuid === move.from.mountUuid && from.folder.startsWith(folder));
  if (move.isCopy) {
    const giving = (await shares.reaching(tx, to)).filter(givesAccess);
    // The original keeps the rules for its changes.
    const readers = giving.map(({ folder }): Reach => ({ role: "viewer", folder }));
    const opens = giving.some(isNew) || (await escapedPolicies(services, tx, { from, to }, readers)).length > 0;
    const warning = `Shares open ${pathOfFolder(to)} to clients that may have no access to ${pathOfFolder(from)}.`;
    return async () => (opens ? [warning] : []);
  }
  const { moving, arriving, awaiting, obstacles } = await judgeMove(services, tx, mover, { from, to });
  if (moving.length > 0 && (await move.isOccupied()))
    obstacles.push({ text: `${pathOfFolder(to)} has other secrets.`, holdsShares: true });
  const warnings = obstacles.map(({ text }) => text);
  // A client that may list the shares names them itself.
  const around = await shares.around(tx, from);
  const isBlind = around.length + moving.length + awaiting.length > 0 && !seesShares(mover(), from);
  if (isBlind) warnings.push(...changedSurroundings({ from, to }, { around, awaiting }));
  return async () => {
    const stay = `The shares and approvers of ${pathOfFolder(from)} have not moved. \`strongroom kv move -shares=only\` moves them.`;
    if (obstacles.some(({ holdsShares }) => holdsShares)) return [[...warnings, stay].join(" ")];
    const direct = directWritersOf(services, tx, { from, to }, moving);
    for (const [index, share] of moving.entries()) {
      shares.delete(tx, share);
      shares.add(tx, present(arriving[index], "each share arrives"));
      await tx.pacer.step();
    }
    for (const [folder, writers] of direct) shares.putDirectWriters(tx, { ...to, folder }, writers);
    return isBlind ? [...warnings, ...movedAlong({ from, to }, moving)] : warnings;
  };
}

/** Returns the direct writers that go along, by their new folder. One that is protected already keeps its own. */
function directWritersOf(
  { shares }: MoveServices,
  tx: Transaction,
  { from, to }: Ends,
  moving: readonly Share[],
): readonly (readonly [string, DirectWriters])[] {
  return [...gatesOf(moving).keys()].flatMap((folder) => {
    const moved = to.folder + folder.slice(from.folder.length);
    const writers = shares.directWriters(tx, { ...from, folder });
    return writers === undefined || shares.factors(tx, to.mount).has(moved) ? [] : [[moved, writers] as const];
  });
}

/** Says which shares and approvers the secrets leave and meet, without a name of a holder. */
function changedSurroundings(
  { from, to }: Ends,
  { around, awaiting }: Record<"around" | "awaiting", readonly Share[]>,
): readonly string[] {
  const [source, target] = [pathOfFolder(from), pathOfFolder(to)];
  const only = (some: readonly Share[], others: readonly Share[]) =>
    some.filter((share) => !others.some((other) => isSameShare(share, other)));
  const [left, met] = [only(around, awaiting), only(awaiting, around)];
  return [
    ...(left.some(givesAccess) ? [`The shares of a folder above ${source} do not reach ${target}.`] : []),
    ...(met.some(givesAccess) ? [`Other shares give access to the moved secrets at ${target}.`] : []),
    ...(met.every(givesAccess) ? [] : [`Other approvers protect the moved secrets at ${target}.`]),
  ];
}

/** Says what has gone along with a folder, without a name of a holder. */
function movedAlong({ from, to }: Ends, moving: readonly Share[]): readonly string[] {
  const [source, target] = [pathOfFolder(from), pathOfFolder(to)];
  const protection = `The protection in ${source} has moved to ${target}. Later secrets in ${source} do not have it.`;
  return [
    ...(moving.some(givesAccess)
      ? [`The shares of ${source} have moved along, and now give access to ${target}.`]
      : []),
    ...(moving.every(givesAccess) ? [] : [protection]),
  ];
}

function givesAccess({ role }: Reach): boolean {
  return role !== "approver";
}

/** Serves both a move and its plan. `arriving` are the `moving` shares at their new paths, and `awaiting` reach the destination already. */
export async function judgeMove(
  services: MoveServices,
  tx: Transaction,
  mover: AclSource,
  ends: Ends,
): Promise<Record<"moving" | "arriving" | "awaiting", readonly Share[]> & { readonly obstacles: Obstacle[] }> {
  const [{ shares }, { from, to }] = [services, ends];
  const [source, target, mountUuid] = [pathOfFolder(from), pathOfFolder(to), to.mount.entry.uuid];
  const moving = isFolder(from) ? await shares.at(tx, from) : [];
  const moved = (folder: string): string => to.folder + folder.slice(from.folder.length);
  const arriving = moving.map((each) => ({ ...each, mountUuid, folder: moved(each.folder) }));
  const awaiting = await shares.reaching(tx, to);
  const obstacles: Obstacle[] = [];
  const hold = (text: string) => obstacles.push({ text, holdsShares: true });
  const refusal = arriving.map(({ folder }) => whyUnshareable({ ...to, folder })).find(Boolean);
  const giving = arriving.filter(givesAccess);
  if (refusal !== undefined) hold(`${target} cannot be shared: ${refusal}.`);
  else if (arriving.length > 0 && (await exceed(tx, arriving, to, mover())))
    hold(`The shares of ${source} would give more at the destination than this token has.`);
  else if (giving.length > 0 && (await exceed(tx, giving, to, mover("lasting"))))
    hold(`The shares of ${source} could outlast the timed access that this token has to the destination.`);
  const [brought, there] = [gatesOf(arriving), gatesOf(awaiting)];
  for (const [folder, ids] of brought) {
    const own = there.get(folder) ?? ids;
    if (!own.isSubsetOf(ids) || !ids.isSubsetOf(own))
      hold(`${pathOfFolder({ ...to, folder })} has approvers of its own.`);
  }
  // A gate that the move leaves is made up for only by one at the destination that has no further approver.
  const kept = [...brought, ...there].filter(([folder]) => to.folder.startsWith(folder));
  for (const [folder, ids] of gatesOf(shares.approvers(tx, from.mount))) {
    if (folder === from.folder || !from.folder.startsWith(folder) || kept.some(([, own]) => own.isSubsetOf(ids)))
      continue;
    const after = kept.length === 0 ? "would not" : "would have other approvers";
    const path = pathOfFolder({ ...from, folder });
    obstacles.push({ text: `Changes in ${path} need approval, and those of ${target} ${after}.` });
  }
  const escaped = await escapedPolicies(services, tx, ends, [...arriving, ...awaiting]);
  const holdsShares = escaped.length > 0 && (await escapedPolicies(services, tx, ends, arriving)).length > 0;
  for (const policy of new Set(
    escaped.map((name) => (seesShares(mover(), from) ? `The policy ${name}` : "A policy")),
  )) {
    const text = `${policy} restricts ${source}, and has no such rule for the shares that would reach ${target}.`;
    obstacles.push({ text, holdsShares });
  }
  return { moving, arriving, awaiting, obstacles };
}

/** Returns the IDs of the approvers of each folder. */
function gatesOf(shares: readonly Share[]): ReadonlyMap<string, ReadonlySet<string>> {
  const gates = new Map<string, Set<string>>();
  for (const { role, folder, holder } of shares)
    if (role === "approver") gates.set(folder, (gates.get(folder) ?? new Set<string>()).add(holder.id));
  return gates;
}

function seesShares(acl: CompiledAcl, place: SharedFolder): boolean {
  const path = pathOfFolder(place);
  return permissionIn(acl, `sys/shares/${path.slice(0, path.lastIndexOf("/") + 1)}`, "list") === "always";
}

/** True if `shares` give more of the values in `to` than an ACL has. */
async function exceed(tx: Transaction, shares: readonly Share[], to: SharedFolder, acl: CompiledAcl): Promise<boolean> {
  const role = shares.every((share) => share.role === "viewer") ? "viewer" : "editor";
  const values = sectionsOf(to, role).filter(({ hasValues }) => hasValues);
  // The move itself has met the gates of writes there.
  const gate = acl.gateOn(values.map(({ path }) => ({ path: `${acl.prefix}${path}*`, operation: "read" })));
  return (gate ?? (await lackingRight(tx, acl, { ...to, role }, values))) !== undefined;
}

async function isEscaped(
  tx: Transaction,
  rules: readonly PathRule[],
  { from, to }: Ends,
  shares: readonly Reach[],
): Promise<boolean> {
  const aclOf = (own: readonly PathRule[]) => compileAcl([{ name: "", text: "", rules: own }], NO_IDENTITY);
  const policy = aclOf(from.mount.backend === to.mount.backend ? rules : withoutCounterparts(rules, to));
  const acls = {
    before: policy.withShares(rulesOfRole(from, "editor")),
    after: aclOf(rules).withShares(rulesOfRole(to, "editor")),
  };
  const old = sectionsOf(from, "editor");
  for (const section of sectionsOf(to, "editor")) {
    // Before an engine has versions, one route does the work of all.
    const { path, operations } = present(
      old.find(({ route }) => route === section.route) ?? old.find(({ hasValues }) => hasValues),
      "a shared folder has values",
    );
    const extent = {
      pattern: isFolder(from) ? `${path}*` : path,
      movedTo: section.path,
      operations: operations.filter(
        (each) => section.operations.includes(each) && (isFolder(from) || !LISTS.includes(each)),
      ),
    };
    for (const gain of await gainsWithin(acls, extent, tx.pacer)) {
      const { operation } = gain;
      // The filter of a share's own list is no restriction of the policy.
      const own = acls.before.deciding(gain).filter(({ sources }) => sources[0]?.share === undefined);
      if (!own.some((rule) => !rule.grantsSomething || conditionsOf(rule) !== "")) continue;
      const where = parsePattern(gain.path.replace(/\*\/$/, "*"));
      const reaches = ({ role, folder }: Reach): boolean =>
        (role !== "viewer" || !WRITES.includes(operation)) &&
        commonPath(where, parsePattern(`${path}${folder.slice(to.folder.length)}*`)) !== undefined;
      if (shares.some(reaches)) return true;
      await tx.pacer.step(shares.length);
    }
  }
  return false;
}

/** Leaves out `kv/+/a` and `kv/data/a` beside `kv/a`. They prepare for versions, and need no counterparts of their own. */
function withoutCounterparts(rules: readonly PathRule[], to: SharedFolder): readonly PathRule[] {
  const { path: mount } = to.mount.entry;
  const patterns = new Set(rules.map(({ pattern }) => pattern));
  const starts = [`${mount}+/`, ...sectionsOf({ ...to, folder: "" }, "editor").map(({ path }) => path)];
  return rules.filter(
    ({ pattern }) =>
      !starts.some((start) => pattern.startsWith(start) && patterns.has(mount + pattern.slice(start.length))),
  );
}
