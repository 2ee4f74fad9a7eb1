/** Follows the secrets of a running program. Failures are reported and retried; none of them stops the program. */
import { setMaxListeners } from "node:events";
import { asError } from "@strongroom/runtime";
import type { Connection } from "../http/connection.ts";
import { isTemporary } from "../http/live-stream.ts";
import { ServerApi } from "../http/server-api.ts";
import { watchSecrets } from "../http/watch.ts";
import { pause } from "../wait.ts";

interface Following {
  /** Called for each attempt, because a new login may have replaced the stored token. */
  readonly connection: () => Connection;
  readonly paths: readonly string[];
  /** Reads the secrets and applies them. Calls do not overlap. */
  readonly refresh: () => Promise<void>;
  readonly warn: (text: string) => void;
  readonly signal: AbortSignal;
}

/** Changes within this time cause one refresh. */
const SETTLE_MS = 250;
const RETRY_MS = 2000;
const REFUSED_MS = 30_000;
const RENEWAL_MS_MAX = 3_600_000;

/** Resolves after `signal` has aborted. */
export async function followSecrets(following: Following): Promise<void> {
  const { paths, refresh, warn, signal } = following;
  let changed = Promise.withResolvers<void>();
  const notify = (): void => changed.resolve();
  setMaxListeners(0, signal);
  signal.addEventListener("abort", notify);
  const tasks = [renewToken(following), ...[...new Set(paths)].map((path) => watch(following, path, notify))];
  while (!signal.aborted) {
    await changed.promise;
    await pause(SETTLE_MS, signal);
    if (signal.aborted) break;
    changed = Promise.withResolvers();
    try {
      await refresh();
    } catch (error) {
      if (isTemporary(error)) await pause(RETRY_MS, signal).then(notify);
      else warn(`The command keeps its current secrets. ${asError(error).message}`);
    }
  }
  await Promise.all(tasks);
}

async function watch({ connection, warn, signal }: Following, path: string, notify: () => void): Promise<void> {
  let connected = false;
  const onRetry = (): void => {
    if (connected) warn(`The watch of ${path} lost its connection. Reconnecting.`);
    connected = false;
  };
  while (!signal.aborted) {
    try {
      for await (const { type } of watchSecrets(connection(), { path, signal, onRetry })) {
        // The secret may have changed before the watch began.
        if (!connected || type !== "bookmark") notify();
        connected = true;
      }
    } catch (error) {
      connected = false;
      warn(`Cannot watch ${path}; trying again in ${REFUSED_MS / 1000} s. ${asError(error).message}`);
      notify();
      await pause(REFUSED_MS, signal);
    }
  }
}

/** A watch ends with its token, so the token is renewed at half of its TTL. */
async function renewToken({ connection, signal }: Following): Promise<void> {
  const request = { method: "POST", path: "auth/token/renew-self", preflight: true, signal } as const;
  while (!signal.aborted) {
    let pauseMs = RENEWAL_MS_MAX;
    try {
      const { json } = await new ServerApi(connection()).call(request);
      const ttlMs = Number(json?.auth?.["lease_duration"]) * 1000;
      if (ttlMs > 0) pauseMs = Math.min(pauseMs, ttlMs / 2);
    } catch (error) {
      // Many tokens cannot be renewed. The watch reports a token that has expired.
      if (isTemporary(error)) pauseMs = RETRY_MS;
    }
    await pause(pauseMs, signal);
  }
}
