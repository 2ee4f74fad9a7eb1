/**
 * Keeps this member's folder of one schedule whole. It copies each file that another member announces. It also compares the
 * folder with those of the others: when the members change, when it has missed a call, and once an hour. It never replaces
 * a file, and removes none by itself.
 */
import { asError, type Clock } from "@strongroom/runtime";
import { parseBackupName } from "../store/backup-name.ts";
import { below, type FolderCall, type FolderPlace, isSharedFile, isSharedPath } from "./folder-calls.ts";
import { type FolderPeers, MemberAwayError } from "./folder-peers.ts";
import { alignNames } from "./merge-names.ts";
import type { OwnFolder } from "./own-folder.ts";

export interface FolderCopierParts {
  readonly own: OwnFolder;
  readonly peers: FolderPeers;
  readonly clock: Clock;
}

const COMPARE_EVERY_MS = 3_600_000;
const RETRY = { firstMs: 2_000, longestMs: 300_000 } as const;
/** A larger file waits for a comparison, which copies one file at a time. */
const SMALL_BYTES = 8 * 1024 * 1024;
/** No backup is written for so long. */
const ABANDONED_MS = 86_400_000;

/** The next comparison with one member. */
interface Comparison {
  dueMs: number;
  /** The number of comparisons that have failed in a row. */
  failures: number;
  /** The reason why this member's own folder has failed the last one. */
  fault?: string | undefined;
}

export class FolderCopier {
  readonly #top: FolderPlace;
  readonly #parts: FolderCopierParts;
  readonly #stopped = new AbortController();
  #comparisons = new Map<number, Comparison>();
  /** The copies that are under way, by their paths. */
  readonly #copies = new Map<string, Promise<void>>();
  #isComparing = false;

  constructor(root: string, parts: FolderCopierParts) {
    this.#top = { root, path: [] };
    this.#parts = parts;
  }

  /** The reason why this member cannot store its copies, if it cannot. */
  get fault(): string | undefined {
    return this.#comparisons.values().find(({ fault }) => fault !== undefined)?.fault;
  }

  /** Runs the comparisons that are due, unless some are running. Never rejects. */
  async tick(others: readonly number[]): Promise<void> {
    const known = this.#comparisons;
    if (others.length !== known.size || others.some((nodeId) => !known.has(nodeId))) {
      // A member that has gone may have told only some of the others of its last files.
      const due = { dueMs: Number.NEGATIVE_INFINITY, failures: 0 };
      this.#comparisons = new Map(others.map((nodeId) => [nodeId, { ...known.get(nodeId), ...due }]));
    }
    if (this.#isComparing) return;
    this.#isComparing = true;
    for (const [nodeId, comparison] of this.#comparisons) {
      if (comparison.dueMs <= this.#parts.clock.monotonicMs()) await this.#compareWith(nodeId, comparison);
    }
    this.#isComparing = false;
  }

  /** Makes a comparison with a member due, unless one has just failed. */
  catchUpWith(nodeId: number): void {
    const comparison = this.#comparisons.get(nodeId);
    if (comparison?.failures === 0) comparison.dueMs = Number.NEGATIVE_INFINITY;
  }

  /** Copies the new file of a member, or leaves it to a comparison. Never rejects. */
  async follow(nodeId: number, { place, name, bytes }: FolderCall<"copy">): Promise<void> {
    if (bytes > SMALL_BYTES) this.catchUpWith(nodeId);
    else await this.#copy(nodeId, place, name).catch(() => this.catchUpWith(nodeId));
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #compareWith(nodeId: number, comparison: Comparison): Promise<void> {
    const { own, clock } = this.#parts;
    // Set before the work, so that a file that is announced meanwhile causes another comparison.
    comparison.dueMs = clock.monotonicMs() + COMPARE_EVERY_MS;
    const { failures } = comparison;
    comparison.failures = 0;
    try {
      const oldMs = clock.wallMs() - ABANDONED_MS;
      await own.removeUnfinished(this.#top, (name) => (parseBackupName(name)?.timeMs ?? oldMs) < oldMs);
      const errors: Error[] = [];
      await this.#compare(nodeId, this.#top, errors);
      if (errors[0] !== undefined) throw errors[0];
      comparison.fault = undefined;
    } catch (error) {
      // The first failure may be due to the remains of an interrupted copy, which are gone by now.
      if (failures > 0 && !(error instanceof MemberAwayError)) comparison.fault = asError(error).message;
      comparison.dueMs = clock.monotonicMs() + Math.min(RETRY.longestMs, RETRY.firstMs * 2 ** failures);
      comparison.failures = failures + 1;
    }
  }

  /** A file that the member cannot read must not keep the later ones from being copied, so its error goes to `errors`. */
  async #compare(nodeId: number, place: FolderPlace, errors: Error[]): Promise<void> {
    const { own, peers } = this.#parts;
    const { signal } = this.#stopped;
    const { names: folders } = await peers.ask(nodeId, { type: "folders", place }, signal);
    for await (const { name, isIn } of alignNames([own.names(place), peers.names(nodeId, place, "", signal)])) {
      if (isIn[0] || !isSharedFile(place, name)) continue;
      await this.#copy(nodeId, place, name).catch((error: unknown) => {
        if (!(error instanceof MemberAwayError)) throw error;
        errors[0] ??= error;
      });
    }
    for (const folder of folders.toSorted().map((name) => below(place, name))) {
      if (isSharedPath(folder.path)) await this.#compare(nodeId, folder, errors);
    }
  }

  #copy(nodeId: number, place: FolderPlace, name: string): Promise<void> {
    return this.#copies.getOrInsertComputed([...place.path, name].join("/"), (key) =>
      this.#fetch(nodeId, place, name).finally(() => this.#copies.delete(key)),
    );
  }

  async #fetch(nodeId: number, place: FolderPlace, name: string): Promise<void> {
    const { own, peers } = this.#parts;
    const { signal } = this.#stopped;
    if (await own.has(place, name)) return;
    const file = await peers.open(nodeId, { place, name }, signal);
    if (file === undefined) return;
    try {
      await own.storeAt(place).write(name, file, signal);
    } catch (error) {
      if (error instanceof MemberAwayError) throw error;
      // Another writer was faster, or the remains of an interrupted copy are in the way of the next one.
      if (await own.has(place, name)) return;
      await own.removeUnfinished(place, (each) => each === name);
      throw error;
    }
  }
}
