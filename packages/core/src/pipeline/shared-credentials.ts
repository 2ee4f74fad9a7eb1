/** A test copy and the rehearsal of a move have the credentials of another server, which they must leave as they are. */
import { type EffectClass, type EffectResponse, effectOf, refused } from "@strongroom/logical";
import { isTestCopy } from "../background/hold.ts";
import { findRehearsal, isRehearsed } from "../common/rehearsal-row.ts";
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

/** These make a credential of their own, or none. Any other work in another system counts as a change, unless it is declared local. */
const HARMLESS: readonly (EffectClass | undefined)[] = ["none", "session", "credential", "certificate"];

/** Throws `LogicalError` if the effect would change a credential that another server uses. */
export function protectSharedCredentials(
  { services, state, tx }: Attempt,
  { target, asked }: Admitted,
  response: EffectResponse,
): void {
  const effect = target.match && effectOf(target.match.route, asked.operation);
  if (response.lease !== undefined || effect?.isLocal || HARMLESS.includes(effect?.class)) return;
  if (isTestCopy(tx))
    throw refused("this is a test copy, and the request would replace a credential that its original uses");
  if (isRehearsed(findRehearsal(services.identities.rows, tx), state.namespace)) {
    throw refused(
      "a move is open, and the request would change a credential that the old server uses: repeat it after `strongroom cut-over`",
    );
  }
}
