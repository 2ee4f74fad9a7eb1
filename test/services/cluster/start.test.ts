/** What a server process loads and compiles at its start, as Node's own debug output reports it. */
import { readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { temporaryDirectory } from "@strongroom/network/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 1 });
const STARTED = "Strongroom server started";

const ALL_ACCEPTED = { rejected: [], hasBuiltIn: true, threads: { wal: 1, replica: 1, worker: 2 } };

function cachesIn(lines: readonly string[]) {
  const accepted = (name: string): number =>
    lines.filter((line) => line.includes(`/threads/${name}-thread.`) && /for ESM file:\S+ was accepted/.test(line))
      .length;
  return {
    rejected: lines.filter((line) => /(?:is|was) rejected/.test(line)),
    hasBuiltIn: lines.some((line) => line.includes("is accepted")),
    threads: { wal: accepted("wal"), replica: accepted("replica"), worker: accepted("worker") },
  };
}

async function newNode(): Promise<LocalCluster> {
  const cluster = await createCluster({
    directory: temporaryDirectory(),
    nodes: 1,
    basePort: await basePort(),
    workers: 2,
  });
  onTestFinished(() => cluster.close());
  return cluster;
}

it("compiles neither Node's modules nor its own again, in any thread", async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("NODE_COMPILE_CACHE", join(temporaryDirectory(), "compiled"));
  vi.stubEnv("NODE_DEBUG_NATIVE", "CODE_CACHE,COMPILE_CACHE");
  const cluster = await newNode();
  const logFile = cluster.nodes[0]?.logFile ?? "";
  const start = async (): Promise<readonly string[]> => {
    await cluster.startNode(0);
    await expect.poll(() => readFileSync(logFile, "utf8").includes(STARTED)).toBe(true);
    await cluster.kill(0, "SIGTERM");
    const [output = ""] = readFileSync(logFile, "utf8").split(STARTED);
    truncateSync(logFile);
    return output.split("\n");
  };
  await start();
  // On a busy machine a start can last until a thread's first collection, which sets a flag.
  let lines = await start();
  for (let tries = 1; tries < 3 && !isDeepStrictEqual(cachesIn(lines), ALL_ACCEPTED); tries++) lines = await start();
  expect(cachesIn(lines)).toEqual(ALL_ACCEPTED);
});

it("mounts each type, and after a restart lists the CA of a mount that no request has used", async () => {
  const cluster = await newNode();
  await cluster.up();
  const send = async (method: "GET" | "POST", path: string, body?: object): Promise<string> => {
    const { status, text } = await cluster.request(0, { method, path, ...(body && { body: JSON.stringify(body) }) });
    expect(status, `${path}: ${text}`).toBeLessThan(300);
    return text;
  };
  const catalog: Record<"auth" | "secret", string[]> = JSON.parse(await send("GET", "sys/plugins/catalog")).data;
  for (const type of catalog.auth) await send("POST", `sys/auth/${type}`, { type });
  for (const type of catalog.secret) await send("POST", `sys/mounts/${type}`, { type });
  await send("POST", "pki/root/generate/internal", { common_name: "Example Root", key_type: "ec", ttl: "2h" });

  await cluster.kill(0, "SIGTERM");
  await cluster.restart(0);
  await cluster.openNode(0);
  expect(await send("GET", "sys/expiring")).toContain("Example Root");
  expect(await send("GET", "pki/cert/ca")).toContain("BEGIN CERTIFICATE");
  await send("POST", "auth/approle/role/web", {});
});
