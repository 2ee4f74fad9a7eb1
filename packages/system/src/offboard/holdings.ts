import { enclosingOwner, inNamespace, isBehindSeal, type Namespace, ownerId } from "@strongroom/core/common";
import type { Standing } from "@strongroom/core/standing";
import { hasExpired, type StoredToken, type TokenEntry, WRAPPING_POLICY } from "@strongroom/core/token";
import type { Origin } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import { type Client, isCreatorOf, isOwnerOf, isTokenOf } from "../access/client.ts";
import type { Review } from "../access/review.ts";

export interface HeldToken {
  /** Undefined for a record of batch tokens. */
  readonly hash: Uint8Array | undefined;
  readonly entry: TokenEntry;
  readonly namespace: Namespace;
  /** False for a token that is revoked or expired, but may still have leases or children. */
  readonly isLive: boolean;
}

export interface Holdings {
  /** The request's namespace and those below it. */
  readonly namespaces: readonly Namespace[];
  readonly tokens: readonly HeldToken[];
  readonly standing: readonly Standing[];
  /** What descends from the logins with secret IDs that the client has made. It may be an application's. */
  readonly issued: Pick<Holdings, "tokens" | "standing">;
  /** Links and webhooks that may be the client's, since no owner is recorded. */
  readonly ownerless: readonly Standing[];
  /** Wrapping tokens from before cluster version 10, which may be the client's too. */
  readonly unownedWrappings: readonly TokenEntry[];
  /** True if the client has a valid token in a namespace above the request's. */
  readonly isAbove: boolean;
}

export async function holdingsOf(review: Review, within: Namespace, client: Client): Promise<Holdings> {
  const { services, tx, nowMs } = review;
  const tree = services.namespaces.tree(tx, "read");
  const namespaces = [within, ...tree.descendants(within)].filter(({ closing }) => !closing);
  const byId = new Map(namespaces.map((each) => [each.id, each]));
  const isOwn = ownerTest(review, client);
  const tokens: HeldToken[] = [];
  const issued: { tokens: HeldToken[]; standing: Standing[] } = { tokens: [], standing: [] };
  const isIssued = (origin: Origin | undefined, { id }: Namespace): boolean =>
    isCreatorOf(services, client, origin?.credentialOwner, id);
  const unownedWrappings: TokenEntry[] = [];
  let isAbove = false;
  const sortToken = ({ hash, entry }: StoredToken): void => {
    const [namespace, isLive] = [byId.get(ownerId(entry)), !entry.closing && !hasExpired(entry, nowMs)];
    const isUnowned = entry.origin === undefined && entry.policies[0] === WRAPPING_POLICY;
    if (isUnowned && isLive && namespace !== undefined) unownedWrappings.push(entry);
    if (namespace === undefined) isAbove ||= isLive && isOwn(entry) && enclosingOwner(within, entry) !== undefined;
    else if (isOwn(entry)) tokens.push({ hash, entry, namespace, isLive });
    else if (isIssued(entry.origin, namespace)) issued.tokens.push({ hash, entry, namespace, isLive });
  };
  for await (const page of services.tokens.store.pages(tx)) page.forEach(sortToken);
  const [standing, ownerless]: [Standing[], Standing[]] = [[], []];
  for (const namespace of namespaces.filter((each) => !isBehindSeal(each))) {
    const isHeld = (entry: TokenEntry): boolean => isOwn(entry) || isIssued(entry.origin, namespace);
    for await (const token of batchTokensIn(review, namespace, isHeld))
      (isOwn(token.entry) ? tokens : issued.tokens).push(token);
    for await (const each of services.standing.list(tx, namespace)) {
      if (each.owner === undefined) ownerless.push(each);
      else if (isOwnerOf(review, client, each)) standing.push(each);
      else if (isIssued(each.owner, namespace)) issued.standing.push(each);
    }
  }
  return { namespaces, tokens, standing, issued, ownerless, unownedWrappings, isAbove };
}

export async function* batchTokensIn(
  { services, tx, nowMs, pacer }: Review,
  namespace: Namespace,
  isOwn: (entry: TokenEntry) => boolean,
): AsyncGenerator<HeldToken> {
  for await (const entry of inNamespace(tx, namespace, () => services.tokens.batchLogins.unrevoked(tx, nowMs))) {
    await pacer.step();
    if (isOwn(entry)) yield { hash: undefined, entry, namespace, isLive: true };
  }
}

/** Works like `isTokenOf`. A token from before cluster version 9 has no origin, so its parents and its lease stand in. */
export function ownerTest({ services, tx }: Review, client: Client): (entry: TokenEntry) => boolean {
  // The audit trail names the tokens that it has traced by their ids.
  const traced: Client = { ...client, kind: "unknown" };
  const isNamedToken = (entry: TokenEntry): boolean =>
    isTokenOf(services, client, entry) || (client.names.tokens.length > 0 && isTokenOf(services, traced, entry));
  const hasRole = (entry: TokenEntry): boolean => {
    const { namespace, names } = client;
    if (entry.origin !== undefined || names.roleNames.length === 0 || ownerId(entry) !== namespace.id) return false;
    const lease = inNamespace(tx, namespace, () => services.leases.manager.find(tx, entry.leaseHandle, "read"));
    const mount = services.mounts.all(tx, "read").entries.enabled(entry.loginMountUuid);
    const isAtMount = mount !== undefined && client.name.startsWith(mount.path);
    return isAtMount && names.roleNames.some(({ name }) => name === lease?.entry.loginRole);
  };
  const parents = new Map<string, boolean>();
  return (token) => {
    const visited: string[] = [];
    let verdict: boolean | undefined;
    for (let entry: TokenEntry | undefined = token; verdict === undefined; ) {
      if (entry === undefined) verdict = false;
      else if (isNamedToken(entry) || hasRole(entry)) verdict = true;
      else if (entry.parentHash === undefined) verdict = false;
      else {
        const id = toHex(entry.parentHash);
        verdict = parents.get(id);
        visited.push(id);
        entry = services.tokens.store.lookup(tx, entry.parentHash, "read");
      }
    }
    for (const id of visited) parents.set(id, verdict);
    return verdict;
  };
}
