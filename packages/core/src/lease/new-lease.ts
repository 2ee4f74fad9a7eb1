/** What the request path says of a lease when it registers one. */
import type { Internal, Origin } from "@strongroom/logical";
import type { Owned } from "../common/namespace.ts";

/** Says which cutoffs of a namespace end something that was issued (`token/cutoffs.ts`). */
export interface Provenance extends Owned {
  /** The time of the namespace's latest cutoff at the issue. */
  readonly seenMs: number;
  readonly subjects: readonly string[];
}

export interface NewLease {
  /** `secret`: granted by a backend; `token`: the expiry of a token itself. */
  readonly kind: "secret" | "token";
  /** The request path including the mount; the lease's id begins with it. */
  readonly path: string;
  readonly mountUuid: string;
  /** The token whose end revokes it; for `token` the token itself. For a batch token's secret its parent, or none. */
  readonly tokenHash: Uint8Array | undefined;
  readonly issueTimeMs: number;
  readonly expireTimeMs: number;
  readonly renewable: boolean;
  readonly internal: Internal;
  /** The lifetime as the backend granted it, for renewals. If it is 0 or missing, the mount's applies. */
  readonly ttlSeconds?: number;
  readonly maxTtlSeconds?: number;
  /** The auth method's role, for the token of a login. */
  readonly loginRole?: string | undefined;
  /** Set for the secret of a batch token. */
  readonly batch?: Provenance | undefined;
  /** It is revoked with the first of the bounds. */
  readonly origin: Pick<Origin, "bounds" | "creator" | "credentialOwner">;
}
