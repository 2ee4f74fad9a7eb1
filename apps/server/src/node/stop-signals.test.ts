import { temporaryDirectory } from "@strongroom/network/testing";
import { MetricsRegistry, silentLogger, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { beforeEach, expect, it } from "vitest";
import { NODE_WORLD } from "../testing/node-config.ts";
import { createWithRoom } from "./full-disk.ts";
import { WaitingListener } from "./waiting-listener.ts";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

const handlers = () => SIGNALS.map((signal) => process.listenerCount(signal));

beforeEach(() => {
  const others = SIGNALS.map((signal) => [signal, process.listeners(signal)] as const);
  for (const signal of SIGNALS) process.removeAllListeners(signal);
  return () => {
    for (const [signal, listeners] of others) for (const listener of listeners) process.on(signal, listener);
  };
});

it("handles the signals to stop while a node answers probes", async () => {
  const settings = () => ({ listeners: [], bodyMemoryBytes: 1e7 });
  const listener = new WaitingListener({
    ...NODE_WORLD,
    logger: silentLogger,
    metrics: new MetricsRegistry(),
    settings,
  });
  await listener.open({ reason: "wait", health: { initialized: false, sealed: true } });
  const whileOpen = handlers();
  await listener.close();
  expect([whileOpen, handlers()]).toEqual([
    [1, 1],
    [0, 0],
  ]);
});

it("handles them while a new node waits for room", async () => {
  const directory = temporaryDirectory();
  const timers: Timers = { ...nodeTimers, after: (_, callback) => nodeTimers.after(0, callback) };
  let attempts = 0;
  const whileFull = await createWithRoom({ dataDirectory: directory, audit: { directory } }, timers, () => {
    if (attempts++ === 0) throw new Error("ENOSPC: no space left on device");
    return handlers();
  });
  expect([whileFull, handlers()]).toEqual([
    [1, 1],
    [0, 0],
  ]);
});
