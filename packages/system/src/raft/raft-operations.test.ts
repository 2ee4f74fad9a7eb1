import { currentAutopilotSettings } from "@strongroom/core/node";
import { formatTimestamp } from "@strongroom/logical";
import { kvFactory } from "@strongroom/secrets";
import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

let node: TestNode;

beforeEach(async () => {
  node = new TestNode([kvFactory]);
  await node.initialize();
});

const CONFIGURATION = "sys/storage/raft/autopilot/configuration";

describe("the endpoints of membership", () => {
  it("call the cluster for the named node", async () => {
    for (const change of ["promote", "demote"]) {
      expect(await wireCode(node.call("update", `sys/storage/raft/${change}`, { body: {} }))).toMatch(
        /^invalid_request/,
      );
      await node.call("update", `sys/storage/raft/${change}`, { body: { server_id: "node-2" } });
    }
    await node.call("update", "sys/storage/raft/transfer-leader", { body: {} });
    await node.call("update", "sys/storage/raft/transfer-leader", { body: { server_id: "3" } });
    expect(node.cluster.calls).toEqual(["promote node-2", "demote node-2", "transfer -", "transfer 3"]);
    expect(await wireCode(node.call("update", "sys/storage/raft/promote", { token: null }))).toMatch(
      /^permission_denied/,
    );
  });
});

describe("the nodes", () => {
  it("are listed as the leader knows them, on every node", async () => {
    const [first] = node.cluster.summary.members;
    const follower = { ...first, nodeId: 2, name: "", leader: false, lastContactMs: 1_500, match: 4, sealed: true };
    const members = [first, { ...follower, roundTripMs: 60.4 }] as typeof node.cluster.summary.members;
    node.cluster.summary = { ...node.cluster.summary, members: [] };
    node.cluster.leaderStatus = async () => ({ ...node.cluster.summary, members });
    const wallMs = node.store.clock.wallMs();
    expect(bodyOf(await node.call("read", "sys/ha-status"))).toEqual({
      nodes: [
        {
          hostname: "node-1",
          api_address: "https://127.0.0.1:8200",
          cluster_address: "https://127.0.0.1:8201",
          active_node: true,
          last_echo: null,
          online: true,
          sealed: null,
          entries_behind: 0,
        },
        {
          hostname: "2",
          api_address: "https://127.0.0.1:8200",
          cluster_address: "https://127.0.0.1:8201",
          active_node: false,
          last_echo: formatTimestamp(wallMs - 1_500),
          echo_duration_ms: 60,
          online: true,
          sealed: true,
          entries_behind: 3,
        },
      ],
    });
    expect(await wireCode(node.call("read", "sys/ha-status", { token: null }))).toMatch(/^permission_denied/);
  });

  it("are listed without their progress while the leader does not respond", async () => {
    node.cluster.leaderStatus = () => Promise.reject(new Error("no response"));
    expect(bodyOf(await node.call("read", "sys/storage/raft/configuration"))).toMatchObject({
      config: { servers: [{ node_id: "node-1", voter: true }] },
    });
  });
});

describe("endpoints of Vault's Raft storage that work differently", () => {
  const RESTORES = ["sys/storage/raft/snapshot", "sys/storage/raft/snapshot-force"];
  const JOIN = "sys/storage/raft/join";

  const tokenWith = async (capabilities: readonly string[]): Promise<string> => {
    const policy = `path "sys/storage/raft/snapshot*" { capabilities = ${JSON.stringify(capabilities)} }`;
    await node.call("update", "sys/policies/acl/p", { body: { policy } });
    const made = await node.call("update", "auth/token/create", { body: { policies: ["p"] } });
    return made.kind === "data" ? Buffer.from(made.auth?.clientToken ?? []).toString("latin1") : "";
  };

  it("explain how to restore a snapshot, to tokens whose policies grant the path", async () => {
    const token = await tokenWith(["create", "update"]);
    const say = /^invalid_request: a snapshot is restored offline: .*`strongroom operator raft snapshot restore /;
    for (const path of RESTORES) {
      expect(await wireCode(node.call("update", path))).toMatch(say);
      expect(await wireCode(node.call("update", path, { token }))).toMatch(say);
      for (const other of [null, "hvs.none"]) {
        expect(await wireCode(node.call("update", path, { token: other }))).toMatch(/^permission_denied/);
      }
      expect(node.core.bodyRule(path)).toBe("ignored");
    }
    await node.call("update", "sys/seal");
    expect(await wireCode(node.call("update", "sys/storage/raft/snapshot"))).toMatch(/^sealed/);
  });

  it("return a snapshot to a token that may read the path", async () => {
    const token = await tokenWith(["read"]);
    expect(await node.call("read", "sys/storage/raft/snapshot", { token })).toMatchObject({ kind: "stream" });
    expect(node.cluster.calls.at(-1)).toBe("snapshot");
    expect(await wireCode(node.call("update", "sys/storage/raft/snapshot", { token }))).toMatch(/^permission_denied/);
  });

  it("explain how a node joins, to all clients, sealed or not", async () => {
    const say = /^invalid_request: nodes join with a token: .*-join=TOKEN/;
    const body = { leader_api_addr: "https://127.0.0.1:8200" };
    expect(await wireCode(node.call("update", JOIN, { token: null, body }))).toMatch(say);
    await node.call("update", "sys/seal");
    expect(await wireCode(node.call("update", JOIN, { token: null, body }))).toMatch(say);
    expect(await wireCode(new TestNode([kvFactory]).call("update", JOIN, { token: null, body }))).toMatch(say);
    expect(node.core.bodyRule(JOIN)).toBe("ignored");
    expect(node.cluster.calls).toEqual([]);
  });

  it("are included in help and OpenAPI", async () => {
    const help = async (path: string) => JSON.stringify(bodyOf(await node.call("help", path)));
    for (const path of RESTORES) expect(await help(path)).toMatch(/update: Rejected: restores are offline/);
    expect(await help(JOIN)).toMatch(/This endpoint needs no token.*update: Rejected: nodes join with a token/);
    const { paths } = bodyOf(await node.call("read", "sys/internal/specs/openapi")) as { paths: object };
    for (const path of [...RESTORES, JOIN]) expect(paths).toHaveProperty([`/${path}`, "post"]);
  });
});

describe("the autopilot's settings", () => {
  it("have Vault's names, and omitted ones do not change", async () => {
    expect(bodyOf(await node.call("read", CONFIGURATION))).toMatchObject({
      cleanup_dead_servers: false,
      dead_server_last_contact_threshold: "24h0m0s",
      min_quorum: 3,
    });
    await node.call("update", CONFIGURATION, {
      body: { cleanup_dead_servers: "true", dead_server_last_contact_threshold: "1h", max_trailing_logs: 50 },
    });
    await node.call("update", CONFIGURATION, { body: { last_contact_threshold: 20 } });
    expect(currentAutopilotSettings(node.store, node.barrier)).toEqual({
      cleanupDeadServers: true,
      lastContactMs: 20_000,
      deadServerMs: 3_600_000,
      maxTrailingLogs: 50,
      minQuorum: 3,
      stabilizationMs: 600,
    });
  });

  it("are refused if they would remove too many nodes or remove them too soon", async () => {
    const refused = (body: object) => wireCode(node.call("update", CONFIGURATION, { body }));
    expect(await refused({ dead_server_last_contact_threshold: "59s" })).toMatch(/^invalid_field/);
    expect(await refused({ cleanup_dead_servers: true, min_quorum: 2 })).toMatch(/^invalid_request/);
    expect(await refused({ max_trailing_logs: -1 })).toMatch(/^invalid_field/);
  });

  it("are the defaults while the node is sealed", async () => {
    await node.call("update", CONFIGURATION, { body: { min_quorum: 5 } });
    await node.call("update", "sys/seal");
    expect(currentAutopilotSettings(node.store, node.barrier).minQuorum).toBe(3);
  });
});

describe("the autopilot's state", () => {
  it("contains each member's health and how many may fail", async () => {
    const [first] = node.cluster.summary.members;
    const others = [
      { ...first, nodeId: 2, name: "node-2", leader: false, lastContactMs: 40 },
      { ...first, nodeId: 3, name: "", leader: false, online: false, lastContactMs: 60_000, match: 1 },
    ] as typeof node.cluster.summary.members;
    node.cluster.summary = { ...node.cluster.summary, members: [...node.cluster.summary.members, ...others] };
    expect(bodyOf(await node.call("read", "sys/storage/raft/autopilot/state"))).toMatchObject({
      healthy: false,
      failure_tolerance: 0,
      leader: "node-1",
      voters: ["node-1", "node-2", "3"],
      servers: {
        "node-1": { healthy: true, status: "leader", last_contact: "0ms" },
        "node-2": { healthy: true, status: "voter", last_contact: "40ms" },
        3: { healthy: false, node_status: "failed", last_contact: "1m0s", last_index: 1 },
      },
    });
  });
});
