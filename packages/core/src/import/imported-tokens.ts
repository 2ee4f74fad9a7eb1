/** The service tokens that a complete move brings, with their IDs, accessors, parents and ends. */
import { accessorRowKey } from "@strongroom/barrier";
import { type ImportedLogin, type Origin, refused, type VaultData } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { equalBytes, fromHex, Networks, toHex, utf8 } from "@strongroom/runtime";
import { namespaceOf, ownedBy, ownerId, ROOT_NAMESPACE } from "../common/namespace.ts";
import { findRehearsal } from "../common/rehearsal-row.ts";
import { leaseSuffix } from "../lease/lease-paths.ts";
import type { LeaseRef } from "../lease/lease-rows.ts";
import { isAuthMount, type MountEntry, WRAPPING_LEASE_PATH } from "../mounts/mount-entry.ts";
import { WRAPPING_POLICY } from "../token/policy-names.ts";
import { offboardingSubjects } from "../token/subjects.ts";
import { PLAIN_TOKEN, type TokenEntry } from "../token/token-entry.ts";
import { isBatchId } from "../token/token-id.ts";
import { creatorsWith, gatesOfChild } from "../token/token-origin.ts";
import { addDormantLease, updateDormantLease, wakeLease } from "./dormant-lease.ts";
import { type ImportedKind, type ImportedToken, type ImportScope, mountOf } from "./imported-kind.ts";

type Copied = Pick<
  TokenEntry,
  | "accessor"
  | "boundCidrs"
  | "creationTimeMs"
  | "displayName"
  | "entityId"
  | "expireTimeMs"
  | "explicitMaxTtlSeconds"
  | "issueTimeMs"
  | "meta"
  | "numUses"
  | "path"
  | "periodSeconds"
  | "policies"
  | "renewable"
  | "role"
  | "ttlSeconds"
>;

/** Its policies are in canonical form. */
export interface OldToken extends Copied {
  /** The ID that the old server has stored. */
  readonly id: string;
  /** The name of its parent in the ledger, or "". */
  readonly parent: string;
  readonly data: VaultData;
  readonly grant: VaultData;
}

export interface TokenPlace {
  /** The token's hash, in hexadecimal. */
  readonly hash: string;
  /** Absent if the token does not expire. */
  readonly lease?: LeaseRef | undefined;
  /** What a renewal or the end of its parent would change here. 0.7.0 did not store it. */
  readonly terms?: string;
}

/** The mount that has issued a token. `path` is that of its lease, and `login` is absent for the token store. */
interface Issuer {
  readonly mount: MountEntry;
  readonly path: string;
  readonly login?: ImportedLogin;
}

/** JSON escapes none of these characters. */
const ID = /^[!#-[\]-~]{1,512}$/;
const ACCESSOR = /^[\w.-]{1,64}$/;

export const TOKENS: ImportedKind<OldToken, TokenPlace> = {
  endsWithNamespace: true,
  /** A moved token that expires keeps its rows until the cut-over, because the old server may have renewed it. */
  presence({ services, tx }, { hash, lease, terms }) {
    const entry = services.tokens.store.lookup(tx, fromHex(hash), "write");
    if (entry === undefined || entry.closing) return "absent";
    if (entry.loginMountUuid !== "" && !services.mounts.isEnabled(tx, entry.loginMountUuid)) return "absent";
    if (lease !== undefined && services.leases.rows.get(tx, lease)?.state !== "live") return "absent";
    const isLoggedOut = entry.isLoggedOut || entry.logoutMs !== undefined;
    return isLoggedOut || services.tokens.loginEnds.hasEnded(tx, entry) || termsOf(entry) !== terms
      ? "changed"
      : "here";
  },
  hasEnded(scope, place) {
    const { services, tx } = scope;
    const entry = services.tokens.store.lookup(tx, fromHex(place.hash), "write");
    if (entry === undefined || entry.isLoggedOut || TOKENS.presence(scope, place) === "absent") return true;
    return entry.loginMountUuid !== "" && !services.mounts.keepsLogin(tx, entry);
  },
  put(scope, token, earlier) {
    const { services, tx } = scope;
    const { store } = services.tokens;
    const hash = checkedHash(scope, token, earlier);
    const before = earlier && store.lookup(tx, hash, "write");
    const parent = token.parent === "" ? undefined : scope.token(token.parent);
    // A token that outlives its parent here was made an orphan here.
    if (token.parent !== "" && parent === undefined && before?.orphan !== true) return undefined;
    if (before !== undefined && parent !== undefined) requireNoCycle(scope, { hash, entry: before }, parent);
    const issuer = issuerOf(scope, token);
    const lease = token.expireTimeMs === 0 ? undefined : (earlier?.lease ?? leaseOf(scope, issuer, hash));
    const entry = entryOf(scope, token, { issuer, lease, parent, before });
    if (isOffboarded(scope, entry)) {
      if (earlier === undefined) return undefined;
      TOKENS.remove(scope, earlier);
      return undefined;
    }
    if (lease !== undefined) writeLease(scope, lease, { hash, entry }, issuer);
    if (before !== undefined) store.remove(tx, hash, before);
    store.create(tx, hash, entry);
    return { hash: toHex(hash), lease, terms: termsOf(entry) };
  },
  remove({ services: { tokens }, tx }, place) {
    const hash = fromHex(place.hash);
    const entry = tokens.store.lookup(tx, hash, "write");
    if (entry !== undefined && !entry.closing) tokens.revoker.mark(tx, hash, entry, "tree");
  },
  wake(scope, { lease }) {
    if (lease !== undefined) wakeLease(scope, lease);
  },
};

function termsOf({ expireTimeMs, orphan }: TokenEntry): string {
  return `${expireTimeMs} ${orphan}`;
}

/** An offboarding here also ends what the old server has issued to the client since. */
function isOffboarded({ services, tx }: ImportScope, entry: TokenEntry): boolean {
  const offboarded = findRehearsal(services.identities.rows, tx)?.offboarded ?? [];
  if (offboardingSubjects(entry).some((subject) => offboarded.includes(subject))) return true;
  return services.tokens.cutoffs.isOffboarded(tx, { ...entry, creationTimeMs: 0 });
}

/** Throws `LogicalError` for a token that cannot exist here. */
function checkedHash({ services, tx }: ImportScope, token: OldToken, earlier: TokenPlace | undefined): Uint8Array {
  const { store } = services.tokens;
  const id = utf8(token.id);
  if (!ID.test(token.id) || isBatchId(id) || !ACCESSOR.test(token.accessor)) {
    throw refused("its ID or its accessor is none of a service token");
  }
  if (Networks.parse(token.boundCidrs) === undefined) throw refused("its bound_cidrs are invalid");
  const isRoot = token.policies.includes(ROOT_POLICY);
  if (isRoot && namespaceOf(tx) !== ROOT_NAMESPACE) throw refused("only the root namespace has root tokens");
  if (token.entityId !== "" && services.identities.entities.get(tx, token.entityId) === undefined) {
    throw refused("its entity is not here");
  }
  const hash = store.hash(id);
  const holder = store.lookup(tx, hash, "write");
  if (earlier !== undefined) {
    const isSame = earlier.hash === toHex(hash) && holder?.accessor === token.accessor;
    if (isSame && (earlier.lease === undefined) === (token.expireTimeMs === 0)) return hash;
    throw refused("its name belongs to another token");
  }
  if (holder?.closing) throw refused("a token with its ID is still being deleted here: repeat the import");
  if (holder !== undefined || tx.get(accessorRowKey(store.hash(utf8(token.accessor)))) !== undefined) {
    throw refused("another token has its ID or its accessor here");
  }
  return hash;
}

/** A token gets a parent later if that is a root token, which moves only on request. */
function requireNoCycle({ services, tx }: ImportScope, { hash, entry }: ImportedToken, parent: ImportedToken): void {
  if (entry.parentHash !== undefined && equalBytes(entry.parentHash, parent.hash)) return;
  for (let at: Uint8Array | undefined = parent.hash; at !== undefined; ) {
    if (equalBytes(at, hash)) throw refused("it would descend from itself");
    at = services.tokens.store.lookup(tx, at, "write")?.parentHash;
  }
}

function issuerOf(scope: ImportScope, { policies, path, meta, data, grant }: OldToken): Issuer {
  const { services, tx } = scope;
  const own = services.mounts.table(tx, "read").token.entry;
  if (policies[0] === WRAPPING_POLICY) return { mount: own, path: WRAPPING_LEASE_PATH };
  if (path.startsWith(own.path)) return { mount: own, path };
  const mount = mountOf(scope, path);
  if (!isAuthMount(mount.entry)) throw refused("its path belongs to no auth method");
  const { backend } = mount;
  const login = backend.importedLogin?.(services.mounts.storage(tx, mount), {
    metadata: new Map(Object.entries(meta)),
    data,
    grant,
  });
  return { mount: mount.entry, path, login: login ?? { internal: backend.renewLogin === undefined ? {} : undefined } };
}

function leaseOf({ services, tx }: ImportScope, { mount, path }: Issuer, hash: Uint8Array): LeaseRef {
  const id = `${path.replace(/\/$/, "")}/h${toHex(hash)}${leaseSuffix(namespaceOf(tx))}`;
  const ref = { mountUuid: mount.uuid, path: id.slice(mount.path.length) };
  if (services.leases.rows.get(tx, ref) !== undefined) throw refused("another token has its lease here");
  return ref;
}

interface Relations {
  readonly issuer: Issuer;
  readonly lease: LeaseRef | undefined;
  readonly parent: ImportedToken | undefined;
  readonly before: TokenEntry | undefined;
}

function entryOf(scope: ImportScope, token: OldToken, { issuer, lease, parent, before }: Relations): TokenEntry {
  const { id: _id, parent: _parent, data: _data, grant: _grant, ...copied } = token;
  const { login, mount } = issuer;
  const kept = scope.isRehearsal ? undefined : before;
  const isRenewedHere = kept !== undefined && kept.issueTimeMs > token.issueTimeMs;
  return {
    ...PLAIN_TOKEN,
    ...copied,
    ...ownedBy(namespaceOf(scope.tx)),
    ...(isRenewedHere && { issueTimeMs: kept.issueTimeMs, expireTimeMs: kept.expireTimeMs }),
    issuedAt: kept?.issuedAt ?? scope.tx.appliedIndex,
    orphan: parent === undefined,
    parentHash: parent?.hash,
    renewable: token.renewable && (login === undefined || login.internal !== undefined),
    loginMountUuid: login === undefined ? (parent?.entry.loginMountUuid ?? before?.loginMountUuid ?? "") : mount.uuid,
    login:
      kept?.login ??
      (login === undefined
        ? (parent?.entry.login ?? readmitted(scope, before))
        : scope.services.tokens.loginEnds.admit(scope.tx, mount.uuid, login.rolePath)),
    leaseHandle: lease === undefined ? "" : mount.path + lease.path,
    // An origin outlasts the parent.
    origin: (parent === undefined && before?.origin) || originOf(scope, token, issuer, parent?.entry),
    move: scope.move,
  };
}

/** Returns the login of a token that has lost its parent at the old server, as if it had never ended here. */
function readmitted({ services, tx }: ImportScope, before: TokenEntry | undefined): TokenEntry["login"] {
  return before && services.tokens.loginEnds.admit(tx, before.loginMountUuid, before.login?.role);
}

/** The origin is the one that the token would have got here. The operator who imports it is no creator. */
function originOf(
  { tx }: ImportScope,
  token: OldToken,
  { mount, login }: Issuer,
  parent: TokenEntry | undefined,
): Origin {
  const namespace = namespaceOf(tx);
  const rolePath = login === undefined ? token.role && `roles/${token.role}` : login.rolePath;
  // The old server does not record whether the parent has used sudo, which lifts its gates.
  const isGated = parent !== undefined && ownerId(parent) === namespace.id && !parent.policies.includes(ROOT_POLICY);
  return {
    role: rolePath ? namespace.path + mount.path + rolePath : "",
    creator: parent && creatorsWith(parent),
    gates: isGated ? gatesOfChild(parent, token) : undefined,
  };
}

function writeLease(scope: ImportScope, ref: LeaseRef, { hash, entry }: ImportedToken, { path, login }: Issuer): void {
  const { creationTimeMs, issueTimeMs, expireTimeMs, renewable } = entry;
  const lastRenewalMs = issueTimeMs > creationTimeMs ? issueTimeMs : 0;
  const terms = { issueTimeMs: creationTimeMs, lastRenewalMs, expireTimeMs, renewable, tokenHash: hash };
  const before = scope.services.leases.rows.get(scope.tx, ref);
  if (before !== undefined) updateDormantLease(scope, ref, before, terms);
  else
    addDormantLease(scope, ref, {
      ...terms,
      kind: "token",
      path,
      loginRole: login?.role,
      internal: login?.internal ?? {},
    });
}
