/** Mutants of the search for moved secrets. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const SYSTEM = "packages/system/src";
const test = `${SYSTEM}/audit/moved-paths.test.ts`;

export const HISTORY_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: `${SYSTEM}/audit/known-paths.ts`, test }, [
    [
      "earlier-path-shown",
      "a search names a path that its token may not search",
      "spellings.some(this.#maySearch)",
      "true",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/consumers.ts`, test }, [
    [
      "former-path-shown",
      "a listing names a path that its token may not ask about",
      "!isAllowed(each.formerPath)",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/batch/batch-copies.ts`, test }, [
    [
      "copy-of-unread-secret",
      "a token declares a copy of a secret that it may not read",
      "secrets.readable(",
      "secrets.find(",
    ],
  ]),
];
