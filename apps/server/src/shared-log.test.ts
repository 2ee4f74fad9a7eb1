import { until } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { SharedLog } from "./shared-log.ts";

describe("the shared log", () => {
  it("gives all threads the level of each logger, and returns one to the configured level", () => {
    const log = SharedLog.create("warn");
    const other = new SharedLog(log.buffer);
    log.setLevel("raft", "debug");
    expect(Object.fromEntries(other.levels())).toEqual({ core: "warn", raft: "debug", server: "warn" });
    expect([other.writes("raft", "debug"), other.writes("core", "info")]).toEqual([true, false]);
    log.setLevel("raft", undefined);
    expect([other.writes("raft", "info"), other.writes("raft", "warn")]).toEqual([false, true]);
  });

  it("sends each monitor the lines from its level on, and is monitored until the last one ends", async () => {
    const log = SharedLog.create("error");
    const [plain, json]: [string[], string[]] = [[], []];
    const stopPlain = log.monitor({ level: "info", json: false }, (line) => plain.push(line));
    const stopJson = log.monitor({ level: "warn", json: true }, (line) => json.push(line));
    onTestFinished(stopPlain);
    onTestFinished(stopJson);
    for (const level of ["debug", "info", "warn"] as const)
      log.broadcast({ level, standard: level, json: `"${level}"` });
    await until(() => plain.includes("warn") && json.includes('"warn"'));
    expect([plain, json]).toEqual([["info", "warn"], ['"warn"']]);
    stopPlain();
    stopPlain();
    expect(log.isMonitored).toBe(true);
    stopJson();
    expect(log.isMonitored).toBe(false);
  });
});
