/**
 * Tells apart the processes that report under one name. Each takes the lowest free number, so that a restarted process
 * replaces the reports of its predecessor. The libraries for Go and Python use the same sockets.
 */

import { createHash, randomUUID } from "node:crypto";
import { createServer } from "node:net";
import { SYSTEM } from "@strongroom/os";
import type { ConsumerName } from "../types.ts";

const SLOTS_MAX = 1000;

export interface ProcessSlot {
  /** The field `process` of reports. The first process of a name has none. */
  readonly process: string | undefined;
  readonly release: () => void;
}

/** Where no slot can be claimed, the ID is random. */
export async function claimProcessSlot({ host, instance }: ConsumerName): Promise<ProcessSlot> {
  const hash = createHash("sha256").update(`${host}\n${instance}`).digest("hex").slice(0, 32);
  const claimed = await claimSlot((slot) => `process-${hash}-${slot}`);
  if (claimed === undefined) return { process: randomUUID(), release: () => {} };
  return { process: claimed.slot === 1 ? undefined : String(claimed.slot), release: claimed.release };
}

/**
 * Takes the lowest number whose abstract socket is free. The kernel frees such a socket with its process, however that ends.
 * Only Linux has them: elsewhere the result is undefined.
 */
export async function claimSlot(
  socketOf: (slot: number) => string,
): Promise<{ readonly slot: number; readonly release: () => void } | undefined> {
  for (let slot = 1; slot <= SLOTS_MAX && SYSTEM === "linux"; slot++) {
    const server = createServer((socket) => socket.destroy()).unref();
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      // Without `exclusive`, the workers of `node:cluster` would share one socket.
      const options = { path: `\0strongroom-${socketOf(slot)}`, exclusive: true };
      server.on("error", resolve).listen(options, () => resolve(undefined));
    });
    if (error === undefined) return { slot, release: () => void server.close() };
    if (error.code !== "EADDRINUSE") break;
  }
  return undefined;
}
