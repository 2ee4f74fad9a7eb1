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
import { reasonOf, type Scan } from "./scan.ts";

const READ_BYTES = 1024 * 1024;

/** Whatever cannot be read becomes an omission. */
export async function scanPath(scan: Scan, path: string): Promise<void> {
  try {
    const stats = statSync(path);
    // A pipe that the user names is read, such as that of a process substitution.
    if (!stats.isFile() && !stats.isDirectory())
      return await scan.add({ file: path, portable: path }, createReadStream(path));
    const folder = realpathSync(stats.isFile() ? dirname(path) : path);
    const checkout = checkoutOf(folder);
    const prefix = checkout === undefined ? "" : relative(checkout, folder);
    const names = stats.isFile() ? [basename(path)] : [...filesBelow(scan, path, "")];
    for (const name of names) {
      const file = stats.isFile() ? path : join(path, name);
      await scan.add({ file, portable: join(prefix, name), checkout }, chunksOf(file));
      scan.onProgress(names.length);
    }
  } catch (error) {
    scan.omit(path, reasonOf(error), true);
  }
}

function checkoutOf(folder: string): string | undefined {
  if (existsSync(join(folder, ".git"))) return folder;
  return dirname(folder) === folder ? undefined : checkoutOf(dirname(folder));
}

function* filesBelow(scan: Scan, root: string, folder: string): Generator<string> {
  const entries = readdirSync(join(root, folder), { withFileTypes: true });
  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const name = join(folder, entry.name);
    const path = join(root, name);
    try {
      const target = entry.isSymbolicLink() ? statSync(path, { throwIfNoEntry: false }) : entry;
      if (target === undefined) scan.omit(path, "the link leads nowhere", false);
      else if (target.isFile()) yield name;
      else if (!target.isDirectory()) scan.omit(path, "it is a pipe, a socket or a device", false);
      else if (entry.isSymbolicLink()) scan.omit(path, "links to folders are not followed", false);
      else if (entry.name !== ".git") yield* filesBelow(scan, root, name);
      // The URL of a remote may have a password. Everything else is history.
      else if (existsSync(join(path, "config"))) yield join(name, "config");
    } catch (error) {
      scan.omit(path, reasonOf(error), true);
    }
  }
}

/** Reads synchronously, which for many small files is several times faster than a stream. */
function* chunksOf(file: string): Generator<Uint8Array> {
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
