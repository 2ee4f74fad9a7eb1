/** Asks a node with a foreign certificate whether its cluster has succeeded this node's. */
import { connect } from "node:tls";
import type { Timers } from "@strongroom/runtime";
import { successorIn } from "../identity/succession-notice.ts";
import type { HostPort } from "./address.ts";
import type { PeerLookup } from "./peer-lookup.ts";
import { ALPN, type TlsIdentity } from "./tls-identity.ts";

interface QueryContext {
  readonly identity: Pick<TlsIdentity, "caCertificate">;
  readonly lookup: PeerLookup;
  readonly timers: Timers;
}

const TIMEOUT_MS = 5_000;
/** Enough for the notices of a hundred recoveries. */
const MAX_BYTES = 16_384;

/**
 * Returns the successor's cluster ID, or undefined without a proof. It accepts any certificate: nothing is sent, and only the
 * signature of the answer counts. Never rejects.
 */
export async function askForSuccessor(
  endpoint: HostPort,
  { identity, lookup, timers }: QueryContext,
  signal: AbortSignal,
): Promise<string | undefined> {
  const options = { ALPNProtocols: [ALPN.succession], minVersion: "TLSv1.3", rejectUnauthorized: false } as const;
  const socket = connect({ ...options, ...endpoint, ...lookup.forSocket });
  const end = (): void => void socket.destroy();
  const cancel = timers.after(TIMEOUT_MS, end);
  signal.addEventListener("abort", end);
  try {
    const chunks: Uint8Array[] = [];
    for await (const chunk of socket as AsyncIterable<Uint8Array>) {
      chunks.push(chunk);
      if (socket.bytesRead > MAX_BYTES) return undefined;
    }
    return successorIn(Buffer.concat(chunks), identity.caCertificate);
  } catch {
    // The peer's link reports that the address is of no use, and asks again.
    return undefined;
  } finally {
    cancel();
    signal.removeEventListener("abort", end);
    socket.destroy();
  }
}
