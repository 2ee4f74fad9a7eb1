/** The trial of a leased user. A role must ask for it: a user that may not log in from the nodes is refused like a late one. */
import { accepted, type Work, whenAccepted } from "@strongroom/cloud/engines";

export const VERIFY_LOGIN = {
  type: "bool",
  description: "Wait up to 12 seconds until a new user can log in from the node with its password.",
} as const;

/** Returns a warning if no login succeeds in time. */
export async function awaitLogin(work: Work, logIn: (trial: Work) => Promise<unknown>): Promise<readonly string[]> {
  return (await whenAccepted(work, {}, (trial) => accepted(trial, () => logIn(trial), /^/))).warnings ?? [];
}
