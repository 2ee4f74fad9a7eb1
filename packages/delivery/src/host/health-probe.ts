/** Asks an application whether it is healthy, by a URL or a command. */

import { onAbort } from "@strongroom/client/http";
import { describeNetworkFailure } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { exitCodeOf } from "@strongroom/os";
import type { Timers } from "@strongroom/runtime";
import type { HealthCheck, HealthProbe } from "../rollout/settings.ts";
import { Program } from "./program.ts";

/** The reasons reach the cluster, so they quote neither the check nor its output. Without a check, each probe passes. */
export function healthProbe(check: HealthCheck | undefined, env: NodeJS.ProcessEnv, timers: Timers): HealthProbe {
  if (check === undefined) return async () => undefined;
  if ("url" in check) return (signal) => probeUrl(check.url, signal);
  return async (signal) => {
    const program = new Program(check.command, { env, stdio: "ignore" }, timers);
    const detach = onAbort(signal, () => void program.stop("SIGKILL", 0));
    const ended = await program.ended;
    detach();
    if (typeof ended === "object") return `the health command cannot be started (${ended.errorCode})`;
    if (ended === 0) return undefined;
    return signal.aborted ? "the health command timed out" : `the health command exited with ${exitCodeOf(ended)}`;
  };
}

async function probeUrl(url: string, signal: AbortSignal): Promise<string | undefined> {
  // A kept connection could still lead to the process that is being replaced.
  const http = new HttpClient({ keepsConnections: false });
  try {
    const response = await http.open({ method: "GET", url, usesProxy: false, signal });
    const { statusCode = 0 } = response;
    response.destroy();
    return statusCode >= 200 && statusCode < 300 ? undefined : `the health URL answered ${statusCode}`;
  } catch (error) {
    return signal.aborted ? "the health URL timed out" : `the health URL failed: ${describeNetworkFailure(error)}`;
  }
}
