/** Mutants of the checks on the tokens, secret IDs and leases that a complete move brings. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const CORE = "packages/core/src";
const TOKENS = "packages/system/src/import/imported-tokens.test.ts";
const REHEARSAL = "test/quick/transfer/rehearsal.test.ts";
const LEASES = "packages/system/src/import/imported-leases.test.ts";

export const MOVED_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: `${CORE}/import/ledger.ts`, test: TOKENS }, [
    ["moved-older-snapshot", "an older snapshot is accepted", "snapshotIndex < newest", "false"],
    ["moved-forgotten-end", "a token that was revoked in a merge comes again", "if (!staysEnded) "],
  ]),
  ...mutantsOf({ file: `${CORE}/pipeline/administrator-guard.ts`, test: "test/quick/logins/administrators.test.ts" }, [
    [
      "administrators-user",
      "a helpdesk deletes an administrator",
      "if (before !== undefined) await refuseFor(before.alias);",
    ],
    [
      "administrators-state",
      "a helpdesk joins the administrators",
      "await administratorLogins(attempt), before",
      "before, before",
    ],
    [
      "administrators-policy",
      "a helpdesk takes the administrators' policy",
      "if (givesPolicies) refuse",
      "if (false) refuse",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/import/imported-tokens.ts`, test: TOKENS }, [
    ["moved-offboarded", "a later token of an offboarded client comes", "{ ...entry, creationTimeMs: 0 }", "entry"],
  ]),
  ...mutantsOf({ file: `${CORE}/import/rehearsal-tokens.ts`, test: REHEARSAL }, [
    ["rehearsal-kept-tokens", "a token of the rehearsal stays", "token.creationTimeMs > rehearsal.sinceMs", "false"],
    ["rehearsal-kept-child", "an administrator's test token stays", " && token.noIdentityPolicies !== true"],
  ]),
  ...mutantsOf({ file: "packages/transfer/src/rows/plugin-rows.ts", test: "test/quick/transfer/plugins.test.ts" }, [
    ["moved-plugin-login", "a plugin's login comes beside a wider policy", "mount.type !== LOGIN", "true"],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-store.ts`, test: TOKENS }, [
    ["moved-doubled-uses", "both servers count the uses of a token", "numUses > 0 && move", "numUses < 0 && move"],
  ]),
  ...mutantsOf({ file: "packages/system/src/import/imported.ts", test: TOKENS }, [
    ["moved-root-by-sudo", "sudo brings a root token", "!token.policies.includes(ROOT_POLICY)", "false"],
  ]),
  ...mutantsOf({ file: `${CORE}/lease/lease-rows.ts`, test: LEASES }, [
    [
      "moved-early-expiry",
      "a lease expires before the cut-over",
      "if (entry.isDormant && !entry.force) return undefined;",
    ],
  ]),
  ...mutantsOf({ file: "packages/auth/src/approle/path-login.ts", test: "test/quick/logins/imported.test.ts" }, [
    ["moved-doubled-logins", "both servers count the uses of a secret ID", "awaitsCutOver(context, row.move)", "false"],
  ]),
];
