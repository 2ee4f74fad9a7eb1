/** The certificates that TLS clients have shown, for the cert auth method. */

import type { Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { LRUCache } from "lru-cache";
import { clientAddress } from "./client-address.ts";

/** DER, the client's own first. */
type Chain = readonly Uint8Array[];

export const MAX_CHAIN_LENGTH = 8;

const REMEMBERED_CHAINS = 1024;
const MAX_REMEMBERED_BYTES = 8 * 1024;

export class PeerCertificates {
  readonly #chains = new WeakMap<Socket, Chain>();
  readonly #byEndpoint = new Map<string, Set<Socket>>();
  /** By the fingerprint of the client's certificate, which is all that a resumed session has. Oldest first. */
  readonly #remembered = new LRUCache<string, Chain>({ max: REMEMBERED_CHAINS });

  /** Reads the certificates of each connection once, after its handshake. */
  attach(server: Server): void {
    server.on("secureConnection", (socket: TLSSocket) => {
      this.#chains.set(socket, this.#read(socket));
      const endpoint = `${clientAddress(socket.remoteAddress)} ${socket.remotePort}`;
      const sockets = this.#byEndpoint.get(endpoint) ?? new Set();
      this.#byEndpoint.set(endpoint, sockets.add(socket));
      socket.once("close", () => {
        sockets.delete(socket);
        if (sockets.size === 0) this.#byEndpoint.delete(endpoint);
      });
    });
  }

  of(socket: Socket): Chain {
    return this.#chains.get(socket) ?? [];
  }

  /** For grpc-js, which hides the socket. None if two connections claim the endpoint, as the PROXY protocol allows. */
  at(address: string, port: number): Chain {
    const [socket, other] = this.#byEndpoint.get(`${address} ${port}`) ?? [];
    return socket === undefined || other !== undefined ? [] : this.of(socket);
  }

  #read(socket: TLSSocket): Chain {
    const own = socket.getPeerX509Certificate();
    if (own === undefined) return [];
    if (socket.isSessionReused()) return this.#remembered.get(own.fingerprint256) ?? [own.raw];
    const chain = [own.raw];
    for (
      let next = own.issuerCertificate;
      next !== undefined && chain.length < MAX_CHAIN_LENGTH;
      next = next.issuerCertificate
    ) {
      chain.push(next.raw);
    }
    if (chain.length > 1 && Buffer.concat(chain).length <= MAX_REMEMBERED_BYTES) {
      this.#remembered.set(own.fingerprint256, chain);
    }
    return chain;
  }
}
