/**
 * A folder of backups that each member may have on a disk of its own, as one store. It has the files of this member and of
 * all others that answer. The others copy each file that is written here (`folder-copier.ts`), so one that is away takes
 * nothing with it. A folder that the members share works the same way, and nothing is copied.
 */
import { untilAborted } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError, type StoredFile } from "../store/backup-store.ts";
import type { FolderGuard, FolderStore } from "../store/folder-store.ts";
import { below, type FolderPlace, isSharedFile } from "./folder-calls.ts";
import { type FolderPeers, unlessAway } from "./folder-peers.ts";
import { mergeNames } from "./merge-names.ts";
import { folderStoreAt } from "./own-folder.ts";

export interface MemberFolderParts {
  readonly guard: FolderGuard;
  readonly peers: FolderPeers;
}

export class MemberFolder implements BackupStore {
  readonly #place: FolderPlace;
  readonly #parts: MemberFolderParts;
  readonly #own: FolderStore;

  constructor(place: FolderPlace, parts: MemberFolderParts) {
    this.#place = place;
    this.#parts = parts;
    this.#own = folderStoreAt(place, parts.guard);
  }

  url(name: string): string {
    return this.#own.url(name);
  }

  folder(name: string): MemberFolder {
    return new MemberFolder(below(this.#place, name), this.#parts);
  }

  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    return untilAborted(this.#writeAndTell(name, chunks, signal), signal);
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let hasBegun = false;
    try {
      for await (const chunk of this.#own.read(name, signal)) {
        hasBegun = true;
        yield chunk;
      }
    } catch (error) {
      const copy = error instanceof BackupStoreError && !hasBegun ? await this.#openCopy(name, signal) : undefined;
      if (copy === undefined) throw error;
      yield* copy;
    }
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    const { peers } = this.#parts;
    const call = { type: "list", place: this.#place, prefix } as const;
    const own = await this.#own.list(prefix, signal);
    const replies = await Promise.all(
      (await peers.others()).map((nodeId) => peers.ask(nodeId, call, signal).catch(unlessAway)),
    );
    // The size is that of the copy which `read` returns.
    const files = new Map<string, StoredFile>();
    for (const file of [own, ...replies.map((reply) => reply?.files ?? [])].flat()) files.getOrInsert(file.name, file);
    return [...files.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    const theirs = (await this.#parts.peers.others()).map((nodeId) => this.#namesAt(nodeId, after, signal));
    yield* mergeNames([this.#own.namesAfter(after, signal), ...theirs]);
  }

  /** A member that misses the removal keeps its copy. Later listings have the file again, so retention repeats the removal. */
  async remove(name: string, signal: AbortSignal): Promise<void> {
    const place = this.#place;
    await this.#own.remove(name, signal);
    if (isSharedFile(place, name)) await this.#parts.peers.tell({ type: "remove", place, name });
  }

  removeUnfinished(isOurs: (name: string) => boolean, signal: AbortSignal): Promise<void> {
    return this.#own.removeUnfinished(isOurs, signal);
  }

  /** A leader that steps down aborts its write. If the file gets its name nevertheless, the next leader builds on it. */
  async #writeAndTell(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const place = this.#place;
    const bytes = await this.#own.writeAndWait(name, chunks, signal);
    if (isSharedFile(place, name)) await this.#parts.peers.tell({ type: "copy", place, name, bytes });
    return bytes;
  }

  async #openCopy(name: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | undefined> {
    const { peers } = this.#parts;
    for (const nodeId of await peers.others()) {
      const copy = await peers.open(nodeId, { place: this.#place, name }, signal).catch(unlessAway);
      if (copy !== undefined) return copy;
    }
    return undefined;
  }

  async *#namesAt(nodeId: number, after: string, signal: AbortSignal): AsyncGenerator<string> {
    try {
      yield* this.#parts.peers.names(nodeId, this.#place, after, signal);
    } catch (error) {
      unlessAway(error);
    }
  }
}
