/**
 * Notices damage that a compaction has consumed. LevelDB copies a damaged block into a new file with valid checksums,
 * or drops it, and then deletes the old file. This class keeps each table file open, and compares its sum at that
 * moment with the sum that it had when it was new.
 */
import { type FileHandle, open } from "node:fs/promises";
import { crc32 } from "node:zlib";
import { type Cancel, PeriodicDuty, type Timers } from "@strongroom/runtime";
import { LevelManifest } from "./level-manifest.ts";
import { onNextChange } from "./watch-path.ts";

interface Watched {
  readonly path: string;
  readonly file: FileHandle;
  readonly sum: number;
}

/** Catches a change of the manifest that the system has not reported. */
const INTERVAL_MS = 1_000;
/** The interval on a system that reports no changes. */
const POLL_MS = 50;
/** Small enough not to delay the thread's other work. */
const CHUNK_BYTES = 256 * 1024;

export class CompactionWatch extends PeriodicDuty {
  readonly #directory: string;
  readonly #onDamage: (reason: string) => void;
  readonly #watched = new Map<number, Watched>();
  readonly #chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  #manifest: LevelManifest | undefined;
  #stopWaiting: Cancel | undefined;

  constructor(directory: string, onDamage: (reason: string) => void, timers: Timers) {
    super({ intervalMs: INTERVAL_MS, timers });
    this.#directory = directory;
    this.#onDamage = onDamage;
  }

  override start(): void {
    super.start();
    this.lookIn(0);
  }

  override async close(): Promise<void> {
    await super.close();
    this.#stopWaiting?.();
    for (const { file } of this.#watched.values()) await file.close();
    this.#watched.clear();
  }

  protected override async pass(): Promise<void> {
    const isFirst = this.#manifest === undefined;
    this.#manifest ??= new LevelManifest(this.#directory);
    this.#awaitChange(this.#manifest);
    if (!this.#manifest.refresh() && !isFirst) return;
    for (const [number, { path, file, sum }] of this.#watched) {
      if (this.#manifest.has(number)) continue;
      this.#watched.delete(number);
      const now = await this.#sumOf(file).catch(() => undefined);
      await file.close();
      if (now !== sum) this.#onDamage(`a compaction has read ${path}, which had changed since it was written`);
    }
    for (const { number, path } of this.#manifest.files) {
      if (this.signal.aborted) return;
      if (!this.#watched.has(number)) await this.#watch(number, path);
    }
  }

  protected override failed(): void {
    // Reads report a damaged manifest, and the scrub finds what this class misses.
  }

  #awaitChange({ path }: LevelManifest): void {
    this.#stopWaiting ??= onNextChange(path, () => {
      this.#stopWaiting = undefined;
      void this.look();
    });
    if (this.#stopWaiting === undefined) this.lookIn(POLL_MS);
  }

  async #watch(number: number, path: string): Promise<void> {
    let file: FileHandle | undefined;
    try {
      file = await open(path, "r");
      this.#watched.set(number, { path, file, sum: await this.#sumOf(file) });
    } catch {
      // The next compaction has already removed the file, or the process has no descriptor left.
      await file?.close();
    }
  }

  async #sumOf(file: FileHandle): Promise<number> {
    for (let sum = 0, position = 0; ; ) {
      const { bytesRead } = await file.read(this.#chunk, 0, CHUNK_BYTES, position);
      if (bytesRead === 0) return sum;
      sum = crc32(this.#chunk.subarray(0, bytesRead), sum);
      position += bytesRead;
    }
  }
}
