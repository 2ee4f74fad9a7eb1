/**
 * Reaches ports and programs of a pod through the API server, as `kubectl port-forward` and `kubectl exec` do. Both are
 * WebSockets whose messages begin with the number of a channel.
 */
import { on, once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { promisify } from "node:util";
import { apiFailure, apiRequest } from "@strongroom/cloud/kubernetes";
import { WAIT_LIMIT_MS } from "@strongroom/network";
import { connect } from "@strongroom/network/tls";
import { asError, proxyFor, sleep, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import type { WebSocket } from "ws";
import type { Access } from "../cluster/access.ts";
import { SetupError, statusOf } from "../cluster/errors.ts";
import { pathOf, THROTTLED_REPEATS } from "../cluster/kube-api.ts";
import { type ObjectName, PODS } from "../cluster/objects.ts";

export interface Tunnel {
  /** The port on 127.0.0.1. */
  readonly port: number;
  /** Returns the reason why the last connection got no tunnel. Throws it if the operator lacks the permission. */
  refusal(): Error | undefined;
  close(): void;
}

export interface Execution {
  readonly container: string;
  readonly command: readonly string[];
  /** The protocol cannot close the input, so the program must know its length. */
  readonly input?: AsyncIterable<Uint8Array>;
  /** Ends the wait for the program, but not the program. */
  readonly signal?: AbortSignal;
  /** Times the pings. */
  readonly timers?: Timers;
}

interface Channels {
  readonly socket: WebSocket;
  readonly messages: AsyncIterable<[Buffer]>;
}

const PROTOCOL = "v4.channel.k8s.io";
const EXEC = { input: 0, output: 1, error: 2, status: 3 } as const;
const FORWARDED_DATA = 0;
const PORT_BYTES = 2;
const ERROR_TEXT_MAX = 4000;
const PING_MS = 5000;
const UNANSWERED_PINGS_MAX = 12;

/** Listens on loopback, and leads each connection to the port of whichever pod has the name then. */
export async function forwardPort(access: Access, pod: ObjectName, port: number): Promise<Tunnel> {
  const open = new Set<Socket>();
  let refusal: Error | undefined;
  const server = createServer((local) => {
    open.add(local);
    local.on("error", () => local.destroy()).on("close", () => open.delete(local));
    openChannels(access, { pod, subresource: "portforward", query: [["ports", `${port}`]] })
      .then((channels) => {
        refusal = undefined;
        return relay(local, channels);
      })
      .catch((error: unknown) => {
        refusal = asError(error);
        local.destroy();
      });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    refusal() {
      if (refusal !== undefined && (statusOf(refusal) === 401 || statusOf(refusal) === 403)) throw refusal;
      return refusal;
    },
    close() {
      server.close();
      for (const local of open) local.destroy();
    },
  };
}

/** Yields a program's standard output. Throws `SetupError` with its error output unless it ends with code 0. */
export async function* execute(access: Access, pod: ObjectName, execution: Execution): AsyncGenerator<Uint8Array> {
  const { container, command, input, signal, timers } = execution;
  const streams = Object.entries({ container, stdin: `${input !== undefined}`, stdout: "true", stderr: "true" });
  const query = [...streams, ...command.map((word) => ["command", word] as const)];
  const { socket, messages } = await openChannels(access, { pod, subresource: "exec", query, signal, timers });
  const texts = { [EXEC.error]: "", [EXEC.status]: "" };
  let unsent: Error | undefined;
  if (input !== undefined) {
    send(socket, EXEC.input, input).catch((error: unknown) => {
      unsent = asError(error);
      socket.terminate();
    });
  }
  try {
    for await (const [message] of messages) {
      const [channel, data] = [message[0], message.subarray(1)];
      if (channel === EXEC.output) yield data;
      else if (channel === EXEC.error || channel === EXEC.status)
        texts[channel] = (texts[channel] + data.toString()).slice(0, ERROR_TEXT_MAX);
    }
  } finally {
    socket.terminate();
  }
  if (/"status":\s?"Success"/.test(texts[EXEC.status])) return;
  const reason = texts[EXEC.error].trim() || texts[EXEC.status] || unsent?.message || "the connection has ended early";
  throw new SetupError(`In the pod ${pod.name}: ${reason}`);
}

async function relay(local: Socket, { socket, messages }: Channels): Promise<void> {
  const end = (): void => socket.terminate();
  send(socket, FORWARDED_DATA, local).then(end, end);
  // The first message of each channel is the number of the port.
  let skipped = PORT_BYTES;
  for await (const [message] of messages) {
    if (message[0] !== FORWARDED_DATA) continue;
    await new Promise((resolve) => local.write(message.subarray(1 + skipped), resolve));
    skipped = 0;
  }
  local.end();
}

async function send(socket: WebSocket, channel: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const write = promisify<Uint8Array, void>((bytes, done) => socket.send(bytes, done));
  for await (const chunk of chunks) await write(Buffer.concat([Uint8Array.of(channel), chunk]));
}

async function openChannels(
  access: Access,
  call: {
    readonly pod: ObjectName;
    readonly subresource: string;
    readonly query: readonly (readonly [string, string])[];
    readonly signal?: AbortSignal | undefined;
    readonly timers?: Timers | undefined;
  },
  repeats = 0,
): Promise<Channels> {
  const [{ WebSocket }, server] = await Promise.all([import("ws"), access.server()]);
  const signal = AbortSignal.timeout(WAIT_LIMIT_MS);
  const path = pathOf(PODS, { ...call.pod, subresource: call.subresource });
  const request = apiRequest(server, { method: "GET", path, accept: "*/*" }, signal);
  const url = new URL(request.url);
  for (const [name, value] of call.query) url.searchParams.append(name, value);
  const connection = await connect(
    { url, tls: request.tls ?? {}, proxy: server.proxy ?? proxyFor(url, process.env) },
    signal,
  );
  const socket = new WebSocket(url, PROTOCOL, { headers: { ...request.headers }, createConnection: () => connection });
  // Messages may arrive together with the response, so the iterator must exist before it.
  const options = { close: ["close"], highWaterMark: 16, signal: call.signal };
  const messages = on(socket, "message", options) as AsyncIterable<[Buffer]>;
  let pauseMs = Number.NaN;
  const refused = new Promise<never>((_, reject) => {
    socket.on("error", reject).on("unexpected-response", (_request, response) => {
      const { statusCode = 0 } = response;
      if (statusCode === 429 || statusCode >= 500) pauseMs = 1000 * Number(response.headers["retry-after"]);
      if (statusCode === 401) access.forget();
      response.toArray().then((body) => reject(apiFailure(server, statusCode, Buffer.concat(body))), reject);
    });
  });
  try {
    await Promise.race([once(socket, "open", { signal }), refused]);
  } catch (error) {
    connection.destroy();
    if (!(pauseMs <= WAIT_LIMIT_MS && repeats < THROTTLED_REPEATS)) throw error;
    await sleep(nodeTimers, pauseMs);
    return openChannels(access, call, repeats + 1);
  }
  keepAlive(socket, call.timers ?? nodeTimers);
  return { socket, messages };
}

/** A load balancer drops an idle connection, and may tell neither end. */
function keepAlive(socket: WebSocket, timers: Timers): void {
  let unanswered = 0;
  const heard = (): void => {
    unanswered = 0;
  };
  const cancel = timers.every(PING_MS, () => {
    if (!socket.isPaused && ++unanswered > UNANSWERED_PINGS_MAX) socket.terminate();
    else socket.ping();
  });
  socket.on("pong", heard).on("message", heard).on("close", cancel);
  if (socket.readyState === socket.CLOSED) cancel();
}
