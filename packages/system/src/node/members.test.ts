import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

let node: TestNode;

beforeEach(async () => {
  node = new TestNode([], { background: false });
  await node.initialize();
});
afterEach(() => node.core.close());

const health = async () => bodyOf(await node.call("read", "sys/health", { token: null })) as Record<string, unknown>;

async function newToken(body: object, namespace = ""): Promise<string> {
  const settings = { policies: ["none"], no_default_policy: true, ...body };
  return authOf(await node.call("update", "auth/token/create", { body: settings, namespace })).token;
}

describe("sys/members", () => {
  it("answers any valid token, also of a namespace, and no other request", async () => {
    const expected = {
      cluster_id: (await health())["cluster_id"],
      members: [{ name: "node-1", api_address: "https://127.0.0.1:8200", grpc_address: "" }],
    };
    await node.call("update", "sys/namespaces/team", { body: {} });
    for (const token of [await newToken({}), await newToken({ type: "batch" }), await newToken({}, "team")]) {
      expect(bodyOf(await node.call("read", "sys/members", { token }))).toEqual(expected);
    }
    for (const token of [null, "hvs.unknown"]) {
      expect(await wireCode(node.call("read", "sys/members", { token }))).toMatch(/^permission_denied/);
    }
  });

  it("spends no use of a token", async () => {
    const token = await newToken({ num_uses: 1 });
    for (let i = 0; i < 3; i++) await node.call("read", "sys/members", { token });
    expect(bodyOf(await node.call("update", "auth/token/lookup", { body: { token } }))).toMatchObject({ num_uses: 1 });
  });

  it("has a digest in sys/health that changes with an address, and not with a member's state", async () => {
    const digestWith = async (change: object) => {
      const { summary } = node.cluster;
      node.cluster.summary = { ...summary, members: summary.members.map((member) => ({ ...member, ...change })) };
      return (await health())["members_digest"];
    };
    const first = await digestWith({});
    expect(first).toMatch(/^[0-9a-f]{16}$/);
    expect(await digestWith({ online: false, leader: false })).toBe(first);
    expect(await digestWith({ grpcAddress: "127.0.0.1:8202" })).not.toBe(first);
  });
});
