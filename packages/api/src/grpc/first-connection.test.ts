/** What happens to the connections that arrive while a listener loads the gRPC library. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { expect, it, onTestFinished } from "vitest";
import { testBodies } from "../testing/test-bodies.ts";
import { startGrpcServer } from "./server.ts";

async function start() {
  const server = await startGrpcServer(
    { host: "127.0.0.1", port: 0 },
    {
      core: {
        checkToken: async () => ({ tenant: "root", client: "" }),
        giveWay: () => undefined,
        refused: async (_request, error) => error,
        handle: async () => ({ kind: "empty" }),
      },
      bodies: testBodies(),
      clock: nodeClock,
      timers: nodeTimers,
      entropy: nodeEntropy,
      logger: silentLogger,
    },
  );
  onTestFinished(() => server.close(0));
  const dial = async (): Promise<Socket> => {
    const socket = connect(server.address);
    onTestFinished(() => void socket.destroy());
    await once(socket, "connect");
    return socket;
  };
  return { dial };
}

/** Sends a call with an empty message, and resolves to its status. */
async function callOn(socket: Socket): Promise<unknown> {
  const session = connectHttp2("http://localhost", { createConnection: () => socket });
  const stream = session.request({
    ":method": "POST",
    ":path": "/strongroom.v1.KvService/Nothing",
    "content-type": "application/grpc",
  });
  const [headers] = await once(stream.end(Buffer.alloc(5)).resume(), "response");
  session.close();
  return headers["grpc-status"];
}

const UNIMPLEMENTED = "12";

it("answers a call that was sent meanwhile, and outlives a client that has reset its connection", async () => {
  const { dial } = await start();
  const [gone, waiting] = await Promise.all([dial(), dial()]);
  const status = callOn(waiting);
  gone.resetAndDestroy();
  expect(await status).toBe(UNIMPLEMENTED);
});
