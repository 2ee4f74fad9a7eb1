/** The device `socket`: lines over TCP or a Unix socket, or one line for each UDP datagram. */
import { checkedLookup, isLinkLocal } from "@strongroom/network";
import type { Timers } from "@strongroom/runtime";
import { Connection } from "./connection.ts";
import { udpDevice } from "./datagrams.ts";
import type { AuditDevice } from "./device.ts";
import { type DeviceTarget, splitHostPort } from "./options.ts";

/** Data accepted by the kernel may still be in its buffers when the other end dies. */
export const SETTLE_MS = 5_000;

type SocketTarget = Extract<DeviceTarget, { readonly type: "socket" }>;

export function socketDevice(target: SocketTarget, timers: Timers): AuditDevice {
  const { socketType, address, writeTimeoutMs: timeoutMs } = target;
  if (socketType === "unix") return streamDevice(new Connection({ path: address }, timeoutMs, timers));
  const peer = splitHostPort(address);
  if (socketType === "udp") return udpDevice(peer, { timeoutMs, timers });
  const options = { ...peer, noDelay: true, keepAlive: true, lookup: checkedLookup(isLinkLocal) };
  return streamDevice(new Connection(options, timeoutMs, timers));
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
