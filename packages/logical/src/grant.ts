/**
 * What a backend grants and the core stores: tokens for logins, leases for secrets. Times are in seconds; 0 means the
 * mount's or system's default.
 */

import type { ClientCertificates } from "./client-certificates.ts";
import type { IssuedCredential } from "./issued-credential.ts";

export type TokenType = "default" | "service" | "batch" | "default-service" | "default-batch";

/** Stored with a lease and passed back to the backend's hooks. Plain JSON. */
export type Internal = { readonly [key: string]: InternalValue };
export type InternalValue = null | boolean | number | string | readonly InternalValue[] | Internal;

export interface TokenGrant {
  /** The role that admitted the login, for quotas. */
  readonly role?: string;
  /** The path of the role or user below the mount, as `LoginRole` has it. The audit trail names it. */
  readonly rolePath?: string;
  /** The credential that admitted the login. */
  readonly credential?: Pick<IssuedCredential, "accessor" | "origin"> | undefined;
  readonly displayName: string;
  readonly policies: readonly string[];
  readonly metadata: ReadonlyMap<string, string>;
  /**
   * Identifies the user among all logins of this mount: a username or a role id. The core finds or creates the user's
   * entity by it. Two users must never have the same name, and a user must always have the same one, however the client
   * has written it. Empty: the token has no entity.
   */
  readonly aliasName: string;
  /**
   * Facts about the user from the method's own source, which templates in policies can use. They replace those of the
   * last login. Absent: none.
   */
  readonly aliasMetadata?: ReadonlyMap<string, string>;
  /**
   * The name by which colleagues know the user, or empty if the source has not told it. The entity gets it while its own is
   * a generated one. It is not an identifier. Absent: the method names no entities.
   */
  readonly entityName?: string;
  /** The keys that each login sets in the custom metadata of the alias. */
  readonly aliasCustomMetadata?: Readonly<Record<string, string>> | undefined;
  /**
   * The user's groups in the method's own source. The entity becomes a member of the external groups that have such an
   * alias on this mount, and leaves all others with an alias there, at a login and at a renewal alike. Absent: the method
   * knows no groups.
   */
  readonly groupAliases?: readonly string[];
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly explicitMaxTtlSeconds: number;
  readonly periodSeconds: number;
  /** 0: unlimited. */
  readonly numUses: number;
  /** CIDR blocks or single addresses. Empty: any address. */
  readonly boundCidrs: readonly string[];
  /** `default…`: the type that the mount is tuned to, else service. */
  readonly tokenType: TokenType;
  /** True to leave out the policy "default". */
  readonly noDefaultPolicy: boolean;
  readonly renewable: boolean;
  /** The data that `renewLogin` gets back. */
  readonly internal: Internal;
}

export interface LeaseGrant {
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly renewable: boolean;
  /** The data that `renew` and `revoke` get back. */
  readonly internal: Internal;
}

/** A lease, as passed back to the backend that granted it. */
export interface HeldLease {
  readonly leaseId: string;
  /** The path below the mount whose response created the lease. */
  readonly path: string;
  readonly issueTimeMs: number;
  readonly expireTimeMs: number;
  /** The increment that the client requested, or 0. */
  readonly incrementSeconds: number;
  readonly internal: Internal;
}

/** A login, as passed back to the auth method that granted it when the token is renewed. */
export interface HeldLogin extends Pick<TokenGrant, "displayName" | "policies" | "metadata" | "internal"> {
  readonly issueTimeMs: number;
  readonly incrementSeconds: number;
  /** The accessor of the credential that admitted it. */
  readonly credential?: string | undefined;
  /** The client certificates of the connection that requests the renewal. */
  readonly clientCertificates?: ClientCertificates | undefined;
}
