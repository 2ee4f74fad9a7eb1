/** Tells systemd that this process is ready, for units with `Type=notify`. */
import { execFile } from "node:child_process";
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
