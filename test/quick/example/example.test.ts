/** The features that span backends work for two that no other module names. */
import { transferApi } from "@strongroom/cli/testing";
import { wrapOf } from "@strongroom/system/testing";
import { importReport, move, planImport, Selection } from "@strongroom/transfer";
import { describe, expect, it } from "vitest";
import { catalogueOf } from "../../../packaging/reference/catalogue.ts";
import { addExamples, type ExampleServer, exampleServer, WITH_EXAMPLES } from "./example-server.ts";

const GATE = 'control_group { factor "f" { identity { group_names = ["guards"]\napprovals = 1 } } }';
const PLAIN_HTTP = {
  caCertificates: [],
  caFingerprint: undefined,
  serverName: undefined,
  skipVerify: false,
  namespace: undefined,
  wrapTtl: undefined,
};
const rule = (path: string, more = "") => `path "${path}" { capabilities = ["read", "update"]\n${more} }\n`;

async function started(policy = rule("door/*")): Promise<ExampleServer> {
  const server = await exampleServer();
  await addExamples(server);
  await server.call("update", "sys/policies/acl/staff", { policy });
  return server;
}

async function imported(from: ExampleServer, to: ExampleServer, only: string[] = []) {
  const apiOf = ({ address, node }: ExampleServer) =>
    transferApi({ ...PLAIN_HTTP, address: new URL(address), token: node.rootToken }, 0);
  const options = { source: apiOf(from), target: apiOf(to), replace: false, deletes: false, keepIds: false };
  const plan = await planImport({ ...options, catalogue: await catalogueOf(WITH_EXAMPLES) }, new Selection(only));
  const { report, ...verdict } = importReport(
    plan,
    await move(plan, () => ({ add: () => undefined, end: () => undefined })),
  );
  return { ...verdict, ...report.body.data, text: report.table() };
}

describe("an import", () => {
  it("copies their objects, and asks for their secrets", async () => {
    const [from, to] = [await started(), await exampleServer(2)];
    expect(await imported(from, to)).toMatchObject({
      complete: true,
      text: expect.stringContaining("None gained access."),
      credentials: {
        "auth/badge/badge/7": "strongroom write auth/badge/badge/7 pin=@FILE",
        "door/doors/lab": "strongroom write door/doors/lab combination=@FILE",
      },
    });
    expect(await to.call("read", "door/doors/lab")).toEqual({ floor: 2 });
    expect(await to.call("read", "auth/badge/badge/7")).toMatchObject({ token_policies: ["staff"] });
  });

  it.each([
    ["lacks the gate", rule("door/*", GATE), rule("door/*")],
    ["grants more", rule("door/*"), rule("*")],
  ])("withholds a login whose policy %s at the destination", async (_, there, here) => {
    const [from, to] = [await started(there), await exampleServer(2)];
    await to.call("update", "sys/policies/acl/staff", { policy: here });
    expect(await imported(from, to, ["auth/badge/", "identity/"])).toMatchObject({
      complete: false,
      withheld: { "auth/badge/badge/7": expect.stringContaining("sys/policies/acl/staff") },
    });
    expect(await to.call("read", "auth/badge/badge/7")).toEqual({});
  });

  it("reports a login that has lost its gate since an earlier import", async () => {
    const [from, to] = [await started(rule("door/*", GATE)), await exampleServer(2)];
    await imported(from, to);
    await to.call("update", "sys/policies/acl/staff", { policy: rule("door/*") });
    const { gained, text } = await imported(from, to);
    expect([gained, text]).toEqual([
      true,
      expect.stringContaining("on door/*, without the control_group of the source"),
    ]);
  });

  it("names the settings that it does not copy", async () => {
    const [from, to] = [await started(), await exampleServer(2)];
    await from.call("update", "sys/approvals/webhook", { webhook_url: "https://chat.example/hook" });
    expect(await imported(from, to)).toMatchObject({
      complete: false,
      left_out: [expect.stringMatching(/^approvals webhook: /)],
    });
    expect(await to.call("read", "sys/approvals/webhook")).toEqual({});
  });
});

describe("a gate", () => {
  it("holds a write through a second route, shows it without its secret, and runs it once it is approved", async () => {
    const { node, call, logIn } = await started(rule("door/*") + rule("door/doors/*", GATE));
    await call("update", "sys/policies/acl/guard", { policy: rule("sys/control-group/*") });
    await call("update", "auth/badge/badge/1", { pin: "guard-pin", token_policies: ["guard"] });
    const [holder, guard] = [await logIn("7", "first-pin"), await logIn("1", "guard-pin")];
    await call("update", "identity/group/name/guards", { member_entity_ids: [guard.entityId] });

    const body = { combination: "second-combination" };
    const { accessor, token } = wrapOf(
      await node.call("update", "door/combination/lab", { token: holder.token, body }),
    );
    const shown = await call("update", "sys/control-group/request", { accessor }, guard.token);
    expect(shown).toMatchObject({ request_path: "door/combination/lab" });
    expect(JSON.stringify(shown)).toContain('"combination"');
    expect(JSON.stringify(shown)).not.toMatch(/first-combination|second-combination/);
    expect(await call("read", "door/combination/lab")).toEqual({ combination: "first-combination" });

    await call("update", "sys/control-group/authorize", { accessor }, guard.token);
    await call("update", "sys/wrapping/unwrap", { token }, holder.token);
    expect(await call("read", "door/combination/lab")).toEqual(body);
  });
});

describe("a login", () => {
  it("is checked again at its renewal, by every method whose tokens can be renewed", () => {
    const unchecked = WITH_EXAMPLES.filter(
      (each) => each.category === "auth" && !each.create({ type: each.type, options: new Map() }).renewLogin,
    );
    // A ticket cannot be checked again, so its token is not renewable.
    expect(unchecked.map(({ type }) => type)).toEqual(["kerberos"]);
  });

  it("has the lifetime of its badge, and ends with it", async () => {
    const { call, logIn } = await started();
    await call("update", "auth/badge/badge/7", { token_ttl: 60 });
    const { token, leaseDurationSeconds } = await logIn("7", "first-pin");
    expect(leaseDurationSeconds).toBe(60);
    await call("update", "auth/token/renew-self", {}, token);
    await call("delete", "auth/badge/badge/7");
    await expect(call("update", "auth/token/renew-self", {}, token)).rejects.toThrow("permission denied");
  });

  it("is locked after five wrong PINs", async () => {
    const { logIn } = await started();
    for (let tries = 0; tries < 5; tries++) await expect(logIn("7", "wrong")).rejects.toThrow("invalid number or pin");
    await expect(logIn("7", "first-pin")).rejects.toThrow("permission denied");
  });
});

describe("an offboarding", () => {
  it("deletes the badge, and ends its token", async () => {
    const { call, logIn } = await started();
    const { token } = await logIn("7", "first-pin");
    expect(await call("update", "sys/offboard/auth/badge/badge/7", {})).toMatchObject({ clean: true });
    await expect(call("read", "door/doors/lab", undefined, token)).rejects.toThrow("permission denied");
    await expect(logIn("7", "first-pin")).rejects.toThrow("invalid number or pin");
  });
});
