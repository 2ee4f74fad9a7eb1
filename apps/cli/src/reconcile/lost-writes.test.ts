import { describe, expect, it } from "vitest";
import { inOrder, lostStops, lostWriteOf } from "./lost-writes.ts";

/** Each mount is named for its type. */
function kindOf(line: string, type = "response"): string | undefined {
  const [path = "", operation = "update"] = line.split(" ");
  const [mount_point = "", mount_type = ""] = /^(?:auth\/)?([^/]+)\//.exec(path) ?? [];
  const request = { operation, path, mount_point, mount_type };
  return lostWriteOf({ time: "2027-01-31T12:00:00.000Z", type, request })?.kind;
}

describe("lostWriteOf", () => {
  it.each([
    "identity/oidc/provider/main/authorize",
    "identity/oidc/provider/main/token",
    "identity/oidc/provider/main/userinfo",
    "sys/approvals/access",
    "sys/bridge/policy",
    "sys/bridge/sync",
    "sys/config/reload/tls",
    "sys/consumer-reports",
    "sys/import-record",
    "sys/import-record/part-1",
    "sys/rollouts/take",
    "sys/storage/raft/demote",
    "sys/storage/raft/promote",
    "sys/storage/raft/remove-peer",
    "sys/storage/raft/snapshot-auto/snapshot-load/hourly",
    "sys/websocket-ticket",
    "transit/encrypt/app",
    "transit/encrypt/app create",
    "auth/oidc/login",
    "auth/ldap/login/ann",
  ])("leaves out %s, which no operator needs to repeat", (path) => {
    expect(kindOf(path)).toBeUndefined();
  });

  it.each([
    ["sys/bridge/close", "withdrawn"],
    ["sys/move/end", "withdrawn"],
    ["sys/storage/raft/hold/tokens", "withdrawn"],
    ["identity/oidc/provider/token", "access"],
    ["gcp/roleset/app/rotate-key", "password"],
    ["database/rotate-root/db", "password"],
    ["kv/rotate/app", "password"],
    ["kv/destroy/app", "deletion"],
    ["kv/app", "write"],
    ["pki/issuer/first/issue/web", "credential"],
    ["sys/mounts/secret/tune", "write"],
    ["sys/policy/admin delete", "withdrawn"],
    ["sys/namespaces/api-lock/lock/team", "withdrawn"],
    ["transit/newer-route", "access"],
    ["newer-engine/encrypt/app", "access"],
    ["sys/storage/raft/join-token", "access"],
    ["sys/storage/raft/bootstrap/answer", "access"],
    ["identity/invitation/zoe/accept", "withdrawn"],
    ["sys/bridge/open", "write"],
    ["sys/rollouts/resume", "write"],
    ["sys/storage/raft/snapshot-auto/config/hourly", "write"],
  ])("lists %s as %s", (path, kind) => {
    expect(kindOf(path)).toBe(kind);
  });

  it("asks a person whose change of password is lost to end their logins again", () => {
    const request = { operation: "update", path: "identity/password" };
    expect(lostWriteOf({ time: "", type: "response", request })).toMatchObject({
      kind: "access",
      remedy: expect.stringContaining("-end-other-logins"),
    });
  });

  it("lists a revocation without a subject only if its outcome is unknown", () => {
    expect([kindOf("pki/revoke-with-key"), kindOf("pki/revoke-with-key", "request")]).toEqual([undefined, "withdrawn"]);
  });
});

describe("lostStops", () => {
  const at = (seconds: number) => new Date(Date.UTC(2027, 0, 31, 12, 0, seconds)).toISOString();
  const request = { operation: "update", path: "kv/references/web", mount_point: "kv/", mount_type: "kv" };

  it.each([
    ["node-1", [-1], undefined],
    ["node-1", [0], 0],
    ["node-2", [-61], undefined],
    ["node-2", [-60], 0],
    ["node-2", [9, -1, 5], 5],
  ])("allows for another node's clock, with revocations on %s at %j s after the write", (node, seconds, expected) => {
    const write = lostWriteOf({ time: at(0), type: "response", request });
    const writes = write ? [{ ...write, node: "node-1" }] : [];
    const revocations = seconds.map((each) => ({ path: "sys/offboard/ada", time: at(each), node }));
    const tasks = [...writes, ...lostStops(writes, revocations, 60_000)].sort(inOrder);
    expect(tasks.map(({ path, time }) => [path, time])).toEqual([
      [request.path, at(0)],
      ...(expected === undefined ? [] : [[`sys/standing/stop/${request.path}`, at(expected)]]),
    ]);
  });
});
