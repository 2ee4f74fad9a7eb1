/** Lets a node whose threads have stopped on a full disk wait for room. It answers probes meanwhile, and says why it waits. */
import { statfs } from "node:fs/promises";
import { DISK_FULL, NodeDiskSpace } from "@strongroom/cluster/node";
import { asError, type Metrics, type NodeCondition, type RuntimeParts, sleep, type Timers } from "@strongroom/runtime";
import { mebibytes, roomOf, startBytesOf } from "@strongroom/storage";
import { describeDisk, type NodeDirectories } from "../wiring/disk-usage.ts";
import { hasCluster } from "./retry-join.ts";
import { exitOnStopSignals, releaseStopSignals } from "./stop-signals.ts";
import type { WaitingListener } from "./waiting-listener.ts";

interface FullDiskParts extends RuntimeParts {
  readonly metrics: Metrics;
  readonly waiting: Pick<WaitingListener, "open">;
}

/** LevelDB reports the cause only in the text, and an error reaches another thread as text. */
const NO_ROOM = /ENOSPC|EDQUOT|no space left on device|disk quota exceeded/i;
const POLL_MS = 1_000;
/** A start may succeed with room for one more segment of the log. */
const GAIN_BYTES = 16 * 1024 * 1024;
/** A quota or a lack of inodes does not show as a lack of free bytes, so the node then simply tries again. */
const RETRY_POLLS = 5;

export function isNoRoom(thrown: unknown): boolean {
  return NO_ROOM.test(asError(thrown).message);
}

/** Repeats `create` until the disk has room for it. A new node cannot listen before it has written its keys. */
export async function createWithRoom<T>(directories: NodeDirectories, timers: Timers, create: () => T): Promise<T> {
  try {
    for (let attempt = 0; ; attempt++) {
      try {
        return create();
      } catch (error) {
        if (!isNoRoom(error)) throw error;
        if (attempt === 0) {
          exitOnStopSignals();
          const usage = await describeDisk(directories).catch(() => asError(error).message);
          process.stderr.write(`The disk is full: ${usage}. The server starts when there is room.\n`);
        }
        await sleep(timers, POLL_MS);
      }
    }
  } finally {
    releaseStopSignals();
  }
}

export class FullDisk {
  readonly #directories: NodeDirectories;
  readonly #parts: FullDiskParts;
  readonly #condition: NodeCondition;
  readonly #abort = new AbortController();
  #isLogged = false;

  constructor(directories: NodeDirectories, parts: FullDiskParts) {
    this.#directories = directories;
    this.#parts = parts;
    this.#condition = parts.metrics.condition(DISK_FULL, parts.clock);
    this.#condition.clear();
  }

  /** Resolves when another start is worth trying, or after `close`. Rejects if the node cannot listen. */
  async waitForRoom({ sealed }: { readonly sealed: boolean }): Promise<void> {
    const { timers, logger, waiting } = this.#parts;
    const { dataDirectory } = this.#directories;
    const { signal } = this.#abort;
    const first = await this.#fullest();
    if (first.missingBytes > 0) await new NodeDiskSpace(dataDirectory).release();
    const health = { initialized: hasCluster(dataDirectory), sealed, disk_low: true } as const;
    for (let polls = 0; !signal.aborted; polls++) {
      const { directory, missingBytes } = await this.#fullest();
      if (first.missingBytes > 0 && missingBytes <= Math.max(0, first.missingBytes - GAIN_BYTES)) return;
      if (missingBytes <= 0 && polls >= RETRY_POLLS) return;
      const advice = missingBytes > 0 ? `free another ${mebibytes(missingBytes)}` : "check its quota and its inodes";
      const detail = `${await describeDisk(this.#directories, directory)}; ${advice}`;
      if (signal.aborted) return;
      this.#condition.raise({ name: "", detail });
      if (!this.#isLogged)
        logger.error("the disk is full; this node continues by itself when there is room", { disk: detail });
      this.#isLogged = true;
      await waiting.open({ reason: `unavailable: the disk of this node is full: ${detail}`, health });
      await sleep(timers, POLL_MS, signal);
    }
  }

  /** Records that the node's threads run again. */
  recovered(): void {
    if (this.#isLogged) this.#parts.logger.info("the disk has room, and this node runs again");
    this.#isLogged = false;
    this.#condition.clear();
  }

  close(): void {
    this.#abort.abort();
  }

  /** The audit directory may be on another disk, and may not exist yet. */
  async #fullest(): Promise<{ readonly directory: string; readonly missingBytes: number }> {
    const measure = async (directory: string) => {
      const { freeBytes, totalBytes } = roomOf(await statfs(directory));
      return { directory, missingBytes: startBytesOf(totalBytes) - freeBytes };
    };
    const data = await measure(this.#directories.dataDirectory);
    const audit = await measure(this.#directories.audit.directory).catch(() => data);
    return audit.missingBytes > data.missingBytes ? audit : data;
  }
}
