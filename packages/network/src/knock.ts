/**
 * Tells a node that is busy from one that hangs, before any handshake (ADR 95). The kernel accepts connections for both.
 * Only a running node answers a knock, and it does so ahead of the handshakes that wait.
 */
import { connect } from "node:net";

/** A TLS record with an empty ClientHello, which every other server refuses at once. */
export const KNOCK: Uint8Array = Uint8Array.of(0x16, 3, 1, 0, 4, 1, 0, 0, 0);
/** The warning `user_canceled` (RFC 8446 §6.1), with which no TLS library refuses a ClientHello. */
export const BUSY: Uint8Array = Uint8Array.of(0x15, 3, 3, 0, 2, 1, 90);

/** Resolves to true if the listener answers that handshakes wait, before `signal` aborts. Never rejects. */
export function knock(
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, signal }).unref();
    let answer = Buffer.alloc(0);
    socket.on("data", (chunk: Buffer) => {
      answer = Buffer.concat([answer, chunk]);
      if (answer.length >= BUSY.length) socket.destroy();
    });
    socket.on("error", () => undefined).once("close", () => resolve(answer.equals(BUSY)));
    socket.write(KNOCK);
  });
}
