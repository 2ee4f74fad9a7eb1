/** The declared differences from Vault of token roles. */
import { type Declared, isAt, texts, vaultSays, weSay } from "./explanation.ts";

const TOKENS = "access/tokens.md";

export const OF_TOKEN_ROLES: readonly Declared[] = [
  {
    name: "a role for batch tokens with settings of service tokens",
    manual: [TOKENS, "A role for batch tokens may have a period"],
    effect: "lenient",
    explains: (it) => isAt(it, /token\/roles\//) && vaultSays(it, /cannot be 'batch'/),
  },
  {
    name: "a policy that the creator lacks, from a role that only forbids others",
    manual: [TOKENS, "A role with only `disallowed_policies` gives no policy that the creator lacks"],
    effect: "stricter",
    explains: (it) => isAt(it, /token\/create\//) && weSay(it, /subset of parent, which lacks/),
  },
  {
    name: "a batch token from a role with a number of uses",
    manual: [TOKENS, "A role with a number of uses gives no batch token"],
    effect: "stricter",
    explains: (it) => weSay(it, /uses of a batch token are not counted/),
  },
  {
    name: "the default policy from a role without a list of policies",
    manual: [TOKENS, "`token_no_default_policy` applies also to a role without a list of policies"],
    effect: "stricter",
    explains: (it) =>
      isAt(it, /token\/create\//) &&
      it.gap.about === "token_policies" &&
      it.role["token_no_default_policy"] === true &&
      !texts(it.ours.facts["token_policies"]).includes("default"),
  },
];
