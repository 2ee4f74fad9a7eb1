/** The invitations that a client has made. The cutoff of its offboarding ends them. */
import { inNamespace, isBehindSeal, type Namespace, ownerId } from "@strongroom/core/common";
import { type Client, isCreatorOf } from "../access/client.ts";
import { authMountsOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import {
  findInvitation,
  INVITATION_PATH,
  invitedNames,
  passwordLoginOf,
  stateOfInvitation,
} from "../identity/invitation-row.ts";
import type { Offboarding } from "./offboarding.ts";

/** Lists those that have not expired, and returns the paths of those that are still open. */
export function reportInvitations(
  run: Offboarding,
  client: Client,
  namespaces: readonly Namespace[],
): Promise<readonly string[]> {
  return run.review(async ({ services, tx, nowMs }) => {
    const open: string[] = [];
    for (const namespace of namespaces.filter((each) => !isBehindSeal(each))) {
      await tx.pacer.step();
      for (const name of await invitedNames(inNamespace(tx, namespace, () => services.identities.rows.view(tx)))) {
        await tx.pacer.step();
        const found = inNamespace(tx, namespace, () => findInvitation(services, tx, name));
        const { origin, grantor } = found?.row.delegation ?? {};
        if (!found || !isCreatorOf(services, client, origin?.creator, ownerId(grantor ?? {}))) continue;
        const { state } = inNamespace(tx, namespace, () => stateOfInvitation(services, tx, found, nowMs));
        const path = run.report.pathOf(namespace, INVITATION_PATH + name);
        if (state === "open") open.push(path);
        if (state !== "expired")
          run.report.grant({ kind: "invitation", name: path, state: state === "open" ? "live" : state, detail: "" });
      }
    }
    return open;
  });
}

/**
 * Returns the paths of the users that have come of an invitation at `path`. The inviter has seen the link, and so may have chosen
 * the password. The trail does not show the auth method, so each that has the name counts.
 */
export function acceptedUsers(review: Pick<Review, "services" | "tx">, namespace: Namespace, path: string): string[] {
  if (!path.startsWith(INVITATION_PATH)) return [];
  const name = path.slice(INVITATION_PATH.length).toLowerCase();
  return [...authMountsOf(review, namespace).values()].flatMap((mount) => {
    const login = passwordLoginOf(review.services, review.tx, mount);
    return login?.hooks.stateOf(login.storage, name) === "taken" ? `${mount.entry.path}users/${name}` : [];
  });
}
