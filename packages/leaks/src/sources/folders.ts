/** Scans a file, or a folder with everything below it. */

import {
  closeSync,
  createReadStream,
  existsSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  statSync,
} from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { portablePath } from "@strongroom/os";
import { reasonOf, type Scan } from "./scan.ts";

const READ_BYTES = 1024 * 1024;
const SLASH = Buffer.from("/");

interface Entry {
  /** The path below the scanned folder, for reports. */
  readonly name: string;
  /** The whole path, which need not be UTF-8. */
  readonly bytes: Buffer;
}

/** Whatever cannot be read becomes an omission. */
export async function scanPath(scan: Scan, path: string): Promise<void> {
  try {
    const stats = statSync(path);
    // A pipe that the user names is read, such as that of a process substitution.
    if (!stats.isFile() && !stats.isDirectory()) return await scan.addPipe(path, createReadStream(path));
    const folder = realpathSync(stats.isFile() ? dirname(path) : path);
    const checkout = checkoutOf(folder);
    const prefix = checkout === undefined ? "" : relative(checkout, folder);
    const top = { name: stats.isFile() ? basename(path) : "", bytes: Buffer.from(path) };
    const files = stats.isFile() ? [top] : [...filesBelow(scan, { path, prefix }, top)];
    const before = scan.scanned.files;
    for (const { name, bytes } of files) {
      const file = stats.isFile() ? path : join(path, name);
      await scan.add({ file, portable: portablePath(join(prefix, name)), checkout }, chunksOf(bytes), {
        isNamed: stats.isFile(),
      });
      scan.onProgress(files.length);
    }
    if (stats.isDirectory() && scan.scanned.files === before) scan.omit(path, "no file in it was read", true);
  } catch (error) {
    scan.omit(path, reasonOf(error), true);
  }
}

function checkoutOf(folder: string): string | undefined {
  if (existsSync(join(folder, ".git"))) return folder;
  return dirname(folder) === folder ? undefined : checkoutOf(dirname(folder));
}

function child(folder: Entry, name: Buffer): Entry {
  return { name: join(folder.name, name.toString()), bytes: Buffer.concat([folder.bytes, SLASH, name]) };
}

/** `prefix` is the way from the top of the checkout to the scanned folder. */
function* filesBelow(
  scan: Scan,
  root: { readonly path: string; readonly prefix: string },
  folder: Entry,
): Generator<Entry> {
  const listed = readdirSync(folder.bytes, { withFileTypes: true, encoding: "buffer" });
  const isBare = ["HEAD", "objects", "refs"].every((name) => listed.some((each) => each.name.toString() === name));
  if (isBare) {
    const reason = "it is a bare git repository, whose commits only -history reads";
    scan.omit(join(root.path, folder.name), reason, folder.name === "");
  }
  for (const each of listed.sort((a, b) => a.name.compare(b.name))) {
    const entry = child(folder, each.name);
    const path = join(root.path, entry.name);
    if (scan.excludes(portablePath(join(root.prefix, entry.name)))) continue;
    try {
      const target = each.isSymbolicLink() ? statSync(entry.bytes, { throwIfNoEntry: false }) : each;
      if (target === undefined) scan.omit(path, "the link leads nowhere", false);
      else if (target.isFile()) yield entry;
      else if (!target.isDirectory()) scan.omit(path, "it is a pipe, a socket or a device", false);
      else if (each.isSymbolicLink()) scan.omit(path, "links to folders are not followed", false);
      else if (basename(path) !== ".git") yield* filesBelow(scan, root, entry);
      else {
        // The URL of a remote may have a password. Everything else is history.
        const config = child(entry, Buffer.from("config"));
        if (existsSync(config.bytes)) yield config;
      }
    } catch (error) {
      scan.omit(path, reasonOf(error), true);
    }
  }
}

/** Reads synchronously, which for many small files is several times faster than a stream. */
function* chunksOf(file: Buffer): Generator<Uint8Array> {
  const descriptor = openSync(file, "r");
  try {
    for (let size = READ_BYTES / 16; ; ) {
      const chunk = Buffer.allocUnsafe(size);
      const length = readSync(descriptor, chunk);
      if (length === 0) return;
      yield chunk.subarray(0, length);
      if (length === size) size = READ_BYTES;
    }
  } finally {
    closeSync(descriptor);
  }
}
