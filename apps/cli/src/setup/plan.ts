/** The decisions of the operator for a new cluster, and the contract of the place where it runs. */
import type { PgpKey } from "@strongroom/seal";
import type { Connection } from "../http/connection.ts";
import type { ServerApi } from "../http/server-api.ts";

/**
 * How far a set-up has come. `begun` is recorded before the cluster is initialized, `handed-over` once the custodians have
 * their shares, and `finished` after the root token was revoked.
 */
export const SETUP_PHASES = ["begun", "handed-over", "finished"] as const;
export type SetupPhase = (typeof SETUP_PHASES)[number];

export const DEFAULT_NODES = 3;

export interface SharePlan {
  readonly shares: number;
  readonly threshold: number;
  /** One label for each share, or none. */
  readonly custodians: readonly string[];
  /** One key for each share, or none. */
  readonly pgpKeys: readonly PgpKey[];
}

export type ScheduleFields = Readonly<Record<string, string | number | boolean>>;

export interface SetupPlan extends SharePlan {
  /** The shares count as handed over once they are printed. */
  readonly isConfirmed: boolean;
  readonly memberUnseal: boolean;
  /** A path on the nodes, or `stdout`. */
  readonly auditFile: string;
  /** The fields of the backup schedule, unless the nodes' configuration has them. */
  readonly backups: ScheduleFields | "configured";
  readonly administrator: Administrator;
}

export interface Administrator {
  readonly name: string;
  /** Undefined if the administrator gets an invitation. */
  readonly password: string | undefined;
}

/** The fields of `sys/plan`. */
export interface ClusterPlan {
  readonly voters?: number;
  readonly tls_names?: readonly string[];
  readonly shared_backups?: boolean;
}

/** The machine or the release on which a cluster is set up. */
export interface SetupHost {
  /** The address at which people reach the cluster, if that is not the connection's. An invitation names it. */
  readonly publicAddress?: URL | undefined;
  /** `discardCluster` also empties the nodes that a key service has let join by themselves. */
  readonly discardsAllNodes?: true;
  /** Is stored before the first backup, so that a restore finds it. */
  readonly clusterPlan?: ClusterPlan;
  /** Reads the phase from a place that outlives the cluster's storage. Undefined if no set-up has begun here. */
  readPhase(): Promise<SetupPhase | undefined>;
  /** Resolves when the phase is durable. */
  writePhase(phase: SetupPhase): Promise<void>;
  /** Returns a verified connection to the first node once that responds. It is called again after `discardCluster`. */
  connect(): Promise<Connection>;
  /** Empties the first node's storage. It is called only for a cluster that the node has reported as never used. */
  discardCluster(): Promise<void>;
  /** Lets the other nodes join; `api` has a root token. Must be repeatable. Returns text for the operator, or "". */
  addMembers(api: ServerApi): Promise<string>;
  /** Returns the error's text for a node whose storage is empty although it has had a cluster. It names the restore. */
  lostDataText(): string;
}
