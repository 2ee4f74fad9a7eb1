/** The declared differences from Vault that follow from where a token comes from: its role, its secret ID or its creator. */
import { type Evidence, tokenOf } from "./evidence.ts";
import { type Declared, hasLostRole, weSay } from "./explanation.ts";

const TOKENS = "access/tokens.md";

/** True if the step's token comes from a client other than root, and a policy has had a deny. */
function mayMeetCreatorDeny({ history, step }: Evidence): boolean {
  const issued = history.find(({ outcome }) => tokenOf(step) in outcome.bound)?.step;
  if (issued === undefined || !issued.path.startsWith("auth/token/create") || (issued.as || "root") === "root")
    return false;
  return history.some(({ step: { body } }) => String(body?.["policy"]).includes('"deny"'));
}

export const OF_ORIGINS: readonly Declared[] = [
  {
    name: "a token of a deleted AppRole",
    manual: [TOKENS, "The tokens of a deleted user or login role are refused"],
    effect: "stricter",
    explains: (it) =>
      it.ours.answer !== "admitted" && [tokenOf(it.step), it.step.as].some((name) => hasLostRole(it, name)),
  },
  {
    name: "a renewal after its secret ID was destroyed",
    manual: [TOKENS, "The tokens of a destroyed secret ID are not renewed"],
    effect: "stricter",
    explains: (it) => weSay(it, /secret ID was destroyed/),
  },
  {
    name: "a renewal after its role has lost a policy",
    manual: [TOKENS, "The tokens of an AppRole or a JWT role are not renewed once it has lost one of their policies"],
    effect: "stricter",
    explains: (it) => weSay(it, /token_policies no longer have/),
  },
  {
    name: "a deny of the token's creator",
    manual: [TOKENS, "A token that is created without `sudo` keeps the denies of its creator"],
    effect: "stricter",
    explains: (it) => mayMeetCreatorDeny(it) && (it.ours.status === 403 || String(it.gap.ours) === "deny"),
  },
];
