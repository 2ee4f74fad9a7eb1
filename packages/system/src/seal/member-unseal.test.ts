import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const PATH = "sys/member-unseal";
let node: TestNode;

beforeEach(async () => {
  node = new TestNode([]);
  await node.initialize();
});

describe("the settings of member unsealing", () => {
  it("are off until somebody with sudo allows it, and omitted ones are kept", async () => {
    expect(bodyOf(await node.call("read", PATH))).toEqual({ enabled: false, max_downtime: 3600, any_address: false });
    await node.call("update", PATH, { body: { enabled: true } });
    await node.call("update", PATH, { body: { max_downtime: "15m" } });
    expect(bodyOf(await node.call("read", PATH))).toEqual({ enabled: true, max_downtime: 900, any_address: false });
    const policy = `path "${PATH}" { capabilities = ["read", "update"] }`;
    await node.call("update", "sys/policies/acl/p", { body: { policy } });
    const made = await node.call("update", "auth/token/create", { body: { policies: ["p"] } });
    const token = made.kind === "data" ? Buffer.from(made.auth?.clientToken ?? []).toString("latin1") : "";
    expect(await wireCode(node.call("update", PATH, { token, body: {} }))).toMatch(/^permission_denied/);
  });

  it("limit the downtime", async () => {
    for (const max_downtime of ["59s", "169h"])
      expect(await wireCode(node.call("update", PATH, { body: { max_downtime } }))).toMatch(/from 1m to 168h/);
  });
});
