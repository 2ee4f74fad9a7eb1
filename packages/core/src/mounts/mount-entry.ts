/** A mount as it is stored, and the table of all mounts, as JSON with a version. `mount-rows.ts` has its rows. */
import { type Internal, JsonRow, type PluginPaths, type TokenType, type UserLockout } from "@strongroom/logical";
import type { Owned } from "../common/namespace.ts";
import { IDENTITY_MOUNT_UUID } from "../common/system-scope.ts";

export interface MountEntry extends Owned {
  /** The path of the mount, with a trailing slash: `secret/`. For an auth method it begins with `auth/`. */
  readonly path: string;
  readonly type: string;
  /** Identifies the mount's rows: 32 hexadecimal digits in five groups. The path can change, the UUID cannot. */
  readonly uuid: string;
  readonly accessor: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
  /** Vault's clients set it and expect it to be returned; it has no effect here. */
  readonly local: boolean;
  readonly sealWrap: boolean;
  readonly externalEntropyAccess: boolean;
  /** 0: the system's. */
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
  readonly forceNoCache: boolean;
  /** A write to a path that ends in a slash is one to the path without it. */
  readonly trimsSlashes: boolean;
  readonly listingVisibility: "" | "hidden" | "unauth";
  readonly passthroughRequestHeaders: readonly string[];
  readonly allowedResponseHeaders: readonly string[];
  readonly auditNonHmacRequestKeys: readonly string[];
  readonly auditNonHmacResponseKeys: readonly string[];
  /** The type of an auth method's tokens. */
  readonly tokenType: Exclude<TokenType, "default">;
  readonly userLockout: UserLockout;
  /** The values of Vault's further settings without an effect, by the names of their fields. */
  readonly unusedSettings: Internal;
  /** Earlier paths, newest first: the ids of leases from that time contain them. */
  readonly formerPaths: readonly string[];
  /** Set once it has returned from the trash: the applied index that the restore has read. Earlier tokens stay ended. */
  readonly restoredAt?: number;
  /** Set if a plugin of the catalog serves the mount. Its name is then the type. */
  readonly plugin?: MountedPlugin;
}

export interface MountedPlugin {
  readonly name: string;
  /** Empty for the entry without a version. A pin overrides it. */
  readonly version: string;
  /** Some plugins begin each key with it, so a move keeps Vault's. */
  readonly backendUuid: string;
  /** The ID of the complete move that has brought the mount. The plugin runs only after its cut-over. */
  readonly move?: string;
  /** The program that has started last, or else the one that was registered at the mounting. */
  readonly running: { readonly version: string; readonly sha256: string; readonly paths: PluginPaths };
}

export interface MountTableState {
  readonly mounts: readonly MountEntry[];
  /**
   * Disabled mounts with leases that are not revoked or rows that are not deleted yet. They cannot be reached, and
   * their UUIDs are never reused.
   */
  readonly closing: readonly MountEntry[];
  /** Disabled mounts whose rows the trash keeps. Each is also closing until its leases are revoked. */
  readonly trashed: readonly MountEntry[];
  /** Changed settings of the built-in mounts, which the table does not list. */
  readonly tuned: readonly MountEntry[];
}

export const EMPTY_MOUNT_TABLE: MountTableState = { mounts: [], closing: [], trashed: [], tuned: [] };

export const AUTH_PREFIX = "auth/";

/** Default fields of a mount. */
export const PLAIN_MOUNT: Omit<MountEntry, "path" | "type" | "uuid" | "accessor"> = {
  description: "",
  options: {},
  local: false,
  sealWrap: false,
  externalEntropyAccess: false,
  defaultLeaseTtlSeconds: 0,
  maxLeaseTtlSeconds: 0,
  forceNoCache: false,
  trimsSlashes: false,
  listingVisibility: "",
  passthroughRequestHeaders: [],
  allowedResponseHeaders: [],
  auditNonHmacRequestKeys: [],
  auditNonHmacResponseKeys: [],
  tokenType: "default-service",
  userLockout: {},
  unusedSettings: {},
  formerPaths: [],
};

/** The mounts that every cluster has and no table lists: core serves them itself. */
export const SYSTEM_MOUNT: MountEntry = {
  ...PLAIN_MOUNT,
  path: "sys/",
  type: "system",
  uuid: "00000000-0000-0000-0000-000000000000",
  accessor: "system_00000000",
  description: "system endpoints used for control, policy and debugging",
};

/** Each token has its own, which ends with it; an engine serves it from the token's rows. */
export const CUBBYHOLE_MOUNT: MountEntry = {
  ...PLAIN_MOUNT,
  path: "cubbyhole/",
  type: "cubbyhole",
  uuid: "00000000-0000-0000-0000-000000000002",
  accessor: "cubbyhole_00000000",
  description: "per-token private secret storage",
};

/** Its path is reserved, so it is never in the table either. */
export const IDENTITY_MOUNT: MountEntry = {
  ...PLAIN_MOUNT,
  path: "identity/",
  type: "identity",
  uuid: IDENTITY_MOUNT_UUID,
  accessor: "identity_00000000",
  description: "identity store",
};

export const TOKEN_MOUNT: MountEntry = {
  ...PLAIN_MOUNT,
  path: "auth/token/",
  type: "token",
  uuid: "00000000-0000-0000-0000-000000000001",
  accessor: "auth_token_00000000",
  description: "token based credentials",
};

/** The beginning of the lease ids of wrapping tokens. */
export const WRAPPING_LEASE_PATH = "auth/token/response-wrapping";

/** A namespace's `auth/token/`. Its id replaces zeros of the root's UUID and accessor, so it has leases of its own. */
export function tokenMountOf({ namespaceId }: Owned): MountEntry {
  if (namespaceId === undefined) return TOKEN_MOUNT;
  const uuid = namespaceId + TOKEN_MOUNT.uuid.slice(namespaceId.length);
  return { ...TOKEN_MOUNT, namespaceId, uuid, accessor: `auth_token_${namespaceId}` };
}

export function isAuthMount(entry: Pick<MountEntry, "path">): boolean {
  return entry.path.startsWith(AUTH_PREFIX);
}

/** A built-in mount with its changed settings. */
export function builtInMount(state: MountTableState, mount: MountEntry): MountEntry {
  return state.tuned.find(({ uuid }) => uuid === mount.uuid) ?? mount;
}

/** Entries without the settings that have their defaults. */
type StoredList = readonly Partial<MountEntry>[];

interface StoredTable extends Readonly<Record<"mounts" | "closing" | "tuned", StoredList>> {
  /** Missing if it is empty. */
  readonly trashed?: StoredList;
}

/** Version 1 had fewer settings, and stored only the UUIDs of closing mounts. */
interface StoredV1 {
  readonly mounts: readonly Partial<MountEntry>[];
  readonly closing: readonly string[];
}

const ROW = new JsonRow<StoredTable>("the mount table", {
  version: 2,
  older: {
    1: (stored) => {
      const { mounts, closing } = stored as StoredV1;
      return { mounts, closing: closing.map((uuid) => ({ uuid })), tuned: [] };
    },
  },
});

/** Omits defaults, so that a row can hold thousands of mounts. */
export function encodeMountTable({ mounts, closing, trashed, tuned }: MountTableState): Uint8Array {
  const brief = (entries: readonly MountEntry[]): StoredList => entries.map(withoutDefaults);
  const stored = { mounts: brief(mounts), closing: brief(closing), tuned: brief(tuned) };
  return ROW.encode(trashed.length === 0 ? stored : { ...stored, trashed: brief(trashed) });
}

export function decodeMountTable(bytes: Uint8Array): MountTableState {
  const { mounts, closing, trashed = [], tuned } = ROW.decode(bytes);
  return {
    mounts: mounts.map(whole),
    closing: closing.map(whole),
    trashed: trashed.map(whole),
    tuned: tuned.map(whole),
  };
}

function whole(stored: Partial<MountEntry>): MountEntry {
  return { ...PLAIN_MOUNT, path: "", type: "", accessor: "", uuid: "", ...stored };
}

function withoutDefaults(entry: MountEntry): Partial<MountEntry> {
  const defaults: Readonly<Record<string, unknown>> = PLAIN_MOUNT;
  return Object.fromEntries(
    Object.entries(entry).filter(([name, value]) => {
      const standard = defaults[name];
      if (value === standard) return false;
      return typeof value !== "object" || JSON.stringify(value) !== JSON.stringify(standard);
    }),
  );
}
