/**
 * This member's side of a schedule's folder, as the other members and the copier use it. Each call to a disk that hangs takes
 * a thread that the node's own data needs too. So calls run one at a time, and are refused once one is stuck.
 */
import { constants } from "node:fs";
import { lstat, open, readdir, realpath } from "node:fs/promises";
import { join } from "node:path";
import { asError, type Clock, NO_BYTES } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError, type StoredFile } from "../store/backup-store.ts";
import { type FolderGuard, FolderStore } from "../store/folder-store.ts";
import { type FolderPlace, isSharedFile, isSharedPath, type Replies, type Reply } from "./folder-calls.ts";

const STUCK_MS = 10_000;
/** A folder is read once for each page, which has the segments of a busy day. */
const PAGE_NAMES = 50_000;
/** The thread that serves requests signs a part in one piece. */
const PART_BYTES = 1024 * 1024;
/** A call keeps its turn until the disk has answered. */
const NEVER: AbortSignal = new AbortController().signal;

export interface OwnFolderParts {
  readonly guard: FolderGuard;
  readonly clock: Pick<Clock, "monotonicMs">;
}

export class OwnFolder {
  readonly #parts: OwnFolderParts;
  #last: Promise<unknown> = Promise.resolve();
  /** The start of the running call. Infinite if there is none. */
  #busySinceMs = Number.POSITIVE_INFINITY;

  constructor(parts: OwnFolderParts) {
    this.#parts = parts;
  }

  /** For writes, which take no turn because they last as long as their source. */
  storeAt(place: FolderPlace): BackupStore {
    return folderStoreAt(place, this.#parts.guard);
  }

  list(place: FolderPlace, prefix: string): Promise<StoredFile[]> {
    return this.#inTurn(place, async () => {
      const files = await this.storeAt(place).list(prefix, NEVER);
      return files.filter(({ name }) => isSharedFile(place, name));
    });
  }

  page(place: FolderPlace, after: string): Promise<Replies["names"]> {
    return this.#inTurn(place, async () => {
      const names: string[] = [];
      for await (const name of this.storeAt(place).namesAfter(after, NEVER)) {
        if (isSharedFile(place, name) && names.push(name) === PAGE_NAMES) return { names, isLast: false };
      }
      return { names, isLast: true };
    });
  }

  async *names(place: FolderPlace): AsyncGenerator<string> {
    for (let last: string | undefined = ""; last !== undefined; ) {
      const page: Replies["names"] = await this.page(place, last);
      yield* page.names;
      last = page.isLast ? undefined : page.names.at(-1);
    }
  }

  folders(place: FolderPlace): Promise<string[]> {
    return this.#inTurn(place, async () => {
      const entries = (await readdir(pathOf(place), { withFileTypes: true }).catch(unlessMissing)) ?? [];
      return entries
        .filter((entry) => entry.isDirectory() && isSharedPath([...place.path, entry.name]))
        .map(({ name }) => name);
    });
  }

  has(place: FolderPlace, name: string): Promise<boolean> {
    const path = join(pathOf(place), name);
    return this.#inTurn(place, async () => (await lstat(path).catch(unlessMissing)) !== undefined);
  }

  read(place: FolderPlace, name: string, offset: number): Promise<Reply<"read">> {
    return this.#inTurn(place, async () => {
      const folder = await realpath(pathOf(place)).catch(unlessMissing);
      if (folder === undefined) return { bytes: null, content: NO_BYTES };
      this.#parts.guard.checkPath(join(folder, name));
      const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
      await using file = await open(join(folder, name), flags).catch(unlessMissing);
      if (file === undefined) return { bytes: null, content: NO_BYTES };
      const { size } = await file.stat();
      const part = Buffer.allocUnsafe(Math.max(0, Math.min(PART_BYTES, size - offset)));
      const { bytesRead } = await file.read(part, 0, part.length, offset);
      return { bytes: size, content: part.subarray(0, bytesRead) };
    });
  }

  remove(place: FolderPlace, name: string): Promise<void> {
    return this.#inTurn(place, () => this.storeAt(place).remove(name, NEVER));
  }

  removeUnfinished(place: FolderPlace, isAbandoned: (name: string) => boolean): Promise<void> {
    return this.#inTurn(place, () => this.storeAt(place).removeUnfinished(isAbandoned, NEVER));
  }

  /** Throws `BackupStoreError`. */
  async #inTurn<T>(place: FolderPlace, work: () => Promise<T>): Promise<T> {
    const { clock } = this.#parts;
    if (clock.monotonicMs() - this.#busySinceMs > STUCK_MS) throw new BackupStoreError(`${place.root} does not answer`);
    const result = this.#last.then(async () => {
      this.#busySinceMs = clock.monotonicMs();
      try {
        return await work();
      } catch (cause) {
        throw cause instanceof BackupStoreError ? cause : new BackupStoreError(asError(cause).message, { cause });
      } finally {
        this.#busySinceMs = Number.POSITIVE_INFINITY;
      }
    });
    this.#last = result.catch(() => {});
    return result;
  }
}

export function folderStoreAt({ root, path }: FolderPlace, guard: FolderGuard): FolderStore {
  return path.reduce((store, name) => store.folder(name), new FolderStore(root, guard));
}

function pathOf({ root, path }: FolderPlace): string {
  return join(root, ...path);
}

function unlessMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
  throw error;
}
