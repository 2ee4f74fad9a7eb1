/** Tells systemd that this process is ready, for units with `Type=notify`, and asks what a start waits for. */
import { execFile, spawnSync } from "node:child_process";
import type { Logger } from "@strongroom/runtime";

const TIMEOUT_MS = 10_000;

/**
 * Does nothing unless systemd has set `NOTIFY_SOCKET`. That is a datagram socket, which Node cannot write to, so systemd's own
 * program does; the unit needs `NotifyAccess=all` for it.
 */
export function notifyReady(environment: Readonly<Record<string, string | undefined>>, logger: Logger): void {
  const { NOTIFY_SOCKET, PATH } = environment;
  if (NOTIFY_SOCKET === undefined || NOTIFY_SOCKET === "") return;
  execFile("systemd-notify", ["--ready"], { env: { NOTIFY_SOCKET, PATH }, timeout: TIMEOUT_MS }, (error) => {
    if (error !== null)
      logger.warn("systemd could not be notified that the service is ready; use Type=exec", { error });
  });
}

/** Returns the units whose start systemd has queued, and not begun. None on a machine without systemd. */
export function waitingUnits({ PATH }: Readonly<Record<string, string | undefined>>): readonly string[] {
  const options = { env: { PATH }, encoding: "utf8", timeout: TIMEOUT_MS } as const;
  const { status, stdout } = spawnSync("systemctl", ["list-jobs", "--no-legend", "--full"], options);
  if (status !== 0) return [];
  return stdout.split("\n").flatMap((line) => {
    const [, unit, type, state] = line.trim().split(/\s+/);
    return unit !== undefined && type === "start" && state === "waiting" ? [unit] : [];
  });
}
