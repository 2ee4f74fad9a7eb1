import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { AuditDevice } from "../devices/device.ts";
import { NodeAuditDisk } from "../stream/node-disk.ts";
import { StreamWriter } from "../stream/stream-writer.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { testSalt } from "../testing/salt.ts";
import { DeviceConsumer } from "./device-consumer.ts";
import { Rewriter } from "./rewrite.ts";

const never = (): Promise<never> => new Promise(() => undefined);

describe("DeviceConsumer", () => {
  it("stops listing a quiet directory, and is woken by the next write", async () => {
    const disk = new NodeAuditDisk(mkdtempSync(join(tmpdir(), "strongroom-audit-")));
    const time = new VirtualTime();
    const waits = vi.spyOn(time, "after");
    const got: string[] = [];
    const consumer = new DeviceConsumer({
      config: { path: "d/", type: "file", description: "", options: {}, local: false, uuid: "u", enabledMs: 0 },
      device: {
        maxLineBytes: Number.POSITIVE_INFINITY,
        settleMs: 0,
        write: async (lines) => void got.push(Buffer.concat(lines).toString()),
        reopen: () => undefined,
        close: async () => undefined,
      },
      rewriter: new Rewriter({ elideListResponses: false, hmacAccessor: true, maxLineBytes: 1e9 }, testSalt().salt),
      disk,
      clock: time,
      timers: time,
      random: new SeededRandom(1),
      logger: silentLogger,
    });
    onTestFinished(async () => {
      await consumer.stop();
      rmSync(disk.directory, { recursive: true });
    });
    consumer.start();
    await expect.poll(() => waits.mock.calls.length).toBe(1);
    time.advance(50);
    await expect.poll(() => waits.mock.calls.map(([delayMs]) => delayMs)).toEqual([50, 2000]);

    // No time passes from here on.
    const stream = new StreamWriter(
      { node: "n", worker: "w", segmentBytes: 1e9, segmentAgeMs: 1e9 },
      { disk, clock: nodeClock, entropy: new SeededRandom(1) },
    );
    stream.add(`{"time":"${stream.time()}","type":"request"`);
    stream.end();
    await expect.poll(() => got.join(""), { timeout: 10_000 }).toContain('"type":"request"');
  });

  it("does not take skipped records for a sign that a dead device works", async () => {
    const [disk, time] = [new MemoryAuditDisk(), new VirtualTime()];
    for (const worker of ["a", "b"]) {
      time.advance(1000);
      const stream = new StreamWriter(
        { node: "n", worker, segmentBytes: 1e9, segmentAgeMs: 1e9 },
        { disk, clock: time, entropy: new SeededRandom(1) },
      );
      stream.add(`{"time":"${stream.time()}","type":"request"`);
      stream.flush();
    }
    const seen: string[] = [];
    const write = (): Promise<void> => {
      seen.push(`${consumer.isTried} ${consumer.status().error}`);
      return Promise.reject(new Error("refused"));
    };
    const consumer: DeviceConsumer = new DeviceConsumer({
      config: {
        path: "d/",
        type: "socket",
        description: "",
        options: {},
        local: false,
        uuid: "u",
        enabledMs: time.wallMs(),
      },
      device: { maxLineBytes: 1e9, settleMs: 1e9, write, reopen: () => undefined, close: async () => undefined },
      rewriter: new Rewriter({ elideListResponses: false, hmacAccessor: true, maxLineBytes: 1e9 }, testSalt().salt),
      disk,
      clock: nodeClock,
      timers: nodeTimers,
      random: new SeededRandom(1),
      logger: silentLogger,
    });
    onTestFinished(() => consumer.stop());
    consumer.start();
    await expect.poll(() => seen.slice(0, 2), { timeout: 10_000 }).toEqual(["false ", "true refused"]);
  });

  it("can be stopped while the device hangs in a write or on close, and sends the records again later", async () => {
    const disk = new MemoryAuditDisk();
    const stream = new StreamWriter(
      { node: "n", worker: "w", segmentBytes: 1e9, segmentAgeMs: 1e9 },
      { disk, clock: nodeClock, entropy: new SeededRandom(1) },
    );
    stream.add(`{"time":"${stream.time()}","type":"request"`);
    stream.flush();
    const asked = Promise.withResolvers<void>();
    const got: string[] = [];
    const device = (hangs: boolean): AuditDevice => ({
      maxLineBytes: Number.POSITIVE_INFINITY,
      settleMs: 0,
      write: async (lines) => {
        asked.resolve();
        if (hangs) await never();
        got.push(...lines.map((line) => Buffer.from(line).toString("utf8")));
      },
      reopen: () => undefined,
      close: () => (hangs ? never() : Promise.resolve()),
    });
    const open = (hangs: boolean): DeviceConsumer => {
      const { salt } = testSalt();
      const config = { path: "d/", type: "file", description: "", options: {}, local: false, uuid: "u", enabledMs: 0 };
      const rewriter = new Rewriter({ elideListResponses: false, hmacAccessor: true, maxLineBytes: 1e9 }, salt);
      return new DeviceConsumer({
        random: new SeededRandom(1),
        config,
        device: device(hangs),
        rewriter,
        disk,
        clock: nodeClock,
        timers: nodeTimers,
        logger: silentLogger,
      });
    };
    const hanging = open(true);
    hanging.start();
    await asked.promise;
    await hanging.stop();
    const working = open(false);
    working.start();
    await expect.poll(() => got.length).toBe(2);
    await working.stop();
    expect(got.join("")).toBe(`${disk.lines().join("\n")}\n`);
  });
});
