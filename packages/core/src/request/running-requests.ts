/** The requests that a worker is serving, for `sys/in-flight-req`. */
import type { Clock } from "@strongroom/runtime";
import type { CoreRequest } from "./request.ts";

/** Plain data without token, query and body. */
export interface RunningRequest extends Pick<CoreRequest, "id" | "operation" | "path" | "namespace" | "remoteAddress"> {
  /** By the node's wall clock. */
  readonly startedAtMs: number;
}

/** `running` maps each request to the monotonic time of its start. */
export function describeRunning(running: ReadonlyMap<CoreRequest, number>, clock: Clock): readonly RunningRequest[] {
  const offsetMs = clock.wallMs() - clock.monotonicMs();
  return [...running].map(([{ id, operation, path, namespace, remoteAddress }, startMs]) => ({
    id,
    operation,
    path,
    namespace,
    remoteAddress,
    startedAtMs: Math.round(startMs + offsetMs),
  }));
}
