/**
 * Backups in a folder of this machine. Files are private to the server's user, and links are never followed. A call ends with
 * its signal, also if the file system hangs.
 */
import { constants, type Dirent } from "node:fs";
import { lstat, mkdir, open, opendir, realpath, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { asError, Slots, untilAborted } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError, type StoredFile } from "./backup-store.ts";

/** A file is hidden, and has this ending, until it is complete. */
const UNFINISHED = ".part";
const ROOM_CHECK_BYTES = 4 * 1024 * 1024;
const READ_BYTES = 256 * 1024;
/** A folder has no order, so a sorted listing holds up to twice this many names: more than a busy week has segments. */
const SORTED_NAMES = 200_000;
const LISTING_ATTEMPTS = 5;
const NEVER: AbortSignal = new AbortController().signal;

/** A call that hangs keeps one of the four threads that the node's own storage needs too. So a store gets two at most. */
const threads = new Slots(2);

/** The rules of the node that writes to a folder. */
export interface FolderGuard {
  /** Throws a `StrongroomError` for a file that the node must not write or remove. The path has its links resolved. */
  checkPath(path: string): void;
  /** Returns the bytes that the node can spare in an existing folder; infinite on a file system that it does not need. */
  roomIn(folder: string): Promise<number>;
}

/** Makes a call to the file system when a thread is free for it. */
type Disk = <T>(call: () => Promise<T>) => Promise<T>;

export class FolderStore implements BackupStore {
  readonly #folder: string;
  readonly #guard: FolderGuard | undefined;
  /** The store's top folder. The folders below it share its threads. */
  #top: string;

  constructor(folder: string, guard?: FolderGuard) {
    this.#folder = folder;
    this.#guard = guard;
    this.#top = folder;
  }

  url(name: string): string {
    return pathToFileURL(join(this.#folder, name)).href;
  }

  folder(name: string): FolderStore {
    const store = new FolderStore(join(this.#folder, name), this.#guard);
    store.#top = this.#top;
    return store;
  }

  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    return untilAborted(this.writeAndWait(name, chunks, signal), signal);
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const chunks = this.#read(name, signal);
    try {
      for (;;) {
        const next = await untilAborted(chunks.next(), signal);
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      await untilAborted(chunks.return(undefined), signal).catch(() => {});
    }
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    const disk = this.#disk("list the files", signal);
    const files: StoredFile[] = [];
    for (const name of (await this.#namesWhere((name) => name.startsWith(prefix), signal)).sort()) {
      if (unfinishedName(name) !== undefined) continue;
      const size = disk(() => lstat(join(this.#folder, name)).catch(ignoreMissing));
      const found = await untilAborted(size, signal);
      if (found?.isFile()) files.push({ name, bytes: found.size });
    }
    return files;
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    for (let last: string | undefined = after; last !== undefined; ) {
      const start: string = last;
      const { names, limit } = await this.#scan(() => new FirstNames(start), signal);
      yield* names.sort();
      last = limit;
    }
  }

  remove(name: string, signal: AbortSignal): Promise<void> {
    const disk = this.#disk(`remove ${name}`, signal);
    const removed = this.#allowed(name, signal).then((path) => disk(() => rm(path, { force: true })));
    return untilAborted(removed, signal);
  }

  async removeUnfinished(isOurs: (name: string) => boolean, signal: AbortSignal): Promise<void> {
    const isRemoved = (name: string): boolean => {
      const intended = unfinishedName(name);
      return intended !== undefined && isOurs(intended);
    };
    for (const name of await this.#namesWhere(isRemoved, signal)) await this.remove(name, signal);
  }

  /** Like `write`, but waits for the disk also after the signal. A file that has got its name then counts as written. */
  async writeAndWait(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const [disk, tidy] = [this.#disk(`write ${name}`, signal), this.#disk(`write ${name}`, NEVER)];
    const path = await this.#allowed(name, signal);
    const folder = dirname(path);
    await disk(() => mkdir(folder, { recursive: true, mode: 0o700 }));
    const part = join(folder, `.${name}${UNFINISHED}`);
    const file = await disk(() => open(part, "wx", 0o600));
    let [bytes, allowedBytes] = [0, 0];
    try {
      for await (const chunk of chunks) {
        if (bytes + chunk.length > allowedBytes) allowedBytes = bytes + (await this.#room(chunk.length, signal));
        await disk(() => file.writeFile(chunk));
        bytes += chunk.length;
      }
      await disk(() => file.sync());
      if (await disk(() => lstat(path).catch(ignoreMissing))) throw new BackupStoreError(`${path} exists already`);
      await disk(() => rename(part, path));
    } catch (error) {
      await tidy(() => rm(part, { force: true })).catch(() => {});
      throw error;
    } finally {
      await tidy(() => file.close());
    }
    await tidy(async () => {
      await using directory = await open(folder, "r");
      await directory.sync();
    });
    return bytes;
  }

  async *#read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array, undefined> {
    const disk = this.#disk(`read ${name}`, signal);
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    const file = await disk(() => open(join(this.#folder, name), flags));
    try {
      for (;;) {
        const { buffer, bytesRead } = await disk(() => file.read(Buffer.allocUnsafe(READ_BYTES), 0, READ_BYTES));
        if (bytesRead === 0) return;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await this.#disk(`read ${name}`, NEVER)(() => file.close());
    }
  }

  /** Returns the bytes that may be written before the next look at the disk, at least `needed`. */
  async #room(needed: number, signal: AbortSignal): Promise<number> {
    const measure = async () => (await this.#guard?.roomIn(this.#folder)) ?? Number.POSITIVE_INFINITY;
    const room = await threads.use(signal, measure, this.#top);
    if (room >= needed) return Math.min(room, ROOM_CHECK_BYTES);
    throw new BackupStoreError(
      `a backup in ${this.#folder} would take the space that the node keeps free (min_free_bytes): lower retain, or use another file system`,
    );
  }

  async #namesWhere(isWanted: (name: string) => boolean, signal: AbortSignal): Promise<string[]> {
    const begin = () => {
      const names: string[] = [];
      return { names, add: ({ name }: Dirent) => void (isWanted(name) && names.push(name)) };
    };
    return (await this.#scan(begin, signal)).names;
  }

  /** Adds every entry to a new collector. Only a folder that cannot be opened because it is missing counts as empty. */
  #scan<Collector extends { add(entry: Dirent): void }>(
    begin: () => Collector,
    signal: AbortSignal,
  ): Promise<Collector> {
    const scan = async (): Promise<Collector> => {
      for (let attempt = 1; ; attempt++) {
        const collector = begin();
        const entries = await opendir(this.#folder, { bufferSize: 1024 }).catch(ignoreMissing);
        try {
          for await (const entry of entries ?? []) collector.add(entry);
          return collector;
        } catch (error) {
          // Node asks for the type of an entry that has none, as on NFS. If that file is gone, it drops the entries after it.
          if (!isMissing(error) || attempt === LISTING_ATTEMPTS) throw error;
        }
      }
    };
    return untilAborted(this.#disk("list the files", signal)(scan), signal);
  }

  async #allowed(name: string, signal: AbortSignal): Promise<string> {
    const path = join(await this.#disk("resolve the path", signal)(() => resolved(this.#folder)), name);
    this.#guard?.checkPath(path);
    return path;
  }

  #disk(action: string, signal: AbortSignal): Disk {
    const explain = (cause: unknown): never => {
      const [reason] = asError(cause).message.split(",");
      throw new BackupStoreError(`cannot ${action} in ${this.#folder}: ${reason}`, { cause });
    };
    return (call) => threads.use(signal, () => call().catch(explain), this.#top);
  }
}

/** Collects the names of the complete files after a name, or the first of them if there are too many. */
class FirstNames {
  names: string[] = [];
  /** Set if names were left out: those after this one. */
  limit: string | undefined;
  readonly #after: string;

  constructor(after: string) {
    this.#after = after;
  }

  add(entry: Dirent): void {
    const { name } = entry;
    if (name <= this.#after || (this.limit !== undefined && name > this.limit)) return;
    if (entry.isFile() && unfinishedName(name) === undefined) this.names.push(name);
    if (this.names.length < 2 * SORTED_NAMES) return;
    this.names = this.names.sort().slice(0, SORTED_NAMES);
    this.limit = this.names.at(-1);
  }
}

/** The name that an unfinished file was going to have. */
function unfinishedName(name: string): string | undefined {
  return name.startsWith(".") && name.endsWith(UNFINISHED) ? name.slice(1, -UNFINISHED.length) : undefined;
}

/** Resolves the links in the part of a path that exists. */
async function resolved(path: string): Promise<string> {
  return (await realpath(path).catch(ignoreMissing)) ?? join(await resolved(dirname(path)), basename(path));
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ENOENT";
}

function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}
