/** The services for creating, finding and revoking tokens; one of each per core. */
import type { Barrier } from "@strongroom/barrier";
import type { Entropy } from "@strongroom/runtime";
import type { CachedClusterVersion } from "../common/cached-cluster-version.ts";
import type { Bounds } from "../identity/bounds.ts";
import type { Identities } from "../identity/identities.ts";
import type { LeaseStore } from "../lease/lease-store.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { Authenticator } from "./authenticator.ts";
import { BatchLogins } from "./batch-logins.ts";
import { BatchTokens } from "./batch-tokens.ts";
import { Cutoffs } from "./cutoffs.ts";
import { TokenIssuer, type TokenIssuerParts } from "./token-issuer.ts";
import { TokenRevoker } from "./token-revoker.ts";
import { TokenStore } from "./token-store.ts";

export interface TokenServices extends Pick<TokenIssuerParts, "batch" | "batchLogins" | "leases" | "bounds"> {
  readonly store: TokenStore;
  readonly cutoffs: Cutoffs;
  readonly authenticator: Authenticator;
  readonly issuer: TokenIssuer;
  readonly revoker: TokenRevoker;
}

export function tokenServices(parts: {
  readonly barrier: Barrier;
  readonly mounts: Mounts;
  readonly identities: Pick<Identities, "ofToken" | "rows">;
  readonly namespaces: NamespaceStore;
  readonly leases: LeaseStore;
  readonly bounds: Bounds;
  readonly entropy: Entropy;
  readonly clusterVersion: CachedClusterVersion;
}): TokenServices {
  const { barrier, mounts, identities, leases, bounds, entropy, clusterVersion } = parts;
  const store = new TokenStore(barrier, bounds);
  const batch = new BatchTokens(barrier);
  const { rows } = identities;
  const cutoffs = new Cutoffs({ ...parts, rows });
  const authenticator = new Authenticator({ tokens: store, batch, cutoffs, mounts, identities });
  const batchLogins = new BatchLogins({ ...parts, rows, cutoffs, authenticator });
  return {
    store,
    batch,
    batchLogins,
    cutoffs,
    authenticator,
    issuer: new TokenIssuer({ tokens: store, batch, batchLogins, leases, bounds, entropy, clusterVersion }),
    revoker: new TokenRevoker(store),
    leases,
    bounds,
  };
}
