import { silentLogger } from "@strongroom/runtime";
import {
  CLUSTER_VERSION_KEY,
  decodeClusterVersion,
  EPOCH_KEY,
  encodeClusterVersion,
  localRow,
  PREVIOUS_RELEASE,
} from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import { VersionFloor } from "./version-floor.ts";

const WAIT = { deadlineMs: Number.POSITIVE_INFINITY };

function storeAt(version: number) {
  const store = new MemoryStore();
  store.install([{ key: CLUSTER_VERSION_KEY, term: 0, value: encodeClusterVersion(version) }]);
  const floor = () =>
    new VersionFloor({
      localSnapshot: () => store.localSnapshot(),
      commit: (draft, options) => store.commit(draft, options),
      logger: silentLogger,
    });
  return { store, floor, version: () => decodeClusterVersion(localRow(store, CLUSTER_VERSION_KEY)?.value) };
}

describe("VersionFloor", () => {
  it("raises the version and the epoch once, however many workers write at once", async () => {
    const { store, floor, version } = storeAt(2);
    await Promise.all([floor().wait(WAIT), floor().wait(WAIT)]);
    expect([version(), store.commits, store.openSnapshots]).toEqual([PREVIOUS_RELEASE.clusterVersion, 1, 0]);
    expect(localRow(store, EPOCH_KEY)).toBeDefined();
  });

  it("delays no write at the previous release's version", () => {
    expect(storeAt(PREVIOUS_RELEASE.clusterVersion).floor().wait(WAIT)).toBeUndefined();
  });

  it("says that nothing was written if its own outcome is unknown, and tries again with the next write", async () => {
    const { store, floor, version } = storeAt(2);
    const worker = floor();
    store.failCommits("unknown-lost");
    await expect(worker.wait(WAIT)).rejects.toMatchObject({ code: "unavailable" });
    await worker.wait(WAIT);
    expect(version()).toBe(PREVIOUS_RELEASE.clusterVersion);
  });
});
