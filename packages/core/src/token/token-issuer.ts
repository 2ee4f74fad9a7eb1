/**
 * Creates tokens. The rows, accessor, index entry under the parent and lease are all written in the caller's
 * transaction. The id is only returned, never stored.
 */
import { type Internal, invalid, type Origin } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, ownedBy } from "../common/namespace.ts";
import { leastOf } from "../common/ttl.ts";
import { type Bounds, secondsUntil } from "../identity/bounds.ts";
import type { LeaseStore } from "../lease/lease-store.ts";
import type { AuthInfo } from "../request/request.ts";
import type { BatchLogins } from "./batch-logins.ts";
import type { BatchTokens } from "./batch-tokens.ts";
import type { TokenEntry } from "./token-entry.ts";
import { randomAccessor, randomServiceId } from "./token-id.ts";
import type { TokenStore } from "./token-store.ts";

/** Fully checked: policies are normalised, and times are within their limits. */
export interface NewToken
  extends Omit<
    TokenEntry,
    | "accessor"
    | "orphan"
    | "creationTimeMs"
    | "issuedAt"
    | "issueTimeMs"
    | "expireTimeMs"
    | "closing"
    | "leaseHandle"
    | "move"
    | "namespaceId"
    | "origin"
  > {
  /** Its bounds shorten the token. */
  readonly origin: Origin;
  /** The mount that issued it, and the path for its lease there (default: the token's own path). */
  readonly mountUuid: string;
  readonly leasePath?: string;
  /** The data for the auth method's `renewLogin`. */
  readonly internal: Internal;
  /** The auth method's role, for the token of a login. */
  readonly loginRole?: string | undefined;
  /** A service token's id if the client has chosen it; the caller has checked that it is unused. */
  readonly id?: Uint8Array;
}

export interface TokenIssuerParts {
  readonly tokens: TokenStore;
  readonly batch: BatchTokens;
  readonly batchLogins: BatchLogins;
  readonly leases: LeaseStore;
  readonly bounds: Bounds;
  readonly entropy: Entropy;
}

export class TokenIssuer {
  readonly #parts: TokenIssuerParts;

  constructor(parts: TokenIssuerParts) {
    this.#parts = parts;
  }

  /** `nowMs` is the log time. Throws `LogicalError` for a batch token that would be too large, and for a bound that is over. */
  issue(
    tx: Transaction,
    { mountUuid, leasePath, internal, loginRole, id, origin, ...token }: NewToken,
    nowMs: number,
  ): AuthInfo {
    const { tokens, batch, batchLogins, leases, entropy } = this.#parts;
    const creationTimeMs = Math.floor(nowMs);
    if (origin.bounds !== undefined) {
      const left = secondsUntil(this.#parts.bounds.endOf(tx, origin.bounds), nowMs);
      if (Number.isFinite(left)) {
        token.ttlSeconds = leastOf(token.ttlSeconds, left);
        if (token.type === "service") token.explicitMaxTtlSeconds = leastOf(token.explicitMaxTtlSeconds, left);
      }
    }
    const entry: TokenEntry = {
      ...token,
      ...ownedBy(namespaceOf(tx)),
      origin,
      accessor: token.type === "batch" ? "" : randomAccessor(entropy),
      orphan: token.parentHash === undefined,
      creationTimeMs,
      issuedAt: tx.appliedIndex,
      issueTimeMs: creationTimeMs,
      expireTimeMs: token.ttlSeconds === 0 ? 0 : creationTimeMs + token.ttlSeconds * 1000,
      closing: false,
      leaseHandle: "",
    };
    if (entry.type === "batch") {
      const clientToken = batch.seal(batchLogins.record(tx, entry));
      if (clientToken === undefined) throw invalid("the metadata and policies are too large for a batch token");
      return authInfo(entry, clientToken);
    }
    const clientToken = id ?? randomServiceId(entropy);
    const hash = tokens.hash(clientToken);
    const leaseHandle =
      entry.expireTimeMs === 0
        ? ""
        : leases.register(tx, {
            kind: "token",
            path: leasePath ?? entry.path,
            mountUuid,
            tokenHash: hash,
            issueTimeMs: creationTimeMs,
            expireTimeMs: entry.expireTimeMs,
            renewable: entry.renewable,
            internal,
            loginRole,
            origin,
          });
    tokens.create(tx, hash, { ...entry, leaseHandle });
    return authInfo(entry, clientToken);
  }
}

/** A token's properties for the response; `clientToken` is empty if the client only sent its accessor. */
export function authInfo(entry: TokenEntry, clientToken: Uint8Array): AuthInfo {
  return {
    clientToken,
    accessor: entry.accessor,
    displayName: entry.displayName,
    ...(entry.origin && { lineage: entry.origin }),
    policies: entry.policies,
    tokenPolicies: entry.policies,
    identityPolicies: [],
    metadata: Object.keys(entry.meta).length === 0 ? null : entry.meta,
    leaseDurationSeconds: entry.ttlSeconds,
    renewable: entry.renewable,
    entityId: entry.entityId,
    tokenType: entry.type,
    orphan: entry.orphan,
    numUses: entry.numUses,
  };
}
