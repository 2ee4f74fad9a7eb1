/** The calls with which members use each other's backup folders (docs/formats/peer.md). */
import { ByteReader, ByteWriter, fromUtf8, NO_BYTES, utf8 } from "@strongroom/runtime";
import { parseBackupName } from "../store/backup-name.ts";
import type { StoredFile } from "../store/backup-store.ts";

/** A schedule's folder, or one below it. It has the same path on all members. */
export interface FolderPlace {
  /** The schedule's folder. */
  readonly root: string;
  /** The names of the folders that lead from there to this one. */
  readonly path: readonly string[];
}

interface Questions {
  list: { readonly prefix: string };
  /** Asks for the next page of the sorted names. */
  names: { readonly after: string };
  folders: object;
  read: { readonly name: string; readonly offset: number };
  remove: { readonly name: string };
  /** The caller has a new file. */
  copy: { readonly name: string; readonly bytes: number };
}

export interface Replies {
  list: { readonly files: readonly StoredFile[] };
  names: { readonly names: readonly string[]; readonly isLast: boolean };
  folders: { readonly names: readonly string[] };
  /** The size of the whole file, or null if the member lacks it. The reply's content is a part of the file. */
  read: { readonly bytes: number | null };
  remove: object;
  copy: object;
}

export type CallType = keyof Questions;

export type FolderCall<Type extends CallType = CallType> = {
  [Each in Type]: Questions[Each] & {
    readonly type: Each;
    readonly place: FolderPlace;
    /** The member may not know of an earlier change in one of the caller's folders. */
    readonly hasMissed?: boolean;
  };
}[Type];

export type Reply<Type extends CallType> = Replies[Type] & { readonly content: Uint8Array };

/** The way to the other members. It lets only unsealed members call and answer. */
export interface MemberLink {
  /** The ids of the other members that are online, and not known to be sealed. */
  others(): Promise<readonly number[]>;
  call(nodeId: number, payload: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
}

/** The folders that a schedule creates in its own. */
const OWN_FOLDER = /^(?:log|marks|audit)-[\da-f-]{16,}(?:-records)?$/;
const PLAIN_NAME = /^[^./\0][^/\0]*$/;

/** A schedule's folder may also hold the operator's files. Members neither show nor copy those. */
export function isSharedFile({ path }: FolderPlace, name: string): boolean {
  if (!isSharedPath(path) || !PLAIN_NAME.test(name)) return false;
  return path.length > 0 || parseBackupName(name) !== undefined || name.endsWith(".timeline");
}

export function isSharedPath(path: readonly string[]): boolean {
  return path.every((name, depth) => (depth === 0 ? OWN_FOLDER : PLAIN_NAME).test(name));
}

export function below({ root, path }: FolderPlace, name: string): FolderPlace {
  return { root, path: [...path, name] };
}

export function encodeMessage(members: object, content: Uint8Array = NO_BYTES): Uint8Array {
  return new ByteWriter()
    .bytes(utf8(JSON.stringify(members)))
    .bytes(content)
    .finish();
}

export function decodeMessage<Members>(payload: Uint8Array): Members & { readonly content: Uint8Array } {
  const reader = new ByteReader(payload);
  return { ...(JSON.parse(fromUtf8(reader.bytes())) as Members), content: reader.bytes() };
}
