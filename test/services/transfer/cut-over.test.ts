/** `cut-over URL` from a Vault of three nodes, with an audit file and KV version 1. The tests build on each other. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { importComplete } from "./complete-move.ts";

describe("a cut-over from three nodes of Vault", { timeout: 4 * SERVICE_START_MS }, () => {
  const home = mkdtempSync(join(tmpdir(), "strongroom-cut-over-"));
  const logs = join(home, "logs");
  let nodes: readonly RaftPeer[];
  let first: RaftPeer;
  let ours: DevServer;

  const areSealed = () => Promise.all(nodes.map(async (node) => (await node.send("GET", "sys/seal-status"))["sealed"]));
  const sealedCount = async () => (await areSealed()).filter(Boolean).length;

  function cutOver(...args: readonly string[]) {
    const shares = [...first.shares];
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    return run(["cut-over", ...args], { environment, typed: () => shares.shift() ?? "" });
  }

  beforeAll(async () => {
    [nodes, ours] = await Promise.all([RaftPeer.startCluster(home, "Vault 2.0.1", 3), DevServer.start(home)]);
    first = nodes[0] as RaftPeer;
    mkdirSync(logs);
    await first.ask("POST", "sys/audit/file", { type: "file", options: { file_path: join(logs, "audit.log") } });
    await first.ask("POST", "sys/mounts/secret", { type: "kv" });
    await first.ask("POST", "secret/early", { a: "b" });
    for (const type of ["pki", "transit"]) await first.ask("POST", `sys/mounts/${type}`, { type });
    await first.ask("POST", "pki/root/generate/internal", { common_name: "Shop", key_type: "ec", ttl: "700h" });
    await first.ask("POST", "transit/keys/email", {});
    await first.ask("POST", "sys/auth/approle", { type: "approle" });
    await first.ask("POST", "auth/approle/role/web", {});
    return async () => {
      await Promise.all([ours.close(), ...nodes.map((node) => node.close())]);
      rmSync(home, { recursive: true, force: true });
    };
  }, 4 * SERVICE_START_MS);

  it("tries the audit file in the plan, and says what to do", async () => {
    expect((await importComplete(first, ours, "-plan")).out).toContain(
      "the node needs this path for a file of its own",
    );
    // Vault keeps writing to the file that it has open.
    rmSync(logs, { recursive: true });
    for (const flags of [["-plan"], []])
      expect((await importComplete(first, ours, ...flags)).out).toContain(`create ${logs} on each node`);
    expect(await cutOver(first.address)).toMatchObject({ code: 3, err: expect.stringContaining("sys/audit/file") });
    expect(await sealedCount()).toBe(0);
    await first.ask("DELETE", "sys/audit/file");
    const { code, out } = await importComplete(first, ours);
    expect(code, out).toBe(0);
  });

  it("refuses while a standby can take over from the sealed node", async () => {
    await first.ask("PUT", "sys/seal");
    expect(await cutOver()).toMatchObject({ code: 3, err: expect.stringContaining("answers unsealed") });
    await eventually(() => (nodes[1] as RaftPeer).ask("POST", "secret/late", { a: "b" }), {
      timeoutMs: SERVICE_START_MS,
    });
    for (const key of first.shares.slice(0, 2)) await first.send("PUT", "sys/unseal", { key }, "");
    await eventually(() => first.ask("GET", "secret/late"), { timeoutMs: SERVICE_START_MS });
  });

  it("imports through a standby, and seals each node that takes over until none can", async () => {
    const { code, out, err } = await cutOver(first.address);
    expect(code, out + err).toBe(0);
    expect(await sealedCount()).toBe(2);
    expect(out).toContain("cannot become active without the others");
    for (const name of ["early", "late"]) expect(await ours.ask("GET", `secret/${name}`)).toEqual({ a: "b" });
    expect(await ours.ask("GET", "sys/move")).toMatchObject({ state: "cut-over" });
  });
});
