/** A gRPC service on a Unix socket that only the process's user may open. The protocols have no other authentication. */
import { once } from "node:events";
import { lstat, mkdir, rm } from "node:fs/promises";
import { connect, createServer, type Server as Listener, type Socket } from "node:net";
import { dirname, isAbsolute } from "node:path";
import { type handleUnaryCall, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { CallError } from "@strongroom/delivery";
import {
  create,
  type DescMessage,
  type DescService,
  type MessageInitShape,
  type MessageShape,
  serviceDefinition,
} from "@strongroom/proto";
import { asError } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { relay } from "./authority.ts";

/** `deadlineMs` is the wall time at which the client stops waiting, or infinite. */
export type Handlers<Service extends DescService> = {
  readonly [Name in keyof Service["method"]]: (
    request: MessageShape<Service["method"][Name]["input"]>,
    deadlineMs: number,
  ) => Promise<MessageInitShape<Service["method"][Name]["output"]>>;
};

const INNER_SUFFIX = ".h2";
/** Linux allows 107 bytes. */
const MAX_PATH_BYTES = 107 - INNER_SUFFIX.length;

/** Returns the path of `/PATH` or `unix:///PATH`. Throws `SetupError`. */
export function socketPathOf(endpoint: string): string {
  const path = endpoint.replace(/^unix:\/\//, "");
  if (path.startsWith("/@")) throw new SetupError("an abstract socket has no permissions: give the path of a file");
  if (!isAbsolute(path) || Buffer.byteLength(path) > MAX_PATH_BYTES) {
    throw new SetupError(`the socket needs an absolute path of at most ${MAX_PATH_BYTES} bytes`);
  }
  return path;
}

/** Returns the function that closes the socket and its connections. Throws `SetupError`. */
export async function serve<Service extends DescService>(
  path: string,
  service: Service,
  handlers: Handlers<Service>,
): Promise<() => void> {
  const grpc = new Server({ "grpc.enable_channelz": 0 });
  const calls = service.methods.map(({ localName, output }) => {
    const handle = (handlers as Handlers<DescService>)[localName];
    const call: handleUnaryCall<MessageShape<DescMessage>, unknown> = (unary, reply) =>
      void handle?.(unary.request, Number(unary.getDeadline())).then(
        (response) => reply(null, create(output, response)),
        (error: unknown) => reply({ code: codeOf(error), details: asError(error).message }),
      );
    return [localName, call] as const;
  });
  grpc.addService(serviceDefinition(service), Object.fromEntries(calls));
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  const sockets = new Set<Socket>();
  // The rewritten bytes pass through a second socket. On a stream in JavaScript, Node's HTTP/2 can fail an assertion.
  const innerPath = path + INNER_SUFFIX;
  const inner = createServer((socket) => injector.injectConnection(socket));
  const outer = createServer((client) => {
    sockets.add(client.once("close", () => sockets.delete(client)));
    relay({ client, server: connect(innerPath) });
  });
  const close = (): void => {
    outer.close();
    inner.close();
    grpc.forceShutdown();
    for (const socket of sockets) socket.destroy();
  };
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    for (const one of [path, innerPath]) await removeStale(one);
    await listenPrivately(inner, innerPath);
    await listenPrivately(outer, path);
  } catch (cause) {
    close();
    throw new SetupError(`cannot listen on ${path}: ${asError(cause).message}`, { cause });
  }
  return close;
}

async function listenPrivately(listener: Listener, path: string): Promise<void> {
  const umask = process.umask(0o177);
  listener.listen(path);
  process.umask(umask);
  await once(listener, "listening");
}

/** A process that was killed leaves its socket behind. */
async function removeStale(path: string): Promise<void> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats === undefined) return;
  if (!stats.isSocket()) throw new Error("the file exists and is not a socket");
  const probe = connect(path);
  const refusal = await once(probe, "connect").then(
    () => new Error("another process serves it"),
    (error: NodeJS.ErrnoException) => (error.code === "ECONNREFUSED" ? undefined : error),
  );
  probe.destroy();
  if (refusal !== undefined) throw refusal;
  await rm(path, { force: true });
}

function codeOf(error: unknown): status {
  if (error instanceof CallError) return error.grpcStatus;
  return error instanceof SetupError ? status.INVALID_ARGUMENT : status.UNKNOWN;
}
