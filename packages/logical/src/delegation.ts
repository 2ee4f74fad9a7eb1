/** The permissions that a token hands to a link or a webhook: as they are stored, and as the core evaluates them (ADR 34). */
import type { Operation } from "./operation.ts";
import type { Origin } from "./origin.ts";

/**
 * `always`: policies grant it. `sometimes`: only for certain parameters or wrapped responses, which the handler cannot
 * check. `never`: policies deny it.
 */
export type Permission = "always" | "sometimes" | "never";

/** Permissions that a token has handed to work without a request. The engine stores this value as JSON. */
export interface Delegation {
  /** Names of policies in the mount's namespace. Empty if the work may do all that the grantor may. */
  readonly policies: readonly string[];
  /** The token's own policies and identity. They apply too, so that leaving out a policy with a deny gains nothing. */
  readonly grantor: {
    readonly namespaceId?: string;
    readonly policies: readonly string[];
    readonly entityId: string;
    readonly noIdentityPolicies?: true | undefined;
  };
  /** Unknown for a link whose row has format 1. */
  readonly origin?: Origin & DelegatingLogin;
  /** The reason why an operator has stopped the work. */
  readonly stopped?: string;
}

/** The token that has made a delegation, and the login behind it. */
export interface DelegatingLogin {
  readonly displayName: string;
  readonly sinceMs: number;
  /** The token, then its ancestors. */
  readonly tokens: readonly DelegatingToken[];
  /** The auth mount with which the token would have ended; empty if there is none. */
  readonly mountUuid: string;
  /** The roles of that mount which may have given the last of `tokens` its policies; see `Backend.rolesOfLogin`. */
  readonly roles: readonly string[];
  /** The `generation` of the first role. */
  readonly generation?: string | undefined;
}

export interface DelegatingToken {
  readonly namespaceId?: string;
  readonly accessor: string;
  readonly entityId: string;
  readonly policies: readonly string[];
  /** The path of the request that created the token. */
  readonly path: string;
  /** The token role that created it, or empty. */
  readonly role: string;
  /** The time of the latest cutoff in the token's namespace when the delegation was made. */
  readonly seenMs?: number;
}

/** The owner of a delegation, under today's names. */
export interface StandingOwner extends Pick<Origin, "creator" | "credential" | "credentialOwner"> {
  /** Empty without an entity. The id follows merges. */
  readonly entityId: string;
  readonly entityName: string;
  readonly namespaceId: string;
  readonly displayName: string;
  /** The accessors of the token and of its ancestors. A batch token has none. */
  readonly accessors: readonly string[];
  /** The auth mount, such as `auth/userpass/`; empty if there is none. */
  readonly mount: string;
  /** The user or role of the login, and the token roles, by their API paths. */
  readonly roles: readonly string[];
  /** The paths that created the token and its ancestors. */
  readonly paths: readonly string[];
  /** Undefined for a link without an origin, of which only the entity is known. */
  readonly sinceMs: number | undefined;
}

/** A delegation as one transaction evaluates it. A stopped one has no permission. */
export interface Mandate {
  /** The reason why the delegation no longer holds; undefined while it does. */
  readonly stopped: string | undefined;
  /** Undefined if the stored row names neither a token nor an entity. */
  owner(): StandingOwner | undefined;
  /** Whether it has a capability on a path, which includes the mount's. */
  permission(path: string, capability: Operation | "sudo"): Permission;
  /** True if a list of `folder`, which includes the mount's path, shows `entry`: a key, or a folder with its slash. */
  lists(folder: string, entry: string): boolean;
}

/** The mandate of a webhook in a row of format 1, which has no delegation and keeps running. */
export const UNBOUND_MANDATE: Mandate = {
  stopped: undefined,
  owner: () => undefined,
  permission: () => "always",
  lists: () => true,
};
