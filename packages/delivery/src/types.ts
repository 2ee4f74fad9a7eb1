/** What consumers of a delivery give and receive. */
import type {
  ConsumerName,
  HeldSecret,
  HttpConnection,
  HttpParts,
  JsonObject,
  LoginMethod,
} from "@strongroom/client/http";
import type { Clock, Entropy, Random, Timers } from "@strongroom/runtime";

export interface DeliveryOptions {
  readonly connection: HttpConnection;
  /** Learns the other members, unless `STRONGROOM_DISABLE_DISCOVERY` is true. Default: the value of `follows`. */
  readonly discover?: boolean | undefined;
  /** A method of `auth`. Without one, requests carry no token, as for a proxy that adds its own. */
  readonly login?: LoginMethod | undefined;
  /** The namespace of the login, if it differs from the connection's. */
  readonly loginNamespace?: string | undefined;
  /** The last text that `save` received. A state of another server, namespace or format is ignored. */
  readonly state?: string | undefined;
  /**
   * Stores the state, which contains the token and credentials in the clear. Calls never overlap. A new credential is
   * saved before it is delivered.
   */
  readonly save?: ((state: string) => Promise<void> | void) | undefined;
  /** Receives the first token and each later one. It is called again, after a pause, if it throws. Other programs may
   * then hold the token, so a replaced one is left to expire. */
  readonly onToken?: ((token: string) => Promise<void> | void) | undefined;
  /** Receives failures that belong to no subscription: of logins, renewals, watches and `save`. Retries repeat no cause. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Receives each failure of a login. While a refused credential is held back, that is the same object again. */
  readonly onLoginFailure?: ((error: Error) => void) | undefined;
  /** Receives each reason why other members cannot be used, once. */
  readonly onDiscoveryProblem?: ((problem: Error) => void) | undefined;
  /** Counts what the delivery does, for metrics and logs. */
  readonly onActivity?: ((activity: Activity) => void) | undefined;
  /** Receives each write that the server has taken for a reader. */
  readonly onWrite?: ((write: Write) => void) | undefined;
  /** How long a replaced credential stays valid after its last consumer has moved on. Default: 30 s. */
  readonly overlapMs?: number | undefined;
  /** How often a secret is read that no watch covers. Default: 5 minutes. */
  readonly pollMs?: number | undefined;
  /** The share of a credential's lifetime after which it is renewed or replaced. Default: two thirds. */
  readonly renewalShare?: number | undefined;
  /** With false, each secret is read once and no stream is opened. Leases are renewed, but not replaced. */
  readonly follows?: boolean | undefined;
  /** The name under which the delivered versions are reported. Nothing is reported without one. */
  readonly consumer?: ConsumerName | undefined;
  /** The bounds of the pause between failed logins. Default: 100 ms and 10 s. */
  readonly loginBackoff?: { readonly minMs: number; readonly maxMs: number } | undefined;
}

export interface Activity {
  readonly kind: "login" | "read" | "issue" | "renew" | "revoke";
  /** The path of the request. It contains no secret. */
  readonly path: string;
}

export interface Write {
  readonly path: string;
  /** The response. */
  readonly secret: Secret;
}

/** The outside world, which tests replace. */
export interface DeliveryParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly http: HttpParts["http"];
}

/** One request. Consumers that share its response have the same object. */
export interface Origin {
  readonly path: string;
}

/** Reads for one `render`. The methods throw `CallError` if the server refuses, or is away and nothing is known. */
export interface Reader {
  /**
   * Reads a secret, or returns undefined if it does not exist. A path of KV version 2 may omit `data/`, and may end in
   * `?version=N`. With `parameters` the request is a write, except on KV, where they are the query.
   */
  secret(path: string, parameters?: JsonObject, options?: SecretOptions): Promise<Secret | undefined>;
  /** Lists the names in a folder, sorted. A path of KV version 2 may omit `metadata/`. A missing folder is empty. */
  list(path: string, options?: ListOptions): Promise<readonly string[]>;
  /**
   * Issues a certificate, and the next one before it expires. A revocation replaces it, and a new login does not.
   * `existing` is used in place of the first one if the mount has issued it, and it has enough time left. With null, the
   * `existing` one of an earlier call is replaced.
   */
  certificate(path: string, parameters: JsonObject, existing?: Certificate | null): Promise<Certificate>;
}

export interface ListOptions extends Pick<SecretOptions, "kvVersion"> {
  /** The consumer reads all secrets of the folder, so it reports the folder, and a rollout covers the set of their names. */
  readonly readsAll?: boolean | undefined;
  /** A name that vanishes from a KV folder stays listed, and `secret` goes on returning its last version in this render. */
  readonly keeps?: boolean | undefined;
}

export interface SecretOptions {
  /** With GET, `parameters` are the query. */
  readonly method?: "GET" | "POST" | "PUT" | undefined;
  /** Reads the path as it is given, without adding `data/`. */
  readonly exact?: boolean | undefined;
  /** On KV version 2, takes the path for the name of a secret even if it begins with `data/` or `metadata/`. */
  readonly isName?: boolean | undefined;
  /** A response without a lifetime, such as a generated password, is saved and replaced only by `reissue`. Not for KV. */
  readonly once?: boolean | undefined;
  /** The version of KV that the path is written for. If its mount has another, a missing secret is an error. */
  readonly kvVersion?: 1 | 2 | undefined;
}

/** A response of the API. It is shared between consumers, which must not change it. */
export interface Secret {
  /** The response's `data`. For KV version 2 that has the members `data` and `metadata`. */
  readonly data: JsonObject;
  /** The version of the KV engine that holds the secret, or undefined for another engine. */
  readonly kvVersion: 1 | 2 | undefined;
  /** Empty if the secret has no lease. */
  readonly leaseId: string;
  readonly leaseDurationSeconds: number;
  readonly renewable: boolean;
  /** The whole response as it was sent, with `auth`, `warnings` and the exact digits of numbers. */
  readonly json: string;
  /** The version of a KV secret or a static role, as the cluster takes it in a report. */
  readonly report?: HeldSecret | undefined;
}

/** All members are in PEM. */
export interface Certificate {
  readonly certificate: string;
  /** Undefined if a request was signed. */
  readonly privateKey?: string | undefined;
  readonly issuingCa?: string | undefined;
  readonly caChain?: readonly string[] | undefined;
  /** The response that issued the certificate. An `existing` one has none. */
  readonly secret?: Secret | undefined;
}

export interface Subscription {
  readonly status: SubscriptionStatus;
  /** The requests of the last delivery and of all attempts since. */
  readonly origins: ReadonlySet<Origin>;
  /** The time until the first credential of the last delivery ends. Infinity if it has none. */
  readonly validForMs: number;
  /** Resolves when the running or due delivery has succeeded, or at once if there is none. Rejects if it fails. */
  settled(): Promise<void>;
  /** Renders and delivers again. `reread` reads plain secrets again and checks certificates and secret IDs; `reissue` replaces all credentials. */
  refresh(options?: { readonly reread?: boolean; readonly reissue?: boolean }): void;
  /**
   * Ends the subscription. Credentials that no other consumer uses are revoked after the overlap. Its reports are
   * withdrawn, unless the target `staysInUse`. Idempotent.
   */
  close(options?: { readonly overlapMs?: number; readonly staysInUse?: boolean }): Promise<void>;
}

export interface SubscriptionStatus {
  /** `pending` lasts until the first delivery or failure. */
  readonly state: "pending" | "current" | "failing" | "closed";
  readonly error: Error | undefined;
  /** The reason why the last delivery may not be current: a credential has ended, a name has vanished, or the cluster cannot confirm a value. */
  readonly doubt?: Error | undefined;
  /** True if something that the last delivery has read has changed since. */
  readonly isOutdated?: boolean;
  /** The reason why the early end of a delivered certificate or secret ID would go unnoticed. */
  readonly unverified?: string | undefined;
  /** The number of failures since the last delivery. */
  readonly failures: number;
  /** The time of the last delivery in milliseconds since 1970. */
  readonly deliveredAtMs: number | undefined;
}

export interface DeliveryStatus {
  /** True while the delivery holds a token that has not expired. */
  readonly authenticated: boolean;
  /** The failure of the last login, until one succeeds. */
  readonly loginError: Error | undefined;
  /** The number of connected watches. */
  readonly watches: number;
  /** The number of leases that are held. */
  readonly leases: number;
  /** True while it reports the version of a secret. */
  readonly isReporting: boolean;
}
