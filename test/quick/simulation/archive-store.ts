/** The store that all clusters of a scene share. It fails during their calls, and notes who has written each file. */
import { BackupStoreError, type TimelineRecord } from "@strongroom/backup";
import { MemoryStore, type StoreCall } from "@strongroom/backup/testing";
import { sleep } from "@strongroom/runtime";
import type { SeededRandom } from "@strongroom/runtime/testing";
import type { SceneClock } from "./archive-clock.ts";
import type { History } from "./archive-history.ts";

export type Files = Map<string, Uint8Array>;
export type StoreFault = "none" | "hangs" | "full" | "kills before the write" | "kills after the write";

export interface Author {
  readonly history: History;
  readonly record: TimelineRecord;
}

export class SceneStore {
  readonly files: Files = new Map();
  /** By path, in the order of the writes. Also of files that are gone. */
  readonly authors: Map<string, Author> = new Map();
  fault: StoreFault = "none";
  /** Called when the upload of a segment meets a fault that kills. */
  onUpload: (() => void) | undefined;
  readonly #clock: SceneClock;
  readonly #random: SeededRandom;

  constructor(clock: SceneClock, random: SeededRandom) {
    this.#clock = clock;
    this.#random = random;
  }

  /** The store as one cluster uses it for one timeline. */
  of(author: Author): MemoryStore {
    const onCall = (call: StoreCall, path: string, signal: AbortSignal): Promise<void> => {
      if (call === "written") this.authors.set(path, author);
      return this.#disturb(call, path, signal);
    };
    return new MemoryStore({ files: this.files, onCall });
  }

  /** A dead leader's upload that hangs before the write still arrives, after its successor has begun. */
  async #disturb(call: StoreCall, path: string, signal: AbortSignal): Promise<void> {
    const { fault } = this;
    const { time } = this.#clock;
    if (fault === "full" && call === "write") throw new BackupStoreError("no space left");
    const killing = call === "write" ? "kills before the write" : call === "written" && "kills after the write";
    const kills = fault === killing && path.startsWith("log-");
    if (kills) this.onUpload?.();
    while ((kills || fault === "hangs") && this.fault === fault) await sleep(time, 50);
    if (kills) await sleep(time, this.#random.below(3_000));
    else if (call !== "written") signal.throwIfAborted();
  }
}
