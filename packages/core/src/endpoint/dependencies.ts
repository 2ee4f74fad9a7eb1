/** The dependencies of a core. `apps/server` creates one per worker, tests one per test. */

import type { AuditArchive, AuditDisk, AuditLog, DeviceStatus } from "@strongroom/audit";
import type { Barrier } from "@strongroom/barrier";
import type { BackendFactory, PasswordHasher } from "@strongroom/logical";
import type { Entropy, Metrics, MetricsSnapshot, RuntimeParts } from "@strongroom/runtime";
import type { ReplicatedStore } from "@strongroom/storage";
import type { ConfiguredAuditDevice } from "../audit/configured-devices.ts";
import type { ScheduleSettings } from "../backup/schedules.ts";
import type { Budgets } from "../budgets/budgets.ts";
import type { LockoutDefaults, SystemTtls } from "../mounts/mount-info.ts";
import type { AuditMembers } from "../node/audit-members.ts";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterView } from "../node/cluster-view.ts";
import type { NodeLogs } from "../node/node-logs.ts";
import type { PluginLinks } from "../node/plugin-links.ts";
import type { ProcessView } from "../node/process-view.ts";
import type { SealGate } from "../node/seal-gate.ts";
import type { WorkerCalls } from "../node/worker-calls.ts";

/** This node's audit devices. */
export interface AuditDevicesView {
  statuses(): readonly DeviceStatus[];
  /** Checks that this node can open such a device. Rejects with `DeviceOptionError`, or with the device's error. */
  probe(type: string, options: Readonly<Record<string, string>>): Promise<void>;
}

export interface CoreDependencies extends RuntimeParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly seal: SealGate;
  readonly cluster: ClusterView;
  readonly workers: WorkerCalls;
  /** Absent in a process that runs no plugins. */
  readonly plugins?: PluginLinks | undefined;
  readonly backups: BackupHost;
  readonly process: ProcessView;
  readonly backends: readonly BackendFactory[];
  readonly budgets: Budgets;
  readonly entropy: Entropy;
  readonly kdf: PasswordHasher;
  /** This worker's stream. */
  readonly audit: AuditLog;
  readonly auditDevices: AuditDevicesView;
  /** The streams of all workers. */
  readonly auditDisk: AuditDisk;
  readonly auditMembers: AuditMembers;
  /** The records in the stores of the backup schedules. */
  readonly auditArchive: AuditArchive;
  readonly logs: NodeLogs;
  readonly metrics: Metrics;
  /** Metrics of all threads of the node. */
  readonly allMetrics: () => Promise<readonly MetricsSnapshot[]>;
  /** The id of the root token that init creates, if configured: development servers only. */
  readonly firstRootToken?: Uint8Array;
  /** True if the data ends with the process, as that of a development server does. */
  readonly isTemporary?: boolean;
  /** Default lease TTLs (both 768 hours if missing). */
  readonly leaseTtls?: SystemTtls;
  /** Lockout settings of auth mounts without settings of their own. */
  readonly userLockout?: LockoutDefaults;
  /** Audit devices that the leader enables once the cluster is unsealed. */
  readonly configuredAuditDevices?: readonly ConfiguredAuditDevice[];
  /** Returns the settings of the schedule `main`, if the configuration has them. Rejects if it cannot read the credentials. */
  readonly configuredBackups?: (() => Promise<Omit<ScheduleSettings, "filePrefix">>) | undefined;
  /** The namespace of this node's pod, if the Helm chart runs it. */
  readonly kubernetesNamespace?: string | undefined;
  readonly version: string;
  /** An ISO date, for `sys/seal-status`. */
  readonly buildDate: string;
  /** The commit that the program was built from, for `sys/seal-status`. */
  readonly commit?: string;
}
