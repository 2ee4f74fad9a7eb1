/** The rows of shares, in the identity store of their namespace. docs/formats/shares.md lists them. */
import { createHash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import { JsonRow, type LogicalStorage, type Origin, refused } from "@strongroom/logical";
import type { ShareHolder } from "@strongroom/policy";
import { folderPages } from "../common/pages.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { directWritersPath } from "./direct-writers.ts";
import type { Terms } from "./share-terms.ts";

export interface Share extends Terms {
  readonly mountUuid: string;
  /** The path below the mount, with a slash at the end. Empty for the whole mount. */
  readonly folder: string;
  /** A folder with an approver is protected. A proposer sees no value, and writes only with an approval. */
  readonly role: "viewer" | "proposer" | "editor" | "approver";
  readonly holder: ShareHolder;
  /** For a holder that is a policy: its incarnation. A later policy of that name does not have the share. */
  readonly incarnation?: number | undefined;
  /** For an approver: the number of approvals that its folder needs, if it is not 1. The greatest of a folder counts. */
  readonly approvals?: number | undefined;
  /** The end in the client's spelling. Terraform would take another spelling for a change. */
  readonly endText?: string | undefined;
  /** The indexes omit it. */
  readonly origin?: Origin | undefined;
}

type Index = { readonly shares: readonly Share[] };
type Storage = Pick<LogicalStorage, "get" | "decoded" | "put" | "delete">;
type HolderId = Pick<ShareHolder, "kind" | "id">;

export const FOLDER = "share/";
const APPROVERS = "share-approvers";
const ROW = new JsonRow<Share>("a share", { version: 2, older: { 1: (stored) => stored as Share } });
const INDEX = new JsonRow<Index>("an index of shares", {
  version: 2,
  older: { 1: (stored) => stored as Index },
});
const INDEXED_MAX = 1000;
const ROWS_PER_PAGE = 256;

/** A share has no effect from its end on, however late this job is. */
export const SHARE_JOBS: CoreJobKind = {
  rows: FOLDER,
  plan(storage, name) {
    const dueMs = ROW.read(storage, FOLDER + name)?.endMs;
    return dueMs === undefined ? undefined : { dueMs };
  },
  apply(storage, name) {
    const share = ROW.read(storage, FOLDER + name);
    if (share !== undefined) deleteShare(storage, share);
  },
};

/** Includes those that have ended and are not removed yet. */
export function sharesOf(storage: Storage, holder: HolderId): readonly Share[] {
  return INDEX.readCached(storage, indexOf(holder))?.shares ?? [];
}

export function decodeShare(bytes: Uint8Array): Share {
  return ROW.decode(bytes);
}

/** Returns the origin of a share that an index lists. */
export function originOf(storage: Storage, share: Share): Origin | undefined {
  return ROW.read(storage, pathOf(share))?.origin;
}

/** Returns the approvers of all folders, or undefined if the namespace has never had a share. */
export function approversIn(storage: Storage): readonly Share[] | undefined {
  return INDEX.readCached(storage, APPROVERS)?.shares;
}

/** Returns the shares of a folder, with those of its subfolders unless `only` is set. It guards nothing. */
export async function sharesAt(
  view: BarrierView,
  { mountUuid, folder }: Pick<Share, "mountUuid" | "folder">,
  current: (share: Share) => readonly Share[],
  only?: "own",
): Promise<readonly Share[]> {
  const shares: Share[] = [];
  for await (const page of folderPages(view, `${FOLDER}${mountUuid}/${folder}${only ? "*/" : ""}`, ROWS_PER_PAGE)) {
    shares.push(...page.map((row) => ROW.decode(row.value())).flatMap(current));
    await view.pacer.step(page.length);
  }
  return shares;
}

/**
 * Also deletes the shares of erased mounts and of earlier policies from the indexes that it writes. Throws `LogicalError` if
 * one is full.
 */
export function writeShare(storage: Storage, share: Share, hasMount: (uuid: string) => boolean): void {
  if (approversIn(storage) === undefined) INDEX.write(storage, APPROVERS, { shares: [] });
  for (const path of indexesOf(share)) {
    const others = othersIn(storage, path, share);
    const dead = others.find((each) => !hasMount(each.mountUuid) || each.incarnation !== share.incarnation);
    // One for each write keeps the command small, and always makes room.
    if (dead !== undefined) deleteShare(storage, dead);
    else if (others.length >= INDEXED_MAX) {
      const what = path === APPROVERS ? "the folders of a namespace can have" : "a holder can have";
      throw refused(`${what} at most ${INDEXED_MAX} such shares: use an enclosing folder`);
    }
    INDEX.write(storage, path, {
      shares: [...others.filter((each) => each !== dead), { ...share, origin: undefined }],
    });
  }
  ROW.write(storage, pathOf(share), share);
}

export function deleteShare(storage: Storage, share: Share): void {
  for (const path of indexesOf(share)) {
    const shares = othersIn(storage, path, share);
    if (shares.length === 0 && path !== APPROVERS) storage.delete(path);
    else INDEX.write(storage, path, { shares });
    const { mountUuid, folder } = share;
    if (path === APPROVERS && !shares.some((each) => each.mountUuid === mountUuid && each.folder === folder))
      storage.delete(directWritersPath(mountUuid, folder));
  }
  storage.delete(pathOf(share));
}

/** True if the two have one row. */
export function isSameShare(a: Share, b: Share): boolean {
  const isSameHolder = a.holder.kind === b.holder.kind && a.holder.id === b.holder.id;
  return a.folder === b.folder && a.mountUuid === b.mountUuid && a.role === b.role && isSameHolder;
}

function othersIn(storage: Storage, index: string, share: Share): readonly Share[] {
  return (INDEX.read(storage, index)?.shares ?? []).filter((each) => !isSameShare(each, share));
}

function indexesOf({ role, holder }: Share): readonly string[] {
  return role === "approver" ? [indexOf(holder), APPROVERS] : [indexOf(holder)];
}

function indexOf(holder: HolderId): string {
  return `share-holder/${keyOf(holder)}`;
}

/** No shared folder has a `*` in its name. */
function pathOf({ mountUuid, folder, role, holder }: Share): string {
  return `${FOLDER}${mountUuid}/${folder}*/${role}-${keyOf(holder)}`;
}

function keyOf({ kind, id }: HolderId): string {
  return `${kind}-${kind === "policy" ? createHash("sha256").update(id).digest("hex") : id}`;
}
