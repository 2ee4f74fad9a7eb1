/** A stored static role: `static-roles/NAME`. It holds the password of an existing user, which the engine rotates. */
import { NamedRows, nextRotationAfter, type Rotatable, type RotationTimes } from "@strongroom/logical";
import { changeExposure, digestOf } from "../common/exposures.ts";
import type { CredentialConfig } from "./role-row.ts";

export interface StaticRoleRow extends RotationTimes {
  /** The name of the connection. */
  readonly connection: string;
  readonly username: string;
  /** The second user. While it is active, `password` is its password. */
  readonly alternate?: { readonly username: string; readonly isActive: boolean };
  readonly statements: readonly string[];
  readonly credential: CredentialConfig;
  /** Or the private key. "" until the first rotation, unless the client has given one. */
  readonly password: string;
  /** The last rotation, or the creation of a role whose password was imported. */
  readonly rotatedMs: number;
  /** Whether the engine has not rotated the password yet. */
  readonly imported: boolean;
  /** No rotation begins. */
  readonly paused?: true;
  /** The secret of a rotation that the other server has not finished. It becomes `rotation` when the pause ends. */
  readonly pendingPassword?: string;
  /** True: a second user is handed out only after a login. False: no login is tried. Absent: a failed login only warns. */
  readonly verifiesLogin?: boolean;
  /** The reason why the idle user was not handed out at the last attempt. */
  readonly loginError?: string | undefined;
  /** How long a scheduled rotation waits for the consumers of the idle user. */
  readonly waitSeconds?: number | undefined;
  /** Names the consumers that the due rotation waits for. */
  readonly waitsFor?: string | undefined;
  readonly rotation?: StaticRotation;
  /** When the last request that may be setting the password has certainly ended. */
  readonly busyUntilMs: number;
}

/** A rotation that has begun. It is repeated with the same password until it succeeds. */
interface StaticRotation {
  readonly password: string;
  /** The role is deleted if its first rotation fails. */
  readonly creates: boolean;
  /** More than one request has set the password, and the outcome of some may be unknown. */
  readonly repeated: boolean;
  /** Clients get this password, because it logs in and the role's does not. */
  readonly isServed?: boolean;
  /** When clients first got it. That counts as the time of the rotation. */
  readonly servedMs?: number;
}

export const STATIC_ROLES: NamedRows<StaticRoleRow> = new NamedRows({
  folder: "static-roles/",
  noun: "static role",
  format: 3,
  older: { 1: (stored) => stored as StaticRoleRow, 2: (stored) => stored as StaticRoleRow },
  cached: true,
});

/** A rotation that is still open after `takeoverMs` probably has no request that will complete it. */
export const STATIC_ROW: Required<Pick<Rotatable<StaticRoleRow>, "takeoverMs" | "stateOf">> = {
  takeoverMs: 10_000,
  stateOf: ({ rotation, busyUntilMs }) => ({ pending: rotation?.password, busyUntilMs }),
};

/** Stores the steps of a rotation. With `creates`, the role is deleted if the database refuses its first password. */
export function staticRow(
  name: string,
  { creates = false }: { readonly creates?: boolean } = {},
): Omit<Rotatable<StaticRoleRow>, "set" | "meanwhile"> {
  return {
    ...STATIC_ROW,
    read: (storage) => STATIC_ROLES.read(storage, name),
    hold: (storage, { rotation: open, ...role }, { pending: password, busyUntilMs }) => {
      if (password === undefined && open?.creates) return STATIC_ROLES.delete(storage, name);
      const rotation = password !== undefined && {
        ...open,
        password,
        creates: open?.creates ?? creates,
        repeated: open !== undefined,
      };
      STATIC_ROLES.write(storage, name, { ...role, busyUntilMs, ...(rotation && { rotation }) });
    },
    confirm: (
      storage,
      { rotation: ended, loginError: _past, waitsFor: _none, ...role },
      { password, busyUntilMs, nowMs },
    ) => {
      const turned = role.alternate && { alternate: { ...role.alternate, isActive: !role.alternate.isActive } };
      const rotatedMs = ended?.servedMs ?? nowMs;
      STATIC_ROLES.write(storage, name, {
        ...role,
        ...turned,
        password,
        rotatedMs,
        imported: false,
        busyUntilMs: busyUntilMs > nowMs ? busyUntilMs : 0,
      });
      changeExposure(storage, name, rotatedDigest(role), [sessionsDigest(rotatedUser(role))]);
      if (!ended?.isServed) storage.announce?.([{ name, kind: "put", operation: "rotate" }], nowMs);
    },
  };
}

/** Stands for the password of one of a role's two users. The idle one's is not stored, so it has no digest of its own. */
export function userDigest(username: string): string {
  return `user:${username}`;
}

/** The user whose password the next rotation changes. */
export function rotatedUser({ username, alternate }: StaticRoleRow): string {
  return alternate === undefined || alternate.isActive ? username : alternate.username;
}

/** Stands for the password that the next rotation replaces. */
export function rotatedDigest(role: StaticRoleRow): string {
  return role.alternate === undefined ? digestOf(role.password) : userDigest(rotatedUser(role));
}

/** Stands for the sessions that a known password may have opened. They take over its mark until they have ended. */
export function sessionsDigest(username: string): string {
  return `sessions:${username}`;
}

/** When the next rotation is due; it may be in the past. */
export function nextRotationMs(role: StaticRoleRow, nowMs: number): number {
  return role.paused ? Infinity : nextRotationAfter(role, { sinceMs: role.rotatedMs, nowMs });
}
