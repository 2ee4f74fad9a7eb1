import { describe, expect, it } from "vitest";
import { type BackupSeries, newestOfOneHistory } from "./stored-backups.ts";

/** `origin` is a cluster's id, whose first letter stands for its barrier. */
function series(origin: string, ...timesMs: [number, ...number[]]): BackupSeries {
  const backups = timesMs.map((timeMs) => ({
    name: `${origin}-${timeMs}`,
    bytes: 7,
    filePrefix: "",
    owner: "",
    timeMs,
  }));
  return { clusterId: origin, barrierId: origin.slice(0, 1), backups: backups as unknown as BackupSeries["backups"] };
}

const choose = (...all: BackupSeries[]) => newestOfOneHistory(all, "here", "Name one.");

describe("the newest backup in a store", () => {
  it("is chosen among the schedules of one cluster, and the clusters that it has replaced", () => {
    expect(choose(series("", 9))).toBe("-9");
    expect(choose(series("a1", 9, 5), series("a1", 8))).toBe("a1-9");
    expect(choose(series("a3", 9, 8), series("a2", 7, 6), series("a1", 5))).toBe("a3-9");
  });

  it.each([
    ["an unrelated cluster", series("b1", 3, 2)],
    ["an original that went on beside its copy", series("a1", 8, 2)],
    ["files of unknown origin", series("", 3)],
  ])("is not chosen beside %s", (_, other) => {
    expect(() => choose(series("a2", 9, 7), other)).toThrow(
      /Name one.\n {2}cluster a2: 2 backups.* with 7 bytes: a2-9\n/,
    );
  });
});
