/**
 * Opens the connection for an HTTP request: directly or through a proxy, with TLS for https. A signal ends every step
 * and closes the socket, which neither Node's agents nor undici do while they wait for a tunnel.
 */
import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { type Socket, connect as tcpConnect } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { connect as tlsConnect } from "node:tls";
import { endpointOf, ProxyError } from "@strongroom/runtime";
import { type AddressCheck, checkedLookup, forbiddenAddress } from "./address-check.ts";
import { type ClientTls, tlsOptions } from "./client-tls.ts";
import { describeNetworkFailure } from "./network-failure.ts";

export interface Route {
  readonly url: URL;
  /** Applies to the server. A proxy with TLS is verified with the system's authorities. */
  readonly tls: ClientTls;
  readonly proxy?: URL | undefined;
  /** A proxy looks names up itself, so behind one only an address in the URL is checked. */
  readonly forbids?: AddressCheck | undefined;
}

/**
 * Opens a connection. For an http URL behind a proxy, the connection is to the proxy. Throws `ProxyError`,
 * `NetworkError` or Node's error.
 */
export async function connect({ url, tls, proxy, forbids }: Route, signal: AbortSignal): Promise<Socket> {
  if (forbids?.(endpointOf(url).host)) throw forbiddenAddress();
  const socket = await (proxy === undefined ? open(url, signal, forbids) : openThrough(proxy, url, signal));
  return secured(socket, { url, tls }, signal);
}

export function proxyCredentials({ username, password }: URL): Readonly<Record<string, string>> {
  if (username + password === "") return {};
  return { "proxy-authorization": `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString("base64")}` };
}

async function open(url: URL, signal: AbortSignal, forbids?: AddressCheck): Promise<Socket> {
  const socket = tcpConnect({ ...endpointOf(url), noDelay: true, ...(forbids && { lookup: checkedLookup(forbids) }) });
  return step(socket, () => once(socket, "connect", { signal }).then(() => socket));
}

async function secured(plain: Socket, { url, tls }: Route, signal: AbortSignal): Promise<Socket> {
  if (url.protocol !== "https:") return plain;
  return step(plain, () => {
    const socket = tlsConnect({ ...tlsOptions(endpointOf(url).host, tls), socket: plain });
    return step(socket, () => once(socket, "secureConnect", { signal }).then(() => socket));
  });
}

async function openThrough(proxy: URL, url: URL, signal: AbortSignal): Promise<Socket> {
  try {
    const socket = await secured(await open(proxy, signal), { url: proxy, tls: {} }, signal);
    if (url.protocol !== "https:") return socket;
    if (proxy.protocol === "socks5:")
      return await step(socket, async () => (await import("./socks.ts")).socksTunnel(socket, { proxy, url }, signal));
    return await step(socket, async () => {
      const path = `${url.hostname}:${endpointOf(url).port}`;
      const headers = { host: path, connection: "keep-alive", ...proxyCredentials(proxy) };
      const sent = httpRequest({ method: "CONNECT", path, headers, signal, createConnection: () => socket }).end();
      const [{ statusCode }] = (await once(sent, "connect")) as [IncomingMessage];
      if (statusCode === 200) return socket;
      throw new ProxyError(`the node's proxy answered ${statusCode}: check HTTPS_PROXY, or add the host to NO_PROXY`);
    });
  } catch (error) {
    if (error instanceof ProxyError) throw error;
    if (signal.aborted) throw new ProxyError(`the node's proxy: ${describeNetworkFailure(new Error("aborted"))}`);
    throw new ProxyError(`the node's proxy: ${describeNetworkFailure(error)}`, { cause: error });
  }
}

/** Closes the socket if `work` fails. */
async function step(socket: Socket, work: () => Promise<Socket>): Promise<Socket> {
  // The current step reports errors. This listener covers the time between two steps.
  socket.on("error", () => socket.destroy());
  try {
    return await work();
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
