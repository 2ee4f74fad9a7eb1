/** A gRPC service on a Unix socket that only the process's user may open. The protocols have no other authentication. */
import { once } from "node:events";
import { lstat, mkdir, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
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
import { withPlainAuthority } from "./authority.ts";

/** `deadlineMs` is the wall time at which the client stops waiting, or infinite. */
export type Handlers<Service extends DescService> = {
  readonly [Name in keyof Service["method"]]: (
    request: MessageShape<Service["method"][Name]["input"]>,
    deadlineMs: number,
  ) => Promise<MessageInitShape<Service["method"][Name]["output"]>>;
};

const MAX_PATH_BYTES = 107;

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
  const listener = createServer((socket) => {
    sockets.add(socket.once("close", () => sockets.delete(socket)));
    injector.injectConnection(withPlainAuthority(socket));
  });
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await removeStale(path);
    const umask = process.umask(0o177);
    listener.listen(path);
    process.umask(umask);
    await once(listener, "listening");
  } catch (cause) {
    throw new SetupError(`cannot listen on ${path}: ${asError(cause).message}`, { cause });
  }
  return () => {
    listener.close();
    grpc.forceShutdown();
    for (const socket of sockets) socket.destroy();
  };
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
