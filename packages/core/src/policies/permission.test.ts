import { compileAcl, NO_IDENTITY, parsePolicy } from "@strongroom/policy";
import { describe, expect, it } from "vitest";
import { permissionIn } from "./permission.ts";

const rule = (path: string, group: string): string =>
  `path "${path}" { capabilities = ["read", "update"] control_group = { factor "f" { identity { group_names = ["${group}"] approvals = 1 } } } }\n`;

describe("permissionIn", () => {
  const acl = compileAcl([parsePolicy("p", rule("kv/*", "ops") + rule("kv/a/vault", "board"))], NO_IDENTITY);
  const gate = acl.gateOn([{ path: "kv/a/x", operation: "read" }]);
  const approval = gate && { gate, prefix: "", effect: [{ path: "kv/a/*", operation: "read" } as const] };

  it("opens a gate for the paths and operations of an approval only", () => {
    expect(permissionIn(acl, "kv/a/x", "read", approval)).toBe("always");
    expect(permissionIn(acl, "kv/a/x", "read")).toBe("sometimes");
    expect(permissionIn(acl, "kv/a/x", "update", approval)).toBe("sometimes");
    expect(permissionIn(acl, "kv/b", "read", approval)).toBe("sometimes");
  });

  it("leaves a gate with other approvers closed", () => {
    expect(permissionIn(acl, "kv/a/vault", "read", approval)).toBe("sometimes");
  });
});
