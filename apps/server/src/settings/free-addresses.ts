/**
 * Checks that no other program listens on the addresses of this server. The workers share their ports with
 * SO_REUSEPORT, so the kernel would also let another server of the same user share them, and give each a part of the
 * connections.
 */
import { once } from "node:events";
import { createServer } from "node:net";
import { formatHostPort, type HostPort } from "@strongroom/cluster/node";
import { SettingsError } from "./settings-error.ts";

/** Throws `SettingsError` for an address that another program uses, and Node's error for one that cannot be used. */
export async function requireFreeAddresses(addresses: readonly HostPort[]): Promise<void> {
  for (const { host, port } of addresses) {
    const probe = createServer().listen({ host, port });
    try {
      await once(probe, "listening");
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "EADDRINUSE")) throw error;
      throw new SettingsError(
        `${formatHostPort({ host, port })}: address already in use. Stop the other program, or set another address for the listener.`,
      );
    }
    probe.close();
    await once(probe, "close");
  }
}
