/**
 * Response wrapping: the response is stored in the cubbyhole of a new single-use token, and the client gets the token
 * instead. Both are written in one command. Unwrapping deletes the token in the same command, and the response is sent
 * after its commit. So of all clients that try, on any nodes, only one gets the content, and a theft is noticed.
 */
import type { BarrierView } from "@strongroom/barrier";
import {
  beforeCutOver,
  encodeJson,
  formatTimestamp,
  type LogicalError,
  type Origin,
  parseJson,
  refused,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, isWithin, type Namespace, namespaceOf, type Owned, ownedBy } from "../common/namespace.ts";
import { tokenMountOf, WRAPPING_LEASE_PATH } from "../mounts/mount-entry.ts";
import { requireUnlocked } from "../namespaces/errors.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { envelopeJson } from "../request/envelope.ts";
import type { CoreRequest, CoreResult, WrapInfo } from "../request/request.ts";
import { WRAPPING_POLICY } from "../token/policy-names.ts";
import { PLAIN_TOKEN, type TokenEntry } from "../token/token-entry.ts";
import { cubbyholeScope } from "../token/token-keys.ts";
import { joinedCreators, ORIGIN_LIST_MAX } from "../token/token-origin.ts";
import type { TokenServices } from "../token/token-services.ts";

/** Keys in the token's cubbyhole, as in Vault. */
const RESPONSE = "response";
const WRAP_INFO = "wrapinfo";

/** The properties of a wrapped response that are known without unwrapping it. */
export interface Wrapping extends Pick<WrapInfo, "creationPath" | "creationTimeMs" | "ttlSeconds"> {
  /** Accessor of the wrapped token or secret ID; empty if there is none. */
  readonly wrappedAccessor: string;
}

/** A wrapping token that a client sent. */
export interface WrappingToken extends Wrapping {
  readonly hash: Uint8Array;
  readonly entry: TokenEntry;
  readonly namespace: Namespace;
}

interface WrappedRequest {
  readonly request: Pick<CoreRequest, "id" | "path" | "wrapTtlSeconds">;
  readonly origin: Origin;
  readonly nowMs: number;
}

export class ResponseWrapper {
  readonly #keys: NamespaceKeys;
  readonly #tokens: TokenServices;
  readonly #namespaces: NamespaceStore;

  constructor(parts: {
    readonly keys: NamespaceKeys;
    readonly tokens: TokenServices;
    readonly namespaces: NamespaceStore;
  }) {
    this.#namespaces = parts.namespaces;
    this.#keys = parts.keys;
    this.#tokens = parts.tokens;
  }

  /** True if the result has content to wrap: it is not a 404, an empty response or a body without an envelope. */
  wraps(result: CoreResult): boolean {
    if (result.kind !== "data" || result.status !== 200 || result.wrap !== undefined) return false;
    // The next step of a login is no secret, and the client needs it at once.
    if (result.auth?.mfaRequirement !== undefined) return false;
    return result.data !== null || result.auth !== undefined;
  }

  /** Returns the replacement for `result`, for which `wraps` must be true. */
  wrap(tx: Transaction, result: CoreResult, { request, origin, nowMs }: WrappedRequest): CoreResult {
    const wrapped = result as Extract<CoreResult, { readonly kind: "data" }>;
    const ttlSeconds = present(request.wrapTtlSeconds, "a wrapping was asked for");
    const envelope = envelopeJson(wrapped, request.id);
    const wrappedAccessor = wrapped.auth?.accessor ?? wrapped.wrappedAccessor ?? "";
    const creationTimeMs = Math.floor(nowMs);
    const wrapping = { creationPath: request.path, creationTimeMs, ttlSeconds, wrappedAccessor };
    const wrap = this.#store(tx, envelope, wrapping, origin);
    envelope.fill(0);
    // Warnings are returned when the response is unwrapped. Those about a token concern its creator too.
    const warnings = wrapped.auth && wrapped.warnings;
    return { kind: "data", status: 200, data: null, mountType: wrapped.mountType, wrap, ...(warnings && { warnings }) };
  }

  /**
   * The wrapping token with this id. Throws `LogicalError` for any other: unknown, used, expired, or not a wrapping
   * token. Its namespace must be the transaction's, or above or below it. Guarded.
   */
  find(tx: Transaction, id: Uint8Array, nowMs: number): WrappingToken {
    const { store } = this.#tokens;
    const hash = store.hash(id);
    const entry = store.live(tx, hash, "write", nowMs);
    if (entry?.policies[0] !== WRAPPING_POLICY) throw notAWrappingToken();
    const here = namespaceOf(tx);
    const namespace = this.#namespaces.tree(tx, "read").ownerOf(entry);
    if (namespace === undefined || namespace.closing) throw notAWrappingToken();
    if (!isWithin(namespace, here) && !isWithin(here, namespace)) throw notAWrappingToken();
    this.#namespaces.guard(tx, namespace);
    const info = this.#view(tx, hash, entry).get(WRAP_INFO);
    if (info === undefined) throw notAWrappingToken();
    requireUnlocked(namespace);
    return { hash, entry, namespace, ...decodeInfo(info) };
  }

  /** The complete wrapped response; the token is deleted with the transaction's commit. */
  unwrap(tx: Transaction, { hash, entry }: WrappingToken): Uint8Array {
    if (this.#tokens.store.awaitsCutOver(tx, entry)) throw refused(beforeCutOver("unwraps this token"));
    const view = this.#view(tx, hash, entry);
    const payload = view.get(RESPONSE);
    // The token's holder may have overwritten it.
    if (payload === undefined) throw notAWrappingToken();
    const text = parseJson(payload, STORED_JSON_LIMITS).object()?.get("response")?.asString();
    if (text === undefined) throw notAWrappingToken();
    view.delete(RESPONSE);
    view.delete(WRAP_INFO);
    if (entry.leaseHandle !== "") this.#tokens.leases.release(tx, entry.leaseHandle);
    this.#tokens.store.remove(tx, hash, entry);
    return utf8(text);
  }

  /** Creates a new token for the content of `old` with the same TTL, and deletes `old`. It keeps the old origin beside its own. */
  rewrap(tx: Transaction, old: WrappingToken, own: Origin, nowMs: number): WrapInfo {
    if (!isWithin(old.namespace, namespaceOf(tx))) throw notAWrappingToken();
    const envelope = this.unwrap(tx, old);
    const { creator, credential = own.credential, credentialOwner, bounds = [] } = old.entry.origin ?? {};
    const all = new Map([...bounds, ...(own.bounds ?? [])].map((bound) => [bound.groupId + bound.grant, bound]));
    if (all.size > ORIGIN_LIST_MAX) throw refused(`a wrapping can depend on at most ${ORIGIN_LIST_MAX} memberships`);
    const origin = {
      creator: own.creator && joinedCreators(own.creator, creator),
      credential,
      credentialOwner: own.credentialOwner ? joinedCreators(own.credentialOwner, credentialOwner) : credentialOwner,
      bounds: all.size === 0 ? undefined : [...all.values()],
    };
    return inNamespace(tx, old.namespace, () =>
      this.#store(tx, envelope, { ...old, creationTimeMs: Math.floor(nowMs) }, origin),
    );
  }

  #store(tx: Transaction, envelope: Uint8Array, wrapping: Wrapping, origin: Origin): WrapInfo {
    const { issuer, store } = this.#tokens;
    const { creationPath, creationTimeMs, wrappedAccessor } = wrapping;
    const auth = issuer.issue(
      tx,
      {
        ...PLAIN_TOKEN,
        policies: [WRAPPING_POLICY],
        path: creationPath,
        displayName: "",
        numUses: 1,
        ttlSeconds: wrapping.ttlSeconds,
        explicitMaxTtlSeconds: wrapping.ttlSeconds,
        noDefaultPolicy: true,
        mountUuid: tokenMountOf(ownedBy(namespaceOf(tx))).uuid,
        leasePath: WRAPPING_LEASE_PATH,
        internal: {},
        // Its content has passed the gates already.
        origin: { ...origin, gates: undefined },
      },
      creationTimeMs,
    );
    const ttlSeconds = auth.leaseDurationSeconds;
    const view = this.#view(tx, store.hash(auth.clientToken), ownedBy(namespaceOf(tx)));
    const payload = encodeJson({ response: fromUtf8(envelope) });
    view.put(RESPONSE, payload);
    payload.fill(0);
    view.put(WRAP_INFO, encodeInfo({ ...wrapping, ttlSeconds }));
    return {
      token: auth.clientToken,
      accessor: auth.accessor,
      ttlSeconds,
      creationTimeMs,
      creationPath,
      ...(wrappedAccessor === "" ? undefined : { wrappedAccessor }),
    };
  }

  #view(tx: Transaction, hash: Uint8Array, token: Owned): BarrierView {
    return this.#keys.viewFor(tx, cubbyholeScope(hash), token);
  }
}

/** Vault's format in the cubbyhole. */
interface StoredInfo {
  readonly creation_path: string;
  readonly creation_time: string;
  readonly creation_ttl: number;
  readonly wrapped_accessor: string;
}

function encodeInfo({ creationPath, creationTimeMs, ttlSeconds, wrappedAccessor }: Wrapping): Uint8Array {
  const stored: StoredInfo = {
    creation_path: creationPath,
    creation_time: formatTimestamp(creationTimeMs),
    creation_ttl: ttlSeconds,
    wrapped_accessor: wrappedAccessor,
  };
  return utf8(JSON.stringify(stored));
}

function decodeInfo(bytes: Uint8Array): Wrapping {
  const stored = JSON.parse(fromUtf8(bytes)) as StoredInfo;
  return {
    creationPath: stored.creation_path,
    creationTimeMs: Date.parse(stored.creation_time),
    ttlSeconds: stored.creation_ttl,
    wrappedAccessor: stored.wrapped_accessor,
  };
}

/** One error for every invalid token, so that it does not reveal which tokens existed. */
export function notAWrappingToken(): LogicalError {
  return refused("wrapping token is not valid or does not exist");
}
