/** The audit records of a request, and the memory that it returns. */
import { metricsText } from "@strongroom/runtime";
import { MemoryCluster, openCluster, wrapOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type ResponseHold, releaseAll } from "../budgets/meter.ts";

const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
let world: MemoryCluster;

beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/secret", { type: "kv-v2" });
});

const fillDisk = async () => void Object.assign(world.node.auditDisk, { freeBytes: 0 });

/** Ann needs the approval of bob for all secrets. */
async function gate(): Promise<void> {
  await world.policy("p", `path "secret/*" { capabilities = ["create", "read", "update"] ${GATE} }`);
  await world.policy("approve", { "sys/control-group/authorize": "update" });
  await world.person("ann", ["p"]);
  const { id } = await world.person("bob", ["approve"]);
  await world.write("identity/group/name/security", { member_entity_ids: [id] });
}

describe("the first request that meets a full audit disk", () => {
  it("starts no effect", async () => {
    await fillDisk();
    expect(await world.code("update", "sys/step-down")).toMatch(/^audit_unavailable/);
    expect(world.node.cluster.calls).toEqual([]);
  });

  it("does not unseal", async () => {
    await world.write("sys/seal");
    const [first, second] = world.node.unsealKeys;
    await world.write("sys/unseal", { key: first });
    await fillDisk();
    expect(await world.code("update", "sys/unseal", { body: { key: second } })).toMatch(/^audit_unavailable/);
    expect(world.node.barrier.sealed).toBe(true);
  });

  it("is not held at a gate", async () => {
    await gate();
    await fillDisk();
    const { commits } = world.store;
    await expect(world.callAs("ann", "read", "secret/data/a")).rejects.toMatchObject({ code: "audit_unavailable" });
    expect(world.store.commits).toBe(commits);
  });

  it("has an unknown outcome if its effect has begun", async () => {
    vi.spyOn(world.node.cluster, "stepDown").mockImplementation(fillDisk);
    expect(await world.code("update", "sys/step-down")).toMatch(/^audit_outcome_unknown/);
  });

  it("has an unknown outcome if it has changed something without a token", async () => {
    const fresh = new MemoryCluster();
    fresh.beforeNextCommit(async () => Object.assign(fresh.node.auditDisk, { freeBytes: 0 }));
    await expect(fresh.node.initialize()).rejects.toMatchObject({ code: "audit_outcome_unknown" });
  });
});

describe("a request", () => {
  it("that ends at a stricter gate is audited as one that its policies allow", async () => {
    await gate();
    await world.put("a");
    await world.lowerVersion();
    const { accessor } = wrapOf(await world.callAs("ann", "update", "secret/data/a", { body: { data: { n: 1 } } }));
    await world.callAs("bob", "update", "sys/control-group/authorize", { body: { accessor } });
    await world.policy("p", `path "secret/*" { capabilities = ["update"] ${GATE.replace("= 1", "= 2")} }`);
    await expect(world.callAs("ann", "update", "sys/approvals/run", { body: { accessor } })).rejects.toThrow(
      "has ended",
    );
    expect(world.node.auditRecords().at(-2)).toMatchObject({
      request: { path: "secret/data/a" },
      auth: { policy_results: { allowed: true } },
    });
  });

  it("without a token is audited with its mount and the configured headers", async () => {
    await world.write("sys/config/auditing/request-headers/x-trace");
    // An open endpoint uses the settings that another request has loaded.
    await world.get("a");
    await world.write("sys/unseal", { reset: true }, { token: null, headers: { "x-trace": ["7"] } });
    expect(world.node.auditRecords().at(-1)).toMatchObject({
      type: "response",
      request: { path: "sys/unseal", mount_point: "sys/", headers: { "x-trace": ["7"] } },
    });
  });

  it.each([true, false])("over its rate limit is counted, and audited if that is configured: %s", async (audits) => {
    await world.fill({
      "sys/quotas/config": { enable_rate_limit_audit_logging: audits },
      "sys/quotas/rate-limit/q": { path: "secret/", rate: 1, interval: 60 },
    });
    await world.get("a");
    await expect(world.get("b")).rejects.toThrow('"secret/data/b"');
    expect(JSON.stringify(world.node.auditRecords()).includes("secret/data/b")).toBe(audits);
    expect(metricsText(await world.node.dependencies.allMetrics())).toMatch(/violation.*"q".* 1$/m);
  });

  it("holds the memory of its response until that is sent, and none after a refusal", async () => {
    const { responses } = world.node.services.budgets;
    await world.put("a", { value: "x".repeat(600_000) });
    await world.get("a");
    await world.code("read", "none/a");
    expect(responses.used).toBe(0);
    const holds: ResponseHold[] = [];
    await world.read("secret/data/a", { holds });
    expect(responses.used).toBeGreaterThan(600_000);
    releaseAll(holds);
    await world.write("sys/batch-read", { paths: ["secret/data/a"] }, { holds });
    expect(responses.used / 600_000).toBeCloseTo(1, 1);
    releaseAll(holds);
    expect(responses.used).toBe(0);
  });
});
