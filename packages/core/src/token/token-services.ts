/** The services for creating, finding and revoking tokens; one of each per core. */
import type { Identities } from "../identity/identities.ts";
import { Authenticator } from "./authenticator.ts";
import { BatchLogins } from "./batch-logins.ts";
import { BatchTokens } from "./batch-tokens.ts";
import { Cutoffs, type CutoffsParts } from "./cutoffs.ts";
import { LoginEnds } from "./login-ends.ts";
import { TokenIssuer, type TokenIssuerParts } from "./token-issuer.ts";
import { TokenRevoker } from "./token-revoker.ts";
import { TokenStore } from "./token-store.ts";

export interface TokenServices extends Pick<TokenIssuerParts, "batch" | "batchLogins" | "leases" | "bounds"> {
  readonly store: TokenStore;
  readonly cutoffs: Cutoffs;
  readonly loginEnds: LoginEnds;
  readonly authenticator: Authenticator;
  readonly issuer: TokenIssuer;
  readonly revoker: TokenRevoker;
}

interface TokenServicesParts
  extends Pick<CutoffsParts, "barrier" | "mounts" | "namespaces">,
    Pick<TokenIssuerParts, "leases" | "bounds" | "entropy"> {
  readonly identities: Pick<Identities, "ofToken" | "rows">;
}

export function tokenServices(parts: TokenServicesParts): TokenServices {
  const { barrier, mounts, identities, leases, bounds, entropy } = parts;
  const loginEnds = new LoginEnds(parts);
  const store = new TokenStore(barrier, bounds, loginEnds);
  const batch = new BatchTokens(barrier);
  const { rows } = identities;
  const cutoffs = new Cutoffs({ ...parts, rows });
  const authenticator = new Authenticator({ tokens: store, batch, cutoffs, loginEnds, mounts, identities });
  const batchLogins = new BatchLogins({ ...parts, rows, cutoffs, authenticator });
  return {
    store,
    batch,
    batchLogins,
    cutoffs,
    loginEnds,
    authenticator,
    issuer: new TokenIssuer({ tokens: store, batch, batchLogins, leases, bounds, entropy }),
    revoker: new TokenRevoker(store),
    leases,
    bounds,
  };
}
