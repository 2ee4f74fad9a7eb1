/** A whole server process on a real file system of 200 MiB, where `min_free_bytes` comes to 50 MiB. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import type { ConditionReport } from "@strongroom/runtime";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ServerProcess } from "./server-process.ts";

const MIB = 1024 * 1024;
const SOON = { timeout: 60_000, interval: 200 };
/** The names of a secret's keys are recorded in clear, so each read of it makes a record of 200 KB. */
const WIDE = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`${i}`.padEnd(4_000, "k"), "v"]));

let server: ServerProcess;
/** Keeps the mount namespace with the disk. */
let holder: ChildProcess;
let disk = "";
let token = "";
let share = "";

const seen = (name: string): string => `/proc/${holder.pid}/root${join(disk, name)}`;
const freeBytes = (): number => statfsSync(seen("")).bavail * statfsSync(seen("")).bsize;
const call = (method: string, path: string, body?: object) =>
  server.call(method, path, body, token).catch(() => ({ status: 0, json: {} as Record<string, unknown> }));
const status = async (...args: Parameters<typeof call>) => (await call(...args)).status;

async function conditions(): Promise<Record<string, string> | undefined> {
  const report = (await call("GET", "sys/conditions")).json["data"] as ConditionReport | undefined;
  const open = report?.conditions.filter(({ state }) => state === "open");
  return open && Object.fromEntries(open.map(({ kind, subjects }) => [kind, subjects[0]?.detail ?? ""]));
}

function fill(leftBytes = 0): void {
  try {
    appendFileSync(seen("filler"), Buffer.alloc(Math.max(0, freeBytes() - leftBytes)));
  } catch {
    // The server has taken some of the space meanwhile.
  }
}

beforeAll(async () => {
  server = await ServerProcess.create();
  disk = join(server.directory, "disk");
  mkdirSync(disk);
  const script = 'mount -t tmpfs -o size=200m tmpfs "$0" && echo && exec cat';
  holder = spawn("unshare", ["--map-root-user", "--mount", "sh", "-c", script, disk], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  await once(holder.stdout as NodeJS.ReadableStream, "data", { signal: AbortSignal.timeout(SOON.timeout) });
  server.wrapper = ["nsenter", `--target=${holder.pid}`, "--user", "--mount", "--preserve-credentials"];
  const file = join(server.directory, "config.json");
  writeFileSync(file, readFileSync(file, "utf8").replace(server.dataDirectory, join(disk, "data")));
  expect(await server.start()).toBe("running");
  ({ rootToken: token, share } = await server.initialize());
  await call("POST", "sys/mounts/kv", { type: "kv" });
  expect(await status("POST", "kv/wide", WIDE)).toBe(204);
  // Without a backup, the cluster would have a condition from the start.
  await (
    await fetch(`${server.address}/v1/sys/storage/raft/snapshot`, { headers: { "X-Vault-Token": token } })
  ).bytes();
}, 180_000);

afterAll(async () => {
  await server.stop("SIGKILL");
  holder.kill();
  await server.remove();
});

it("audit records and a device on the same disk leave min_free_bytes, and each says what it gives up", async () => {
  fill(115 * MIB);
  expect(
    await status("POST", "sys/audit/file", { type: "file", options: { file_path: join(disk, "audit.log") } }),
  ).toBe(204);
  await expect.poll(conditions, SOON).toHaveProperty("audit_device_shares_disk");
  let leastBytes = freeBytes();
  for (let reads = 0; reads < 400; reads++) {
    expect(await status("GET", "kv/wide")).toBe(200);
    leastBytes = Math.min(leastBytes, freeBytes());
  }
  expect(leastBytes).toBeGreaterThan(50 * MIB);
  expect(await status("POST", "kv/new", { value: "1" })).toBe(204);
  const kinds = async () => Object.keys((await conditions()) ?? {}).sort();
  await expect.poll(kinds, SOON).toEqual(["audit_deleted_early", "audit_device_paused", "audit_records_dropped"]);

  for (const name of ["filler", "audit.log"]) rmSync(seen(name));
  process.kill(server.pid, "SIGHUP");
  await expect.poll(conditions, SOON).not.toHaveProperty("audit_records_dropped");
  expect(readFileSync(seen("audit.log"), "utf8").includes('"event":"dropped"')).toBe(true);
  await call("DELETE", "sys/audit/file");
  rmSync(seen("audit.log"));
  await expect.poll(conditions, SOON).toEqual({});
}, 180_000);

it("a node whose disk runs full says what takes the space, and serves again by itself when there is room", async () => {
  fill(30 * MIB);
  await expect
    .poll(conditions, SOON)
    .toHaveProperty("disk_low", expect.stringMatching(/free of 200 MiB \(other files \d+ MiB, /));
  const isStopped = async (): Promise<boolean> => {
    // This leaves room for the audit records of the write, but not for its row.
    fill(16 * 1024);
    await call("POST", "kv/new", { value: "1".repeat(30_000) });
    return (await conditions())?.["disk_full"] !== undefined;
  };
  await expect.poll(isStopped, SOON).toBe(true);
  expect(await call("GET", "kv/new")).toMatchObject({
    status: 503,
    json: { errors: [expect.stringContaining("other files")] },
  });
  rmSync(seen("filler"));
  await expect.poll(() => status("GET", "kv/new"), SOON).toBe(200);
  await expect.poll(conditions, SOON).toEqual({});
}, 180_000);

it("a node starts on a full disk, and waits for room", async () => {
  await server.stop("SIGKILL");
  rmSync(seen("data/reserve"), { force: true });
  fill();
  const started = server.start();
  await expect.poll(conditions, SOON).toEqual({ disk_full: expect.stringMatching(/other files.*free another/) });
  expect(await call("GET", "sys/health")).toMatchObject({ status: 503, json: { initialized: true, disk_low: true } });
  const diagnosed = await run(["operator", "diagnose", `-config=${join(server.directory, "config.json")}`]);
  expect(diagnosed.out).toContain("The disk is full");
  expect(diagnosed.out).not.toMatch(/already in use|operator unseal/);
  rmSync(seen("filler"));
  expect(await started).toBe("running");
  await call("PUT", "sys/unseal", { key: share });
  await expect.poll(() => status("POST", "kv/new", { value: "2" }), SOON).toBe(204);
}, 180_000);
