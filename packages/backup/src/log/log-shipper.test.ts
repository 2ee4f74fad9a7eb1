import { setImmediate as turn } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { BackupStoreError } from "../store/backup-store.ts";
import { collect } from "../testing/collect.ts";
import { MemoryStore, type StoreCall } from "../testing/memory-store.ts";
import { CLUSTER_ID, ModelLog } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { LogShipper } from "./log-shipper.ts";
import { listSegments } from "./segment-name.ts";
import { readSegments } from "./segment-reader.ts";

class Scene {
  readonly time = new VirtualTime();
  readonly log = new ModelLog().append(3);
  readonly folder = new MemoryStore();
  calls: StoreCall[] = [];
  fault: ((call: StoreCall, signal: AbortSignal) => Promise<void> | void) | undefined;
  shipper!: LogShipper;
  outcome: string | undefined;
  #term = new AbortController();

  constructor() {
    this.folder.state.onCall = (call, _path, signal) => {
      this.calls.push(call);
      return this.fault?.(call, signal);
    };
  }

  /** Deposes the leader, if there is one. */
  async elect(segmentBytes = 1000): Promise<this> {
    this.#term.abort();
    this.#term = new AbortController();
    const { folder, log, time } = this;
    const options = { clusterId: CLUSTER_ID, start: log.at(0), segmentBytes };
    this.shipper = new LogShipper(options, { folder, log, timers: time, nowMs: () => time.monotonicMs() });
    void this.shipper.run(this.#term.signal).then((outcome) => {
      this.outcome = outcome;
    });
    await turn();
    return this;
  }

  async write(count = 1): Promise<void> {
    this.log.append(count);
    this.shipper.notify();
    await turn();
  }

  async pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left--) {
      this.time.advance(1000);
      await turn();
    }
  }

  async ranges(): Promise<string[]> {
    const listed = listSegments(new MemoryStore({ files: this.folder.state.files }), 0, NEVER);
    return (await collect(listed)).map(({ firstIndex, lastIndex }) => `${firstIndex}-${lastIndex}`);
  }
}

const away = (): never => {
  throw new BackupStoreError("the store is away");
};

describe("LogShipper", () => {
  it("ships the first write after a pause at once, and then one segment in each interval", async () => {
    const scene = await new Scene().elect();
    await scene.pass(10);
    await scene.write();
    expect(await scene.ranges()).toEqual(["1-3", "4-4"]);
    await scene.write();
    await scene.pass(1);
    await scene.write();
    expect(await scene.ranges()).toHaveLength(2);
    await scene.pass(1);
    expect(await scene.ranges()).toEqual(["1-3", "4-4", "5-6"]);
  });

  it("asks neither store nor log while the cluster is idle", async () => {
    const scene = await new Scene().elect();
    await scene.pass(5);
    const before = [scene.calls.length, scene.log.reads];
    await scene.pass(600);
    expect([scene.calls.length, scene.log.reads]).toEqual(before);
    expect(scene.shipper.waitingSinceMs).toBeUndefined();
  });

  it("ships full segments without a pause", async () => {
    const scene = new Scene();
    scene.log.append(4);
    await scene.elect(30);
    expect(await scene.ranges()).toEqual(["1-3", "4-6", "7-7"]);
  });

  it("continues the segments of the last leader after one listing", async () => {
    const scene = await new Scene().elect();
    scene.log.append(2);
    scene.calls = [];
    await scene.elect();
    expect(await scene.ranges()).toEqual(["1-3", "4-5"]);
    expect(scene.calls).toEqual(["list", "read", "write", "written"]);
  });

  it("ships the entries of a newest segment again if it is cut or from another cluster", async () => {
    const scene = await new Scene().elect();
    const { log, folder } = scene;
    log.append(5);
    const [name, file] = log.segment(4, 5);
    folder.state.files.set(name, file.subarray(0, -1)).set(...log.segment(6, 7, new Uint8Array(16)));
    await scene.elect();
    const read = await collect(readSegments(folder, { clusterId: CLUSTER_ID, index: 0 }, NEVER));
    expect(read.flatMap(({ entries }) => entries)).toEqual(log.entries);
  });

  it("catches up after an hour without its store, and says since when it waits", async () => {
    const scene = await new Scene().elect();
    await scene.pass(5);
    scene.fault = away;
    await scene.write();
    await scene.pass(3600);
    await scene.write();
    expect(scene.shipper).toMatchObject({ waitingSinceMs: 5000, error: "the store is away" });
    scene.fault = undefined;
    await scene.pass(2);
    expect(await scene.ranges()).toEqual(["1-3", "4-5"]);
    expect(scene.shipper).toMatchObject({ waitingSinceMs: undefined, error: undefined });
  });

  it("ends a call that hangs, and finds the segment whose response was lost", async () => {
    const scene = await new Scene().elect();
    await scene.pass(5);
    scene.fault = (call, signal) =>
      call === "written" ? new Promise((_, reject) => signal.addEventListener("abort", reject)) : undefined;
    await scene.write();
    scene.fault = undefined;
    await scene.write();
    await scene.pass(32);
    expect(await scene.ranges()).toEqual(["1-3", "4-4", "5-5"]);
  });

  it("reports the loss when the log has dropped the next entry, but only once the store is back", async () => {
    const scene = await new Scene().elect();
    await scene.pass(5);
    scene.fault = away;
    await scene.write(5);
    scene.log.keptAfter = 4;
    await scene.pass(10);
    expect(scene.outcome).toBeUndefined();
    scene.fault = undefined;
    await scene.pass(2);
    expect([scene.outcome, scene.shipper.position?.index, await scene.ranges()]).toEqual(["lost", 3, ["1-3"]]);
  });

  it("does not continue the segments of another history", async () => {
    const scene = new Scene();
    scene.folder.state.files.set(...new ModelLog().append(2, 100).segment(1, 2));
    await scene.elect();
    expect([scene.outcome, await scene.ranges()]).toEqual(["lost", ["1-2"]]);
  });
});
