import type { PluginEntry } from "@strongroom/logical";
import { MetricsRegistry } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { FailureWatch } from "./failure-watch.ts";

const PLUGIN: PluginEntry = {
  type: "secret",
  name: "shop",
  version: "v1.0.0",
  command: "",
  args: [],
  env: [],
  sha256: "",
};

function newWatch() {
  const [time, metrics] = [new VirtualTime(), new MetricsRegistry()];
  const watch = new FailureWatch({ clock: time, timers: time, metrics });
  const failAfter = (...pausesMs: number[]): void => {
    for (const pauseMs of pausesMs) {
      time.advance(pauseMs);
      watch.failed(PLUGIN, "it has crashed");
    }
  };
  return { time, watch, failAfter, subjects: () => metrics.snapshot().conditions?.flatMap(({ subjects }) => subjects) };
}

describe("the condition of a failing plugin", () => {
  it("begins with the third failure in a row, and ends when the plugin has run for a while", () => {
    const { time, watch, failAfter, subjects } = newWatch();
    failAfter(0, 80_000);
    expect(subjects()).toEqual([]);
    failAfter(80_000);
    time.advance(60_000);
    watch.started(PLUGIN);
    time.advance(89_000);
    expect(subjects()).toMatchObject([{ name: "secret/shop v1.0.0", detail: "it has crashed" }]);
    time.advance(1000);
    expect(subjects()).toEqual([]);
  });

  it("is not raised by rare failures", () => {
    const { failAfter, subjects } = newWatch();
    failAfter(0, 1000, 90_000, 1000);
    expect(subjects()).toEqual([]);
  });
});
