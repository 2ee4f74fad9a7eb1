/**
 * Authenticates a token. The error is the same whether it is missing, unknown, closing, logged out, expired, of an ended login,
 * sent from a network that it is not bound to, used outside of its namespace, or belongs to a disabled entity.
 */
import { beforeCutOver, type Caller, type Delegation } from "@strongroom/logical";
import { Networks, present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import type { Identities } from "../identity/identities.ts";
import type { Identity } from "../identity/identity.ts";
import type { Mounts } from "../mounts/mounts.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { BatchTokens } from "./batch-tokens.ts";
import type { Cutoffs } from "./cutoffs.ts";
import type { LoginEnds } from "./login-ends.ts";
import { isLoggedOut, type TokenEntry } from "./token-entry.ts";
import { isBatchId } from "./token-id.ts";
import { hasExpired, type Mode, type TokenStore } from "./token-store.ts";

/** The token of a request; created once a request. */
export interface Presented {
  readonly hash: Uint8Array;
  /** The decrypted entry, if it is a valid batch token. */
  readonly batch: TokenEntry | undefined;
}

/** A valid token. */
export interface Bearer {
  readonly entry: TokenEntry;
  readonly hash: Uint8Array;
  /** True if the token has a limited number of uses; this request is one of them. */
  readonly useLimited: boolean;
  readonly identity: Identity;
  /** Set if the token may have ended, and acts by this delegation. */
  readonly delegation?: Delegation;
}

interface Circumstances {
  /** The socket's remote address. */
  readonly remoteAddress: string;
  /** The log time. */
  readonly nowMs: number;
}

export class Authenticator {
  readonly #tokens: TokenStore;
  readonly #batch: BatchTokens;
  readonly #cutoffs: Cutoffs;
  readonly #loginEnds: LoginEnds;
  readonly #mounts: Mounts;
  readonly #identities: Pick<Identities, "ofToken">;

  constructor(parts: {
    readonly tokens: TokenStore;
    readonly batch: BatchTokens;
    readonly cutoffs: Cutoffs;
    readonly loginEnds: LoginEnds;
    readonly mounts: Mounts;
    readonly identities: Pick<Identities, "ofToken">;
  }) {
    this.#tokens = parts.tokens;
    this.#batch = parts.batch;
    this.#cutoffs = parts.cutoffs;
    this.#loginEnds = parts.loginEnds;
    this.#mounts = parts.mounts;
    this.#identities = parts.identities;
  }

  /** Throws `SealedError`. */
  present(token: Uint8Array): Presented {
    return { hash: this.#tokens.hash(token), batch: isBatchId(token) ? this.#batch.open(token) : undefined };
  }

  /**
   * The valid token in the transaction's state; a transaction that may write guards its row. Throws
   * `PermissionDeniedError`.
   */
  authenticate(
    tx: Transaction,
    presented: Presented | undefined,
    mode: Mode,
    { remoteAddress, nowMs }: Circumstances,
  ): Bearer {
    const entry = presented === undefined ? undefined : this.find(tx, presented, mode, nowMs);
    if (presented === undefined || entry === undefined || !mayComeFrom(entry, remoteAddress)) {
      throw new PermissionDeniedError();
    }
    const identity = this.#identities.ofToken(tx, entry);
    if (identity === undefined) throw new PermissionDeniedError();
    if (this.#tokens.awaitsCutOver(tx, entry)) {
      throw new PermissionDeniedError(`permission denied: ${beforeCutOver("spends the uses of this token")}`);
    }
    return { entry, hash: presented.hash, useLimited: entry.numUses > 0, identity };
  }

  /** Works like `authenticate`, but from any network and of any namespace; undefined for an invalid token. */
  find(tx: Transaction, presented: Presented, mode: Mode, nowMs: number): TokenEntry | undefined {
    const entry = this.findUnrevoked(tx, presented, mode, nowMs);
    return entry === undefined || this.#loginEnds.hasEnded(tx, entry) ? undefined : entry;
  }

  /** Works like `find`, but also finds a token whose login has ended, and whose leases may last. */
  findUnrevoked(tx: Transaction, presented: Presented, mode: Mode, nowMs: number): TokenEntry | undefined {
    const entry = this.#find(tx, presented, mode, nowMs);
    // Disabling an auth method invalidates its tokens at once, batch tokens included; the sweep follows.
    if (entry === undefined || entry.loginMountUuid === "") return entry;
    return this.#mounts.keepsLogin(tx, entry) ? entry : undefined;
  }

  #find(tx: Transaction, { hash, batch }: Presented, mode: Mode, nowMs: number): TokenEntry | undefined {
    if (batch === undefined) {
      const entry = this.#tokens.unrevoked(tx, hash, mode, nowMs);
      if (entry?.logoutMs === undefined) return entry?.isLoggedOut ? undefined : entry;
      noteEnd(tx, entry.logoutMs);
      return isLoggedOut(entry, nowMs) ? undefined : entry;
    }
    if (hasExpired(batch, nowMs)) return undefined;
    noteEnd(tx, batch.expireTimeMs);
    if (this.#tokens.isPastBound(tx, batch, nowMs)) return undefined;
    if (this.#cutoffs.endsBatch(tx, batch)) return undefined;
    const { parentHash } = batch;
    if (parentHash !== undefined && this.#tokens.unrevoked(tx, parentHash, mode, nowMs) === undefined) return undefined;
    return batch;
  }
}

/** The part of a token's data that a backend may see. */
export function callerOf({ entry, hash }: Pick<Bearer, "entry" | "hash">): Caller {
  return callers.getOrInsertComputed(entry, () => ({
    accessor: entry.accessor,
    displayName: entry.displayName,
    policies: entry.policies,
    entityId: entry.entityId,
    metadata: new Map(Object.entries(entry.meta)),
    tokenHash: hash,
  }));
}

/** By the entry, which the token store's cache keeps as one object. */
const callers = new WeakMap<TokenEntry, Caller>();
const parsed = new WeakMap<TokenEntry, Networks>();

function mayComeFrom(entry: TokenEntry, remoteAddress: string): boolean {
  if (entry.boundCidrs.length === 0) return true;
  const networks = parsed.getOrInsertComputed(entry, () =>
    present(Networks.parse(entry.boundCidrs), "a token's networks were read before it was made"),
  );
  return networks.admit(remoteAddress);
}
