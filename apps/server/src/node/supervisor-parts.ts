/** The parts that the main thread gives to the supervisor. */
import type { Subsystem } from "@strongroom/core";
import type { Entropy, MetricsRegistry, RuntimeParts } from "@strongroom/runtime";
import type { ListenerCertificates } from "../settings/certificate-reloader.ts";
import type { startThread } from "./start-thread.ts";
import type { WaitingListener } from "./waiting-listener.ts";

export interface SupervisorParts extends RuntimeParts {
  readonly entropy: Entropy;
  /** The metrics and conditions of the main thread. */
  readonly metrics: MetricsRegistry;
  /** The buffer of the `SharedLog`. */
  readonly logBuffer: SharedArrayBuffer;
  readonly startThread: typeof startThread;
  /** Answers while no worker runs. It is closed before the workers listen. */
  readonly waiting: WaitingListener;
  /** Returns the current certificates of the listeners. */
  readonly certificates: () => ListenerCertificates;
  /** The node cannot continue. Called once. */
  readonly onFatal: (error: Error) => void;
  /** The listeners' certificate in the data directory is a new one. */
  readonly onHttpsCertificate: () => void;
  /** Serves `sys/config/reload`. False if the reload failed. */
  readonly reload: (subsystem: Subsystem) => Promise<boolean>;
}
