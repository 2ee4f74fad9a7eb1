import { describe, expect, it } from "vitest";
import { lostWriteOf } from "./lost-writes.ts";
import { recordedRouteOf } from "./recorded-route.ts";

/** Each mount is named for its type. */
function kindOf(line: string, type = "response"): string | undefined {
  const [path = "", operation = "update"] = line.split(" ");
  const [mount_point = "", mount_type = ""] = /^(?:auth\/)?([^/]+)\//.exec(path) ?? [];
  const record = { time: "2027-01-31T12:00:00.000Z", type, request: { operation, path, mount_point, mount_type } };
  return lostWriteOf(record, recordedRouteOf(record))?.kind;
}

describe("lostWriteOf", () => {
  it.each([
    "identity/oidc/provider/main/authorize",
    "identity/oidc/provider/main/token",
    "identity/oidc/provider/main/userinfo",
    "sys/bridge/policy",
    "sys/bridge/sync",
    "sys/config/reload/tls",
    "sys/consumer-reports",
    "sys/rollouts/take",
    "sys/storage/raft/snapshot-auto/snapshot-load/hourly",
    "sys/websocket-ticket",
    "transit/encrypt/app",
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
    ["sys/storage/raft/join-token", "write"],
    ["pki/roles/web delete", "deletion"],
    ["identity/invitation/zoe/accept", "access"],
    ["sys/bridge/open", "write"],
    ["sys/rollouts/resume", "write"],
    ["sys/storage/raft/snapshot-auto/config/hourly", "write"],
  ])("lists %s as %s", (path, kind) => {
    expect(kindOf(path)).toBe(kind);
  });

  it("lists a revocation without a subject only if its outcome is unknown", () => {
    expect([kindOf("pki/revoke-with-key"), kindOf("pki/revoke-with-key", "request")]).toEqual([undefined, "withdrawn"]);
  });
});
