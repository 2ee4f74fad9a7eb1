/**
 * Connects an application to a folder for a client that may only share it. The server chooses the policy, its name and the
 * settings of the credential, so the client can put nothing else into them.
 */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { Share } from "@strongroom/core/shares";
import { formatTimestamp, invalid, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";
import { VersionedPolicy } from "../policies/policy-history.ts";
import { type CredentialWish, issueCredential, requireIssuer } from "./application-credential.ts";
import { requireGiver } from "./giver.ts";
import type { Named } from "./named-share.ts";
import { requireShareable, storeShare } from "./put-share.ts";
import { APPLICATION_PREFIX, applicationOf, type Scope } from "./share-holders.ts";

const HOLDER = /^application:([a-z0-9](?:[a-z0-9-]{0,62}[a-z0-9])?)$/;
const OWN_ROUTES: Readonly<Record<string, string>> = {
  "auth/token/lookup-self": "read",
  "auth/token/renew-self": "update",
  "auth/token/revoke-self": "update",
};
const POLICY = [
  "# An application holds this policy, and a folder is shared with it.\n",
  ...Object.entries(OWN_ROUTES).map(([path, capability]) => `path "${path}" { capabilities = ["${capability}"] }\n`),
].join("");

/** A repeated call gives the application a further credential. Throws `LogicalError`. */
export async function connectApplication(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
  wish: CredentialWish,
): Promise<LogicalResponse> {
  const { transaction: tx, nowMs } = context;
  const application = HOLDER.exec(named.name)?.[1];
  if (application === undefined || named.role === "approver")
    throw invalid(
      "a credential is for a viewer or an editor such as application:shop-web: small letters, digits and hyphens",
    );
  requireShareable(named);
  requireIssuer(services, context, wish);
  const giver = await requireGiver(services, context, named);
  // A secret ID knows of no membership, and would outlast one that is ended early.
  if (wish.kind === "approle" && giver.term.endMs !== undefined)
    throw refused("the access of this token has an end, so it can only make a token for an application");
  const [known] = await sharesOfApplication({ services, tx }, named, application);
  if (known !== undefined) requireConfined({ services, tx }, named, known);
  const policy = known?.holder.id ?? addPolicy(services, context, `${application}-${named.role}`);
  const share = { ...named, name: `policy:${policy}` };
  await storeShare(services, context, share, giver, { askedMs: undefined, endText: undefined, merges: true });

  // The share may last longer, by the rights of another client.
  const { endMs = Infinity, bounds } = giver.term;
  const lastMs = Math.min(endMs, services.policies.withExpiry(tx, policy).expiresMs ?? Infinity);
  const leftSeconds = Math.max(1, Math.floor((lastMs - nowMs) / 1000));
  const isCut = leftSeconds < (wish.ttlSeconds || Infinity);
  const timed = { ...wish, ttlSeconds: isCut ? leftSeconds : wish.ttlSeconds };
  const data = issueCredential(services, context, timed, { application, policy, origin: { ...giver.origin, bounds } });
  return withWarnings(
    { kind: "data", data: { ...data, policy } },
    isCut ? [`The credential ends at ${formatTimestamp(lastMs)}, with the access that it depends on.`] : [],
  );
}

/**
 * Returns the share that `ROLE:application:NAME` stands for, as one with the application's policy. Undefined for any other name,
 * and if the folder has no such share.
 */
export async function applicationShare(scope: Scope, named: Named): Promise<Named | undefined> {
  const application = HOLDER.exec(named.name)?.[1];
  const shares = application === undefined ? [] : await sharesOfApplication(scope, named, application);
  const share = shares.find(({ role }) => role === named.role);
  return share && { ...named, name: `policy:${share.holder.id}` };
}

/** Deletes the policy and the roles of an application without shares. Its tokens then allow nothing. Returns warnings. */
export async function endApplication(
  services: ReviewServices,
  { transaction: tx, nowMs }: SystemContext,
  policy: string,
): Promise<readonly string[]> {
  const application = applicationOf(policy) ?? "";
  if (services.shares.of(tx, { kind: "policy", id: policy }).length > 0 || !isBare({ services, tx }, policy))
    return [`The credentials of ${application} stay valid, without this share.`];
  for (const mount of services.mounts.table(tx, "write").byPath.values())
    await mount.backend.applicationLogins?.remove(services.mounts.storage(tx, mount), { application, policy });
  new VersionedPolicy(services, tx, policy, nowMs).delete();
  return [];
}

/** A name means an application only within one folder, so no client reaches another folder's by it. */
async function sharesOfApplication({ services, tx }: Scope, place: Named, name: string): Promise<readonly Share[]> {
  return (await services.shares.at(tx, place, "own")).filter(
    ({ holder: { kind, id } }) => kind === "policy" && applicationOf(id) === name && services.policies.exists(tx, id),
  );
}

/** A further credential gets all that the application has, so that must be no more than the client gives now. */
function requireConfined(scope: Scope, { mount, folder, role }: Named, { holder, role: had }: Share): void {
  if (had !== role) throw refused(`the application is ${had} of this folder: give that role, or choose another name`);
  const isInside = (share: Share): boolean =>
    share.mountUuid === mount.entry.uuid && share.folder.startsWith(folder) && [role, "viewer"].includes(share.role);
  if (isBare(scope, holder.id) && scope.services.shares.of(scope.tx, holder).every(isInside)) return;
  throw refused(
    "the application has further access, so only an administrator gives it a credential: choose another name",
  );
}

/** True if the policy gives nothing but the token's own routes. */
function isBare({ services, tx }: Scope, policy: string): boolean {
  return (services.policies.get(tx, policy)?.rules ?? []).every(({ pattern }) => Object.hasOwn(OWN_ROUTES, pattern));
}

/** The name is random, so that no later share revives the credentials of an earlier one. */
function addPolicy(services: ReviewServices, context: SystemContext, stem: string): string {
  const { transaction: tx, nowMs, entropy, token } = context;
  const name = `${APPLICATION_PREFIX}${stem}-${toHex(entropy.bytes(8))}`;
  const author = { actor: token.displayName, entityId: token.entityId };
  new VersionedPolicy(services, tx, name, nowMs).record(POLICY, author, { casRequired: false, expiresMs: undefined });
  services.policies.put(tx, name, POLICY);
  return name;
}
