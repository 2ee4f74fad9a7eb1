/** The subresources `exec` and `portforward` of an API server. The test plays the program or the port in the pod. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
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
  /** Counts the calls of `forget`. */
  forgotten: number;
}

/** Runs until the test ends. */
export async function servePods(onStream: (stream: PodStream) => void): Promise<PodServer> {
  const server = new WebSocketServer({
    host: "127.0.0.1",
    port: 0,
    verifyClient: (_request, done) => done(access.refusal === undefined, access.refusal, '{"message":"refused"}'),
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
    forgotten: 0,
    server: async () => ({ host, caCert: "", token: "t" }),
    forget: () => void access.forgotten++,
  };
  return access;
}
