/**
 * The contract between the core and a running plugin that serves one mount. Calls and answers are plain JSON, so they
 * can be sent to another node. Every answer has been checked. Times are in seconds unless their name says otherwise.
 */
import type { HeldLease, LeaseGrant, TokenGrant } from "./grant.ts";
import type { Operation } from "./operation.ts";

/** Starts instances. Mounts of one program share its process if the program supports that. */
export interface PluginBackends<Program> {
  /** Starts the program if needed, and sets the mount up. Throws `LogicalError` with the reason, and leaves nothing running. */
  start(program: Program, mount: PluginMount): Promise<PluginInstance>;
  /** Ends all instances and their processes. */
  close(): Promise<void>;
}

/** One mount of a plugin. It sets the mount up again after each restart of the process. */
export interface PluginInstance {
  readonly specialPaths: PluginPaths;
  /** Makes the call at most once. It never rejects, and it returns by the deadline, which is at most `timeoutMs` away. */
  call(call: PluginCall, timeoutMs: number): Promise<PluginAnswer>;
  /** Afterwards the plugin can no longer reach the mount's rows, and none of its writes is under way. Idempotent. */
  end(): Promise<void>;
}

/** A pattern is a path below the mount. It may end in `*`, and `+` stands for one segment. */
export interface PluginPaths {
  readonly sudo: readonly string[];
  readonly unauthenticated: readonly string[];
}

/** What the core gives to an instance. */
export interface PluginMount {
  /** A program of the other kind does not start. */
  readonly kind: "secret" | "auth";
  /** Some plugins begin each key with it. A mount that came from Vault keeps Vault's `backend_aware_uuid`. */
  readonly backendUuid: string;
  readonly type: string;
  readonly accessor: string;
  readonly options: Readonly<Record<string, string>>;
  readonly rows: PluginRows;
  readonly system: PluginSystem;
}

/**
 * The rows of the mount. A write resolves after its commit. It rejects with a `LogicalError` only if it has had no effect,
 * and the plugin gets that message. Any other error of a write is an unknown outcome, which restarts the instance.
 */
export interface PluginRows {
  get(key: string): Promise<Uint8Array | undefined>;
  put(key: string, value: Uint8Array): Promise<void>;
  delete(key: string): Promise<void>;
  /** Lists like `LogicalStorage.list`. */
  list(prefix: string, page?: { readonly after?: string; readonly limit?: number }): Promise<readonly string[]>;
}

/** What a plugin may ask of the server. The plugin gets the message of a `LogicalError`, and of no other error. */
export interface PluginSystem {
  /** Returns the current values, because a mount can be tuned and moved while it runs. */
  settings(): {
    /** The mount's path as policies name it, such as `auth/jwt/`. */
    readonly path: string;
    readonly defaultLeaseTtlSeconds: number;
    readonly maxLeaseTtlSeconds: number;
  };
  cluster(): Promise<{ readonly id: string; readonly name: string }>;
  /** Finds only entities of the mount's namespace. */
  entity(id: string): Promise<PluginEntity | undefined>;
  groupsOf(entityId: string): Promise<readonly PluginGroup[]>;
  generatePassword(policy: string): Promise<string>;
  /** Wraps `data`, the text of a JSON object. */
  wrap(data: string, ttlSeconds: number): Promise<PluginWrapping>;
}

type Texts = Readonly<Record<string, string>>;

export interface PluginGroup {
  readonly id: string;
  readonly name: string;
  readonly namespaceId: string;
  readonly metadata: Texts;
}

export interface PluginEntity extends PluginGroup {
  readonly disabled: boolean;
  readonly aliases: readonly {
    readonly id: string;
    readonly name: string;
    readonly mountType: string;
    readonly mountAccessor: string;
    readonly metadata: Texts;
    readonly customMetadata: Texts;
  }[];
}

export interface PluginWrapping {
  readonly token: string;
  readonly accessor: string;
  readonly ttlSeconds: number;
  readonly creationTimeMs: number;
  readonly creationPath: string;
}

/** Each kind may also be answered by `error`. */
export type PluginCall =
  /** Answered by `data`, `auth`, `raw`, `redirect`, `empty` or `not-found`. */
  | { readonly kind: "request"; readonly request: PluginRequest }
  /** Answered by `existence`. */
  | { readonly kind: "exists"; readonly request: PluginRequest }
  /** Answered by `name`: the user of a login, for lockouts. */
  | { readonly kind: "alias-lookahead"; readonly request: PluginRequest }
  /** Answered by `name`: the role of a login, for quotas. */
  | { readonly kind: "resolve-role"; readonly request: PluginRequest }
  /** Answered by `data` with `help`, `see_also` and `openapi`. The empty path describes the whole mount. */
  | { readonly kind: "help"; readonly path: string }
  /** Answered by `data` with a lease, which replaces the stored one. */
  | { readonly kind: "renew"; readonly lease: HeldLease }
  /** Answered by `empty`. */
  | { readonly kind: "revoke"; readonly lease: HeldLease }
  /** Answered by `auth`. `login` is the last grant, with the policies that the plugin gave. */
  | {
      readonly kind: "renew-login";
      readonly path: string;
      readonly login: PluginLogin;
      readonly issueTimeMs: number;
      readonly incrementSeconds: number;
      readonly connection?: PluginConnection | undefined;
    }
  /** Answered by `empty`. The core makes this call every minute. */
  | { readonly kind: "periodic" };

export interface PluginConnection {
  readonly remoteAddress: string;
  /** The client's chain, as DER in base64. */
  readonly certificates?: readonly string[] | undefined;
}

export interface PluginRequest extends PluginConnection {
  readonly id: string;
  readonly operation: Operation | "scan";
  /** Below the mount. For a list it ends in "/" or is empty. */
  readonly path: string;
  /** The text of a JSON object: the body of a write, else the query, whose values are strings or lists of strings. */
  readonly data: string;
  /** Only those that the mount is tuned to pass on. */
  readonly headers?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Absent without a token. */
  readonly caller?: PluginCaller | undefined;
  /** Present if the client wants the answer wrapped. */
  readonly wrapTtlSeconds?: number | undefined;
}

export interface PluginCaller {
  /** A keyed hash that stands for the token. Never the token. */
  readonly tokenHash: string;
  readonly accessor: string;
  readonly displayName: string;
  readonly entityId: string;
}

/** A `TokenGrant` as plain JSON, without the policy `root`. Its `internal` is `{ internalData }`, the text of a JSON object. */
export interface PluginLogin
  extends Omit<TokenGrant, "metadata" | "aliasMetadata" | "credential" | "rolePath" | "entityName"> {
  readonly metadata: Texts;
  readonly aliasMetadata?: Texts;
}

interface Extras {
  readonly warnings?: readonly string[];
  /** The client receives those that the mount is tuned to allow. */
  readonly headers?: Texts;
  /** The plugin wants its answer wrapped for this time. */
  readonly wrapTtlSeconds?: number;
}

export type PluginAnswer =
  /** `data` is the text of a JSON object, also for a list. A lease's `internal` has two such texts, `internalData` and `data`. */
  | ({ readonly kind: "data"; readonly data: string; readonly lease?: LeaseGrant } & Extras)
  | ({ readonly kind: "auth"; readonly login: PluginLogin; readonly data?: string } & Extras)
  /** `body` is in base64. The client receives `protocolHeaders` without any tuning. */
  | ({
      readonly kind: "raw";
      readonly status: number;
      readonly contentType?: string;
      readonly body: string;
      readonly protocolHeaders?: Texts;
    } & Extras)
  | ({ readonly kind: "redirect"; readonly location: string } & Extras)
  | ({ readonly kind: "empty" | "not-found" } & Extras)
  /** `exists` is absent if the path has no existence check. A write is then an update. */
  | { readonly kind: "existence"; readonly exists?: boolean }
  /** `name` is absent if the plugin tells none. */
  | { readonly kind: "name"; readonly name?: string }
  | PluginFailure;

export interface PluginFailure {
  readonly kind: "error";
  /**
   * `refused`: the plugin has answered with this error. `wrong-credentials`: likewise, and it counts for a lockout.
   * `not-running`: the call was not made. `unknown-outcome`: the call was made, and its answer is lost or invalid.
   */
  readonly reason: "refused" | "wrong-credentials" | "not-running" | "unknown-outcome";
  /** The HTTP status, from 400 to 599. */
  readonly status: number;
  readonly message: string;
}
