import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compileAcl } from "./acl.ts";
import { explain } from "./explain.ts";
import { parsePolicy } from "./parse-policy.ts";
import { NO_IDENTITY } from "./template-context.ts";

const IDENTITY = 'identity { group_names = ["security"] approvals = 2 }';
const rule = (gate: string, more = ""): string =>
  `path "secret/*" { capabilities = ["read", "update"] ${more} control_group = { ${gate} } }`;
const GATED = rule(`ttl = "4h" factor "sec" { controlled_capabilities = ["read"] ${IDENTITY} }`);
const OPEN = 'path "secret/*" { capabilities = ["read", "update"] }';
const aclOf = (...texts: string[]) =>
  compileAcl(
    texts.map((text, i) => parsePolicy(`p${i}`, text)),
    NO_IDENTITY,
  );
const READ = { path: "secret/a", operation: "read" } as const;

describe("a rule with control_group", () => {
  it("denies what it controls, unless the caller asks past gates", () => {
    const acl = aclOf(GATED);
    const factors = [{ name: "sec", groupNames: ["security"], groupIds: [], approvals: 2 }];
    expect(acl.check(READ)).toMatchObject({ outcome: "denied", reason: { gate: { ttlSeconds: 14_400, factors } } });
    expect(acl.checkParameters(READ, undefined).outcome).toBe("denied");
    expect(acl.readsBelow("secret/")).toBe(false);
    expect(acl.check({ ...READ, pastGates: true }).outcome).toBe("allowed");
    expect(acl.check({ ...READ, operation: "update" }).outcome).toBe("allowed");
    expect(acl.check({ ...READ, operation: "delete" }).reason.type).toBe("missing-capability");
    expect(acl.describe()).not.toBe(aclOf(OPEN).describe());
    expect(explain(acl, READ, false).text).toContain(
      'only with approval: the matching rule requires 2 approvals from the group "security"',
    );
  });

  it("is lifted by no other rule with its pattern, in any order", () => {
    const limited = 'path "secret/*" { capabilities = ["read"] denied_parameters = { "x" = [] } }';
    fc.assert(
      fc.property(
        fc.shuffledSubarray([OPEN, OPEN, limited, GATED]),
        fc.nat(4),
        fc.constantFrom("secret/a", "secret/a/"),
        (others, at, path) => {
          const acl = aclOf(...others.toSpliced(at, 0, GATED));
          expect(acl.check({ ...READ, path }).reason).toMatchObject({
            type: "approval",
            gate: { factors: [{ name: "sec" }] },
          });
        },
      ),
    );
  });

  it("needs the factors of all its policies, within the shortest time", () => {
    const other = rule('ttl = "1h" factor "dba" { identity { group_ids = ["7"] approvals = 1 } }');
    const gate = { ttlSeconds: 3600, factors: [{ name: "sec" }, { name: "dba" }] };
    expect(aclOf(GATED, other).check(READ).reason).toMatchObject({ gate });
    expect(aclOf(GATED, 'path "secret/*" { capabilities = ["deny"] }').check(READ).reason.type).toBe("explicit-deny");
  });

  it("gates an effect with wildcards only on the paths that the effect reaches", () => {
    const acl = aclOf(GATED, 'path "secret/+/config" { capabilities = ["read"] }');
    expect(acl.gateOn([{ ...READ, path: "secret/+/config" }])).toBeUndefined();
    expect(acl.gateOn([{ ...READ, path: "secret/+/config*" }])).toMatchObject({ factors: [{ name: "sec" }] });
  });

  it("means the same in JSON", () => {
    const factor = {
      sec: { controlled_capabilities: ["read"], identity: { group_names: ["security"], approvals: 2 } },
    };
    const json = JSON.stringify({
      path: { "secret/*": { capabilities: ["read"], control_group: { ttl: "4h", factor } } },
    });
    expect(aclOf(json).check(READ).reason).toEqual(aclOf(GATED).check(READ).reason);
  });

  it.each([
    ["", "needs a factor"],
    ['factor "a" { }', "needs identity"],
    ['factor "a" { identity { group_names = [] approvals = 1 } }', "needs identity"],
    ['factor "a" { identity { group_names = ["g"] } }', "needs approvals"],
    ['factor "a" { identity { group_names = ["g"] approvals = 0 } }', "needs approvals"],
    [`factor "a" { controlled_capabilities = ["write"] ${IDENTITY} }`, 'cannot control "write"'],
    [`self_auth_allowed = true factor "a" { ${IDENTITY} }`, "never approves its own"],
    [`ttl = "31d" factor "a" { ${IDENTITY} }`, "at most 30 days"],
    [`tll = "1h" factor "a" { ${IDENTITY} }`, 'unknown key "tll"'],
  ])("is refused with { %s }", (gate, problem) => {
    expect(() => parsePolicy("p", rule(gate))).toThrow(problem);
  });
});
