import { describe, expect, it } from "vitest";
import { lostWriteOf } from "./lost-writes.ts";

function kindOf(path: string): string | undefined {
  const request = { operation: "update", path, mount_point: path.slice(0, path.indexOf("/") + 1) };
  return lostWriteOf({ time: "2027-01-31T12:00:00.000Z", type: "response", request })?.kind;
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
    "sys/import-record",
    "sys/rollouts/take",
    "sys/storage/raft/snapshot-auto/snapshot-load/hourly",
    "sys/websocket-ticket",
  ])("leaves out %s, which no operator needs to repeat", (path) => {
    expect(kindOf(path)).toBeUndefined();
  });

  it.each([
    ["sys/bridge/close", "withdrawn"],
    ["identity/oidc/provider/token", "access"],
    ["sys/bridge/open", "write"],
    ["sys/rollouts/resume", "write"],
    ["sys/storage/raft/snapshot-auto/config/hourly", "write"],
  ])("lists %s as %s", (path, kind) => {
    expect(kindOf(path)).toBe(kind);
  });
});
