/** Sends an Access-Request over UDP and waits for its reply. */
import { createSocket, type Socket } from "node:dgram";
import { on, once } from "node:events";
import { isIPv6 } from "node:net";
import { setInterval as every } from "node:timers/promises";
import { describeNetworkFailure, LogicalError, type PrepareContext, refusedField } from "@strongroom/logical";
import type { Credentials } from "../common/external-password.ts";
import { decodeReply, encodeRequest, MAX_ATTRIBUTE_BYTES, type Reply } from "./packet.ts";
import type { RadiusSettings } from "./rows.ts";

const RETRANSMIT_MS = 2000;
/** The server may wait for the user to approve a push message. The limit is that of login MFA. */
export const RADIUS_LIMIT_MS = 75_000;

/** Asks the server to authenticate a user. Throws `LogicalError` if no authentic reply arrives in time. */
export async function requestAccess(
  context: Pick<PrepareContext, "entropy" | "signal">,
  settings: RadiusSettings,
  credentials: Credentials,
): Promise<Reply> {
  checkServer(settings);
  const { host, port } = settings;
  const request = encodeRequest(settings, credentials, context.entropy);
  const done = new AbortController();
  const limits = [done.signal, AbortSignal.timeout(RADIUS_LIMIT_MS), ...(context.signal ? [context.signal] : [])];
  const within = (seconds: number): AbortSignal =>
    AbortSignal.any([...limits, AbortSignal.timeout(Math.min(seconds * 1000 || RADIUS_LIMIT_MS, RADIUS_LIMIT_MS))]);
  // Errors are reported by the waits below. One that arrives after them must not end the process.
  const socket = createSocket({ type: isIPv6(host) ? "udp6" : "udp4", signal: done.signal }).on(
    "error",
    () => undefined,
  );
  let failure =
    "the server did not answer in time: check the address and the shared secret, or raise read_timeout if it waits for an approval";
  try {
    socket.connect(port, host);
    await once(socket, "connect", { signal: within(settings.dial_timeout) });
    const signal = within(settings.read_timeout);
    transmit(socket, request, signal).catch(() => done.abort());
    for await (const [datagram] of on(socket, "message", { signal })) {
      const reply = decodeReply(settings, { request, datagram: datagram as Buffer });
      if (reply !== undefined) return reply;
      failure = "the reply is not authentic: check the shared secret and require_message_authenticator";
    }
  } catch (error) {
    if (!(error instanceof Error && error.name === "AbortError")) failure = describeNetworkFailure(error);
  } finally {
    done.abort();
  }
  throw new LogicalError("external_error", `RADIUS server ${host}:${port}: ${failure}`);
}

export function checkServer({ host, port, nas_port, nas_identifier }: RadiusSettings): void {
  if (!/^[\w.-]{1,253}$/.test(host) && !isIPv6(host))
    throw refusedField("the mount's host must be a name or an address, without a port");
  if (port < 1 || port > 65_535) throw refusedField("the mount's port must be from 1 to 65535");
  if (nas_port < 0 || nas_port >= 2 ** 32) throw refusedField("the mount's nas_port must be from 0 to 4294967295");
  if (Buffer.byteLength(nas_identifier) > MAX_ATTRIBUTE_BYTES)
    throw refusedField(`the mount's nas_identifier cannot have more than ${MAX_ATTRIBUTE_BYTES} bytes`);
}

/** Repeats the same bytes until `signal` is aborted. The server recognizes them, and uses a one-time password only once. */
async function transmit(socket: Socket, request: Buffer, signal: AbortSignal): Promise<void> {
  socket.send(request);
  for await (const again of every(RETRANSMIT_MS, request, { signal })) socket.send(again);
}
