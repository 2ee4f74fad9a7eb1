/** Watches, the audit tail and the monitor on three real nodes, through the command line. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import type { LocalCluster } from "@strongroom/cli";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { watchWrites } from "../../long/chaos/watched-writes.ts";
import { argumentsOf, shapeOf, stepOf } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { threeNodes } from "../three-nodes.ts";

const PATIENT = { timeout: 90_000, interval: 100 };

let cluster: LocalCluster;
threeNodes((started) => {
  cluster = started;
});

/** Runs a command against a node until the test ends. */
function start(node: number, ...args: string[]) {
  const env = {
    ...CHILD_ENVIRONMENT,
    VAULT_ADDR: cluster.nodes[node]?.apiAddress,
    VAULT_TOKEN: cluster.rootToken,
    VAULT_CACERT: cluster.caCertificateFile,
  };
  const child = spawn(process.execPath, [STRONGROOM, ...args], { env });
  const running = { out: "", err: "", closed: once(child, "close") };
  child.stdout.on("data", (chunk: Buffer) => {
    running.out += chunk.toString();
  });
  child.stderr.on("data", (chunk: Buffer) => {
    running.err += chunk.toString();
  });
  onTestFinished(() => void child.kill());
  return running;
}

const post = (node: number, path: string, body: object) =>
  cluster.request(node, { method: "POST", path, body: JSON.stringify(body) });
const get = (node: number, path: string) => cluster.request(node, { method: "GET", path });

describe("streams of a cluster", { timeout: 300_000 }, () => {
  it("kv watch prints a change that another node wrote", async () => {
    const watch = start(1, "kv", "watch", "-values", "-count=1", "-mount=secret", "app");
    await expect.poll(() => watch.err, PATIENT).toContain("Watching secret/app");
    await post(2, "secret/data/app/db", { data: { password: "new" } });
    expect((await watch.closed)[0]).toBe(0);
    expect(watch.out).toMatch(/^\S+ {2}\S+Z {2}put +secret\/app\/db {2}v1 {2}\{"password":"new"\}\n$/);
  });

  it("kv watch prints what its guide shows", async () => {
    await post(2, "secret/data/app/api-key", { data: {} });
    const { command, output } = stepOf("clients/watch.md");
    const watch = start(1, ...argumentsOf(command));
    await expect.poll(() => watch.err, PATIENT).toContain("Watching");
    await post(2, "secret/data/app/db", { data: {} });
    await cluster.request(2, { method: "DELETE", path: "secret/data/app/api-key" });
    await expect.poll(() => shapeOf(watch.err + watch.out)).toEqual(shapeOf(output));
  });

  it("sys/loggers sets levels until a reload, and monitor prints the lines of other threads", async () => {
    const levels = async () => (await get(0, "sys/loggers")).json?.data;
    const configured = await levels();
    await post(0, "sys/loggers", { level: "error" });
    await cluster.request(0, { method: "DELETE", path: "sys/loggers/raft" });
    expect(await levels()).toEqual({ ...configured, core: "error", server: "error" });
    expect((await post(0, "sys/loggers/other", { level: "info" })).status).toBe(400);
    const monitor = start(0, "operator", "monitor", "-log-format=json");
    const reloadAndRead = (): string => {
      process.kill(Number(cluster.nodes[0]?.pid), "SIGHUP");
      return monitor.out;
    };
    await expect
      .poll(reloadAndRead, { ...PATIENT, interval: 500 })
      .toMatch(/"@message":"reloading[^"]*","@module":"server"/);
    await expect.poll(levels, PATIENT).toEqual(configured);
  });

  it("watchers see each write once and in order while leaders are killed, and audit tail continues", async () => {
    const leader = await cluster.leader();
    await get(leader, "secret/data/audited/before");
    const tail = start(leader, "audit", "tail", "-follow", "-type=response", "-path=secret/data/audited/");
    await expect.poll(() => tail.out, PATIENT).toContain("before");
    const { stored, reconnects, violations } = await watchWrites(cluster, { writes: 200, kills: 2 });
    expect(violations).toEqual([]);
    expect(stored).toBeGreaterThanOrEqual(200);
    expect(reconnects).toBeGreaterThan(0);
    await get(leader, "secret/data/audited/after");
    await expect.poll(() => tail.out.match(/audited\/\w+/g), PATIENT).toEqual(["audited/before", "audited/after"]);
  });
});
