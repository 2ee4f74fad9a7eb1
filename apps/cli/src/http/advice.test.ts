import { describe, expect, it, onTestFinished } from "vitest";
import { startHarness } from "../testing/harness.ts";
import { DEFAULT_ADVICE, hintFor } from "./advice.ts";

const DENIED = {
  operation: "read" as const,
  path: "secret/data/it's",
  namespace: undefined,
  status: 403,
  code: "permission_denied",
  subcode: "denied",
};

describe("hintFor", () => {
  it.each([
    [{}, `policy explain 'secret/data/it'\\''s' read`],
    [{ operation: "update" as const, path: "a", namespace: "shop" }, "policy explain -namespace='shop' 'a' update"],
    [{ path: "sys/policies/explain" }, "need update on sys/policies/explain"],
    [{ subcode: "invalid_token" }, "A token of a namespace needs -namespace"],
    [{ subcode: "invalid_token", path: "shop/auth/userpass/login/mia" }, "disabled or locked out"],
    [{ subcode: "invalid_token", path: "auth/sso/oidc/auth_url" }, "Check the login's"],
    [{ path: "sys/mfa/validate" }, "Log in again."],
    [{ status: 400, code: "invalid_request", subcode: "root_namespace_only" }, "unset VAULT_NAMESPACE"],
    [{ status: 503, code: "sealed", subcode: undefined }, "operator init"],
  ])("answers %j with %j", (refused, hint) => {
    expect(hintFor({ ...DENIED, ...refused }, DEFAULT_ADVICE)).toContain(hint);
  });

  it("does not point to the policies of the path after a refusal with its own reason", () => {
    const errors = ["permission denied: a requester cannot decide about its own request"];
    expect(hintFor({ ...DENIED, errors }, DEFAULT_ADVICE)).toBeUndefined();
  });

  it("suggests no command of this server for a refusal by another", () => {
    expect(hintFor(DENIED, { ...DEFAULT_ADVICE, token: "Check the other token." })).toBe("Check the other token.");
  });
});

it("advises -approval-reason alone only for a request that can wait at a gate", async () => {
  const harness = await startHarness();
  onTestFinished(() => harness.close());
  const mount = [200, JSON.stringify({ data: { path: "secret/", type: "kv", options: { version: "2" } } })];
  const gate = { type: "error", code: "permission_denied", subcode: "approval_required", errors: ["denied"] };
  const answer = (route: string) => (route.includes("ui/mounts") ? mount : [403, JSON.stringify(gate)]);
  harness.routes = new Proxy({}, { get: (_routes, route) => answer(String(route)) });
  expect((await harness.run(["kv", "get", "secret/db"])).err).toContain("Ask for it with -approval-reason");
  const { err } = await harness.run(["kv", "rollback", "-approval-reason=undo", "-version=1", "secret/db"]);
  expect(err).toContain("Ask for each step by itself");
});
