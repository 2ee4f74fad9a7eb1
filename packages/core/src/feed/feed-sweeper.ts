/** Deletes the oldest rows of the change feed, and ends the recordings that no watcher has renewed. */
import type { Barrier } from "@strongroom/barrier";
import { present } from "@strongroom/runtime";
import { type KeyedRow, keyAfter } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import { changesIn, type FeedChange, floorOf, raiseFloor } from "./feed-rows.ts";
import { rowsFrom } from "./position.ts";
import { endRecording, hasLapsed, RECORDINGS_RANGE, RETENTION_MS } from "./recordings.ts";

const ROWS_KEPT = 100_000;
const ROWS_PER_COMMAND = 512;

export class FeedSweeper implements BackgroundTask {
  readonly name = "change-feed-sweep";
  readonly everyMs = 60_000;
  readonly #barrier: Barrier;
  readonly #rowsKept: number;

  constructor(barrier: Barrier, rowsKept: number = ROWS_KEPT) {
    this.#barrier = barrier;
    this.#rowsKept = rowsKept;
  }

  async run(store: LeaderStore): Promise<void> {
    await this.#trim(store);
    await endLapsedRecordings(store);
  }

  async #trim(store: LeaderStore): Promise<void> {
    let range = rowsFrom(await store.read(floorOf));
    let surplus = (await store.countLocal(range, Number.POSITIVE_INFINITY)) - this.#rowsKept;
    const oldMs = store.nowMs() - RETENTION_MS;
    for (;;) {
      const rows = await store.localRows(range, ROWS_PER_COMMAND);
      const firstKept = rows.findIndex((row, i) => i >= surplus && this.#lastChange(row).timeMs > oldMs);
      const old = firstKept < 0 ? rows : rows.slice(0, firstKept);
      const last = old.at(-1);
      if (last === undefined) return;
      await store.write((tx) => {
        raiseFloor(tx, this.#lastChange(last).position);
        for (const { key } of old) tx.delete(key);
      });
      surplus -= old.length;
      range = { gte: keyAfter(last.key), lt: range.lt };
    }
  }

  #lastChange(row: KeyedRow): FeedChange {
    return present(changesIn(this.#barrier, row).at(-1), "a row of the feed has a change");
  }
}

async function endLapsedRecordings(store: LeaderStore): Promise<void> {
  const nowMs = store.nowMs();
  for await (const rows of rangePages(RECORDINGS_RANGE, (rest) => store.localRows(rest, ROWS_PER_COMMAND))) {
    const lapsed = rows.filter(({ row }) => hasLapsed(row, nowMs));
    await store.write((tx) => {
      for (const { key } of lapsed) if (hasLapsed(tx.get(key), nowMs)) endRecording(tx, key);
    });
  }
}
