/**
 * Where something that gives access comes from: a token, a lease, a wrapping, a delegation, a held request or a secret ID
 * (ADR 67). An origin grants nothing, and is no parent. It is stored with its object, so it outlasts the creators.
 */

/** A stored row may have recorded only `role` and `creator`. The other facts are then unknown. */
export interface Origin {
  /** For a token: the role or user of its login, or its token role, as a path from the root namespace. Empty if it has none. */
  readonly role?: string | undefined;
  /** Missing for a login. */
  readonly creator?: TokenCreators | undefined;
  /** The accessor of the secret ID with which the login at the start of the chain was made. */
  readonly credential?: string | undefined;
  /** The tokens behind that secret ID, and behind those that led to it. The secret ID may be used up long before its login ends. */
  readonly credentialOwner?: TokenCreators | undefined;
  /** The creators whose gates apply besides its own. They belong to its namespace. */
  readonly gates?: readonly GatedCreator[] | undefined;
  /** It ends with the first of these. */
  readonly bounds?: readonly MembershipBound[] | undefined;
}

/** The tokens behind an object, the nearest first, even through orphans. `entityId` and `displayName` are those of the last. */
export interface TokenCreators {
  readonly accessors: readonly string[];
  readonly roles: readonly string[];
  readonly entityId: string;
  readonly displayName: string;
  /** Only set if `entityId` is not the only one; see `creatorEntities`. */
  readonly entityIds?: readonly string[] | undefined;
}

/** The names of a creator's policies, and its entity. Their rules are read at each request, so a later gate applies too. */
export interface GatedCreator {
  readonly policies: readonly string[];
  readonly entityId: string;
  /** Its denies apply too, because the token has its policies from this creator, and not from a token role. */
  readonly withDenies?: true | undefined;
}

/** A group membership with an end, without which a request would have been refused. */
export interface MembershipBound {
  /** The namespace of the group. Missing for the root. */
  readonly namespaceId?: string;
  readonly groupId: string;
  readonly entityId: string;
  /** Tells the membership from a later one of the same entity and group. */
  readonly grant: string;
  /** The end as it was at the request. The entity's row has the current one. */
  readonly endMs: number;
}

/** Returns the IDs of the entities of all creators. */
export function creatorEntities(creator: TokenCreators | undefined): readonly string[] {
  return creator?.entityIds ?? (creator?.entityId ? [creator.entityId] : []);
}
