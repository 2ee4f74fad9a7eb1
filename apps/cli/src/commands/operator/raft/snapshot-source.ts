/** The place of a snapshot on a command line: a file, a folder of scheduled backups, or either of them in a bucket. */
import { readFileSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { decodeTextLoosely, orUndefined } from "@strongroom/runtime";
import type { Archive, BackupStore } from "@strongroom/server/backups";
import { attempt, LocalError } from "../../../errors.ts";
import type { Context } from "../../../input/context.ts";
import type { FlagValues } from "../../../input/flags.ts";
import { bytesAt, isPiped, rereadable } from "../../../input/piped-file.ts";
import { fileSource, type SnapshotSource } from "./snapshot-file.ts";

export const BUCKET_FLAGS = {
  "s3-endpoint": {
    kind: "string",
    value: "URL",
    help: "Address of the store of an s3:// place, if it is not AWS.",
    variable: "AWS_ENDPOINT_URL_S3",
  },
  "s3-region": { kind: "string", value: "NAME", help: "Region of the bucket.", variable: "AWS_REGION" },
  "s3-path-style": { kind: "switch", help: "Name the bucket in the path, not in the host name." },
  "s3-ca-cert": { kind: "string", value: "FILE", help: "PEM file with the store's CA.", variable: "AWS_CA_BUNDLE" },
} as const;

export const FILE_HELP =
  "FILE can also be a pipe, - for standard input, or s3://BUCKET/FOLDER/NAME, with the credentials of the environment, a profile or the machine's role.";

export type BucketFlags = FlagValues<typeof BUCKET_FLAGS>;

/** A file, with the folder that has it unless it is a pipe. */
type LocatedFile = SnapshotSource & { readonly within?: { readonly store: BackupStore; readonly name: string } };

const SCHEME = "s3://";
const NEVER: AbortSignal = new AbortController().signal;

/** Returns a file, or the newest backup of a folder, to be opened once. Throws like `locate`. */
export async function snapshotSource(context: Context, place: string, flags: BucketFlags): Promise<SnapshotSource> {
  const found = await locate(context, place, flags, { opensOnce: true });
  if (!("timelines" in found)) return found;
  const { newestBackup } = await import("@strongroom/server/backups");
  const { store } = found;
  const newest = newestBackup(found, undefined);
  context.terminal.error(`The newest backup is ${newest}.\n`);
  return { name: store.url(newest), open: () => store.read(newest, NEVER) };
}

/**
 * Throws a `StrongroomError` if a folder cannot be listed. A pipe is copied, preferably into one of
 * `copyFolders`, unless the caller opens the source only once.
 */
export async function locate(
  context: Context,
  place: string,
  flags: BucketFlags,
  {
    opensOnce = false,
    copyFolders = [],
  }: { readonly opensOnce?: boolean; readonly copyFolders?: readonly string[] } = {},
): Promise<LocatedFile | Archive> {
  if (isPiped(place)) {
    const name = place === "-" ? "standard input" : place;
    if (opensOnce) return { name, open: () => bytesAt(context.terminal, place) };
    return { ...fileSource(await rereadable(context.terminal, place, copyFolders)), name };
  }
  const isInBucket = place.startsWith(SCHEME);
  if (!isInBucket && !isFolder(place)) {
    const mayHaveLog = !opensOnce && isFolder(dirname(place));
    const within = mayHaveLog && { store: await folderStore(context, dirname(place), flags), name: basename(place) };
    return { ...fileSource(place), ...(within && { within }) };
  }
  const nameAt = isInBucket && place.includes("/", SCHEME.length) ? place.lastIndexOf("/") + 1 : place.length;
  const store = await folderStore(context, place.slice(0, nameAt), flags);
  const name = place.slice(nameAt);
  if (
    name !== "" &&
    !name.endsWith(".snap") &&
    (await isFolderIn(store, name, await folderStore(context, place, flags)))
  )
    return await locate(context, `${place}/`, flags);
  if (name !== "") return { name: store.url(name), open: () => store.read(name, NEVER), within: { store, name } };
  const { OFFLINE_READER, readArchive } = await import("@strongroom/server/backups");
  return readArchive(store, OFFLINE_READER, NEVER);
}

/** Opens a folder of this machine or of a bucket. Contacts nothing. */
export async function folderStore({ environment }: Context, place: string, flags: BucketFlags): Promise<BackupStore> {
  const { BucketStore, FolderStore } = await import("@strongroom/server/backups");
  if (!place.startsWith(SCHEME)) {
    if (!isFolder(place)) throw new LocalError(`${place} is neither a folder nor an s3:// address.`);
    return new FolderStore(place);
  }
  const [bucket = "", ...folder] = place.slice(SCHEME.length).split("/");
  const caFile = flags["s3-ca-cert"] ?? environment["AWS_CA_BUNDLE"];
  return new BucketStore({
    bucket,
    pathPrefix: folder.join("/"),
    endpoint: flags["s3-endpoint"] ?? environment["AWS_ENDPOINT_URL_S3"] ?? environment["AWS_ENDPOINT_URL"],
    region: flags["s3-region"] ?? environment["AWS_REGION"],
    forcePathStyle: flags["s3-path-style"],
    caCertificate: caFile && attempt(`Cannot read ${caFile}`, () => decodeTextLoosely(readFileSync(caFile))),
  });
}

/** Some stores return an empty file for a folder. A key that may not list can still read a file. */
async function isFolderIn(parent: BackupStore, name: string, folder: BackupStore): Promise<boolean> {
  try {
    if ((await parent.list(name, NEVER)).some((file) => file.name === name)) return false;
    return (await folder.list("", NEVER)).length > 0;
  } catch {
    return false;
  }
}

function isFolder(path: string): boolean {
  return orUndefined(() => statSync(path).isDirectory()) ?? false;
}
