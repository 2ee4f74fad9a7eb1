/** Takes shares along with their folder. The rules of policies stay at their paths, so a share must not leave them behind. */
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
import type { PolicyStore } from "../policies/policy-store.ts";
import type { Share } from "./share-rows.ts";
import { rulesOfRole } from "./share-rules.ts";
import type { ShareStore } from "./share-store.ts";
import { pathOfFolder, type Section, type SharedFolder, sectionsOf, WRITES, whyUnshareable } from "./shared-folder.ts";

export interface MoveServices {
  readonly mounts: Mounts;
  readonly policies: PolicyStore;
  readonly shares: ShareStore;
}

/** Returns the ACL of a token, or only the part of it that has no end. */
export type AclSource = (only?: "lasting") => CompiledAcl;

interface Ends {
  readonly from: SharedFolder;
  readonly to: SharedFolder;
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

/** Returns the policies that restrict a share of `from`, and would not at `to`. Their holders can change, and do not count. */
export async function escapedPolicies(
  { policies, shares }: MoveServices,
  tx: Transaction,
  ends: Ends,
): Promise<readonly string[]> {
  const moving = (await shares.at(tx, ends.from)).filter(({ role }) => role !== "approver");
  if (moving.length === 0) return [];
  const escaped: string[] = [];
  const mount = parsePattern(`${ends.from.mount.entry.path}*`);
  for (const name of await policies.namesBelow(tx, "")) {
    const { text = "", rules = [] } = tx.unguarded(() => policies.get(tx, name)) ?? {};
    await tx.pacer.step(text.length);
    if (!rules.some((rule) => commonPath(widestPattern(rule), mount) !== undefined)) continue;
    const widened = rules.map((rule) => ({ ...rule, template: [widestPattern(rule).key] }));
    if (await isEscaped(tx, widened, ends, moving)) escaped.push(name);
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
  const moving = await shares.at(tx, from);
  if (moving.length === 0) return async () => [];
  const moved = (share: Share): Share => ({
    ...share,
    mountUuid: move.to.mountUuid,
    folder: to.folder + share.folder.slice(from.folder.length),
  });
  const obstacle = (await move.isOccupied())
    ? "the destination has other secrets"
    : await obstacleOf(services, tx, mover, { from, to }, moving.map(moved));
  return async () => {
    if (obstacle !== undefined)
      return [
        `The shares and approvers of ${pathOfFolder(from)} have not moved, because ${obstacle}. \`strongroom kv move -shares=only\` moves them.`,
      ];
    for (const share of moving) {
      shares.delete(tx, share);
      shares.add(tx, moved(share));
      await tx.pacer.step();
    }
    return [];
  };
}

async function obstacleOf(
  services: MoveServices,
  tx: Transaction,
  mover: AclSource,
  ends: Ends,
  arriving: readonly Share[],
): Promise<string | undefined> {
  const { to } = ends;
  if (arriving.some(({ folder }) => whyUnshareable({ ...to, folder }))) return "the destination cannot be shared";
  const guarded = new Set(services.shares.approvers(tx, to.mount).map(({ folder }) => folder));
  if (arriving.some(({ role, folder }) => role === "approver" && guarded.has(folder)))
    return "the destination has approvers of its own";
  if (await exceed(tx, arriving, to, mover())) return "they would give more at the destination than this token has";
  const giving = arriving.filter(({ role }) => role !== "approver");
  if (giving.length > 0 && (await exceed(tx, giving, to, mover("lasting"))))
    return "they could outlast the timed access that this token has to the destination";
  const escaped = await escapedPolicies(services, tx, ends);
  return escaped.length > 0 ? "a policy restricts them here, and would not at the destination" : undefined;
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
  moving: readonly Share[],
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
      pattern: `${path}*`,
      movedTo: section.path,
      operations: operations.filter((each) => section.operations.includes(each)),
    };
    for (const gain of await gainsWithin(acls, extent, tx.pacer)) {
      const { operation } = gain;
      // The filter of a share's own list is no restriction of the policy.
      if (!policy.deciding(gain).some((rule) => !rule.grantsSomething || conditionsOf(rule) !== "")) continue;
      const where = parsePattern(gain.path.replace(/\*\/$/, "*"));
      const reaches = ({ role, folder }: Share): boolean =>
        (role === "editor" || !WRITES.includes(operation)) &&
        commonPath(where, parsePattern(`${path}${folder.slice(from.folder.length)}*`)) !== undefined;
      if (moving.some(reaches)) return true;
      await tx.pacer.step(moving.length);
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
