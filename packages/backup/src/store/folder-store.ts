/** Backups in a folder of this machine. Files are private to the server's user, and links are never followed. */
import { constants, type Dirent } from "node:fs";
import { lstat, mkdir, open, opendir, realpath, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { asError } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError, type StoredFile } from "./backup-store.ts";

/** A file is hidden, and has this ending, until it is complete. */
const UNFINISHED = ".part";
const ROOM_CHECK_BYTES = 4 * 1024 * 1024;
const READ_BYTES = 256 * 1024;
/** A folder has no order, so a sorted listing reads it once for this many names. */
const SORTED_NAMES = 20_000;

/** The rules of the node that writes to a folder. */
export interface FolderGuard {
  /** Throws a `StrongroomError` for a file that the node must not write or remove. The path has its links resolved. */
  checkPath(path: string): void;
  /** Returns the bytes that the node can spare in an existing folder; infinite on a file system that it does not need. */
  roomIn(folder: string): Promise<number>;
}

export class FolderStore implements BackupStore {
  readonly #folder: string;
  readonly #guard: FolderGuard | undefined;

  constructor(folder: string, guard?: FolderGuard) {
    this.#folder = folder;
    this.#guard = guard;
  }

  url(name: string): string {
    return pathToFileURL(join(this.#folder, name)).href;
  }

  folder(name: string): FolderStore {
    return new FolderStore(join(this.#folder, name), this.#guard);
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const disk = <T>(work: Promise<T>): Promise<T> => this.#explained(`write ${name}`, work);
    const path = await this.#allowed(name);
    const folder = dirname(path);
    await disk(mkdir(folder, { recursive: true, mode: 0o700 }));
    const part = join(folder, `.${name}${UNFINISHED}`);
    const file = await disk(open(part, "wx", 0o600));
    let [bytes, allowedBytes] = [0, 0];
    try {
      for await (const chunk of chunks) {
        signal.throwIfAborted();
        if (bytes + chunk.length > allowedBytes) allowedBytes = bytes + (await this.#room(chunk.length));
        await disk(file.writeFile(chunk));
        bytes += chunk.length;
      }
      await disk(file.sync());
      if (await lstat(path).catch(() => undefined)) throw new BackupStoreError(`${path} exists already`);
      await disk(rename(part, path));
    } catch (error) {
      await rm(part, { force: true }).catch(() => {});
      throw error;
    } finally {
      await file.close();
    }
    await using directory = await disk(open(folder, "r"));
    await disk(directory.sync());
    return bytes;
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const disk = <T>(work: Promise<T>): Promise<T> => this.#explained(`read ${name}`, work);
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    await using file = await disk(open(join(this.#folder, name), flags));
    for (;;) {
      signal.throwIfAborted();
      const { buffer, bytesRead } = await disk(file.read(Buffer.allocUnsafe(READ_BYTES), 0, READ_BYTES));
      if (bytesRead === 0) return;
      yield buffer.subarray(0, bytesRead);
    }
  }

  async list(prefix: string): Promise<StoredFile[]> {
    const files: StoredFile[] = [];
    for await (const { name } of this.#entries()) {
      if (!name.startsWith(prefix) || unfinishedName(name) !== undefined) continue;
      const found = await lstat(join(this.#folder, name)).catch(() => undefined);
      if (found?.isFile()) files.push({ name, bytes: found.size });
    }
    return files;
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    for (let last: string | undefined = after; last !== undefined; ) {
      signal.throwIfAborted();
      const names = await this.#firstNames(last);
      yield* names;
      last = names[SORTED_NAMES - 1];
    }
  }

  async remove(name: string): Promise<void> {
    await this.#explained(`remove ${name}`, rm(await this.#allowed(name), { force: true }));
  }

  async removeUnfinished(isOurs: (name: string) => boolean): Promise<void> {
    for await (const { name } of this.#entries()) {
      const intended = unfinishedName(name);
      if (intended !== undefined && isOurs(intended)) await this.remove(name);
    }
  }

  /** Returns the bytes that may be written before the next look at the disk, at least `needed`. */
  async #room(needed: number): Promise<number> {
    const room = (await this.#guard?.roomIn(this.#folder)) ?? Number.POSITIVE_INFINITY;
    if (room >= needed) return Math.min(room, ROOM_CHECK_BYTES);
    throw new BackupStoreError(
      `a backup in ${this.#folder} would take the space that the node keeps free (min_free_bytes): lower retain, or use another file system`,
    );
  }

  async #firstNames(after: string): Promise<string[]> {
    let names: string[] = [];
    let limit: string | undefined;
    for await (const entry of this.#entries()) {
      const { name } = entry;
      if (name <= after || (limit !== undefined && name > limit)) continue;
      if (entry.isFile() && unfinishedName(name) === undefined) names.push(name);
      if (names.length < 2 * SORTED_NAMES) continue;
      names = names.sort().slice(0, SORTED_NAMES);
      limit = names.at(-1);
    }
    return names.sort().slice(0, SORTED_NAMES);
  }

  async *#entries(): AsyncGenerator<Dirent> {
    try {
      yield* await opendir(this.#folder, { bufferSize: 1024 });
    } catch (error) {
      if (!isMissing(error)) await this.#explained("list the files", Promise.reject(error));
    }
  }

  async #allowed(name: string): Promise<string> {
    const path = join(await this.#explained("resolve the path", resolved(this.#folder)), name);
    this.#guard?.checkPath(path);
    return path;
  }

  #explained<T>(action: string, work: Promise<T>): Promise<T> {
    return work.catch((cause: unknown) => {
      const [reason] = asError(cause).message.split(",");
      throw new BackupStoreError(`cannot ${action} in ${this.#folder}: ${reason}`, { cause });
    });
  }
}

/** The name that an unfinished file was going to have. */
function unfinishedName(name: string): string | undefined {
  return name.startsWith(".") && name.endsWith(UNFINISHED) ? name.slice(1, -UNFINISHED.length) : undefined;
}

/** Resolves the links in the part of a path that exists. */
async function resolved(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
    return join(await resolved(dirname(path)), basename(path));
  }
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ENOENT";
}
