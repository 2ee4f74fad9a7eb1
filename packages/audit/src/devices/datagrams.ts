/** UDP datagrams, one for each message. They are not acknowledged, so lost ones are not repeated. */
import { createSocket, type Socket } from "node:dgram";
import { isIP, isIPv6 } from "node:net";
import { checkedLookup, isLinkLocal } from "@strongroom/network";
import type { Timers } from "@strongroom/runtime";
import type { AuditDevice } from "./device.ts";
import { inTime } from "./in-time.ts";

/** The UDP maximum: 65,535 minus the headers of IP and UDP. */
const MAX_DATAGRAM_BYTES = 65_507;

export function udpDevice(
  { host, port }: { readonly host: string; readonly port: number },
  limit: { readonly timeoutMs: number; readonly timers: Timers },
): AuditDevice {
  let current: Socket | undefined;
  const drop = (): void => {
    current?.close();
    current = undefined;
  };
  return {
    maxLineBytes: MAX_DATAGRAM_BYTES,
    settleMs: 0,
    async write(messages, signal) {
      current ??= openSocket(host);
      const socket = current;
      const send = (message: Uint8Array): Promise<void> =>
        new Promise((resolve, reject) => {
          socket.send(message, port, host, (error) => (error === null ? resolve() : reject(error)));
        });
      for (const message of messages) await inTime(() => send(message), { ...limit, signal });
    },
    reopen: drop,
    close: async () => drop(),
  };
}

function openSocket(host: string): Socket {
  const socket = createSocket({
    type: isIPv6(host) ? "udp6" : "udp4",
    // Node also resolves the local address, which may be any.
    lookup: (name, options, callback) =>
      isIP(name) === 0
        ? checkedLookup(isLinkLocal)(name, { ...options, all: false }, (error, address, family) =>
            callback(error, typeof address === "string" ? address : "", family ?? 4),
          )
        : callback(null, name, isIP(name)),
  });
  // The next send reports it as well.
  socket.on("error", () => undefined);
  return socket.unref();
}
