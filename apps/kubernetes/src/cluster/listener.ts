/** What the HTTP listeners of the programs have in common. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Server } from "node:net";
import { asError } from "@strongroom/runtime";
import { SetupError } from "./errors.ts";

/** Listens on `HOST:PORT`. Without a host it means all addresses. Throws `SetupError`. */
export async function listen(server: Server, address: string): Promise<void> {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(address) ?? [];
  if (port === undefined || Number(port) > 65_535) throw new SetupError(`"${address}" is not HOST:PORT or :PORT`);
  const host = bracketed ?? plain;
  await once(server.listen({ ...(host && { host }), port: Number(port) }), "listening").catch((cause: unknown) => {
    throw new SetupError(`cannot listen on ${address}: ${asError(cause).message}`, { cause });
  });
}

/** Returns undefined as soon as more than `maxBytes` have arrived. The connection stays open for the answer. */
export async function readBody(request: IncomingMessage, maxBytes: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
