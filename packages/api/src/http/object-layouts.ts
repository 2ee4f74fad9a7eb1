/**
 * V8 sizes the objects of a class by its first seven. If full collections run in between, as on a node that is idle after
 * its start, it reserves no room for their properties. Every later socket, request and response is then a hash table.
 */
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { createSecureContext, TLSSocket } from "node:tls";

const SAMPLES = 8;

/** Creates the first objects of Node's classes at once. Nothing is connected. */
export function settleObjectLayouts(): void {
  // Without a list of authorities, Node would load its own.
  const secureContext = createSecureContext({ ca: [] });
  for (let i = 0; i < SAMPLES; i++) {
    const socket = new TLSSocket(new Socket(), { isServer: true, secureContext });
    new ServerResponse(new IncomingMessage(socket)).req.socket.destroy();
  }
}
