/**
 * The client's inputs and results: plain data, with numbers and dates where the wire has 64-bit integers and
 * timestamps.
 */
import type { CallError } from "./errors.ts";

/** The connection and the identity. Missing options come from variables such as `VAULT_ADDR` and `VAULT_TOKEN`. */
export interface ConnectOptions {
  /** `host:port` of the nodes' gRPC listeners. The client uses the next one if a node is down or sealed. */
  readonly addresses?: readonly string[] | undefined;
  /** A single address instead of `addresses`. */
  readonly address?: string | undefined;
  /**
   * With false, the client uses only the given addresses. By default it learns the other members and prefers the nearest,
   * unless `STRONGROOM_DISABLE_DISCOVERY` is true or no given address is a member's own.
   */
  readonly discover?: boolean | undefined;
  /** Sent with each call that needs one. The client does not renew it. */
  readonly token?: string | undefined;
  /** Instead of `token`: the client logs in, renews its token, and logs in again before the token expires. */
  readonly auth?: LoginMethod | undefined;
  /** A client certificate in PEM, for `auth.cert` or for a listener that requires one. */
  readonly clientCert?: string | Uint8Array | undefined;
  /** The key of `clientCert`, in PEM. */
  readonly clientKey?: string | Uint8Array | undefined;
  /** The CA of the servers' certificates, in PEM. */
  readonly caCert?: string | Uint8Array | undefined;
  /** The file with that CA, in place of `caCert`. The client follows its changes. */
  readonly caCertFile?: string | undefined;
  /** SHA-256 of that CA's certificate in hexadecimal, as a server prints it at its start. */
  readonly caFingerprint?: string | undefined;
  /**
   * Plain text, for a development server. Refused unless all addresses are on this machine. The default is true only if
   * the environment alone names the server, by `http://`.
   */
  readonly insecure?: boolean | undefined;
  /** The namespace of logins and of all paths. Default: the root. */
  readonly namespace?: string | undefined;
  /**
   * The time limit of a call with all its attempts. Default: 10 s. A call that waits for another system, such as one for a
   * credential, also gets the time that the server may take, while its node is healthy.
   */
  readonly deadlineMs?: number | undefined;
  /** The number of attempts, and the pauses between them. */
  readonly retry?: Partial<RetryOptions> | undefined;
  /** Caches the results of `kv.get`. Default: no cache. */
  readonly cache?: boolean | Partial<CacheOptions> | undefined;
  /**
   * Reports the version that the last `kv.get`, `kv.getMany` or `staticCredentials` of each path has returned, and the folders
   * of `kv.settings`, so that `strongroom consumers` lists the application. A read of one version is not reported.
   * `instance` should stay the same over a restart, and several processes may share it. The default `host` is the host's
   * name. Default: no reports.
   */
  readonly consumer?: { readonly host?: string | undefined; readonly instance: string } | undefined;
  /** Receives failures of background work, such as a renewal: each cause once while it lasts. Default: `process.emitWarning`. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Aborts `connect`. It has no effect on later calls. */
  readonly signal?: AbortSignal | undefined;
}

/** The name under which a consumer reports. Each part has 1 to 253 printable characters. */
export interface ConsumerName {
  readonly host: string;
  readonly instance: string;
}

/** Called for each login. Returns the request that logs in, or an existing token. `auth` has the usual methods. */
export interface LoginMethod {
  (tools?: LoginTools): Promise<{ readonly path: string; readonly data: JsonObject } | { readonly token: string }>;
  /** The method returns a token from a file, which another program may replace at any time. */
  readonly followsFile?: boolean;
}

/** The calls that a login method can make before the client has a token. */
export interface LoginTools {
  /** Returns the data in a wrapping token. Throws `ResponseError` unless the token was created at `creationPath`. */
  unwrap(wrappingToken: string, creationPath: string): Promise<JsonObject>;
}

/** The limits of the cache of secrets. */
export interface CacheOptions {
  /** Secrets for each mount; the least recently used one is dropped. Default: 1,000. */
  readonly maxEntries: number;
  /** A secret is read again after this time, so that policies and scheduled deletions apply. Default: 5 minutes. */
  readonly maxAgeMs: number;
  /** How long a secret is served while the cluster is unavailable. Default: 24 hours. */
  readonly maxStaleMs: number;
}

/** Says how often a failed call is repeated. Times are in milliseconds. */
export interface RetryOptions {
  /** The maximum number of attempts; 1 disables retries. Default: as many as the deadline allows. */
  readonly maxTries: number;
  /**
   * The limit of the first pause. After all addresses were tried once, the pause is a random time between half of this and this, and the
   * limit doubles each round. Default: 50.
   */
  readonly firstDelayMs: number;
  /** The longest pause. Default: 500. */
  readonly maxDelayMs: number;
}

/** The options that every call takes. */
export interface CallOptions {
  /** Replaces the client's own. Nothing extends it. */
  readonly deadlineMs?: number | undefined;
  /** Ends the call with `AbortedError`. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `kv.get`. */
export interface GetOptions extends CallOptions {
  /** Default: the newest. */
  readonly version?: number | undefined;
  /** False bypasses the client's cache. */
  readonly cache?: boolean | undefined;
}

/** The options that every write takes. */
export interface WriteOptions extends CallOptions {
  /**
   * A UUIDv7 that identifies this write. Repeating it within ten minutes, with the same token and content, returns the
   * first response. The client creates one for each call, so its own attempts are one write; provide one to make your
   * attempts one write as well.
   */
  readonly requestId?: string | undefined;
}

/** The options of `kv.put`. */
export interface PutOptions extends WriteOptions {
  /** Writes only if this is the current version; 0 if there must be none. */
  readonly cas?: number | undefined;
}

/** One write of `putMany`. */
export interface SecretWrite extends Pick<PutOptions, "cas"> {
  /** The secret's path below the mount. */
  readonly path: string;
  /** An object for `JSON.stringify`, or the bytes of one JSON object. */
  readonly data: object | Uint8Array;
}

/** The options of `kv.delete`. */
export interface DeleteOptions extends WriteOptions {
  /** Default: the newest. */
  readonly versions?: readonly number[] | undefined;
}

/** A parsed JSON object whose members are not checked. */
export type JsonObject = { readonly [name: string]: unknown };

/** Describes one version of a secret, without its data. */
export interface SecretVersion {
  /** The version's number, from 1. */
  readonly number: number;
  /** The time at which it was written. */
  readonly createdTime: Date;
  /** The time of its past or future deletion. */
  readonly deletionTime: Date | undefined;
  /** True if its data was removed permanently. */
  readonly destroyed: boolean;
  /** The texts that users have attached to the secret. */
  readonly customMetadata: Readonly<Record<string, string>>;
}

/** A version of a secret. */
export interface Secret<Data = JsonObject> {
  /** A number that a double would change is an `ExactNumber`. Undefined if the version is deleted or destroyed. */
  readonly data: Data | undefined;
  /** The same data as the bytes that were written. */
  readonly bytes: Uint8Array | undefined;
  /** The number, times and state of this version. */
  readonly version: SecretVersion;
  /** Set if the cluster is unavailable and this is the last version that the cache has seen. */
  readonly stale?: true;
}

/** The result of `getMany` for one path. */
export interface SecretResult<Data = JsonObject> {
  /** The path as it was requested. */
  readonly path: string;
  /** Undefined if the secret never existed, or if the read failed. */
  readonly secret: Secret<Data> | undefined;
  /** The error that `get` would have thrown, without an `address`. */
  readonly error: CallError | undefined;
}

/** The options of `kv.watch`. */
export interface WatchOptions {
  /** The revision of the last event handled. Default: from now on. */
  readonly after?: string | undefined;
  /** Adds `data` to events of the type `put`. */
  readonly values?: boolean | undefined;
  /** How long the watch tries to connect or reconnect before it throws. Default: no limit. */
  readonly deadlineMs?: number | undefined;
  /** Ends the watch. */
  readonly signal?: AbortSignal | undefined;
}

/** One message of a watch. */
export type WatchEvent<Data = JsonObject> =
  | {
      /** `metadata`: only settings or older versions have changed. */
      readonly type: "put" | "delete" | "metadata";
      readonly revision: string;
      readonly path: string;
      /** The current version after the change; 0 if there is none. */
      readonly version: number;
      /** Undefined without the option `values`, and if the version can no longer be read. */
      readonly data: Data | undefined;
    }
  /** All changes up to `revision` were delivered. */
  | { readonly type: "bookmark"; readonly revision: string }
  /** Changes were lost. Read the secrets again; the watch continues. */
  | { readonly type: "resync"; readonly revision: string; readonly reason: string };

/** The lifetime of a dynamic secret. */
export interface Lease {
  /** The id by which the lease is renewed and revoked. */
  readonly id: string;
  /** The remaining lifetime at the time of the response. */
  readonly ttlSeconds: number;
  /** True if a renewal can extend the lease. */
  readonly renewable: boolean;
}

/** A dynamic secret. */
export interface Leased<Data = JsonObject> {
  /** The credential. */
  readonly data: Data;
  /** The credential's lifetime. */
  readonly lease: Lease;
}

/** The properties of a token. */
export interface TokenInfo {
  /** Empty for a batch token. */
  readonly accessor: string;
  /** The policies of the token and of its identity. */
  readonly policies: readonly string[];
  /** The texts that the login or the creator has attached. */
  readonly metadata: Readonly<Record<string, string>>;
  /** The remaining lifetime; 0 for a token that never expires. */
  readonly ttlSeconds: number;
  /** True if a renewal can extend the token. */
  readonly renewable: boolean;
  /** The id of the person or application that logged in; empty if there is none. */
  readonly entityId: string;
  /** `service` or `batch`. */
  readonly type: string;
  /** True if the token has no parent that it would end with. */
  readonly orphan: boolean;
  /** The remaining uses; 0 without a limit. */
  readonly numUses: number;
}

/** The settings and versions of a secret, without its data. */
export interface SecretMetadata {
  /** The number of the newest version. */
  readonly currentVersion: number;
  /** The number of the oldest version that is kept; 0 until one was dropped. */
  readonly oldestVersion: number;
  /** The time of the first write. */
  readonly createdTime: Date;
  /** The time of the last write. */
  readonly updatedTime: Date;
  /** 0: the mount's setting. */
  readonly maxVersions: number;
  /** True if each write must give `cas`. */
  readonly casRequired: boolean;
  /** The lifetime of a version in Go's notation. `0s` selects the mount's setting. */
  readonly deleteVersionAfter: string;
  /** The texts that users have attached to the secret. */
  readonly customMetadata: Readonly<Record<string, string>>;
  /** The versions in ascending order of their numbers. */
  readonly versions: readonly SecretVersion[];
}

/** The state of one node, as that node sees it. */
export interface NodeStatus {
  /** True if the node belongs to a cluster. */
  readonly initialized: boolean;
  /** True while the node cannot decrypt its data. */
  readonly sealed: boolean;
  /** True if this node leads the cluster. */
  readonly leader: boolean;
  /** The URL of the leader's HTTP API. */
  readonly leaderApiAddress: string;
  /** The address of the leader's port for other nodes. */
  readonly leaderClusterAddress: string;
  /** The last entry of the log that the node knows to be committed. */
  readonly raftCommittedIndex: number;
  /** The last entry of the log that is in the node's state. */
  readonly raftAppliedIndex: number;
  /** The version that the server reports. */
  readonly version: string;
  /** The name that the cluster got when it was initialized. */
  readonly clusterName: string;
  /** The cluster's id, which a restore changes. */
  readonly clusterId: string;
}

/** The seal of one node, and the progress of its unsealing. */
export interface SealState
  extends Pick<NodeStatus, "initialized" | "sealed" | "version" | "clusterName" | "clusterId"> {
  /** `shamir`, or the type of the key service. */
  readonly type: string;
  /** The number of key shares that are needed. */
  readonly threshold: number;
  /** The number of key shares that exist. */
  readonly shares: number;
  /** The number of key shares that were given so far. */
  readonly progress: number;
  /** Identifies the running attempt to unseal. */
  readonly nonce: string;
}

/** Fields that the role's credential type does not use are empty. */
export interface DatabaseCredentials {
  /** The name of the database user. */
  readonly username: string;
  /** The user's password. */
  readonly password: string;
  /** The user's private key, in PEM. */
  readonly privateKey: string;
  /** The user's certificate, in PEM. */
  readonly clientCertificate: string;
}
