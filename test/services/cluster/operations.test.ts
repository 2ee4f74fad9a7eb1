/**
 * Operations on a running cluster of real processes. The tests share one cluster and run in order: shares and keys are
 * replaced, leadership moves, the state is saved to a file.
 */

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster, LocalNode } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 3 });
let directory: string;
let cluster: LocalCluster;
let shares: readonly string[];

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort(), workers: 2 });
  await cluster.up();
  shares = cluster.unsealKeys;
}, 120_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

type Body = Readonly<Record<string, unknown>>;

async function call(index: number, method: "GET" | "PUT", path: string, body?: Body): Promise<Body> {
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  const { status, json } = await cluster.request(index, { method, path, ...sent });
  if (status !== 200 && status !== 204) throw new Error(`${path}: ${status} ${JSON.stringify(json)}`);
  return (json ?? {}) as Body;
}

const isSealed = async (index: number): Promise<boolean> =>
  (await call(index, "GET", "sys/seal-status"))["sealed"] === true;

async function put(index: number, name: string): Promise<void> {
  await call(index, "PUT", `secret/data/${name}`, { data: { name } });
}

async function read(index: number, name: string): Promise<unknown> {
  return ((await call(index, "GET", `secret/data/${name}`))["data"] as { data: { name: string } }).data.name;
}

/** Rekeys with a share given to each of `at`, without verification. Returns the new shares. */
async function rekey(...at: readonly number[]): Promise<string[]> {
  const body = { secret_shares: 4, secret_threshold: 2, require_verification: false };
  const { nonce } = await call(at[0] as number, "PUT", "sys/rekey/init", body);
  let answer: Body = {};
  for (const [i, index] of at.entries())
    answer = await call(index, "PUT", "sys/rekey/update", { key: shares[i], nonce });
  expect(answer["complete"]).toBe(true);
  return answer["keys_base64"] as string[];
}

/** The command's standard output, as a user runs it. Throws its error output on failure. */
function execCli(args: readonly string[], environment: NodeJS.ProcessEnv): string {
  const env = { ...process.env, ...environment };
  return execFileSync(process.execPath, [STRONGROOM, ...args], { env, encoding: "utf8", stdio: "pipe" });
}

/** True if the node is unsealed, after giving the shares to another node if it was not. */
async function opened(index: number, at: number): Promise<boolean> {
  if (!(await isSealed(index))) return true;
  for (const key of shares.slice(0, 2)) await call(at, "PUT", "sys/unseal", { key });
  return !(await isSealed(index));
}

describe("a rekey", () => {
  it("keeps every unsealed node unsealed, and rows from before and after it are readable on each", async () => {
    await put(0, "before");
    const made = await rekey(1, 2, 0);
    for (const index of [0, 1, 2]) {
      await put(index, `after-${index}`);
      expect(await isSealed(index)).toBe(false);
    }
    for (const index of [0, 1, 2]) {
      expect(await read(index, "before")).toBe("before");
      expect(await read(index, `after-${(index + 1) % 3}`)).toBe(`after-${(index + 1) % 3}`);
    }
    shares = made;
  });

  it("is valid after kill -9 of all nodes: new shares unseal them, and an old one is reported as wrong", async () => {
    for (const index of [0, 1, 2]) await cluster.kill(index);
    await Promise.all([0, 1, 2].map((index) => cluster.startNode(index)));
    const old = await cluster.request(0, {
      method: "PUT",
      path: "sys/unseal",
      body: JSON.stringify({ key: cluster.unsealKeys[0] }),
    });
    expect([old.status, JSON.stringify(old.json)]).toEqual([
      400,
      expect.stringContaining("not one of the cluster's current unseal shares"),
    ]);
    await eventually(async () => {
      for (const key of shares.slice(0, 2)) await call(1, "PUT", "sys/unseal", { key });
      for (const index of [0, 1, 2]) expect(await isSealed(index)).toBe(false);
    });
    expect(await read(2, "after-0")).toBe("after-0");
  });

  it("seals a node that did not receive the new key, and new shares unseal it", async () => {
    const leader = await cluster.leader();
    const [asleep, awake] = [0, 1, 2].filter((index) => index !== leader) as [number, number];
    const { pid } = cluster.nodes[asleep] as { pid: number };
    process.kill(pid, "SIGSTOP");
    try {
      shares = await rekey(awake, leader);
    } finally {
      process.kill(pid, "SIGCONT");
    }
    await eventually(async () => expect(await isSealed(asleep)).toBe(true));
    await eventually(async () => expect(await opened(asleep, awake)).toBe(true));
    expect(await read(asleep, "before")).toBe("before");
  });

  it("returns the only copy of the new shares through a follower, although the leader waits for a silent member", async () => {
    const leader = await cluster.leader();
    const [asleep, awake] = [0, 1, 2].filter((index) => index !== leader) as [number, number];
    const body = { secret_shares: 4, secret_threshold: 2, require_verification: false };
    const { nonce } = await call(awake, "PUT", "sys/rekey/init", body);
    await call(awake, "PUT", "sys/rekey/update", { key: shares[0], nonce });
    const { pid } = cluster.nodes[asleep] as { pid: number };
    process.kill(pid, "SIGSTOP");
    try {
      shares = (await call(awake, "PUT", "sys/rekey/update", { key: shares[1], nonce }))["keys_base64"] as string[];
    } finally {
      process.kill(pid, "SIGCONT");
    }
    await eventually(async () => expect(await isSealed(asleep)).toBe(true));
    await eventually(async () => expect(await opened(asleep, awake)).toBe(true));
  });
});

describe("a node that is sealed", () => {
  it("is unsealed only when its old workers have ended, and then loses no request", async () => {
    const leader = await cluster.leader();
    const [sealed, other] = [0, 1, 2].filter((index) => index !== leader) as [number, number];
    const failures: unknown[] = [];
    for (let i = 0; i < 3; i++) {
      const sealing = call(sealed, "PUT", "sys/seal");
      await eventually(async () => expect(await isSealed(sealed)).toBe(true));
      await eventually(async () => expect(await opened(sealed, other)).toBe(true));
      const writers = Array.from({ length: 8 }, async (_, writer) => {
        for (let j = 0; j < 25; j++)
          await put(sealed, `reopened-${i}-${writer}-${j}`).catch((error: unknown) => failures.push(error));
      });
      await Promise.all(writers);
      await sealing;
    }
    expect(failures).toEqual([]);
  });

  it("accepts shares as soon as it has responded", async () => {
    const leader = await cluster.leader();
    await call(leader, "PUT", "sys/seal");
    for (const key of shares.slice(0, 2)) await call(leader, "PUT", "sys/unseal", { key });
    await eventually(async () => expect(await opened(leader, leader)).toBe(true));
    expect(await read(leader, "before")).toBe("before");
  });
});

describe("an operator", () => {
  it("can transfer leadership on any node, and no write fails meanwhile", async () => {
    let going = true;
    const failures: unknown[] = [];
    const writers = [0, 1, 2].map(async (index) => {
      for (let i = 0; going; i++)
        await put(index, `moving-${index}-${i}`).catch((error: unknown) => failures.push(error));
    });
    for (let i = 0; i < 3; i++) {
      const leader = await cluster.leader();
      const [asked, next] = [0, 1, 2].filter((index) => index !== leader) as [number, number];
      await call(asked, "PUT", "sys/storage/raft/transfer-leader", { server_id: `node-${next}` });
      await eventually(async () => expect(await cluster.leader()).toBe(next));
    }
    going = false;
    await Promise.all(writers);
    expect(failures).toEqual([]);
  });

  it("can save the whole state to a verified file that only its owner can read", async () => {
    await put(1, "in-the-snapshot");
    const file = join(directory, "backup.snap");
    const { apiAddress } = cluster.nodes[0] as LocalNode;
    const environment = {
      VAULT_ADDR: apiAddress,
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: cluster.rootToken,
    };
    const save = ["operator", "raft", "snapshot", "save", "-format=json", file];
    const saved = JSON.parse(execCli(save, environment)) as Body;
    expect(saved).toMatchObject({ voters: 3, signed: true });
    expect(Number(saved["rows"])).toBeGreaterThan(20);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(existsSync(`${file}.part`)).toBe(false);
    const inspect = ["operator", "raft", "snapshot", "inspect", "-format=json", file];
    expect(JSON.parse(execCli(inspect, environment))).toEqual(saved);
    const bytes = readFileSync(file);
    expect(bytes.includes("in-the-snapshot")).toBe(false);
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] as number) ^ 1;
    writeFileSync(file, bytes);
    expect(() => execCli(inspect, environment)).toThrow(/damaged/);
  });
});
