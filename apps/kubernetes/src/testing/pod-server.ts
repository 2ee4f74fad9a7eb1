/** The subresources `exec` and `portforward` of an API server. The test plays the program or the port in the pod. */
import { once } from "node:events";
import fs from "node:fs";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import path from "node:path";
import { PassThrough } from "node:stream";
import { runInNewContext } from "node:vm";
import { onTestFinished } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import type { Access } from "../cluster/access.ts";

export interface PodStream {
  readonly url: URL;
  readonly socket: WebSocket;
  readonly send: (channel: number, data: string | Uint8Array) => void;
  /** Ends a program as the kubelet does. */
  readonly exit: (code: number) => void;
}

interface PodServer extends Access {
  /** The status with which new streams are refused. */
  refusal: number | undefined;
  /** This many further streams are asked for a pause. */
  throttled: number;
  /** Counts the calls of `forget`. */
  forgotten: number;
}

/** Runs until the test ends. */
export async function servePods(onStream: (stream: PodStream) => void): Promise<PodServer> {
  const server = new WebSocketServer({
    host: "127.0.0.1",
    port: 0,
    verifyClient: (_request, done) =>
      access.throttled-- > 0
        ? done(false, 429, "{}", { "Retry-After": "0" })
        : done(access.refusal === undefined, access.refusal, '{"message":"refused"}'),
  });
  server.on("connection", (socket, request) => {
    const send: PodStream["send"] = (channel, data) =>
      socket.send(Buffer.concat([Uint8Array.of(channel), Buffer.from(data)]));
    const exit = (code: number): void => {
      send(3, JSON.stringify(code === 0 ? { status: "Success" } : { status: "Failure", message: `exit code ${code}` }));
      socket.close();
    };
    onStream({ url: new URL(request.url ?? "", "http://localhost"), socket, send, exit });
  });
  await once(server, "listening");
  onTestFinished(() => server.close());
  const host = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const access: PodServer = {
    namespace: "secrets",
    refusal: undefined,
    throttled: 0,
    forgotten: 0,
    server: async () => ({ host, caCert: "", token: "t" }),
    forget: () => void access.forgotten++,
  };
  return access;
}

/** Runs a script of Node in this process, with `root` as the root of its files. Another program prints its first words. */
export function runScript(root: string, { url, socket, send, exit }: PodStream): void {
  const [program, flag, script = "", ...args] = url.searchParams.getAll("command");
  if (program !== "node") {
    send(1, `${program} ${flag}`);
    exit(0);
    return;
  }
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  socket.on("message", (message: Buffer) => stdin.write(message.subarray(1)));
  stdout.on("data", (bytes: Buffer) => send(1, bytes)).on("end", () => exit(0));
  const argv = ["node", ...args.map((arg) => (arg.startsWith("/") ? root + arg : arg))];
  const require = createRequire(import.meta.url);
  const process = { argv, stdin, stdout, exit: (code = 0) => exit(code) };
  runInNewContext(script, {
    fs,
    path,
    process,
    require,
    console: { log: (value: unknown) => send(1, `${String(value)}\n`) },
  });
  if (!script.includes("process.std")) exit(0);
}
