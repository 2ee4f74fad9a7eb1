/** Mutants of the decisions about gates, approvals and memberships with an end. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const APPROVALS = "packages/system/src/approvals/approvals.test.ts";
const ACCESS = "packages/system/src/approvals/access.test.ts";
const unit = (name: string, test = APPROVALS) => ({ file: `packages/system/src/approvals/${name}.ts`, test });

export const APPROVAL_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: "packages/policy/src/acl.ts", test: "packages/policy/src/gate.test.ts" }, [
    ["gate-ignored", "a gated rule is an open one", "query.pastGates !== true", "false"],
  ]),
  ...mutantsOf(unit("held-requests"), [
    [
      "merged-approver-counts",
      "a requester counts as an approver after a merge",
      "approvers.delete(this.identityOf(requesterId)?.entity?.id);",
    ],
    [
      "former-member-counts",
      "an approval counts after its membership",
      "isMember(approver, factor)).length",
      "approver).length",
    ],
    ["requests-unbounded", "one entity stores any number of requests", "own.length >= MAX_OF_AN_ENTITY", "false"],
  ]),
  ...mutantsOf(unit("decisions"), [
    ["requester-decides", "a requester may decide", "if (requests.isOwn(request, approver))", "if (false)"],
    ["outsider-decides", "any entity may decide", "if (!mayApprove(request, approver))", "if (false)"],
    ["outsider-runs", "another entity runs a request", "if (!requests.isOwn(request, identity))", "if (false)"],
    [
      "request-shown-to-all",
      "any entity sees a request",
      "|| mayApprove(request, identity)) return;",
      "|| true) return;",
    ],
  ]),
  ...mutantsOf(unit("gatekeeper"), [
    [
      "stricter-gate-ignored",
      "old approvals pass a stricter gate",
      "if (missing.length === 0) return;",
      "if (missing) return;",
    ],
    [
      "request-runs-twice",
      "an approved request runs again",
      'requests.close(request, { state: "done", entityId: request.requesterId, reason: "" });',
    ],
  ]),
  ...mutantsOf(unit("kept-gates"), [
    ["child-sheds-gate", "a child token leaves a gate behind", "if (gated.length === 0) return;", "if (gated) return;"],
  ]),
  ...mutantsOf({ ...unit("shown-parameters"), file: "packages/logical/src/field-secret.ts" }, [
    [
      "unknown-field-shown",
      "approvers see a field of any name",
      "? fields[name] : undefined;",
      '? fields[name] : { type: "json" };',
    ],
  ]),
  ...mutantsOf({ file: "packages/system/src/token/issue-bound.ts", test: ACCESS }, [
    ["token-outlasts-membership", "a token outlasts its creator's membership", "if (bound === undefined)", "if (true)"],
  ]),
  ...mutantsOf(unit("access", ACCESS), [
    ["access-unbounded", "a membership outlasts the group's limit", "ttlSeconds > maxTtlSeconds", "false"],
  ]),
  ...mutantsOf({ file: "packages/core/src/identity/identities.ts", test: ACCESS }, [
    ["cached-membership-stays", "a cached identity outlasts its membership", " && !hasEnded"],
  ]),
  ...mutantsOf({ file: "packages/system/src/identity/membership-end.ts", test: ACCESS }, [
    ["lease-outlasts-membership", "a lease outlasts its membership", 'state === "ended");', "false);"],
  ]),
];
