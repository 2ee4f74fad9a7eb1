/** Mutants of the decisions about gates, approvals and memberships with an end. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const APPROVALS = "packages/system/src/approvals/approvals.test.ts";
const ACCESS = "packages/system/src/approvals/access.test.ts";
const SHARED = "packages/system/src/approvals/shared-gates.test.ts";
const ORIGINS = "packages/system/src/approvals/origins.test.ts";
const HELD_WRITE = "packages/system/src/approvals/held-write.test.ts";
const CHANGE = "packages/system/src/approvals/change.test.ts";
const EFFECT = "packages/system/src/approvals/secrets-effect.test.ts";
const unit = (name: string, test = APPROVALS) => ({ file: `packages/system/src/approvals/${name}.ts`, test });

export const APPROVAL_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: "packages/policy/src/acl.ts", test: "packages/policy/src/gate.test.ts" }, [
    ["gate-ignored", "a gated rule is an open one", "query.pastGates !== true", "false"],
  ]),
  ...mutantsOf({ file: "packages/policy/src/acl.ts", test: SHARED }, [
    [
      "wildcard-meets-no-gate",
      "a folder passes the gate of a secret in it",
      'if (scope.kind === "exact") return',
      "if (scope) return",
    ],
    [
      "any-rule-exempts",
      "a rule for other paths too lifts a shared gate",
      "narrower.some((key) => rule.matches(key))",
      "narrower.length > 0",
    ],
  ]),
  ...mutantsOf({ file: "packages/core/src/pipeline/permit.ts", test: SHARED }, [
    ["twin-passes-gate", "another path with the same effect passes a gate", "[own, acl.gateOn(effect)]", "[own]"],
    [
      "standing-access-held",
      "approvers are asked for a webhook that a gate stops",
      "({ standing }) => standing",
      "() => false",
    ],
  ]),
  ...mutantsOf({ file: "packages/core/src/pipeline/gate.ts", test: SHARED }, [
    ["hopeless-request-held", "approvers are asked for what the handler refuses", "if (rehearses && ", "if (false && "],
  ]),
  ...mutantsOf(
    { file: "packages/core/src/policies/permission.ts", test: "packages/core/src/policies/permission.test.ts" },
    [
      [
        "approval-opens-any-path",
        "an approval opens the gates of other objects",
        "isTouched && includesGate",
        "includesGate",
      ],
      [
        "approval-opens-any-gate",
        "an approval opens a stricter gate",
        " && includesGate(approval.gate, decision.reason.gate)",
      ],
    ],
  ),
  ...mutantsOf(unit("kept-gates", SHARED), [
    [
      "child-keeps-twin",
      "a child token has the twin of a gated path",
      "if (lost.length === 0) return;",
      "if (lost) return;",
    ],
  ]),
  ...mutantsOf(unit("held-requests"), [
    [
      "merged-approver-counts",
      "a requester counts as an approver after a merge",
      "const counted = this.requestersOf(request);",
      "const counted = [];",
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
    ["requester-decides", "a requester may decide", "if (isRequester)", "if (false)"],
    ["outsider-decides", "any entity may decide", "if (!mayApprove(request, identity))", "if (false)"],
    ["outsider-runs", "another entity runs a request", "if (!requests.isOwn(request, identity))", "if (false)"],
    [
      "request-shown-to-all",
      "any entity sees a request",
      "|| mayApprove(request, identity)) return;",
      "|| true) return;",
    ],
  ]),
  ...mutantsOf(unit("gatekeeper"), [
    ["stricter-gate-ignored", "old approvals pass a stricter gate", "missing.length === 0 ?", "missing ?"],
    [
      "request-runs-twice",
      "an approved request runs again",
      'requests.close(request, { state: "done", entityId: request.requesterId, reason: "" });',
    ],
  ]),
  ...mutantsOf(unit("gatekeeper", HELD_WRITE), [
    [
      "changed-object-written",
      "an approved write replaces what changed since",
      "|| !isOutdated(write)) return;",
      "|| write) return;",
    ],
  ]),
  ...mutantsOf(unit("decisions", HELD_WRITE), [
    [
      "outdated-approval-counts",
      "an approval outlasts a change of its object",
      "return isOutdated(write) ?",
      "return false ?",
    ],
  ]),
  ...mutantsOf(unit("change-plan", CHANGE), [
    [
      "change-undoes-write",
      "a change replaces a value that its author has not seen",
      "now[index] !== basis.digests[index]",
      "false",
    ],
    [
      "change-of-another-secret",
      "a change takes a recreated secret for the one that was read",
      "base.createdTime === createdTime ?",
      "true ?",
    ],
    [
      "change-compared-for-writer",
      "an author who may not read learns which keys have changed",
      "&& !mayReadSecret(scope, place);",
      "&& false;",
    ],
  ]),
  ...mutantsOf(unit("last-approval", CHANGE), [
    ["change-applied-early", "the first approval applies a change", '&& requests.stateOf(request) === "approved"'],
  ]),
  ...mutantsOf(unit("held-change", CHANGE), [
    [
      "change-passes-new-gate",
      "old approvals apply a change that meets a further gate",
      "missing.length > 0 ?",
      "false ?",
    ],
  ]),
  ...mutantsOf(unit("secrets-effect", EFFECT), [
    [
      "guess-confirmed",
      "an approver who may not read confirms a guess",
      "if (!isReader && before !== undefined",
      "if (false && before !== undefined",
    ],
    [
      "copy-shows-source",
      "the reader of a destination gets the values of the source",
      "mayReadSecret(scope, source)",
      "mayReadSecret(scope, place)",
    ],
  ]),
  ...mutantsOf(unit("shown-request", HELD_WRITE), [
    ["values-shown-to-all", "any approver gets the values", "if (values && !isReader &&", "if (false &&"],
    [
      "requester-learns-keys",
      "a requester who may not read learns the keys",
      "if (!isReader && !isApprover)",
      "if (false)",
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
  ...mutantsOf({ file: "packages/core/src/pipeline/origin.ts", test: ORIGINS }, [
    ["token-outlasts-membership", "a token outlasts its creator's membership", "bounds.length === 0 ?", "true ?"],
  ]),
  ...mutantsOf({ file: "packages/core/src/identity/bounds.ts", test: ORIGINS }, [
    ["new-grant-revives", "a new membership revives what an earlier one allowed", "return isSame && ", "return "],
  ]),
  ...mutantsOf(unit("access", ACCESS), [
    ["access-unbounded", "a membership outlasts the group's limit", "ttlSeconds > access.maxTtlSeconds", "false"],
  ]),
  ...mutantsOf({ file: "packages/core/src/identity/identities.ts", test: ACCESS }, [
    ["cached-membership-stays", "a cached identity outlasts its membership", " && !hasEnded"],
  ]),
  ...mutantsOf({ file: "packages/system/src/identity/membership-end.ts", test: ACCESS }, [
    ["lease-outlasts-membership", "a lease outlasts its membership", "membership === undefined ?", "false ?"],
  ]),
];
