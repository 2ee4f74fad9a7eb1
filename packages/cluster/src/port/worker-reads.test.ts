import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { SharedReadLease } from "./shared-read-lease.ts";
import { WorkerReads } from "./worker-reads.ts";

describe("a read by read set", () => {
  it("keeps no snapshot if the node has no lease", () => {
    const snapshot = { appliedIndex: 1, release: vi.fn() };
    const reads = new WorkerReads({
      port: { isClosed: false },
      shelf: { take: () => snapshot },
      clock: new VirtualTime(),
      lease: new SharedReadLease(),
    } as unknown as ConstructorParameters<typeof WorkerReads>[0]);
    expect(reads.leasedState({ deadlineMs: 1_000 })).toBeUndefined();
    expect(snapshot.release).toHaveBeenCalledOnce();
  });
});
