import type { PluginAnswer, PluginRequest } from "@strongroom/logical";
import { create, type MessageInitShape } from "@strongroom/proto";
import { RequestReplySchema } from "@strongroom/proto/plugins";
import { describe, expect, it } from "vitest";
import { answerOf } from "./answer.ts";
import { InvalidAnswer } from "./checks.ts";

type Reply = MessageInitShape<typeof RequestReplySchema>;

function translated(reply: Reply, operation: PluginRequest["operation"] = "read"): PluginAnswer {
  const request = { id: "1", operation, path: "a", data: "{}", remoteAddress: "" };
  const mountKind = reply.response?.auth === undefined ? "secret" : "auth";
  return answerOf({ kind: "request", request }, create(RequestReplySchema, reply), mountKind);
}

const withData = (data: object) => ({ response: { data: JSON.stringify(data) } });

describe("the answer of a plugin", () => {
  it.each<[Reply, number, string]>([
    [{ err: { errMsg: "boom" } }, 500, "boom"],
    [withData({ error: "no role" }), 400, "no role"],
    [withData({ error: "no role", data: {} }), 400, "no role"],
    [{ ...withData({ error: "not you" }), err: { errType: 8, errMsg: "permission denied" } }, 403, "not you"],
    [{ err: { errType: 3, errCode: 409n, errMsg: "busy" } }, 409, "busy"],
    [{ err: { errType: 3, errCode: 200n, errMsg: "fine" } }, 500, "fine"],
    [{ err: { errType: 99 } }, 500, "the plugin has refused the request without a reason"],
  ])("has Vault's status for an error (%#)", (reply, status, message) => {
    expect(translated(reply)).toEqual({ kind: "error", reason: "refused", status, message });
  });

  it("keeps the text of data, also with a member named error", () => {
    const data = '{"n":12345678901234567890,"error":"stored"}';
    expect(translated({ response: { data } })).toEqual({ kind: "data", data });
  });

  it("is not found for a list without keys", () => {
    for (const data of [{}, { keys: [] }, { keys: null }]) {
      expect(translated(withData(data), "list")).toEqual({ kind: "not-found" });
    }
  });

  it("has a raw body of bytes or of text", () => {
    const bodyOf = (more: object) => {
      const answer = translated(withData({ http_status_code: 200, http_content_type: "text/plain", ...more }));
      return answer.kind === "raw" && atob(answer.body);
    };
    expect(bodyOf({ http_raw_body: "AAE=" })).toBe("\0\x01");
    expect(bodyOf({ http_raw_body: '{"a":1}' })).toBe('{"a":1}');
    expect(bodyOf({ http_raw_body: "AAE=", http_raw_body_already_json_decoded: true })).toBe("AAE=");
  });

  it("never turns a short lifetime into the default", () => {
    const answer = translated({ response: { secret: { leaseOptions: { ttl: 1n, maxTtl: -5n } } } });
    expect(answer).toMatchObject({ lease: { ttlSeconds: 1, maxTtlSeconds: 0 } });
  });

  it.each<[string, Reply]>([
    ["data that is a list", { response: { data: "[]" } }],
    ["data that is too deep", { response: { data: `${'{"a":'.repeat(100)}1${"}".repeat(100)}` } }],
    ["a status of 99", withData({ http_status_code: 99 })],
    ["a body that is a number", withData({ http_status_code: 200, http_raw_body: 1 })],
    ["a line break in the type", withData({ http_status_code: 200, http_content_type: "a\r\nb: c" })],
    ["a line break in a header", { response: { headers: { a: { header: ["b\nc"] } } } }],
    ["a line break in a redirect", { response: { redirect: "/a\nb" } }],
    ["a lease with too much data", { response: { secret: { internalData: `{"a":"${"x".repeat(200_000)}"}` } } }],
    ["a login with a lease", { response: { auth: {}, secret: {} } }],
    ["an alias without a name", { response: { auth: { alias: {} } } }],
    ["a negative number of uses", { response: { auth: { numUses: -1n } } }],
    ["a bound that is no network", { response: { auth: { boundCidrs: ["/run/socket"] } } }],
    ["an unknown type of token", { response: { auth: { tokenType: 9 } } }],
  ])("is invalid with %s", (_, reply) => {
    expect(() => translated(reply)).toThrow(InvalidAnswer);
  });
});
