/**
 * The stored entry of a service token, and the content of a batch token; never includes the id. The bytes are JSON with
 * a version, encrypted by the barrier.
 */

import { JsonRow, type Origin } from "@strongroom/logical";
import { fromHex, toHex } from "@strongroom/runtime";
import type { Owned } from "../common/namespace.ts";

export interface TokenEntry extends Owned {
  readonly type: "service" | "batch";
  /** Empty for a batch token. */
  readonly accessor: string;
  readonly policies: readonly string[];
  /** The path of the request that created it. */
  readonly path: string;
  readonly displayName: string;
  readonly meta: Readonly<Record<string, string>>;
  /** Remaining requests; 0: unlimited. */
  readonly numUses: number;
  readonly orphan: boolean;
  /** The hash of the parent, with which it ends; undefined for an orphan. */
  readonly parentHash: Uint8Array | undefined;
  /** The time of creation, in log time, like all times here. */
  readonly creationTimeMs: number;
  /** The applied index that its creation has read, or 0. What has returned from the trash since does not revive it. */
  readonly issuedAt: number;
  /** Time of the creation or of the last renewal. */
  readonly issueTimeMs: number;
  /** The lifetime as granted at the creation or the last renewal. A token with 0 does not expire. */
  readonly ttlSeconds: number;
  /** The token is rejected from then on, swept or not; 0: never. */
  readonly expireTimeMs: number;
  readonly explicitMaxTtlSeconds: number;
  readonly periodSeconds: number;
  readonly renewable: boolean;
  /** Networks in CIDR notation that it can be used from; empty: any. */
  readonly boundCidrs: readonly string[];
  /** The token role that created it, or empty. */
  readonly role: string;
  /** Empty if it has no entity. */
  readonly entityId: string;
  /** Set if its entity grants it nothing. The entity's templates, denies and gates still apply. */
  readonly noIdentityPolicies?: true | undefined;
  /** The UUID of the auth mount that issued it or its ancestor, and with which it ends. Empty if there is none. */
  readonly loginMountUuid: string;
  /** The user or role of that login, as a path below the mount, and its count in `LoginEnds` then. 0.7.0 did not store it. */
  readonly login?: { readonly role: string; readonly ends: number } | undefined;
  readonly noDefaultPolicy: boolean;
  /** True if it is rejected everywhere and being deleted with everything that belongs to it. */
  readonly closing: boolean;
  /** Set if no request may use it any more, while its children and leases last. */
  readonly isLoggedOut?: true;
  /** The time from which it counts as logged out, unless its client has set a later one by then. */
  readonly logoutMs?: number;
  /** The result of `LeaseStore.register` for the token's own expiry; empty if it does not expire. */
  readonly leaseHandle: string;
  /** A batch token's record in `BatchLogins`, and the latest cutoff at its issue. Missing before cluster version 9. */
  readonly record?: { readonly id: string; readonly seenMs: number };
  /** Missing for a first root token, for a token from before cluster version 9, and for a wrapping from before version 10. */
  readonly origin?: Origin | undefined;
  /** The ID of the complete move that has brought it. */
  readonly move?: string;
}

/** True if the token's client has logged out, or has let the time of its logout pass. */
export function isLoggedOut({ isLoggedOut, logoutMs }: TokenEntry, nowMs: number): boolean {
  return isLoggedOut === true || (logoutMs !== undefined && logoutMs <= nowMs);
}

/** Version 1 supported only root tokens. */
type StoredV1 = Pick<
  TokenEntry,
  "accessor" | "policies" | "creationTimeMs" | "ttlSeconds" | "displayName" | "path" | "orphan"
>;

type StoredV2 = Omit<TokenEntry, "parentHash" | "loginMountUuid" | "origin" | "issuedAt"> & {
  readonly issuedAt?: number;
  readonly parent: string;
  /** The `loginMountUuid`. */
  readonly origin: string;
  /** The `origin`. */
  readonly lineage?: Origin | undefined;
};

/** Default fields of a token. */
export const PLAIN_TOKEN: Omit<TokenEntry, "accessor" | "policies" | "path" | "displayName" | "creationTimeMs"> = {
  type: "service",
  meta: {},
  numUses: 0,
  orphan: true,
  parentHash: undefined,
  issuedAt: 0,
  issueTimeMs: 0,
  ttlSeconds: 0,
  expireTimeMs: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  renewable: false,
  boundCidrs: [],
  role: "",
  entityId: "",
  loginMountUuid: "",
  noDefaultPolicy: false,
  closing: false,
  leaseHandle: "",
};

const ROW = new JsonRow<StoredV2>("a token's row", {
  version: 2,
  older: {
    1: (stored) => {
      const { parentHash: _none, loginMountUuid, ...plain } = PLAIN_TOKEN;
      const old = stored as StoredV1;
      return { ...plain, ...old, issueTimeMs: old.creationTimeMs, parent: "", origin: loginMountUuid };
    },
  },
});

export function encodeTokenEntry({ parentHash, loginMountUuid, origin, ...entry }: TokenEntry): Uint8Array {
  const parent = parentHash === undefined ? "" : toHex(parentHash);
  return ROW.encode({ ...entry, origin: loginMountUuid, lineage: origin, parent });
}

export function decodeTokenEntry(bytes: Uint8Array): TokenEntry {
  const { parent, origin, lineage, ...entry } = ROW.decode(bytes);
  return {
    issuedAt: 0,
    ...entry,
    loginMountUuid: origin,
    origin: lineage,
    parentHash: parent === "" ? undefined : fromHex(parent),
  };
}
