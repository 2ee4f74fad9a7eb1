import { bodyOf, echoEngine, openCluster, ROLES, type TestNode, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { TOKEN_MOUNT } from "../mounts/mount-entry.ts";
import { answeredHeaders } from "./mount-headers.ts";

let node: TestNode;

const SENT = {
  "x-one": ["1", "uno"],
  "x-two": ["2"],
  "x-vault-token": ["hvs.canary"],
  authorization: ["Bearer hvs.canary", "Negotiate YII"],
};
const tune = (body: object): Promise<unknown> => node.call("update", "sys/mounts/e/tune", { body });
const given = async (operation: "read" | "update" = "read"): Promise<unknown> =>
  (bodyOf(await node.call(operation, "e/echo", { headers: SENT })) as { headers: unknown }).headers;

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    ({ node } = await openCluster({ role, backends: [echoEngine()], background: true }));
    await node.call("update", "sys/mounts/e", { body: { type: "echo" } });
  });

  describe("request headers", () => {
    it("reach an engine only if its mount was tuned for them, in any case", async () => {
      expect(await given()).toEqual({});
      await tune({ passthrough_request_headers: ["X-One", "x-three"] });
      expect([await given(), await given("update")]).toEqual([{ "x-one": ["1", "uno"] }, { "x-one": ["1", "uno"] }]);
      await tune({ passthrough_request_headers: [] });
      expect(await given()).toEqual({});
    });

    it("never contain the token, whichever header it came in (CVE-2026-4525)", async () => {
      await tune({ passthrough_request_headers: "X-Vault-Token,Authorization,X-Two" });
      expect(await given()).toEqual({ "x-two": ["2"], authorization: ["Negotiate YII"] });
    });
  });

  describe("response headers of an engine", () => {
    it("reach a client only if the mount was tuned for them, and only completely", async () => {
      expect(await node.call("read", "e/echo")).not.toHaveProperty("headers");
      await tune({ allowed_response_headers: "x-nonce,X-Torn" });
      expect(await node.call("read", "e/echo")).toMatchObject({ headers: new Map([["X-Nonce", "nonce-of-echo"]]) });
    });

    it("are recorded as HMACs", async () => {
      await tune({ allowed_response_headers: "x-nonce" });
      await node.call("read", "e/echo");
      const hmac = expect.stringMatching(/^hmac-sha256:[0-9a-f]{64}$/) as string;
      expect(node.auditRecords().at(-1)).toMatchObject({ response: { headers: { "X-Nonce": [hmac] } } });
    });

    it("cannot include those that frame the response", async () => {
      const names = ["Content-Length", "transfer-encoding", "Strongroom-Request-Id"];
      await tune({ allowed_response_headers: names });
      expect(bodyOf(await node.call("read", "sys/mounts/e/tune"))).toMatchObject({ allowed_response_headers: names });
      const headers = new Map(names.map((name) => [name, "1"]));
      expect(answeredHeaders({ ...TOKEN_MOUNT, allowedResponseHeaders: names }, headers)).toBeUndefined();
      expect(await wireCode(tune({ allowed_response_headers: ["no name"] }))).toMatch(/^invalid_field: /);
    });
  });
});
