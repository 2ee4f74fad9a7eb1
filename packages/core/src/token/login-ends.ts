/**
 * Ends all logins of a user or role with one write. A row counts how often that has happened, and each token remembers the
 * count at its login. Nothing is revoked, so the leases of those tokens last until they or the tokens expire.
 *
 * The row belongs to the role's name. It outlasts the role, so a later or restored one revives no token.
 */
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { isBehindSeal } from "../common/namespace.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { pathInMethod } from "./subjects.ts";
import type { TokenEntry } from "./token-entry.ts";

/** In the storage of the auth method, so that the rows are deleted with it. */
const FOLDER = "login-ends/";

interface Ends {
  readonly count: number;
  /** The log time of the last one. */
  readonly lastMs: number;
  /** The accessor of the login that the last one has spared. */
  readonly spared?: string | undefined;
}

const ROW = new JsonRow<Ends>("the ends of a role's logins", { version: 1 });

export interface LoginEnd {
  /** The path of the user or role below the mount. */
  readonly role: string;
  readonly nowMs: number;
  /** A valid token whose login goes on, unless that is a batch token, which has no accessor. */
  readonly except?: TokenEntry | undefined;
}

/** Stored with the first step of a login, such as a password that awaits its second factor, or an invitation. */
export interface LoginStart {
  /** The applied index that the step has read. */
  readonly issuedAt: number;
  readonly login: TokenEntry["login"];
}

export class LoginEnds {
  readonly #mounts: Mounts;
  readonly #namespaces: NamespaceStore;

  constructor(parts: { readonly mounts: Mounts; readonly namespaces: NamespaceStore }) {
    this.#mounts = parts.mounts;
    this.#namespaces = parts.namespaces;
  }

  /** Returns the `login` of a token that a role admits now. Guarded. */
  admit(tx: Transaction, mountUuid: string, role: string | undefined): TokenEntry["login"] {
    const mount = this.#openMount(tx, mountUuid);
    if (role === undefined || mount === undefined) return undefined;
    return { role, ends: this.#read(tx, mount, role)?.count ?? 0 };
  }

  /** Guarded. */
  start(tx: Transaction, mountUuid: string, role: string | undefined): LoginStart {
    return { issuedAt: tx.appliedIndex, login: this.admit(tx, mountUuid, role) };
  }

  /** True if a token from the start of the login would have ended with its auth method, user or role. Guarded. */
  isInterrupted(tx: Transaction, loginMountUuid: string, { issuedAt, login }: LoginStart): boolean {
    if (!this.#mounts.keepsLogin(tx, { loginMountUuid, issuedAt })) return true;
    return this.admit(tx, loginMountUuid, login?.role)?.ends !== login?.ends;
  }

  /** Refuses the tokens of a role's logins so far, and their children, from the commit on. */
  end(tx: Transaction, mount: Mount, { role, nowMs, except }: LoginEnd): void {
    const count = (this.#read(tx, mount, role)?.count ?? 0) + 1;
    const spared = except?.loginMountUuid === mount.entry.uuid ? loginAccessorOf(except) || undefined : undefined;
    ROW.write(this.#mounts.storage(tx, mount), FOLDER + role, { count, lastMs: Math.floor(nowMs), spared });
  }

  /** True if the login behind a token of any namespace has ended. Guarded. */
  hasEnded(tx: Transaction, token: TokenEntry): boolean {
    const { login, loginMountUuid } = token;
    const mount = loginMountUuid === "" ? undefined : this.#openMount(tx, loginMountUuid);
    if (mount === undefined) return false;
    if (token.issuedAt < (mount.entry.restoredAt ?? 0)) return true;
    const role = login?.role ?? roleInOrigin(mount, token);
    const ends = role === undefined ? undefined : this.#read(tx, mount, role);
    if (ends === undefined || ends.spared === loginAccessorOf(token)) return false;
    return login === undefined ? token.creationTimeMs <= ends.lastMs : login.ends < ends.count;
  }

  #read(tx: Transaction, mount: Mount, role: string): Ends | undefined {
    return ROW.readCached(this.#mounts.storage(tx, mount), FOLDER + role);
  }

  /** Undefined if the method is disabled or sealed. Its tokens can do nothing then. */
  #openMount(tx: Transaction, uuid: string): Mount | undefined {
    const mount = this.#mounts.all(tx, "read").enabled(uuid);
    if (mount?.entry.namespaceId === undefined) return mount;
    const home = this.#namespaces.tree(tx, "read").ownerOf(mount.entry);
    return home === undefined || isBehindSeal(home) ? undefined : mount;
  }
}

function loginAccessorOf({ accessor, origin }: TokenEntry): string {
  return origin?.creator?.accessors.at(-1) ?? accessor;
}

/** A token that 0.7.0 or an earlier release has made names the role of its login only by the full path. */
function roleInOrigin({ entry }: Mount, { origin }: TokenEntry): string | undefined {
  const path = origin?.creator?.roles.at(-1) ?? origin?.role;
  return path ? pathInMethod(entry, path.slice(`/${path}`.indexOf("/auth/"))) : undefined;
}
