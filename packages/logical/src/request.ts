/** The input of a handler: the request, and what it may access. */

import type { JsonNode } from "@strongroom/json";
import type { Entropy } from "@strongroom/runtime";
import type { ClientCertificates } from "./client-certificates.ts";
import type { Delegation, Mandate, Permission } from "./delegation.ts";
import type { TokenType } from "./grant.ts";
import type { Operation } from "./operation.ts";
import type { Origin } from "./origin.ts";
import type { MountTrash } from "./secret-move.ts";
import type { LogicalStorage } from "./storage.ts";
import type { Times } from "./times.ts";

/** The mount that serves a request. */
export interface MountInfo {
  /** The path of the mount as in policies, with a slash at the end: `secret/`. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
  readonly uuid: string;
  readonly options: ReadonlyMap<string, string>;
  readonly config: MountConfig;
  /** True if the mount may fall back to the node's own credentials, such as its AWS role or its pod's token. */
  readonly mayUseNodeCredentials?: boolean;
}

/** The effective settings: the mount's own, else the system's. */
export interface MountConfig {
  /** Never more than `maxLeaseTtlSeconds`. */
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
  /** The type of an auth mount's tokens whose grant says "default". */
  readonly tokenType?: Exclude<TokenType, "default">;
  /** The lockout settings of an auth mount, if it has any. */
  readonly userLockout?: UserLockout;
}

/** The lockout of a name after failed logins. Settings that are not configured are absent. */
export interface UserLockout {
  readonly thresholdCount?: number;
  readonly durationSeconds?: number;
  readonly counterResetSeconds?: number;
  readonly disabled?: boolean;
}

/** A mount with its rows in the current transaction. Its engine checks nothing of what is written. */
export interface Mounted {
  readonly mount: MountInfo;
  readonly storage: LogicalStorage;
}

/** Finds a mount of the namespace by its UUID, which outlasts a move. */
export type MountWith = (uuid: string) => Mounted | undefined;

/** The server's other paths, for an operation that involves more than one: as far as the request's token may use them. */
export interface OtherPaths {
  /** Whether the request's token has a capability on a path, which includes the mount's. `unapproved` ignores the request's approvals. */
  permission(path: string, capability: Operation | "sudo", when?: "unapproved"): Permission;
  /** False if a list filter hides `entry`, a key or a folder with its slash, in the list of `folder`. */
  shows(folder: string, entry: string): boolean;
  /** The mount that serves `path`. */
  mountAt(path: string): Mounted | undefined;
  readonly mountWith: MountWith;
  /** Audits that the request takes the value of another path, which includes the mount's, as a read of that path. */
  recordRead(path: string): void;
  /** Stores where secrets have gone, so that their readers and consumers are still found. */
  recordMove?(move: SecretMove, nowMs: number): void;
  /** Call it before the first write of a move. The result moves the folder's shares if that is safe, and returns warnings. */
  planShareMove?(move: FolderMove): Promise<() => Promise<readonly string[]>>;
}

export interface MoveEnd {
  /** The path that the mount has at the time of the move. */
  readonly mountPath: string;
  readonly mountUuid: string;
  /** The start of the paths that read the secrets, below the mount: `data/shop/db`, `data/shop/`, or empty. */
  readonly path: string;
}

/** A move or a copy of a secret, a folder or a mount. A promotion copies keys, also into secrets that exist. */
export interface SecretMove {
  readonly kind: "move" | "copy" | "promotion";
  readonly from: MoveEnd;
  readonly to: MoveEnd;
  /** The rest of the path of each secret, which is empty for a single one. Absent if a whole mount moves. */
  readonly names?: readonly string[];
  /** Those of the names that another secret still has at each end afterwards, which may lie in the trash. */
  readonly shared?: Readonly<Record<"from" | "to", readonly string[]>>;
  /** The keys that a promotion has taken of any of the secrets. Absent if they are many. */
  readonly keys?: readonly string[];
}

/** The two folders have a slash at the end, or are empty for a whole mount. For a single secret, they are its names. */
export interface FolderMove {
  readonly from: { readonly mountUuid: string; readonly folder: string };
  readonly to: FolderMove["from"];
  /** A copy takes no share along, and only gets the warnings. */
  readonly isCopy?: boolean;
  /** Answers whether the destination has secrets. */
  isOccupied(): Promise<boolean>;
}

/** A credential that a request has revoked or used up. */
export interface Ended {
  /** `parent_token` is a token whose children stay valid. An `object` is any other, which a reconciliation only lists. */
  readonly kind: "token" | "parent_token" | "secret_id" | "lease" | "certificate" | "object";
  /** The accessor of a token or a secret ID, the ID of a lease, the serial number of a certificate, or an object's path in its mount. */
  readonly name: string;
  /** The role of a secret ID if the path does not name it, or the ID of a certificate's issuer. */
  readonly of?: string | undefined;
}

/** While a complete move is `open`, the old server revokes, rotates and spends counted uses. */
export type ImportState = "open" | "cut-over";

export interface RequestContext extends Mounted, Times {
  readonly entropy: Entropy;
  /** The result of the operation's `prepare` for this attempt, if it declares one. */
  readonly prepared?: unknown;
  /** A new password by the policy of `sys/policies/password` with this name. Throws `LogicalError` if there is none. */
  readonly generatePassword?: (policy: string) => string;
  /**
   * A text with the values of its templates, such as `{{identity.entity.name}}`, for the identity of the request's token.
   * Undefined if a template is unknown, or if its value is missing or could be mistaken for a part of a path or a pattern.
   */
  readonly renderIdentity?: (text: string) => string | undefined;
  /** Returns the version that all members of the cluster support, for a new row that the previous release cannot read. */
  readonly clusterVersion?: () => number;
  /** Returns the state of a complete move, or undefined if it was abandoned. The default is the move of the mount's namespace. */
  readonly importState?: (id?: string) => ImportState | undefined;
  /** True if the mount is part of the rehearsal of an open move, which the next import discards. */
  readonly isRehearsal?: () => boolean;
  /** The client that the request's token belongs to, or the job that writes. */
  readonly client?: Pick<Caller, "displayName" | "entityId"> | undefined;
  /** Absent where no request runs. */
  readonly others?: OtherPaths | undefined;
  /** Names the credential in the audit record of the response, so that its end can be repeated after a restore. */
  readonly recordEnd?: ((ended: Ended) => void) | undefined;
  /** Refuses the tokens of a user whose password has changed, except the login behind the request. Takes a `rolePath`. */
  readonly endOtherLogins?: (rolePath: string) => void;
  /** Present if the request deletes an object, and that goes to the trash. */
  readonly trash?: Trashing;
  /** Absent where no request runs. */
  readonly mountTrash?: () => MountTrash;
  /** Returns the origin to store with a credential that the request makes. */
  readonly origin?: () => Origin;
  /**
   * Delegates these policies of the request's token, or all of its permissions. Call it after the handler's questions to
   * `others`, and before it writes. Throws `LogicalError` for a policy that the token does not hold.
   */
  readonly delegate?: (policies?: readonly string[]) => Promise<Delegation>;
  /** Set if the last approval of a held write runs it. The handler must return no effect, which no client would wait for. */
  readonly runsInApproval?: true | undefined;
  /** Evaluates a stored delegation in the request's transaction. */
  readonly mandateOf?: (delegation: Delegation | undefined) => Mandate;
}

/** The owner of the request's token. Never contains the token itself. */
export interface Caller {
  readonly accessor: string;
  readonly displayName: string;
  readonly policies: readonly string[];
  /** Empty if there is no entity. */
  readonly entityId: string;
  readonly metadata: ReadonlyMap<string, string>;
  /** 32 bytes: the keyed hash under which the token and everything that belongs to it is stored. */
  readonly tokenHash: Uint8Array;
}

/** An object node, as returned by `JsonDocument.object()`. */
export type JsonObject = JsonNode & { readonly kind: "object" };

export interface LogicalRequest {
  readonly id: string;
  readonly operation: Operation;
  /** The path below the mount, decoded once, without a leading slash. For a list it ends in "/" or is empty. */
  readonly path: string;
  /** Decoded parameters, without those that choose the operation (`list`, `help`). */
  readonly query: ReadonlyMap<string, readonly string[]>;
  readonly body: JsonObject | undefined;
  /** The bytes of the body, for a path that declares `rawBody`. */
  readonly rawBody?: Uint8Array;
  readonly contentType: string | undefined;
  /** The socket's peer, never the claim of a header. */
  readonly remoteAddress: string;
  readonly clientCertificates?: ClientCertificates | undefined;
  /**
   * Request headers by lower-case name: those that the mount is tuned to pass on, never the token. Absent if there are
   * none.
   */
  readonly headers?: ReadonlyMap<string, readonly string[]>;
  /** Absent if a path with access "login" was reached without a token. */
  readonly caller?: Caller;
}

/** The part of a handler's context that is present only if its deletion goes to the trash. */
export interface Trashing {
  /** Adds a row that stays to the entry, because something else may remove it before a restore. */
  keep(path: string): void;
  /** Counts a row as removed, although the handler only marks it for the job that removes it. Call it before that write. */
  keepAsRemoved(path: string): void;
}
