import { describe, expect, it } from "vitest";
import { backupFileName, parseBackupName } from "./backup-name.ts";
import type { BackupStore } from "./backup-store.ts";
import { removeOldBackups } from "./retention.ts";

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
