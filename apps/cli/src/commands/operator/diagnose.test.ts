import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type Harness, startHarness } from "../../testing/harness.ts";

const HEALTHY = {
  initialized: true,
  sealed: false,
  ha_connection_healthy: true,
  strongroom_version: "1.0.0",
  audit_devices_failing: 0,
};

let harness: Harness;
beforeEach(async () => {
  harness = await startHarness();
});
afterEach(() => harness.close());

function health(fields: object): void {
  const body = { ...HEALTHY, server_time_utc: Math.floor(Date.now() / 1000), ...fields };
  harness.routes = { ...harness.routes, "GET /v1/sys/health": [200, body] };
}

async function diagnose(environment = {}): Promise<{ readonly code: number; readonly wrong: readonly string[] }> {
  const { code, out } = await harness.run(["operator", "diagnose", "-format=json"], { environment });
  const { findings } = JSON.parse(out) as { findings: readonly { check: string; status: string; advice?: string }[] };
  const wrong = findings.filter(({ status }) => status === "failure" || status === "warning");
  expect(wrong.every(({ advice }) => advice !== undefined)).toBe(true);
  return { code, wrong: wrong.map(({ check, status }) => `${check} ${status}`) };
}

describe("operator diagnose", () => {
  it("names what is wrong with a server that does not list its conditions, with exit codes for scripts", async () => {
    health({});
    expect(await diagnose()).toEqual({ code: 0, wrong: [] });
    health({ server_time_utc: 1 });
    expect(await diagnose()).toEqual({ code: 2, wrong: ["clock warning"] });
    const faults: readonly [object, string][] = [
      [{ sealed: true }, "seal failure"],
      [{ sealed: true, unseal_problem: "away" }, "seal failure"],
      [{ ha_connection_healthy: false }, "leader failure"],
      [{ removed_from_cluster: true }, "server failure"],
      [{ data_damaged: true }, "data failure"],
      [{ disk_low: true }, "disk-low failure"],
      [{ audit_devices_failing: 1 }, "audit failure"],
    ];
    for (const [fields, wrong] of faults) {
      health(fields);
      expect(await diagnose()).toEqual({ code: 1, wrong: [wrong] });
    }
    await harness.close();
    expect(await diagnose()).toEqual({ code: 1, wrong: ["server failure"] });
  });

  it("asks the node of its configuration, although VAULT_ADDR names a healthy one", async () => {
    health({});
    const folder = mkdtempSync(join(tmpdir(), "strongroom-diagnose-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "node.hcl");
    writeFileSync(file, `storage "raft" { path = "${folder}/data" }\nlistener "tcp" { address = "127.0.0.78:8200" }`);
    const { code, out } = await harness.run(["operator", "diagnose", `-config=${file}`]);
    expect([code, out, harness.seen]).toEqual([1, expect.stringContaining("No server runs on this node"), []]);
    const asked = await harness.run(["operator", "diagnose", `-config=${file}`, `-address=${harness.address}`]);
    expect(asked.out).toContain("The server is unsealed and has a leader");
  });

  it.each([
    ["1 time-sync.target   start waiting", "waits for time-sync.target"],
    ["1 network-online.target start waiting", "No server runs on this node"],
  ])("explains a start that systemd has queued behind the job %s", async (job, text) => {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-diagnose-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "node.hcl");
    writeFileSync(file, `storage "raft" { path = "${folder}/data" }\nlistener "tcp" { address = "127.0.0.78:8200" }`);
    const jobs = `${job}\n92 strongroom.service start waiting\n93 systemd-time-wait-sync.service start running`;
    writeFileSync(join(folder, "systemctl"), `#!/bin/sh\necho '${jobs}'\n`, { mode: 0o755 });
    const result = await harness.run(["operator", "diagnose", `-config=${file}`], { environment: { PATH: folder } });
    expect(result).toMatchObject({ code: 1, out: expect.stringContaining(text) });
  });

  it("examines the other members with a token", async () => {
    health({});
    const member = { api_address: harness.address, cluster_address: harness.address, online: true, sealed: false };
    const nodes = [
      { ...member, hostname: "node-0", entries_behind: 0 },
      { ...member, hostname: "node-1", sealed: true, entries_behind: 20_000 },
      { ...member, hostname: "node-2", online: false },
    ];
    const servers = nodes.map(({ online }) => ({ voter: true, online }));
    harness.routes = {
      ...harness.routes,
      "GET /v1/sys/ha-status": [200, { data: { nodes } }],
      "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }],
      "GET /v1/sys/audit": [200, { data: {} }],
    };
    expect(await diagnose({ VAULT_TOKEN: "t" })).toEqual({
      code: 2,
      wrong: ["member-behind warning", "audit-devices warning"],
    });
  });

  it("shows the conditions that the node reports, and guesses none", async () => {
    health({ initialized: false, sealed: true, disk_low: true });
    const open = { state: "open", summary: "It waits.", remedy: "Wait.", subjects: [], count: null, since: null };
    const cases: readonly [object, number, string][] = [
      [{ kind: "not_admitted", severity: "critical" }, 1, "not_admitted failure"],
      [{ kind: "member_offline", severity: "warning" }, 1, "member-offline failure"],
      [{ kind: "restore_hold", severity: "warning" }, 2, "hold warning"],
      [{ kind: "disk_low", severity: "critical", state: "unknown" }, 2, "disk_low warning"],
    ];
    for (const [condition, code, wrong] of cases) {
      const data = { conditions: [{ ...open, ...condition }], unseen: [] };
      harness.routes = { ...harness.routes, "GET /v1/sys/conditions": [200, { data }] };
      expect(await diagnose()).toEqual({ code, wrong: [wrong] });
    }
  });

  it("finds the faults of the node in a namespace too, whose list lacks them", async () => {
    health({ disk_low: true });
    const environment = { VAULT_TOKEN: "t", VAULT_NAMESPACE: "team" };
    const listing = (...conditions: object[]) => {
      harness.routes = { ...harness.routes, "GET /v1/sys/conditions": [200, { data: { conditions, unseen: [] } }] };
    };
    listing();
    expect(await diagnose(environment)).toEqual({ code: 1, wrong: ["disk-low failure"] });
    expect((await harness.run(["operator", "diagnose"], { environment })).out).not.toContain("The node reports no");
    health({ sealed: true });
    const open = { state: "open", summary: "Sealed.", remedy: "Unseal.", subjects: [], count: null, since: null };
    listing({ ...open, kind: "sealed", severity: "critical", scope: "node" });
    expect(await diagnose(environment)).toEqual({ code: 1, wrong: ["seal failure"] });
  });

  it("finds the hold in a namespace too", async () => {
    health({});
    harness.routes = {
      ...harness.routes,
      "GET /v1/sys/conditions": [200, { data: { conditions: [], unseen: [] } }],
      "GET /v1/sys/seal-status": [200, { restore_hold: true }],
    };
    expect(await diagnose({ VAULT_TOKEN: "t", VAULT_NAMESPACE: "team" })).toEqual({ code: 2, wrong: ["hold warning"] });
  });

  it("does not try the cluster port of a development server", async () => {
    health({});
    const nodes = [{ hostname: "dev", cluster_address: "https://127.0.0.1:0", online: true, sealed: false }];
    harness.routes = { ...harness.routes, "GET /v1/sys/ha-status": [200, { data: { nodes } }] };
    expect(await diagnose({ VAULT_TOKEN: "t" })).toEqual({ code: 0, wrong: [] });
  });

  it.each([
    { where: "between distant voters", named: true },
    { where: "between five distant voters", voters: 5, named: true },
    { where: "that are on already", enabled: true, named: false },
    { where: "between near voters", echo: 9, named: false },
    { where: "before the distance is measured", echo: null, named: false },
    { where: "for a distant non-voter", voter: false, named: false },
    { where: "that could not be renewed in time", voters: 5, echo: 200, named: false },
  ])("names read leases $where: $named", async ({ voters = 3, echo = 60, enabled = false, voter = true, named }) => {
    health({});
    const names = Array.from({ length: voter ? voters : voters + 1 }, (_, i) => `node-${i}`);
    const nodes = names.map((hostname, i) => ({ hostname, echo_duration_ms: i === 1 ? (echo ?? undefined) : 0 }));
    const servers = names.map((node_id, i) => ({ node_id, voter: voter || i !== 1 }));
    harness.routes = {
      ...harness.routes,
      "GET /v1/sys/ha-status": [200, { data: { nodes } }],
      "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }],
      "GET /v1/sys/storage/raft/read-leases": [200, { data: { enabled } }],
    };
    const { code, out } = await harness.run(["operator", "diagnose"], { environment: { VAULT_TOKEN: "t" } });
    expect([code, out.includes("strongroom operator raft read-leases enable")]).toEqual([0, named]);
  });

  it("shows the remedy below each problem", async () => {
    health({ sealed: true });
    const { out } = await harness.run(["operator", "diagnose"]);
    expect(out).toContain("[failure]  The node is sealed\n           → strongroom operator unseal\n");
  });
});
