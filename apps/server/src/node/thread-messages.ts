/** Messages between the main thread and the others, apart from the replica's channels. */
import type { MessagePort } from "node:worker_threads";
import type { Subsystem } from "@strongroom/core";
import type { MetricsSnapshot } from "@strongroom/runtime";
import type { ListenerCertificates } from "../settings/certificate-reloader.ts";
import type { NodeSettings } from "../settings/settings.ts";

export interface ReplicaThreadData {
  readonly settings: NodeSettings;
  readonly keysBuffer: SharedArrayBuffer;
  readonly logBuffer: SharedArrayBuffer;
  /** Port to the thread of the write-ahead log. */
  readonly walPort: MessagePort;
}

export interface WalThreadData {
  readonly directory: string;
  readonly replicaPort: MessagePort;
}

export interface WorkerThreadData extends Pick<ReplicaThreadData, "settings" | "keysBuffer" | "logBuffer"> {
  readonly turnoverBuffer: SharedArrayBuffer;
  /** The counters of `BodyMemory`, and this worker's slot. */
  readonly bodyCounts: SharedArrayBuffer;
  readonly bodyTokenCounts: SharedArrayBuffer;
  readonly bodySlot: number;
  readonly replicaPort: MessagePort;
  /** The first worker of a node handles its seal, admits joining nodes, and does the leader's background work. */
  readonly index: number;
  /** Given to the first worker after a damaged table was replaced, if the node was unsealed before. */
  readonly keptRootKey: Uint8Array | undefined;
}

export type ToReplicaThread =
  | { readonly type: "attach"; readonly port: MessagePort }
  | { readonly type: "certified" }
  /** The answer is `damaged` or `nothing-to-heal`. */
  | { readonly type: "report-damage" }
  | { readonly type: "metrics"; readonly id: number }
  | { readonly type: "close"; readonly handOverMs: number };

export type FromReplicaThread =
  | { readonly type: "ready" }
  /** The node's threads must start again, so that the table is replaced. */
  | { readonly type: "damaged" }
  | { readonly type: "nothing-to-heal" }
  /** The starting replica asks the members for the state, which can take minutes. */
  | { readonly type: "fetching-state" }
  /** Sent instead of `ready`: a new thread must try again. */
  | { readonly type: "start-again" }
  | { readonly type: "fatal"; readonly message: string }
  | { readonly type: "not-admitted"; readonly code: string; readonly message: string }
  | { readonly type: "metrics"; readonly id: number; readonly snapshot: MetricsSnapshot }
  | { readonly type: "closed" };

export type ToWorkerThread =
  /** Makes the audit devices open new files and connections. */
  | { readonly type: "reopen" }
  | { readonly type: "certificates"; readonly certificates: ListenerCertificates }
  | { readonly type: "metrics"; readonly id: number }
  | { readonly type: "all-metrics"; readonly id: number; readonly snapshots: readonly MetricsSnapshot[] }
  | { readonly type: "reloaded"; readonly id: number; readonly succeeded: boolean }
  | { readonly type: "close"; readonly graceMs: number; readonly isStop: boolean }
  /** For worker 0, which archives the audit records of all: the workers that were closed with it have ended. */
  | { readonly type: "others-ended" };

export type FromWorkerThread =
  | { readonly type: "ready" }
  | { readonly type: "metrics"; readonly id: number; readonly snapshot: MetricsSnapshot }
  | { readonly type: "all-metrics"; readonly id: number }
  | { readonly type: "certified" }
  /** The listeners' certificate in the data directory is a new one. */
  | { readonly type: "https-certificate" }
  | { readonly type: "reload"; readonly id: number; readonly subsystem: Subsystem }
  | { readonly type: "restart-workers" }
  | { readonly type: "fatal"; readonly message: string }
  | { readonly type: "closed" };
