/** Requests through a proxy. Node's own agents are not used, because a signal does not end their wait for a tunnel. */
import { once } from "node:events";
import { type ClientRequest, request as httpRequest, type IncomingMessage } from "node:http";
import { isIP, type Socket, connect as tcpConnect } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { addAbortSignal } from "node:stream";
import { type ConnectionOptions, connect as tlsConnect } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { endpointOf, ProxyError } from "@strongroom/runtime";
import { describeNetworkFailure } from "./network-failure.ts";

interface ProxiedRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string | number>>;
  /** For the server. A proxy with TLS is verified with the system's authorities. */
  readonly tls: ConnectionOptions;
  readonly signal: AbortSignal;
}

/** Starts a request on the socket of `connectThrough`, and closes the socket with it. */
export function requestThrough(proxy: URL, socket: Socket, request: ProxiedRequest): ClientRequest {
  const { url, method, tls, signal } = request;
  const headers = { host: url.host, connection: "close", ...request.headers };
  const path = url.pathname + url.search;
  try {
    const route =
      url.protocol === "https:"
        ? { path, headers, createConnection: () => tlsConnect({ ...endpointOf(url), ...tls, socket }) }
        : { path: url.origin + path, headers: { ...headers, ...credentialsOf(proxy) }, createConnection: () => socket };
    return httpRequest({ ...route, method, signal, auth: urlToHttpOptions(url).auth }).on("close", () =>
      socket.destroy(),
    );
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** A tunnel to the server for an https URL, else a connection to the proxy. Throws `ProxyError`. */
export async function connectThrough(proxy: URL, { url, signal }: ProxiedRequest): Promise<Socket> {
  const { host, port } = endpointOf(proxy);
  const isSecure = proxy.protocol === "https:";
  const socket = isSecure
    ? tlsConnect({ host, port, servername: isIP(host) === 0 ? host : "" })
    : tcpConnect({ host, port });
  // The current step reports errors. This listener covers the time between two steps.
  addAbortSignal(signal, socket).on("error", () => socket.destroy());
  try {
    await once(socket, isSecure ? "secureConnect" : "connect");
    if (url.protocol === "https:") await openTunnel(socket, proxy, `${url.hostname}:${endpointOf(url).port}`);
    return socket;
  } catch (error) {
    socket.destroy();
    if (error instanceof ProxyError) throw error;
    throw new ProxyError(`the node's proxy: ${describeNetworkFailure(signal.aborted ? new Error("aborted") : error)}`);
  }
}

async function openTunnel(socket: Socket, proxy: URL, target: string): Promise<void> {
  const headers = { host: target, connection: "keep-alive", ...credentialsOf(proxy) };
  const sent = httpRequest({ method: "CONNECT", path: target, headers, createConnection: () => socket }).end();
  const [{ statusCode }] = (await once(sent, "connect")) as [IncomingMessage];
  if (statusCode === 200) return;
  throw new ProxyError(`the node's proxy answered ${statusCode}: check HTTPS_PROXY, or add the host to NO_PROXY`);
}

function credentialsOf({ username, password }: URL): Readonly<Record<string, string>> {
  if (username + password === "") return {};
  return { "proxy-authorization": `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString("base64")}` };
}
