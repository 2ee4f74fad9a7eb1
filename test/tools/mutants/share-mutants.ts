/** Faults in the decisions about shared folders. */
import { type Mutant, mutantsOf } from "./mutant.ts";

const TESTS = "test/quick/sharing";
const PROPOSER = "packages/system/src/shares/proposer.test.ts";
const BLIND = "packages/system/src/approvals/blind-write.test.ts";
const MOVES = "test/quick/commands/moved-shares.test.ts";

const PROTECTIONS = "packages/system/src/shares/protections.test.ts";

export const SHARE_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: "packages/core/src/shares/share-rules.ts", test: PROPOSER }, [
    ["proposer-unprotected", "a proposer writes in a folder without an approver", "if (factors.length > 0) "],
  ]),
  ...mutantsOf({ file: "packages/secrets/src/kv/path-subkeys.ts", test: BLIND }, [
    ["proposer-deep-keys", "a proposer sees the inside of a value", 'parameters: { depth: "1" }, '],
  ]),
  ...mutantsOf({ file: "packages/system/src/approvals/held-write.ts", test: BLIND }, [
    [
      "blind-by-value",
      "the end of a proposal confirms a guess",
      "payload.isBlind ? storedState(inspected)?.versions : ",
    ],
  ]),
  ...mutantsOf({ file: "packages/core/src/pipeline/protection.ts", test: PROTECTIONS }, [
    ["direct-writer-unprotects", "a direct writer ends a protection", "met.isWeakened || "],
  ]),
  ...mutantsOf({ file: "packages/core/src/pipeline/emergency-claim.ts", test: PROTECTIONS }, [
    ["emergency-without-sudo", "any writer passes a protection with a reason", "acl.root ? [] : protections", "[]"],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/share-store.ts", test: PROTECTIONS }, [
    ["write-overtakes-protection", "a write commits after its folder was protected", ", ...writes]", "]"],
  ]),
  ...mutantsOf({ file: "packages/policy/src/merged-rule.ts", test: `${TESTS}/sharing.test.ts` }, [
    ["share-lifts-deny", "a share grants what a policy denies", "if (this.grantsSomething) "],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/share-store.ts", test: `${TESTS}/sharing.test.ts` }, [
    ["share-outlasts-end", "a cached share works after its end", " || !this.#isInForce(tx, held)"],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/share-store.ts", test: `${TESTS}/lead.test.ts` }, [
    [
      "share-outlasts-giver",
      "a cached share works after its giver's timed access",
      "distinct(all.flatMap((share) => share.bounds ?? []))",
      "undefined",
    ],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/share-store.ts", test: `${TESTS}/loose-ends.test.ts` }, [
    [
      "share-follows-name",
      "a new policy gets the shares of an earlier one",
      "life.incarnation !== incarnation",
      "false",
    ],
    [
      "share-outlasts-policy",
      "a cached share works after its giver's policy is deleted",
      "distinct(all.flatMap((share) => share.policies ?? []))",
      "undefined",
    ],
  ]),
  ...mutantsOf({ file: "packages/system/src/shares/put-share.ts", test: `${TESTS}/giving.test.ts` }, [
    [
      "timed-editor-replaces-viewer",
      "a share with an end replaces a lasting one",
      "replaced = lasts(terms) ?",
      "replaced = true ?",
    ],
    [
      "replacing-needs-no-delete",
      "a write removes a share that its client may not delete",
      "new Set(replaced.map((share) => share.role))",
      "[]",
    ],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/moved-shares.ts", test: MOVES }, [
    ["rename-sheds-deny", "a move frees a share of its destination from a deny", ", ...awaiting"],
  ]),
  ...mutantsOf({ file: "packages/workflows/src/shares/move.ts", test: MOVES }, [
    ["move-overrides-server", "a client moves the shares that the server has left", "move.byServer ? [] : "],
  ]),
  ...mutantsOf({ file: "packages/system/src/shares/giver.ts", test: `${TESTS}/lead.test.ts` }, [
    [
      "share-exceeds-giver",
      "a client shares more than it has",
      "lackingFor(identity, context.sudo, 0)",
      "lackingFor(identity, true)",
    ],
  ]),
  ...mutantsOf({ file: "packages/system/src/migrations/share-conversion.ts", test: `${TESTS}/conversion.test.ts` }, [
    [
      "conversion-gives-more",
      "a share is converted although a holder gains",
      "if (compared.has(key))",
      "if (!compared.has(key))",
    ],
  ]),
];
