import { setImmediate as turn } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { BackupStoreError } from "../store/backup-store.ts";
import { collect } from "../testing/collect.ts";
import { MemoryStore, type StoreCall } from "../testing/memory-store.ts";
import { CLUSTER_ID, ModelLog, OWNER, RECORD } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { listMarks, markFolder, readMark } from "../timelines/mark.ts";
import { LogShipper, type ShipperEnd } from "./log-shipper.ts";
import { decodeSegment, encodeSegment } from "./segment.ts";
import { listSegments } from "./segment-name.ts";
import { readSegments } from "./segment-reader.ts";

class Scene {
  readonly time = new VirtualTime();
  readonly log = new ModelLog().append(3);
  readonly store = new MemoryStore();
  readonly folder = this.store.folder(`log-${OWNER}`);
  leads = true;
  calls: StoreCall[] = [];
  fault: ((call: StoreCall, signal: AbortSignal) => Promise<void> | void) | undefined;
  shipper!: LogShipper;
  outcome: ShipperEnd | undefined;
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
    const { store, log, time } = this;
    const options = { record: RECORD, owner: OWNER, start: log.at(0), embedsMarks: true, segmentBytes };
    const clock = () => ({ logMs: time.monotonicMs(), wallMs: time.monotonicMs(), monotonicMs: time.monotonicMs() });
    const confirm = async () => (this.leads ? undefined : Promise.reject(new Error("another node leads")));
    this.shipper = new LogShipper(options, { store, log, timers: time, clock, confirm });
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
    const listed = listSegments(this.#quiet().folder(`log-${OWNER}`), 0, NEVER);
    return (await collect(listed)).map(({ firstIndex, lastIndex }) => `${firstIndex}-${lastIndex}`);
  }

  /** The index and the time of each mark's file, the newest first. */
  async marks(): Promise<string[]> {
    const folder = markFolder(this.#quiet(), OWNER);
    const marks = await Promise.all((await listMarks(folder, NEVER)).map((name) => readMark(folder, name, NEVER)));
    return marks.map(
      ({ position, completeMs, isClosing }) => `${position.index}@${completeMs}${isClosing ? " closing" : ""}`,
    );
  }

  plant([name, file]: [string, Uint8Array]): void {
    this.store.state.files.set(`log-${OWNER}/${name}`, file);
  }

  #quiet(): MemoryStore {
    return new MemoryStore({ files: this.store.state.files });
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

  it("writes one mark a minute while the cluster is idle, and keeps two", async () => {
    const scene = await new Scene().elect();
    await scene.pass(5);
    scene.calls = [];
    await scene.pass(595);
    expect(scene.calls.filter((call) => call === "write")).toHaveLength(10);
    expect(await scene.marks()).toEqual(["3@600000", "3@540000"]);
    expect(scene.shipper.waitingSinceMs).toBeUndefined();
  });

  it("ships entries but claims no later time while it cannot confirm that it leads", async () => {
    const scene = await new Scene().elect();
    scene.leads = false;
    await scene.pass(30);
    await scene.write();
    await scene.pass(100);
    const [, last] = await collect(readSegments(scene.folder, { clusterId: CLUSTER_ID, index: 0 }, NEVER));
    expect([last?.mark?.completeMs, await scene.marks()]).toEqual([4000, ["3@3000"]]);
  });

  it.each([true, false])("ships the rest without a pause when it finishes, and closes: %s", async (closes) => {
    const scene = await new Scene().elect();
    await scene.pass(10);
    await scene.write();
    await scene.write();
    scene.shipper.finish({ closes });
    await turn();
    expect([scene.outcome?.kind, await scene.ranges()]).toEqual(["stopped", ["1-3", "4-4", "5-5"]]);
    expect((await scene.marks())[0]).toBe(closes ? "5@10000 closing" : "5@10000");
  });

  it("ships full segments without a pause", async () => {
    const scene = new Scene();
    scene.log.append(4);
    await scene.elect(30);
    expect(await scene.ranges()).toEqual(["1-3", "4-6", "7-7"]);
  });

  it("continues the segments of the last leader", async () => {
    const scene = await new Scene().elect();
    scene.log.append(2);
    await scene.elect();
    expect(await scene.ranges()).toEqual(["1-3", "4-5"]);
  });

  it("ships the entries of a newest segment again if it is cut or from another cluster", async () => {
    const scene = await new Scene().elect();
    const { log, folder } = scene;
    log.append(5);
    const [name, file] = log.segment(4, 5);
    scene.plant([name, file.subarray(0, -1)]);
    scene.plant(log.segment(6, 7, new Uint8Array(16)));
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
    expect([scene.outcome?.kind, scene.shipper.position?.index, await scene.ranges()]).toEqual(["lost", 3, ["1-3"]]);
  });

  it.each([
    ["more entries", 9, 0],
    ["fewer entries", 1, 4],
    ["as many entries", 2, 2],
  ])("finds the branch, and writes nothing, if another history has %s", async (_name, theirs, ours) => {
    const scene = new Scene();
    scene.plant(
      new ModelLog()
        .append(3)
        .append(theirs, 100)
        .segment(1, 3 + theirs),
    );
    scene.log.append(ours);
    await scene.elect();
    expect(scene.outcome).toEqual({ kind: "diverged", branch: { index: 3, logTimeMs: 3000 } });
    expect(scene.calls).not.toContain("write");
  });

  it("finds a second writer before its next mark", async () => {
    const scene = await new Scene().elect();
    scene.plant(new ModelLog().append(3).append(2, 100).segment(4, 5));
    await scene.pass(60);
    expect([scene.outcome?.kind, await scene.marks()]).toEqual(["diverged", ["3@3000"]]);
  });

  it("takes neither the next leader's segments nor a forged one for another history", async () => {
    const deposed = await new Scene().elect();
    deposed.leads = false;
    deposed.plant(new ModelLog().append(5).segment(4, 5));
    await deposed.pass(120);
    const cheated = new Scene();
    const [name, file] = new ModelLog().append(9, 100).segment(1, 9);
    cheated.plant([name, encodeSegment({ ...decodeSegment(file), mac: new Uint8Array(32).fill(1) })]);
    await cheated.elect();
    expect([deposed.outcome, cheated.outcome, await cheated.marks()]).toEqual([undefined, undefined, ["3@3000"]]);
  });
});
