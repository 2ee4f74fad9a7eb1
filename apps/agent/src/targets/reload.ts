/** Tells an application of a changed file without a shell: by a signal to a named process, or by an HTTP request. */

import { describeNetworkFailure, networkFailureOf } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { sendSignal } from "@strongroom/os";
import { processesNamed } from "@strongroom/os/programs";
import { asError, type Timers } from "@strongroom/runtime";
import type { HttpReaction } from "../config/template-config.ts";
import { AgentError } from "../errors.ts";

interface RequestParts {
  readonly timers: Timers;
  /** Ends the request. */
  readonly stopped: AbortSignal;
  /** True while the application may be waiting for its first files. It then need not listen. */
  readonly isStarting: boolean;
}

/**
 * Signals each process that has the name and whose parent does not, such as the master among the workers of nginx.
 * Returns false if there is none. Throws `AgentError`.
 */
export function signalByName(name: string, signal: NodeJS.Signals): boolean {
  const parents = processesNamed(name);
  for (const [pid, parent] of parents) {
    try {
      if (!parents.has(parent)) sendSignal(pid, signal);
    } catch (cause) {
      const { code }: NodeJS.ErrnoException = asError(cause);
      if (code === "ESRCH") continue;
      throw new AgentError(`cannot send ${signal} to ${name} (${code}): run the agent as the same user`, { cause });
    }
  }
  return parents.size > 0;
}

/** Throws `AgentError`, which names only the origin, since the rest of the URL may hold a token. */
export async function requestReload(
  reaction: HttpReaction,
  { timers, stopped, isStarting }: RequestParts,
): Promise<void> {
  const { url, method, timeoutMs } = reaction;
  const timeout = new AbortController();
  const cancel = timers.after(timeoutMs, () => timeout.abort());
  const http = new HttpClient({ keepsConnections: false });
  let status: number;
  try {
    const signal = AbortSignal.any([timeout.signal, stopped]);
    const response = await http.open({ method, url, usesProxy: false, followsRedirects: false, signal });
    status = response.statusCode ?? 0;
    response.destroy();
  } catch (error) {
    if (isStarting && networkFailureOf(asError(error).cause ?? error) === "refused") return;
    throw new AgentError(`the reload at ${new URL(url).origin} failed: ${describeNetworkFailure(error)}`);
  } finally {
    cancel();
    http.close();
  }
  if (status < 200 || status >= 300) throw new AgentError(`the reload at ${new URL(url).origin} answered ${status}`);
}
