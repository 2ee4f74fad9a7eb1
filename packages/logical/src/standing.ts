/**
 * Standing access: work that sends or takes values while no token is present, such as a link or a reference. The engine stores
 * a delegation with it, and the core evaluates that delegation before each use (ADR 34).
 */
import type { Delegation, Mandate } from "./delegation.ts";
import type { Operation } from "./operation.ts";
import type { MountWith, RequestContext } from "./request.ts";
import type { LogicalStorage } from "./storage.ts";

/** A step of a job, described as the request that would do the same. */
export interface AuditedStep {
  /** The display name in the records. */
  readonly actor: string;
  readonly operation: Operation;
  /** The path below the mount. */
  readonly path: string;
  /** Set for a step in another mount than that of the job. */
  readonly mountUuid?: string;
  /** The records name its policies and its owner. */
  readonly delegation?: Delegation | undefined;
  /** The entity of the records, for a step without a delegation that a client has asked for. */
  readonly entityId?: string;
  /** Recorded in clear. */
  readonly metadata?: ReadonlyMap<string, string>;
  /** Set if the policies refuse the step. */
  readonly isDenied?: boolean;
}

type DelegatedBody<T> = (storage: LogicalStorage, mandate: Mandate, mountWith: MountWith) => Promise<T> | T;

/** The steps of work that has no token. Each throws while the namespace, or one above it, is locked. */
export interface DelegatedWork {
  /**
   * Calls `perform` once the step's audit record is written, and then records its outcome. Throws the error of `perform`,
   * or that of the audit log.
   */
  audited<T>(step: AuditedStep, perform: () => Promise<T>): Promise<T>;
  /** Works like `read`, with the permissions that the delegation has now. No policy limits work without a delegation. */
  readAs<T>(delegation: Delegation | undefined, body: DelegatedBody<T>): Promise<T>;
  /** Works like `write`. The transaction does not commit if one of the delegation's policies has changed meanwhile. */
  writeAs<T>(delegation: Delegation | undefined, body: DelegatedBody<T>): Promise<T>;
}

/** A secret or a folder that standing access reads or writes. */
interface StandingUse {
  readonly path: string;
  readonly isFolder: boolean;
  readonly capabilities: readonly Operation[];
}

/** One link, webhook or reference, as its engine describes it. All paths include that of the mount. */
export interface StandingAccess {
  readonly kind: "link" | "webhook" | "reference";
  /** The path of its settings in the API. */
  readonly path: string;
  readonly name: string;
  /** The other end, without credentials. */
  readonly destination: string;
  readonly uses: readonly StandingUse[];
  /** Undefined for a webhook in a row of format 1. */
  readonly delegation: Delegation | undefined;
  /** Returns the reason why it cannot run with these permissions at all, or undefined. */
  obstacle?(mandate: Mandate): string | undefined;
  /** Returns the reason why a reference that may run cannot follow its sources, or undefined. */
  fault?(): Promise<string | undefined>;
  /** Returns false if it leaves out a path although the mandate has the capability there. */
  reaches?(mandate: Mandate, path: string): boolean;
}

export type StandingContext = Pick<RequestContext, "storage" | "mount" | "nowMs">;

/** A mount, and the others of its namespace. */
export type StandingScope = StandingContext & { readonly mountWith: MountWith };

/** A secret that takes values from another one. */
export interface Follower {
  readonly mountUuid: string;
  readonly name: string;
  /** False while it lacks a change of a source, or keeps a value that it can no longer follow. */
  isCurrent(): Promise<boolean>;
}

/** A key of a secret in a mount of the namespace. */
export interface FlowEnd {
  readonly mountUuid: string;
  /** The path that reads the secret, below the mount. */
  readonly path: string;
  /** Undefined if it may be any key. */
  readonly key?: string | undefined;
  /** The path that the mount once had, for the case that it is disabled. */
  readonly mountPath?: string | undefined;
}

/** A key that takes values from another one, or has done so and may have kept them. */
export interface Flow {
  readonly source: FlowEnd;
  readonly follower: FlowEnd;
  readonly endedMs?: number;
}

/** Selects secrets of a mount: those among `name` and the secrets below it that `covers` accepts. */
export interface SecretSelection {
  readonly name: string;
  readonly covers: (name: string) => boolean;
}

/** The standing access of a mount. `path` is below the mount, and the result is false if there is nothing at it. */
export interface StandingHooks {
  list(context: StandingScope): Promise<readonly StandingAccess[]>;
  /** The secrets that follow the selected ones, directly or through others. */
  followers(context: StandingScope, of: SecretSelection): Promise<readonly Follower[]>;
  /** The flows that the mount has recorded. Those of all mounts of a namespace are complete together. */
  flows(context: StandingScope): Promise<readonly Flow[]>;
  rebind(context: StandingContext, path: string, change: (before: Delegation | undefined) => Delegation): boolean;
  remove(context: StandingContext, path: string): boolean;
}
