import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { listRuns } from "../log/restore-window.ts";
import { MemoryStore } from "../testing/memory-store.ts";
import { ModelLog } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { backupFileName, listBackups, parseBackupName } from "./backup-name.ts";
import type { BackupStore } from "./backup-store.ts";
import { removeOldBackups, removeOldLog } from "./retention.ts";

const [OURS, THEIRS] = ["a".repeat(16), "b".repeat(16)];

/** Both owners have a backup at each time from 1 to `count`. Returns the error, and the times whose removal was tried. */
async function retained(
  count: number,
  retention: { retain: number; verifiedMs: number },
  changes: Partial<BackupStore> = {},
) {
  const files = [OURS, THEIRS].flatMap((owner) =>
    Array.from({ length: count }, (_, i) => ({
      name: backupFileName({ filePrefix: "p", timeMs: i + 1, owner }),
      bytes: 1,
    })),
  );
  const removed: unknown[] = [];
  const remove: BackupStore["remove"] = async (name, signal) => {
    removed.push(parseBackupName(name)?.timeMs);
    await changes.remove?.(name, signal);
  };
  const store = { list: async () => files, ...changes, remove } as BackupStore;
  return { error: await removeOldBackups(store, { owner: OURS, ...retention }, new AbortController().signal), removed };
}

describe("removeOldBackups", () => {
  it.each([
    [1, 5, [1, 2, 3, 4]],
    [3, 5, [1, 2]],
    [5, 5, []],
    [2, 3, [1]],
    [1, 6, []],
  ])("with retain %i and the verified backup %i removes its own %j", async (retain, verifiedMs, removed) => {
    expect(await retained(5, { retain, verifiedMs })).toEqual({ error: "", removed });
  });

  it("goes on after a refusal up to twenty times, and returns the first error", async () => {
    let refusals = 0;
    const refuse = () => Promise.reject(new Error(`refusal ${++refusals}`));
    const retention = { retain: 1, verifiedMs: 30 };
    expect([(await retained(30, retention, { remove: refuse })).error, refusals]).toEqual(["refusal 1", 20]);
    expect(await retained(30, retention, { list: refuse })).toEqual({ error: "refusal 21", removed: [] });
  });
});

describe("removeOldBackups with a window", () => {
  /** The store has backups at 10, 20, 30 and 40 seconds, and a segment for each five. Returns the seconds that stay. */
  async function kept(retain: number, windowFromMs: number | undefined) {
    const [store, log] = [new MemoryStore(), new ModelLog().append(45)];
    const { files } = store.state;
    for (const owner of [OURS, THEIRS]) {
      for (let second = 5; second <= 45; second += 5) {
        const [name, file] = log.segment(second - 4, second);
        files.set(`log-${owner}/${name}`, file);
        if (second % 10 === 0) files.set(backupFileName({ filePrefix: "p", timeMs: second * 1000, owner }), file);
      }
    }
    const retention = { owner: OURS, retain, verifiedMs: 40_000, windowFromMs, mayGoOn: async () => true };
    expect([await removeOldBackups(store, retention, NEVER), await removeOldLog(store, retention, NEVER)]).toEqual([
      "",
      "",
    ]);
    expect([...files.keys()].filter((path) => path.includes(THEIRS))).toHaveLength(13);
    const backups = await listBackups(store, "", NEVER);
    const timesMs = backups.filter(({ owner }) => owner === OURS).map(({ timeMs }) => timeMs);
    const runs = await listRuns(store.folder(`log-${OURS}`), NEVER);
    return {
      backups: timesMs.map((timeMs) => timeMs / 1000),
      windows: runs.map(({ fromMs, toMs }) => ({ fromMs: timesMs.findLast((timeMs) => timeMs >= fromMs), toMs })),
    };
  }

  it.each([
    [1, 25_000, [40, 30, 20], 20_000],
    [4, 25_000, [40, 30, 20, 10], 20_000],
    [1, 30_000, [40, 30], 30_000],
    [1, 44_000, [40], 40_000],
    [1, 0, [40, 30, 20, 10], 10_000],
  ])("with retain %i keeps what restores each moment from %i on", async (retain, windowFromMs, backups, fromMs) => {
    expect(await kept(retain, windowFromMs)).toEqual({ backups, windows: [{ fromMs, toMs: 45_000 }] });
  });

  it("removes all segments once the window is off", async () => {
    expect(await kept(2, undefined)).toEqual({ backups: [40, 30], windows: [] });
  });
});

describe("removeOldLog", () => {
  /** Removes a log of 40 segments, and returns the error and the number of segments that stay. */
  async function swept(onCall: MemoryStore["state"]["onCall"], mayGoOn = async () => true) {
    const log = new ModelLog().append(40);
    const files = new Map([[backupFileName({ filePrefix: "p", timeMs: 1, owner: OURS }), new Uint8Array(1)]]);
    for (const { index } of log.entries) files.set(`log-${OURS}/${log.segment(index, index)[0]}`, new Uint8Array(1));
    const error = await removeOldLog(
      new MemoryStore({ files, onCall }),
      { owner: OURS, verifiedMs: 1, mayGoOn },
      NEVER,
    );
    return [error, files.size - 1];
  }

  it("removes sixteen segments at a time", async () => {
    let [running, most] = [0, 0];
    const slowly = async () => {
      most = Math.max(most, ++running);
      await setImmediate();
      running--;
    };
    expect([await swept(slowly), most]).toEqual([["", 0], 16]);
  });

  it("stops at a refusal, and when the schedule has changed", async () => {
    const refuse = (call: string, path: string) => {
      if (call === "remove" && path.includes("/0000000000000020-")) throw new Error("AccessDenied");
    };
    expect(await swept(refuse)).toEqual(["AccessDenied", 9]);
    let asked = 0;
    expect(await swept(undefined, async () => ++asked <= 2)).toEqual(["", 24]);
  });
});
