/** Protects a folder, or ends that. A folder is protected while it has an approver. */
import { type Api, hasCapability, orDenied, read, SharingError } from "../api.ts";
import { membersOf } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { directWriters, planProtection, sendProtection } from "./protection.ts";
import { requireHolder } from "./recipients.ts";
import {
  listShareable,
  listShares,
  named,
  type Outcome,
  type Protection,
  type Recipient,
  type RunOptions,
  readsValues,
  recipientOf,
  removal,
  run,
  type Share,
  type Step,
  writing,
} from "./share.ts";

const POLICY = /^((?:\.\.\/)*)policy:(.+)$/s;

interface Wish extends RunOptions {
  readonly folder: Folder;
}

interface ProtectionWish extends Wish {
  /** Names of people and groups, which replace the present ones. Without any, these stay, or the caller becomes the first. */
  readonly approvers: readonly string[];
  readonly approvals?: number | undefined;
  /** Names of people, groups, applications and policies, which replace the present ones. */
  readonly direct?: readonly string[] | undefined;
}

/** A recipient with the name that the server finds it by, and that the approvers of the request see. */
interface Named {
  readonly to: Recipient;
  readonly key: string;
}

/** Protects a folder, or changes what is given. Throws `SharingError`. */
export async function requireApproval(api: Api, wish: ProtectionWish): Promise<Outcome> {
  const folder = wish.folder.path;
  const { shares, protections } = await listShareable(api, folder);
  const folderWarnings = await folderNotes(api, wish.folder);
  const present = approversAt(shares, folder);
  const given: Named[] = [];
  for (const name of wish.approvers) given.push(await findNamed(api, name, wish));
  const { entity_id: callerId = "" } =
    (await read<{ entity_id?: string }>(api, "auth/token/lookup-self").catch(orDenied)) ?? {};
  if (given.length + present.length === 0) given.push({ to: await caller(api, folder, callerId), key: callerId });
  const approvers = [...new Map((given.length > 0 ? given : present).map(({ to }) => [to.id, to])).values()];
  // The new ones come first, so that the folder is protected at every moment.
  const steps = [
    ...approvers
      .filter(({ id }) => !present.some(({ to }) => to.id === id))
      .map((to) => writing(api, { folder, role: "approver", to })),
    ...present.filter(({ to }) => !approvers.some(({ id }) => to.id === id)).map((each) => removal(api, each)),
  ];
  const before = protections?.find((each) => each.folder === folder);
  const { texts, direct, writers } = await settingsOf(api, wish, before);
  const self = approvers.find(({ id }) => id === callerId);
  const isChosen = given.length > 0 || wish.approvals !== undefined;
  const needed = wish.approvals ?? before?.approvals ?? 1;
  const isReader = self !== undefined && (await hasCapability(api, `${valuesPath(wish.folder)}*`, "read"));
  const notes = [
    ...folderWarnings,
    ...stuckEditors(shares, folder, approvers, ({ id }) => writers.some((each) => each.id === id)),
    ...(self && isChosen ? await lockoutNotes(api, folder, self, { approvers, needed }) : []),
    ...(await blindApprovers(api, shares, folder, isReader ? approvers.filter((each) => each !== self) : approvers)),
    ...(protections === undefined ? [] : await inputNotes(api, folder)),
  ];
  if (protections === undefined) return await nameOneByOne(api, wish, steps, notes);
  const names = given.length > 0 ? given.map(({ key }) => key) : undefined;
  const change = { approvers: names, approvals: wish.approvals, direct };
  if (wish.plans) notes.push(...(await planProtection(api, folder, change, [...approvers, ...writers])));
  else await sendProtection(api, folder, change);
  return { steps: [...steps.map(({ text }) => text), ...texts], notes };
}

export async function endApproval(api: Api, wish: Wish): Promise<Outcome> {
  const { path } = wish.folder;
  const { shares, protections } = await listShares(api, path);
  const ending = approversAt(shares, path);
  const notes = await folderNotes(api, wish.folder, ending);
  const steps = ending.map((each) => removal(api, each));
  if (protections === undefined) return await run(steps, wish, notes);
  const texts = steps.map(({ text }) => text);
  if (ending.length === 0) return { steps: texts, notes };
  if (wish.plans) return { steps: texts, notes: [...notes, ...(await planProtection(api, path))] };
  await sendProtection(api, path);
  return { steps: texts, notes };
}

/** Serves a cluster with a member of release 0.7.0, whose protections have only approvers. */
async function nameOneByOne(
  api: Api,
  wish: ProtectionWish,
  steps: readonly Step[],
  notes: readonly string[],
): Promise<Outcome> {
  const folder = wish.folder.path;
  if (wish.direct !== undefined || (wish.approvals ?? 1) !== 1)
    throw new SharingError("Direct writers and several approvals need all members of the cluster to be upgraded.");
  const outcome = await run(steps, wish, notes);
  if (wish.plans || approversAt((await listShares(api, folder)).shares, folder).length > 0) return outcome;
  throw new SharingError(`Another administrator has removed the approvers of ${folder} meanwhile. Repeat the command.`);
}

/** Returns the direct writers after the change, their names for the server if they are given, and a sentence for each setting that changes. */
async function settingsOf(
  api: Api,
  wish: ProtectionWish,
  before: Protection | undefined,
): Promise<{ texts: readonly string[]; direct: readonly string[] | undefined; writers: readonly Recipient[] }> {
  const { approvals, folder } = wish;
  const isSame = approvals === undefined || approvals === (before?.approvals ?? 1);
  const texts = isSame ? [] : [`Require ${approvals} approval${approvals === 1 ? "" : "s"} in ${folder.path}`];
  const old = before ? directWriters(before) : [];
  if (wish.direct === undefined) return { texts, direct: undefined, writers: old };
  const writers: Named[] = [];
  for (const name of wish.direct) {
    // The server looks up policies by itself, also root and those of enclosing namespaces.
    const policy = POLICY.exec(name);
    const to = policy && recipientOf({ kind: "policy", id: policy[2] ?? "", name: `${policy[1]}${policy[2]}` });
    writers.push(to ? { to, key: name } : await findNamed(api, name, wish));
  }
  const wanted = writers.map(({ to }) => to);
  const only = (some: readonly Recipient[], others: readonly Recipient[]) =>
    some.filter(({ id, name }) => !others.some((other) => other.id === id && other.name === name));
  texts.push(
    ...only(wanted, old).map((to) => `Add ${named(to)} as direct writer of ${folder.path}`),
    ...only(old, wanted).map((to) => `Remove ${named(to)} as direct writer of ${folder.path}`),
  );
  return { texts, direct: writers.map(({ key }) => key), writers: wanted };
}

async function findNamed(api: Api, name: string, wish: Wish): Promise<Named> {
  const to = recipientOf(await requireHolder(api, wish.folder.path, name, wish));
  return { to, key: to.kind === "application" ? `policy:${to.id}` : name };
}

/** Names the folders through which a change reaches the folder's programs without approval. */
async function inputNotes(api: Api, folder: string): Promise<readonly string[]> {
  const { folders = [], hidden = 0 } = (await listShares(api, folder, { inputs: "true" })).unprotected_inputs ?? {};
  const all = [
    ...folders,
    ...(hidden === 0 ? [] : [`${hidden} folder${hidden === 1 ? "" : "s"} that this token cannot list`]),
  ];
  return all.length === 0
    ? []
    : [`Consumers of ${folder} also read ${all.join(", ")}, where changes need no approval.`];
}

function approversAt(shares: readonly Share[], path: string): readonly Share[] {
  return shares.filter(({ folder, role }) => folder === path && role === "approver");
}

/**
 * For an approver who protects the folder, and whom too few others could approve. Throws `SharingError` if the number of approvals
 * causes that, and the caller could not take it back in an emergency.
 */
async function lockoutNotes(
  api: Api,
  folder: string,
  self: Recipient,
  { approvers, needed }: { readonly approvers: readonly Recipient[]; readonly needed: number },
): Promise<readonly string[]> {
  if (approvers.length > needed || approvers.some(({ kind }) => kind !== "person")) return [];
  const own = `Nobody approves their own requests, so ${named(self)}`;
  if (needed > 1 && !(await hasCapability(api, `sys/shares/${folder}approver:*`, "sudo")))
    throw new SharingError(
      `${own} could never change this protection again. For ${needed} approvals, name ${needed + 1} approvers or a group.`,
    );
  return [`${own} cannot change or end this protection alone.`];
}

async function caller(api: Api, folder: string, id: string): Promise<Recipient> {
  const { found } = await listShares(api, folder, { find: id });
  if (found !== undefined) return recipientOf(found);
  throw new SharingError("This token belongs to no person of the namespace, so it cannot approve. Name an approver.");
}

/** Names the approvers that no share lets read the folder, also through a group. */
async function blindApprovers(
  api: Api,
  shares: readonly Share[],
  path: string,
  approvers: readonly Recipient[],
): Promise<readonly string[]> {
  const readers = new Set<string>();
  for (const { to } of shares.filter((each) => readsValues(each) && path.startsWith(each.folder))) {
    const { people = [], groups = [] } = (await membersOf(api, to).catch(orDenied)) ?? {};
    for (const id of [to.id, ...people, ...groups]) readers.add(id);
  }
  return approvers
    .filter(({ id }) => !readers.has(id))
    .map(
      (to) =>
        `Without a share or a policy for ${path}, ${named(to)} sees which keys change, but no values. To show them, add a share as viewer.`,
    );
}

/** Names the editors and proposers whose changes nobody can approve. */
function stuckEditors(
  shares: readonly Share[],
  path: string,
  approvers: readonly Recipient[],
  isDirect: (to: Recipient) => boolean,
): readonly string[] {
  const editors = shares.filter(({ role, to }) => role === "editor" || (role === "proposer" && to.kind === "person"));
  return editors.flatMap(({ to }) => {
    if (to.kind === "application" && !isDirect(to))
      return `The writes of the application ${to.name} in ${path} now wait for approval, and need a login: a plain token cannot ask. A direct writer does not wait.`;
    const isAlone = to.kind === "person" && !isDirect(to) && approvers.every(({ id }) => id === to.id);
    return isAlone ? `Nobody approves their own changes, so ${to.label ?? to.name} needs a second approver.` : [];
  });
}
