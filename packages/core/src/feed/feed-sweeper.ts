/** Deletes the oldest rows of the change feed, and ends the recordings that no watcher has renewed. */
import type { Barrier } from "@strongroom/barrier";
import { present } from "@strongroom/runtime";
import { type KeyedRow, keyAfter } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import { changesIn, floorOf, raiseFloor } from "./feed-rows.ts";
import { rowsFrom } from "./position.ts";
import { endRecording, hasLapsed, RECORDINGS_RANGE, RETENTION_MS } from "./recordings.ts";

const ROWS_KEPT = 100_000;
const ROWS_PER_COMMAND = 512;

export function feedSweeper(barrier: Barrier, rowsKept: number = ROWS_KEPT): BackgroundTask {
  return {
    name: "change-feed-sweep",
    everyMs: 60_000,
    async run(store) {
      await trim(store, barrier, rowsKept);
      await endLapsedRecordings(store);
    },
  };
}

async function trim(store: LeaderStore, barrier: Barrier, rowsKept: number): Promise<void> {
  const lastChange = (row: KeyedRow) => present(changesIn(barrier, row).at(-1), "a row of the feed has a change");
  let range = rowsFrom(await store.read(floorOf));
  let surplus = (await store.countLocal(range, Number.POSITIVE_INFINITY)) - rowsKept;
  const oldMs = store.nowMs() - RETENTION_MS;
  for (;;) {
    const rows = await store.localRows(range, ROWS_PER_COMMAND);
    const firstKept = rows.findIndex((row, i) => i >= surplus && lastChange(row).timeMs > oldMs);
    const old = firstKept < 0 ? rows : rows.slice(0, firstKept);
    const last = old.at(-1);
    if (last === undefined) return;
    await store.write((tx) => {
      raiseFloor(tx, lastChange(last).position);
      for (const { key } of old) tx.delete(key);
    });
    surplus -= old.length;
    range = { gte: keyAfter(last.key), lt: range.lt };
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
