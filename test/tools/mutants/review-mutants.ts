/** Mutants of the search for the holders that a review of access must judge. */
import { type Mutant, mutantsOf } from "./mutant.ts";

const CORE = "packages/core/src";
const test = "packages/system/src/access/candidates.test.ts";

export const REVIEW_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: "packages/system/src/access/candidates.ts", test }, [
    ["review-skips-member-groups", "a review misses a member group", "grantees.group.add(member.id);", "void 0;"],
    [
      "review-skips-merged-shares",
      "a review misses the share of a merged entity",
      "mergedIds.some((each) => grantees.entity.has(each))",
      "false",
    ],
    [
      "review-skips-users",
      "a review misses a user with its entity's access",
      "this.#aliasNames.has(alias.name.toLowerCase())",
      "false",
    ],
    [
      "review-skips-default",
      "a review misses the holders of the default policy",
      "grantees.policy.has(DEFAULT_POLICY)",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/shares/share-store.ts`, test }, [
    [
      "review-skips-moved-shares",
      "a review misses the shares of a moved mount",
      "[uuid, path, options]",
      "[uuid, options]",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/policies/reach.ts`, test }, [
    [
      "review-skips-templates",
      "a review misses a rule with a template",
      'template.every((part) => typeof part === "string")',
      "true",
    ],
  ]),
];
