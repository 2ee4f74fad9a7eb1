/** What the pipeline gives to the code of a backend, and what it makes of the response. */
import {
  defineBackend,
  definePath,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  type PrepareContext,
  type RequestContext,
} from "@strongroom/logical";
import { metricsText, silentLogger, utf8 } from "@strongroom/runtime";
import { type MemoryCluster, openCluster, sweepTokens, wrapOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";

const LEASE = { ttlSeconds: 600, maxTtlSeconds: 0, renewable: true, internal: {} };
const DATA = { kind: "data", data: { n: 1 } } as const;
const handler = vi.fn<(context: RequestContext, request: LogicalRequest) => LogicalResponse>();
const prepare = vi.fn<(context: PrepareContext) => Promise<unknown>>();
const plain = { summary: "For tests.", handler };
const common = { effect: "setting", fields: {}, synopsis: "For tests.", description: "For tests." } as const;
const backend = defineBackend({
  type: "test",
  help: "For tests.",
  paths: [
    definePath({ ...common, pattern: "plain", operations: { read: plain, update: plain } }),
    definePath({ ...common, pattern: "raw", rawBody: true, operations: { update: plain } }),
    definePath({ ...common, pattern: "prepared", operations: { update: { ...plain, prepare } } }),
    definePath({ ...common, pattern: "login", access: "login", operations: { update: { ...plain, prepare } } }),
  ],
});
let world: MemoryCluster;

beforeEach(async () => {
  handler.mockReset().mockReturnValue(DATA);
  prepare.mockReset();
  world = await openCluster({
    backends: [
      { type: "engine", category: "secret", create: () => backend },
      { type: "method", category: "auth", create: () => backend },
    ],
  });
  await world.fill({ "sys/mounts/e": { type: "engine" }, "sys/auth/m": { type: "method" } });
});

describe("a preparation", () => {
  it("shows the words of another system to an operator, and only logs them for a login", async () => {
    const warn = vi.fn();
    const core = world.node.openCore({ logger: { ...silentLogger, warn } });
    prepare.mockRejectedValue(new LogicalError("external_error", "db7 is down", { summary: "no answer" }));
    expect(await world.code("update", "auth/m/prepared", { core })).toBe("external_error: db7 is down");
    expect(await world.code("update", "auth/m/login", { core })).toBe("external_error: no answer");
    expect(warn.mock.calls).toEqual([[expect.any(String), { path: "auth/m/login", reason: "db7 is down" }]]);
    prepare.mockRejectedValue(new LogicalError("invalid_request", "wrong password"));
    expect(await world.code("update", "auth/m/login")).toBe("invalid_request: wrong password");
  });

  it("knows which users are disabled", async () => {
    const mount_accessor = await world.accessor("m");
    for (const name of ["ann", "bob"]) {
      const { id } = await world.write("identity/entity", { disabled: name === "ann" });
      await world.write("identity/entity-alias", { name, canonical_id: id, mount_accessor });
    }
    prepare.mockImplementation(async (context) => ["ann", "bob", "cat"].filter((name) => context.isDisabled?.(name)));
    await world.write("auth/m/login");
    expect(prepare).toHaveResolvedWith(["ann"]);
  });

  it("that asks for a Kerberos ticket is no failed login", async () => {
    prepare.mockRejectedValue(new LogicalError("negotiation_required", "send a ticket"));
    await expect(world.write("auth/m/login")).rejects.toThrow("send a ticket");
    expect(metricsText(await world.node.dependencies.allMetrics())).not.toContain("login_failures_total");
  });

  it("does not begin if its request cannot be audited", async () => {
    world.node.auditDisk.freeBytes = 0;
    expect(await world.code("update", "e/prepared")).toMatch(/^audit_unavailable/);
    expect(prepare).not.toHaveBeenCalled();
  });
});

describe("a handler", () => {
  it("gets an unparsed body only if it asks for one", async () => {
    await world.write("e/raw", [1]);
    expect(handler.mock.lastCall?.[1]).toMatchObject({ rawBody: utf8("[1]"), body: undefined });
    await world.write("e/plain");
    expect(handler.mock.lastCall?.[1]).not.toHaveProperty("rawBody");
  });

  it("finds other mounts, but not the cubbyholes", async () => {
    handler.mockImplementation(({ others }) => ({
      kind: "data",
      data: { found: ["e/a", "cubbyhole/a", "none/a"].filter((path) => others?.mountAt(path)) },
    }));
    expect(await world.read("e/plain")).toEqual({ found: ["e/a"] });
  });

  it("spends no use of a token by a bug", async () => {
    const { token } = await world.createToken({ num_uses: 1 });
    handler.mockImplementation(() => {
      throw new TypeError("a bug");
    });
    await expect(world.read("e/plain", { token })).rejects.toThrow("a bug");
    expect(await world.write("auth/token/lookup", { token })).toMatchObject({ num_uses: 1 });
  });
});

describe.each(["data", "effect"] as const)("a response of the kind %s", (kind) => {
  const respond = (more: object) =>
    handler.mockReturnValue(kind === "data" ? { ...DATA, ...more } : { kind, run: async () => DATA, ...more });

  it("has only the lease and the warnings that apply", async () => {
    respond({});
    expect(await world.call("read", "e/plain")).toEqual({ ...DATA, status: 200, mountType: "engine" });
    respond({ lease: LEASE });
    expect(await world.call("read", "e/plain")).not.toHaveProperty("warnings");
    respond({ lease: { ...LEASE, maxTtlSeconds: 60, renewable: false }, warnings: ["own"] });
    expect(await world.call("read", "e/plain")).toMatchObject({
      lease: { ttlSeconds: 60, renewable: false },
      warnings: ["own", expect.stringContaining("TTL")],
    });
  });

  it("is wrapped without a lease too", async () => {
    respond({});
    expect(wrapOf(await world.call("read", "e/plain", { wrapTtlSeconds: 60 })).creationPath).toBe("e/plain");
  });

  it.each([
    ["service", { ttlSeconds: 600, renewable: true }],
    ["batch", { ttlSeconds: 60, renewable: false }],
  ])("gives a %s token of one minute the lease %j, which ends with the token's parent", async (type, lease) => {
    respond({ lease: LEASE });
    const parent = await world.token("p", { "*": "read update" });
    const { token } = await world.createToken({ type, ttl: 60 }, { token: parent });
    expect(await world.call("read", "e/plain", { token })).toMatchObject({ lease });
    const leases = () => world.data("list", "sys/leases/lookup/e/plain/");
    expect((await leases())["keys"]).toHaveLength(1);
    await world.write("auth/token/revoke", { token: parent });
    await sweepTokens(world);
    expect(await leases()).toBeUndefined();
  });
});

describe("an effect", () => {
  it("has an unknown outcome if its response cannot be audited", async () => {
    const run = async () => {
      world.node.auditDisk.freeBytes = 0;
      return DATA;
    };
    handler.mockReturnValue({ kind: "effect", run });
    expect(await world.code("update", "e/plain")).toMatch(/^audit_outcome_unknown/);
  });

  it.each(["update", "read"] as const)("does not begin if its %s cannot be audited", async (operation) => {
    const run = vi.fn(async () => DATA);
    handler.mockReturnValue({ kind: "effect", run, lease: LEASE });
    world.node.auditDisk.freeBytes = 0;
    expect(await world.code(operation, "e/plain")).toMatch(/^audit_unavailable/);
    expect(run).not.toHaveBeenCalled();
  });
});
