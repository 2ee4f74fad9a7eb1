/** The device `socket`: lines over TCP or a Unix socket, or one line for each UDP datagram. */
import type { Timers } from "@strongroom/runtime";
import { Connection } from "./connection.ts";
import { Datagrams, MAX_DATAGRAM_BYTES } from "./datagrams.ts";
import type { AuditDevice } from "./device.ts";
import { type DeviceTarget, splitHostPort } from "./options.ts";

/** Data accepted by the kernel may still be in its buffers when the other end dies. */
export const SETTLE_MS = 5_000;

type SocketTarget = Extract<DeviceTarget, { readonly type: "socket" }>;

export function socketDevice(target: SocketTarget, timers: Timers): AuditDevice {
  const { socketType, address, writeTimeoutMs: timeoutMs } = target;
  if (socketType === "unix") return streamDevice(new Connection({ kind: "unix", path: address }, timeoutMs, timers));
  const peer = splitHostPort(address);
  if (socketType === "udp") return udpDevice(new Datagrams(peer, { timeoutMs, timers }));
  return streamDevice(new Connection({ kind: "tcp", ...peer }, timeoutMs, timers));
}

function streamDevice(connection: Connection): AuditDevice {
  return {
    maxLineBytes: Number.POSITIVE_INFINITY,
    settleMs: SETTLE_MS,
    write: (lines, signal) => connection.write(Buffer.concat(lines), signal),
    takeFailure: () => connection.takeFailure(),
    reopen: () => connection.drop(),
    close: async () => connection.drop(),
  };
}

function udpDevice(datagrams: Datagrams): AuditDevice {
  return {
    maxLineBytes: MAX_DATAGRAM_BYTES,
    settleMs: 0,
    write: (lines, signal) => datagrams.send(lines, signal),
    reopen: () => datagrams.drop(),
    close: async () => datagrams.drop(),
  };
}
