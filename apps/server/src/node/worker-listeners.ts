/** Opens a worker's HTTP and gRPC listeners. */
import { type ListeningServer, startHttpServer, WebSockets } from "@strongroom/api";
import type { Core } from "@strongroom/core";
import { asError } from "@strongroom/runtime";
import { installedSites } from "../console/console-files.ts";
import { httpOptions, listenerOptions } from "./listener-options.ts";
import type { WorkerHostParts } from "./worker-parts.ts";

/** Opens all listeners or none. */
export async function openServers(parts: WorkerHostParts, core: Core): Promise<readonly ListeningServer[]> {
  const { settings, reusePort, loopbackHostsOnly } = parts;
  const serverParts = { ...parts, core };
  const sites = settings.ui === true ? installedSites(parts) : undefined;
  const opening = await Promise.allSettled([
    ...settings.listeners.map((listener) =>
      startHttpServer(
        { ...httpOptions(listener), reusePort, loopbackHostsOnly, console: sites },
        { ...serverParts, upgrades: new WebSockets(serverParts) },
      ),
    ),
    ...settings.grpcListeners.map(async (listener) => {
      const { startGrpcServer } = await import("@strongroom/api/grpc");
      return startGrpcServer({ ...listenerOptions(listener), reusePort }, serverParts);
    }),
  ]);
  const servers = opening.flatMap((server) => (server.status === "fulfilled" ? [server.value] : []));
  const failed = opening.find((server) => server.status === "rejected");
  if (failed === undefined) return servers;
  for (const server of servers) await server.close(0);
  throw asError(failed.reason);
}
