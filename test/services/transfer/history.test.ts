/** A real Vault gets a random past, moves by the guide, and then gets the same requests as its copy. */
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { MemoryServer } from "../../quick/transfer/memory-server.ts";
import { VAULTS } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";
import { describeFinding } from "../difference/finding.ts";
import { Comparison } from "../difference/run.ts";
import { Past } from "./past.ts";

const { MOVE_HISTORIES: count, STRONGROOM_SEED: given } = process.env;
const firstSeed = Number(given ?? (count === undefined ? 1 : randomInt(1e9)));
const HISTORIES = Array.from({ length: count === undefined ? 1 : VAULTS.length * Number(count) }, (_, index) => {
  const seed = firstSeed + index;
  return { seed, peer: VAULTS[(seed + 1) % VAULTS.length] ?? VAULTS[0] };
});
const STEPS_BETWEEN_EPISODES = 5;
const STEPS_AFTER_THE_MOVE = 150;
const postgres = new Postgres();

describe("a Vault with a past", { timeout: SERVICE_START_MS }, () => {
  it.each(HISTORIES)("moves without a gap or a difference: seed $seed, $peer", async ({ seed, peer }) => {
    const home = mkdtempSync(join(tmpdir(), "strongroom-history-"));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    const config = { raw_storage_endpoint: true, log_level: "error" };
    const vault = await RaftPeer.start(home, peer, { config, reaches: [postgres.port] });
    onTestFinished(vault.close);
    const node = await MemoryServer.start();
    onTestFinished(node.close);
    await node.write("sys/audit/file", { type: "file", description: "own", options: { file_path: "discard" } });
    const ours = { port: Number(new URL(node.address).port), rootToken: node.node.rootToken };
    const comparison = await Comparison.beforeMove({ vault, ours, close: node.close });
    onTestFinished(() => comparison.close());
    const [steps, past] = [comparison.steps(seed), await Past.begin(comparison.vault, postgres, seed)];

    async function live(rounds: number): Promise<void> {
      for (const episode of past.episodes(rounds)) {
        await episode();
        for (let taken = 0; taken < STEPS_BETWEEN_EPISODES; taken++)
          await comparison.takeAtVault(steps.next().value[0]);
      }
    }
    let repeats = 3;
    async function expectNoGap(...flags: readonly string[]): Promise<void> {
      const shares = [...vault.shares];
      const args = ["import", "-complete", "-root-tokens", "-rate=0", "-format=json", ...flags, vault.address];
      const environment = { VAULT_REMOTE_TOKEN: vault.rootToken };
      const { out, err } = await node.run(args, { environment, typed: () => shares.shift() ?? "" });
      expect(out, err).not.toBe("");
      const { gaps, failed = {} } = JSON.parse(out).data;
      // Vault may have worked in the background, such as on a revocation. The guide says to import again.
      if (gaps?.snapshot !== undefined && repeats-- > 0) return expectNoGap(...flags);
      expect.soft({ gaps, failed }, `import ${flags.join(" ")}`).toEqual({ gaps: {}, failed: {} });
    }

    await live(3);
    await expectNoGap("-plan");
    await expectNoGap();
    await live(2);
    await expectNoGap("-delete");
    await vault.ask("POST", "sys/seal");
    expect(await node.run(["cut-over"])).toMatchObject({ code: 0 });

    // An operator keeps the old server down. Here it says what the answers should be.
    for (const key of vault.shares.slice(0, 2)) await vault.send("PUT", "sys/unseal", { key }, "");
    for (const mount of ["kv", "kept", "flat"])
      await eventually(() => vault.ask("GET", `${mount}/config`), { timeoutMs: SERVICE_START_MS });
    await comparison.afterMove();
    for (const [index, probe] of past.probes().entries()) await comparison.take(probe, { seed, index, kind: "probe" });
    for (let taken = 0; taken < STEPS_AFTER_THE_MOVE; taken++) {
      const [step, place] = steps.next().value;
      // A secret has arrived with the limit that was in effect, which a later change of the mount's does not lower.
      if (step.path !== "kv/config") await comparison.take(step, place);
    }
    expect(comparison.undeclared.map(describeFinding)).toEqual([]);

    // Only the copy knows of these requests, so it must have the passwords that Vault has rotated.
    for (const name of (await node.keys("sql/static-roles")) as string[]) {
      await node.write(`sql/rotate-role/${name}`);
      const { username, password } = await node.read(`sql/static-creds/${name}`);
      expect(await postgres.query("SELECT 1", { user: String(username), password: String(password) })).toEqual([1]);
    }
    const leased = () => postgres.query(`SELECT rolname FROM pg_roles WHERE rolname LIKE 'leased-${seed}-%'`);
    expect(await leased()).not.toEqual([]);
    await node.write("sys/leases/revoke-prefix/sql/creds");
    await eventually(async () => expect(await leased()).toEqual([]));
  });
});
