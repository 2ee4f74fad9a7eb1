import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { MethodShim } from "@strongroom/network/method-shim";
import { describe, expect, it, onTestFinished } from "vitest";
import { ManualTurns } from "../testing/manual-turns.ts";
import { CloseQueue } from "./close-queue.ts";

describe("CloseQueue", () => {
  it("closes four connections in a turn, in order, and a single one at once", async () => {
    const time = new ManualTurns();
    const queue = new CloseQueue(time);
    let closed = "";
    const end = (names: string) => {
      for (const name of names) queue.add(() => (closed += name));
    };
    end("abcdefghi");
    expect(closed).toBe("abcd");
    await time.turn();
    end("j");
    expect(closed).toBe("abcdefgh");
    await time.turn(2);
    end("k");
    expect(closed).toBe("abcdefghijk");
  });
});

describe("a connection that its client has ended", () => {
  it("stays open until its turn, and then closes", async () => {
    const server = createServer();
    onTestFinished(() => void server.close());
    const closes: (() => void)[] = [];
    server.on("connection", (socket: Socket) => new MethodShim(socket, (close) => closes.push(close)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const client = connect((server.address() as AddressInfo).port, "127.0.0.1").resume();
    const [socket] = (await once(server, "connection")) as [Socket];
    client.end();
    await once(socket, "end");
    expect({ waiting: closes.length, isEnded: socket.writableEnded }).toEqual({ waiting: 1, isEnded: false });
    for (const close of closes) close();
    await once(socket, "close");
  });
});
