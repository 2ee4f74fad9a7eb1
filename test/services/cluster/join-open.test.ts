/** A join token that unseals the joining node: real processes, without a share for the second one. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 2 });
let directory: string;
let cluster: LocalCluster;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 2, basePort: await basePort() });
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.openNode(0);
});

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

async function isSealed(index: number): Promise<boolean> {
  const { json } = await cluster.request(index, { method: "GET", path: "sys/seal-status" });
  return (json as { readonly sealed: boolean }).sealed;
}

async function write<Data>(path: string, body: object, token?: string) {
  const { json } = await cluster.request(0, {
    method: "POST",
    path,
    body: JSON.stringify(body),
    ...(token && { token }),
  });
  return json as { readonly data: Data; readonly auth: Record<"client_token" | "entity_id", string> };
}

describe("a join token made with -open", () => {
  it("admits no node once its creator has lost timed access, or was offboarded", async () => {
    await write("sys/policies/acl/joins", { policy: 'path "sys/storage/*" { capabilities = ["update", "sudo"] }' });
    await write("sys/auth/userpass", { type: "userpass" });
    await write("auth/userpass/users/eve", { password: "p" });
    const { auth } = await write("auth/userpass/login/eve", { password: "p" });
    const group = (await write<{ id: string }>("identity/group", { policies: ["joins"] })).data.id;
    const membership = `identity/membership/${group}/${auth.entity_id}`;
    const newToken = async () => {
      await write(membership, { ttl: "1h" });
      return (await write<{ token: string }>("sys/storage/raft/join-token", { open: true }, auth.client_token)).data
        .token;
    };
    const timed = await newToken();
    await cluster.request(0, { method: "DELETE", path: membership });
    await expect(cluster.startNode(1, { joinToken: timed })).rejects.toThrow(/join token/);
    const last = await newToken();
    expect((await write(`sys/offboard/${auth.entity_id}`, {})).data).toMatchObject({
      clean: true,
      grants: expect.arrayContaining([expect.objectContaining({ kind: "join token", state: "ended" })]),
    });
    await expect(cluster.startNode(1, { joinToken: last })).rejects.toThrow(/join token/);
  });

  it("unseals the node that joins with it, once: after it was sealed or restarted, the node stays sealed", async () => {
    const made = await cluster.request(0, {
      method: "POST",
      path: "sys/storage/raft/join-token",
      body: JSON.stringify({ open: true }),
    });
    const { token } = (made.json as { readonly data: { readonly token: string } }).data;
    await cluster.startNode(1, { joinToken: token });
    await expect.poll(() => isSealed(1)).toBe(false);
    const sealing = await cluster.request(1, { method: "PUT", path: "sys/seal" });
    expect(sealing.status).toBe(204);
    await sleep(1500);
    expect(await isSealed(1)).toBe(true);
    await cluster.kill(1);
    await cluster.startNode(1, { joinToken: token });
    await sleep(1500);
    expect(await isSealed(1)).toBe(true);
  });
});
