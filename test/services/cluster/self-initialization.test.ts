/** New clusters that set themselves up by the `initialize` blocks of their configuration. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { afterEach, beforeEach, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 1 });
let directory: string;
let cluster: LocalCluster | undefined;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
});
afterEach(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

async function configure(requests: readonly object[]): Promise<LocalCluster> {
  const keyFile = join(directory, "seal.key");
  writeFileSync(keyFile, "0123456789abcdef".repeat(4));
  const config = {
    seal: [{ static: { current_key: `file://${keyFile}`, current_key_id: "one" } }],
    initialize: [{ setup: { request: requests } }],
  };
  cluster = await createCluster({ directory, nodes: 1, basePort: await basePort(), config });
  return cluster;
}

const update = (path: string, data: object) => ({ operation: "update", path, data });

it("a cluster mounts, writes and creates an administrator, and keeps no root token", async () => {
  const started = await configure([
    { userpass: update("sys/auth/userpass", { type: "userpass" }) },
    { admin: update("auth/userpass/users/admin", { password: "hunter22", token_policies: ["default"] }) },
  ]);
  await started.startNode(0);
  const login = { method: "POST", path: "auth/userpass/login/admin", body: '{"password":"hunter22"}' } as const;
  await expect.poll(async () => (await started.request(0, login)).status, { timeout: 60_000 }).toBe(200);
  const data = started.nodes[0]?.dataDir ?? "";
  await expect.poll(() => existsSync(join(data, "self-initialization")), { timeout: 10_000 }).toBe(false);
  expect(readFileSync(join(data, "recovery-key"), "utf8")).toMatch(/^[\w+/]+=*\n$/);
  await started.kill(0, "SIGTERM");
  await started.restart(0);
  await expect.poll(async () => (await started.request(0, login)).status, { timeout: 60_000 }).toBe(200);
}, 180_000);

it("a node ends when its set-up fails, and refuses to go on with a cluster without an administrator", async () => {
  const started = await configure([{ wrong: update("sys/auth/userpass", { type: "no-such-method" }) }]);
  // The node may end before it has answered.
  await started.startNode(0).catch(() => undefined);
  await expect.poll(() => started.nodes[0]?.pid, { timeout: 60_000 }).toBeUndefined();
  const log = readFileSync(started.nodes[0]?.logFile ?? "", "utf8");
  expect(log).toContain("request setup.wrong of the configuration's initialize blocks failed");
  await started.startNode(0).catch(() => undefined);
  await expect.poll(() => started.nodes[0]?.pid, { timeout: 60_000 }).toBeUndefined();
  expect(readFileSync(started.nodes[0]?.logFile ?? "", "utf8")).toContain(
    "did not complete, and it has no administrator",
  );
}, 180_000);
