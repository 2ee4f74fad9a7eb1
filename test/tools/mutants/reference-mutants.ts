/** Mutants of the checks of references. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const REFERENCES = "packages/secrets/src/kv/references";
const test = "packages/system/src/references.test.ts";

export const REFERENCE_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: `${REFERENCES}/reference-access.ts`, test }, [
    [
      "reference-without-read",
      "a reference follows a source that its owner may no longer read",
      "if (unreadable !== undefined)",
      "if (false)",
    ],
    [
      "reference-without-write",
      "a reference writes a secret that its owner may no longer write",
      "return mayWrite ? undefined :",
      "return true ? undefined :",
    ],
  ]),
  ...mutantsOf({ file: `${REFERENCES}/path-references.ts`, test }, [
    [
      "reference-without-sudo",
      "a token without sudo makes a reference",
      "  requireSudo(context, name);\n  const before = referenceOf",
      "  const before = referenceOf",
    ],
    ["reference-revived-by-edit", "an edit starts a stopped reference", "if (stopped && !adopts)", "if (false)"],
  ]),
];
