/** Core's view of the process around it, for the endpoints that describe a node. `apps/server` implements it. */
import type { PluginEntry } from "@strongroom/logical";
import type { JsonMembers } from "../request/request.ts";
import type { RunningRequest } from "../request/running-requests.ts";

/** The parts of a node that SIGHUP reloads. */
export const SUBSYSTEMS = ["audit", "tls", "log-level"] as const;

export type Subsystem = (typeof SUBSYSTEMS)[number];

/** The TLS certificates of one member's listeners. */
export interface ListenerReport {
  readonly member: string;
  /** Undefined if the member has not answered. */
  readonly certificates: readonly { readonly listener: string; readonly notAfterMs: number }[] | undefined;
}

export interface ProcessView {
  /** Processors, memory and disk, with the names of Vault's `sys/host-info`. */
  hostInfo(): Promise<JsonMembers>;
  /** The configuration that the node runs with, without secrets. */
  configuration(): JsonMembers;
  /** The requests that all workers of the node are serving. */
  runningRequests(): Promise<readonly RunningRequest[]>;
  /** The reports of all members. Absent in a development server. */
  listenerCertificates?(): Promise<readonly ListenerReport[]>;
  /** Asks one member, and gives undefined if it does not answer. Absent in a development server. */
  readonly vitalsOf?: (nodeId: number) => Promise<JsonMembers | undefined>;
  /** Answers the members' question of that name with `own`, as JSON. The result asks one member, as `vitalsOf` does. */
  readonly survey?: <T>(name: string, own: () => Promise<T>) => (nodeId: number) => Promise<T | undefined>;
  /**
   * Returns the reason why this node cannot run the program of a plugin, or undefined if it can. The hash of a file is remembered
   * until the file changes.
   */
  faultOfProgram(program: Pick<PluginEntry, "command" | "sha256">): Promise<string | undefined>;
  /** False if new settings cannot be used. The node then keeps the old ones and logs the reason. */
  reload(subsystem: Subsystem): Promise<boolean>;
}
