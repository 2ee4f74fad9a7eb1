/** The parts that a thread or the development server gives to a worker. */
import type { BodyMemory } from "@strongroom/api";
import type { SharedKeys } from "@strongroom/barrier";
import type { WorkerChannel } from "@strongroom/cluster";
import type { Core, NodeLogs, Subsystem } from "@strongroom/core";
import type { Entropy, MetricsRegistry, MetricsSnapshot, RuntimeParts } from "@strongroom/runtime";
import type { WorkerTurnover } from "../seal/worker-turnover.ts";
import type { NodeSettings } from "../settings/settings.ts";

export interface WorkerHostParts extends RuntimeParts {
  readonly settings: NodeSettings;
  readonly index: number;
  readonly keys: SharedKeys;
  /** The root key that the node had before it replaced a damaged table. The worker wipes it. */
  readonly keptRootKey?: Uint8Array | undefined;
  readonly channel: WorkerChannel;
  readonly entropy: Entropy;
  readonly logs: NodeLogs;
  readonly metrics: MetricsRegistry;
  /** Metrics of all threads of the node. */
  readonly allMetrics: () => Promise<readonly MetricsSnapshot[]>;
  /** Reloads for all threads of the node. False if that failed. */
  readonly reload: (subsystem: Subsystem) => Promise<boolean>;
  readonly onCertified: () => void;
  /** The listeners' certificate in the data directory is a new one. */
  readonly onHttpsCertificate?: () => void;
  readonly turnover: WorkerTurnover;
  readonly bodies: BodyMemory;
  readonly restartWorkers: () => Promise<void>;
  readonly onFatal: (error: Error) => void;
  /** True if several workers share each port. */
  readonly reusePort: boolean;
  readonly loopbackHostsOnly: boolean;
  /** Runs when the core can serve requests, before the listeners open. */
  readonly beforeListening?: (core: Core) => Promise<void>;
  /** True in a development server, whose data ends with the process. */
  readonly isTemporary?: boolean;
  /** The first root token, which only a development server sets. */
  readonly firstRootToken?: Uint8Array;
}
