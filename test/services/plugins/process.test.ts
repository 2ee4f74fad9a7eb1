/** The life of a plugin's process, with the test plugin as a database, which needs no calls back. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { PluginEntry } from "@strongroom/logical";
import { PluginProcess, PluginRuntime, PluginSupervisor } from "@strongroom/plugins";
import { Database } from "@strongroom/proto/plugins";
import { lineLogger, MetricsRegistry, metricsText, orUndefined, type Timers } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { until, VirtualTime } from "@strongroom/runtime/testing";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { installPlugins } from "./programs.ts";

const directory = mkdtempSync(join(tmpdir(), "plugins-"));
afterAll(() => rmSync(directory, { recursive: true }));
const { "test-plugin": sha256 } = await installPlugins(directory, "test-plugin");
const PLUGIN: PluginEntry = {
  type: "database",
  name: "files",
  version: "v1.0.0",
  command: "test-plugin",
  args: [],
  env: [],
  sha256,
};
const PASSWORD = 'open "sesame"';

function newRuntime(timers: Timers = nodeTimers) {
  const log: string[] = [];
  const metrics = new MetricsRegistry();
  const logger = lineLogger({ level: "debug", format: "json", write: (line) => void log.push(line) });
  const world = { clock: nodeClock, random: nodeRandom, entropy: nodeEntropy };
  const runtime = new PluginRuntime({ ...world, timers, logger, metrics, directory });
  onTestFinished(() => runtime.close());
  return {
    runtime,
    log,
    metricsText: () => metricsText([metrics.snapshot()]),
    conditions: () => metrics.snapshot().conditions,
  };
}

/** Real timers that run `factor` times as fast. */
function hurried(factor: number): Timers {
  return { ...nodeTimers, after: (delayMs, callback) => nodeTimers.after(delayMs / factor, callback) };
}

function play(plugin: PluginProcess, fault: string, timeoutMs = 60_000): Promise<unknown> {
  const fields = { directory, fault, password: PASSWORD };
  return plugin.call(Database.method.initialize, { fields }, { multiplexId: "one", timeoutMs });
}

function fileAsPlugin(command: string, content: string): PluginEntry {
  writeFileSync(join(directory, command), content, { mode: 0o755 });
  return { ...PLUGIN, command, sha256: hash("sha256", content) };
}

function environmentOf(pid: number): Record<string, string> {
  const variables = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0").slice(0, -1);
  return Object.fromEntries(variables.map((text) => [text.split("=")[0], text.slice(text.indexOf("=") + 1)]));
}

/** A zombie has no command line. */
function isAlive(pid: number): boolean {
  return Boolean(orUndefined(() => readFileSync(`/proc/${pid}/cmdline`, "utf8")));
}

describe("the process of a plugin", () => {
  it("gets only the catalog's variables and the protocol's, and leaves nothing behind", async () => {
    const { runtime } = newRuntime();
    const env = ["REGION=a=b", "NODE_OPTIONS=--nonsense", "PLUGIN_CLIENT_CERT="];
    const plugin = await PluginProcess.start({ ...PLUGIN, env }, runtime);
    const environment = environmentOf(plugin.pid);
    expect(environment).toMatchObject({ REGION: "a=b", PLUGIN_CLIENT_CERT: expect.stringContaining("CERTIFICATE") });
    const others = Object.keys(environment).filter((name) => !/^(?:PLUGIN|VAULT)_/.test(name));
    expect(others.toSorted()).toEqual(["HOME", "NODE_OPTIONS", "PATH", "REGION", "TMPDIR"]);
    expect(readFileSync(`/proc/${plugin.pid}/comm`, "utf8")).toBe("test-plugin\n");
    expect(plugin.isMultiplexed).toBe(true);
    await play(plugin, "");

    await runtime.close();
    expect(existsSync(`/proc/${plugin.pid}`)).toBe(false);
    expect(existsSync(environment["TMPDIR"] ?? "/")).toBe(false);
    await expect(play(plugin, "")).rejects.toMatchObject({ reason: "ended", outcome: "not-done" });
    await expect(PluginProcess.start(PLUGIN, runtime)).rejects.toThrow("was stopped");
  });

  it("may be a script, whose children end with it", async () => {
    const { runtime } = newRuntime();
    const script = `#!/bin/sh\nsleep 600 &\necho $! > ${directory}/child\nexec ${directory}/test-plugin -single\n`;
    const plugin = await PluginProcess.start(fileAsPlugin("wrapper", script), runtime);
    expect(plugin.isMultiplexed).toBe(false);
    await plugin.stop();
    await until(() => !isAlive(Number(readFileSync(join(directory, "child"), "utf8"))));
  });

  it.each([
    ["another hash", () => ({ ...PLUGIN, sha256: "0".repeat(64) }), /does not have the SHA-256/],
    ["an early exit", () => ({ ...PLUGIN, args: ["-start=exit"] }), /exit code 0 .*refuses to start/],
    ["a file that is no program", () => fileAsPlugin("text", "text"), /cannot be run \(ENOEXEC\)/],
    ["an old protocol", () => fileAsPlugin("old", "#!/bin/sh\necho '1|4|unix|x|grpc|'\nsleep 600"), /version 4/],
  ])("explains %s", async (_, program, message) => {
    const { runtime } = newRuntime();
    const failure = { outcome: "not-done", message: expect.stringMatching(message) };
    await expect(PluginProcess.start(program(), runtime)).rejects.toMatchObject(failure);
  });

  it("is killed if it sends no handshake", async () => {
    const { runtime } = newRuntime(hurried(100));
    const started = PluginProcess.start({ ...PLUGIN, args: ["-start=hang"] }, runtime);
    await expect(started).rejects.toThrow("no handshake within 20 s");
  });

  it("survives an error, a flood and a hanging call, and gives no known secret away", async () => {
    const { runtime, log, metricsText } = newRuntime();
    const plugin = await PluginProcess.start(PLUGIN, runtime);
    plugin.secrets.add(PASSWORD);
    await expect(play(plugin, "leak")).rejects.toMatchObject({
      reason: "refused",
      message: expect.stringContaining('syntax error near "[redacted]"'),
    });
    await until(() => log.filter((line) => line.includes("the statement failed")).length === 2);
    await play(plugin, "flood");
    await expect(play(plugin, "hang", 50)).rejects.toMatchObject({ reason: "timed_out", outcome: "unknown" });
    await play(plugin, "");
    expect(log.join()).not.toContain("sesame");
    expect(log.length).toBeLessThan(1000);
    expect(metricsText()).toMatch(/strongroom_plugin_dropped_lines_total\S* \d{4}/);
  });

  it("is killed if it is frozen, before its call times out", async () => {
    const time = new VirtualTime();
    const { runtime } = newRuntime(time);
    const plugin = await PluginProcess.start(PLUGIN, runtime);
    process.kill(plugin.pid, "SIGSTOP");
    const failure = play(plugin, "", 3_600_000).catch((error: Error) => error.message);
    await until(() => {
      time.advance(1000);
      return !plugin.isRunning;
    });
    expect(await failure).toContain("was killed because it no longer answered");
  });

  it("is killed at its stop if it is frozen", async () => {
    const { runtime } = newRuntime();
    const plugin = await PluginProcess.start(PLUGIN, runtime);
    process.kill(plugin.pid, "SIGSTOP");
    await plugin.stop();
    expect(existsSync(`/proc/${plugin.pid}`)).toBe(false);
  });

  it("ends with a thread that is terminated", async () => {
    const source = `
      import { parentPort, workerData } from "node:worker_threads";
      import { PluginProcess, PluginRuntime } from "@strongroom/plugins";
      import { MetricsRegistry, silentLogger as logger } from "@strongroom/runtime";
      import { nodeClock as clock, nodeTimers as timers, nodeEntropy as entropy } from "@strongroom/runtime/node";
      const { plugin, directory } = workerData;
      const runtime = new PluginRuntime({ clock, timers, entropy, logger, metrics: new MetricsRegistry(), directory });
      parentPort.postMessage((await PluginProcess.start(plugin, runtime)).pid);`;
    const workerData = { plugin: PLUGIN, directory };
    const execArgv = ["--conditions=source", "--input-type=module"];
    const thread = new Worker(source, { eval: true, workerData, execArgv });
    const [pid] = (await once(thread, "message")) as [number];
    const { TMPDIR: folder = "/" } = environmentOf(pid);
    await thread.terminate();
    await until(() => !isAlive(pid) && !existsSync(folder));
  });
});

describe("the supervisor of a plugin", () => {
  it("reports a crash, refuses calls during the pause, and then starts one new process", async () => {
    const time = new VirtualTime();
    const { runtime, metricsText } = newRuntime(time);
    const supervisor = new PluginSupervisor(PLUGIN, runtime, async (plugin) => plugin);
    const first = await supervisor.current();
    const crash = {
      reason: "ended",
      outcome: "unknown",
      message: "the plugin files v1.0.0 has ended with exit code 3",
    };
    await expect(play(first, "crash")).rejects.toMatchObject(crash);
    await expect(supervisor.current()).rejects.toMatchObject({ reason: "paused", detail: crash.message });
    expect(metricsText()).toMatch(/strongroom_plugin_failures_total\S* 1/);

    time.advance(250);
    const [second, same] = await Promise.all([supervisor.current(), supervisor.current()]);
    expect(same).toBe(second);
    await play(second, "");
    await supervisor.stop();
    expect(existsSync(`/proc/${second.pid}`)).toBe(false);
    await expect(supervisor.current()).rejects.toThrow("was stopped");
  });

  it("raises a condition at the third failure, without the plugin's own words", async () => {
    const time = new VirtualTime();
    const { runtime, conditions } = newRuntime(time);
    const supervisor = new PluginSupervisor({ ...PLUGIN, args: ["-start=exit"] }, runtime, async () => {});
    for (let failures = 0; failures < 3; failures++) {
      expect(conditions()).toEqual([]);
      await expect(supervisor.current()).rejects.toThrow("refuses to start");
      time.advance(1000);
    }
    const subject = { name: "database/files v1.0.0", detail: "the plugin files v1.0.0 did not start" };
    expect(conditions()).toMatchObject([{ kind: { name: "plugin_failing" }, subjects: [subject] }]);
  });

  it("makes each pause longer, and can start again by itself", async () => {
    const pauses: number[] = [];
    const timers: Timers = {
      ...nodeTimers,
      after(delayMs, callback) {
        pauses.push(delayMs);
        return nodeTimers.after(0, callback);
      },
    };
    const { runtime } = newRuntime(timers);
    const missing = { ...PLUGIN, command: "missing" };
    const supervisor = new PluginSupervisor(missing, runtime, async () => {}, { keepsRunning: true });
    await expect(supervisor.current()).rejects.toMatchObject({ reason: "bad_file" });
    await until(() => pauses.length >= 12);
    await supervisor.stop();
    expect(pauses.slice(0, 8)).toEqual(pauses.slice(0, 8).toSorted((a, b) => a - b));
    expect(pauses[0]).toBeLessThan(250);
    expect(pauses[11]).toBeGreaterThanOrEqual(30_000);
    expect(Math.max(...pauses)).toBeLessThan(60_000);
  });
});
