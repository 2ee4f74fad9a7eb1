/**
 * Connects an application to a folder (ADR 143). The server chooses the policy, its name and the settings of the credential, so the
 * client can put nothing else into them.
 */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { lastingAcl, type Share } from "@strongroom/core/shares";
import { formatTimestamp, invalid, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";
import { VersionedPolicy } from "../policies/policy-history.ts";
import { type CredentialWish, issueLogin, issueToken, requireIssuer, rolesFor } from "./application-credential.ts";
import { type ApplicationRoles, removeApplicationRoles } from "./application-roles.ts";
import { requireGiver } from "./giver.ts";
import type { Named } from "./named-share.ts";
import { requireShareable, storeShare } from "./put-share.ts";
import { APPLICATION_PREFIX, applicationOf, type Scope } from "./share-holders.ts";

const HOLDER = /^application:([a-z0-9](?:[a-z0-9-]{0,62}[a-z0-9])?)$/;
const OWN_ROUTES: Readonly<Record<string, string>> = {
  "auth/token/lookup-self": "read",
  "auth/token/renew-self": "update",
  "auth/token/revoke-self": "update",
  // A refusal advises this, and it shows a token only its own rules.
  "sys/policies/explain": "update",
};
const POLICY = [
  "# An application holds this policy, and a folder is shared with it.\n",
  ...Object.entries(OWN_ROUTES).map(([path, capability]) => `path "${path}" { capabilities = ["${capability}"] }\n`),
].join("");

/**
 * A repeated call gives the application a further credential, or admits a further subject. A login with an end, and all that a client
 * with timed access makes, gets a policy and a share of its own, which end then. Throws `LogicalError`.
 */
export async function connectApplication(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
  wish: CredentialWish,
): Promise<LogicalResponse> {
  const { transaction: tx, nowMs } = context;
  const scope = { services, tx };
  const application = requireApplication(named);
  if (named.role === "proposer" && wish.kind === "token")
    throw invalid("a token for an application cannot ask for approval, so a proposer needs a login such as approle");
  requireIssuer(services, context, wish);
  const giver = await requireGiver(services, context, named);
  const roles = rolesFor(scope, wish);
  const earlier = await earlierShares(scope, named, application);
  const askedMs = wish.ttlSeconds === 0 ? undefined : Math.floor(nowMs) + 1000 * wish.ttlSeconds;
  const shareEndMs = roles === undefined ? undefined : askedMs;
  const endMs = Math.min(shareEndMs ?? Infinity, giver.term.endMs ?? Infinity);
  const admitted = roles && (await admittedBy(roles, earlier, wish));
  const lasting = earlier.find((share) => services.shares.endOf(tx, share) === Infinity);
  const known = admitted?.share ?? (endMs === Infinity ? lasting : undefined);
  const isRepeated = admitted !== undefined && services.shares.endOf(tx, admitted.share) === Infinity;
  if (known !== undefined && !isRepeated) await requireConfined(services, context, named, known);

  const policy = known?.holder.id ?? `${APPLICATION_PREFIX}${application}-${named.role}-${randomText(context)}`;
  const lastMs = keepPolicy(services, context, policy, endMs);
  const share = { ...named, name: `policy:${policy}` };
  await storeShare(services, context, share, giver, { askedMs: shareEndMs, endText: undefined, merges: true });

  const leftSeconds = lastMs === Infinity ? 0 : Math.max(1, Math.floor((lastMs - Math.floor(nowMs)) / 1000));
  const warnings = [
    ...endWarnings(roles === undefined ? Math.min(lastMs, askedMs ?? Infinity) : lastMs, askedMs),
    ...furtherShareWarnings(scope, application, { lasting, known }),
  ];
  const grant = { application, policy, origin: giver.origin };
  const answer = (data: JsonMembers): LogicalResponse =>
    withWarnings({ kind: "data", data: { ...data, policy } }, warnings);
  if (admitted !== undefined) return answer({ role: admitted.role, ttl: leftSeconds });
  if (roles !== undefined)
    return answer(await issueLogin(services, context, { ...wish, roles, ttlSeconds: leftSeconds }, grant));
  const ttlSeconds = leftSeconds === 0 ? wish.ttlSeconds : Math.min(leftSeconds, wish.ttlSeconds || Infinity);
  const origin = { ...giver.origin, bounds: giver.term.bounds };
  return answer(issueToken(services, context, ttlSeconds, { ...grant, origin }));
}

/** Returns the shares that `ROLE:application:NAME` stands for, each with a policy of the application. None for any other name. */
export async function applicationShares(scope: Scope, named: Named): Promise<readonly Named[]> {
  const application = HOLDER.exec(named.name)?.[1];
  const shares = application === undefined ? [] : await sharesOfApplication(scope, named, application);
  return shares.flatMap(({ role, holder }) => (role === named.role ? { ...named, name: `policy:${holder.id}` } : []));
}

/** Deletes the policy and the roles of an application without shares. Its tokens then allow nothing. Returns warnings. */
export async function endApplication(
  services: ReviewServices,
  context: SystemContext,
  policy: string,
): Promise<readonly string[]> {
  const { transaction: tx, nowMs } = context;
  const mayEnd = isBare({ services, tx }, policy) || mayChangePolicy(services, context, policy, "delete");
  if (services.shares.of(tx, { kind: "policy", id: policy }).length > 0 || !mayEnd)
    return [`The credentials of ${applicationOf(policy)} stay valid, without this share.`];
  await removeApplicationRoles({ services, tx }, policy);
  new VersionedPolicy(services, tx, policy, nowMs).delete();
  return [];
}

/** Returns the name of the application. Throws `LogicalError`. */
function requireApplication(named: Named): string {
  const application = HOLDER.exec(named.name)?.[1];
  if (application === undefined || named.role === "approver")
    throw invalid(
      "a credential is for a viewer, a proposer or an editor such as application:shop-web: small letters, digits and hyphens",
    );
  requireShareable(named);
  return application;
}

/** A name means an application only within one folder, so no client reaches another folder's by it. */
async function sharesOfApplication({ services, tx }: Scope, place: Named, name: string): Promise<readonly Share[]> {
  return (await services.shares.at(tx, place, "own")).filter(
    ({ holder: { kind, id } }) => kind === "policy" && applicationOf(id) === name,
  );
}

/** Returns the shares that the application has with this role. Throws `LogicalError` if it has only another role. */
async function earlierShares(scope: Scope, named: Named, application: string): Promise<readonly Share[]> {
  const { services, tx } = scope;
  const all = (await sharesOfApplication(scope, named, application)).filter(({ holder }) =>
    services.policies.exists(tx, holder.id),
  );
  const same = all.filter(({ role }) => role === named.role);
  if (all[0] === undefined || same.length > 0) return same;
  throw refused(
    `the application is ${all[0].role} of this folder: give that role, or first share the folder with ${named.name} as ${named.role}`,
  );
}

/** Finds the role of the application that admits the subject already. */
async function admittedBy(
  roles: ApplicationRoles,
  shares: readonly Share[],
  wish: CredentialWish,
): Promise<{ readonly share: Share; readonly role: string } | undefined> {
  for (const share of roles.hooks.admits === undefined ? [] : shares) {
    const role = (await roles.of(share.holder.id)).find((name) => roles.hooks.admits?.(roles.storage, name, wish));
    if (role !== undefined) return { share, role };
  }
  return undefined;
}

/** A further credential gets all that the application has, so that must be no more than the client gives now. */
async function requireConfined(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
  { holder }: Share,
): Promise<void> {
  const { transaction: tx } = context;
  const { mount, folder, role } = named;
  const isInside = (share: Share): boolean =>
    share.mountUuid === mount.entry.uuid &&
    share.folder.startsWith(folder) &&
    (role === "editor" || share.role === role);
  if (mayChangePolicy(services, context, holder.id, "update")) return;
  if (!isBare({ services, tx }, holder.id) || !services.shares.of(tx, holder).every(isInside))
    throw refused(
      "the application has further access, so only an administrator gives it a credential: choose another name",
    );
  if (role === "editor" && (await writesDirectly({ services, tx }, named, holder.id)))
    throw refused(
      "the application writes a protected folder without approval, and so would this credential: choose another name, and ask for it as a direct writer",
    );
}

/** True if a protection of the folder, or of one above or below it, lets the policy pass. */
async function writesDirectly({ services, tx }: Scope, place: Named, policy: string): Promise<boolean> {
  for (const { role, folder } of await services.shares.reaching(tx, place)) {
    await tx.pacer.step();
    const direct = role === "approver" ? services.shares.directWriters(tx, { ...place, folder }) : undefined;
    if (direct?.writers.some(({ kind, id }) => kind === "policy" && id === policy)) return true;
  }
  return false;
}

/** A client that may write the policy of an application can give it any right already. */
function mayChangePolicy(
  services: ReviewServices,
  { transaction: tx, bearer }: SystemContext,
  policy: string,
  operation: "update" | "delete",
): boolean {
  return (
    lastingAcl(services, tx, bearer).check({ path: `sys/policies/acl/${policy}`, operation }).outcome === "allowed"
  );
}

/** True if the policy gives nothing but the token's own routes. */
function isBare({ services, tx }: Scope, policy: string): boolean {
  return (services.policies.get(tx, policy)?.rules ?? []).every(({ pattern }) => Object.hasOwn(OWN_ROUTES, pattern));
}

/** The name of a policy is random, so that no later share revives the credentials of an earlier one. */
function randomText({ entropy }: SystemContext): string {
  return toHex(entropy.bytes(8));
}

/** Creates the policy of an application, or extends it, so that it lasts at least until `endMs`. Returns its end. */
function keepPolicy(services: ReviewServices, context: SystemContext, name: string, endMs: number): number {
  const { transaction: tx, nowMs, token } = context;
  const policy = new VersionedPolicy(services, tx, name, nowMs);
  const before = policy.current();
  const beforeMs = before === undefined ? 0 : (before.expiresMs ?? Infinity);
  if (beforeMs >= endMs) return beforeMs;
  const text = (before && policy.textOf(before.number)?.text) ?? POLICY;
  const expiresMs = endMs === Infinity ? undefined : endMs;
  const author = { actor: token.displayName, entityId: token.entityId };
  policy.record(text, author, { casRequired: before?.casRequired ?? false, expiresMs });
  services.policies.put(tx, name, text, expiresMs);
  return endMs;
}

function endWarnings(endMs: number, askedMs = Infinity): readonly string[] {
  if (endMs === askedMs) return [];
  if (endMs < askedMs) return [`The credential ends at ${formatTimestamp(endMs)}, with the access that it depends on.`];
  const end = endMs === Infinity ? "without an end" : `until ${formatTimestamp(endMs)}`;
  return [`This subject already has the access ${end}, and keeps it. To shorten it, take the share back first.`];
}

/** `known` is the share that the credential joins, if any. */
function furtherShareWarnings(
  { services, tx }: Scope,
  application: string,
  { lasting, known }: Readonly<Record<"lasting" | "known", Share | undefined>>,
): readonly string[] {
  const share = known ?? lasting;
  if (share === undefined || services.shares.of(tx, share.holder).length < 2) return [];
  const effect = known ? "gets too" : "does not get, because it has an end";
  return [`${application} has further shares, which this credential ${effect}.`];
}
