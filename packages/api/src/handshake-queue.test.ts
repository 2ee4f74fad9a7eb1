import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { knock } from "@strongroom/network/knock";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { HandshakeQueue } from "./handshake-queue.ts";
import { ManualTurns } from "./testing/manual-turns.ts";

function listener() {
  const time = new ManualTurns();
  const queue = new HandshakeQueue(time, time);
  const started: string[] = [];
  /** Accepts one connection in each turn. The letter of a name is its address. */
  const accept = async (names: string, turnMs = 0): Promise<void> => {
    for (const name of names.split(" ")) {
      queue.add(name.charAt(0), () => started.push(name));
      time.advance(turnMs);
      await time.turn();
    }
  };
  return { time, queue, started, accept };
}

describe("HandshakeQueue", () => {
  it("starts the handshake of a single connection at once", async () => {
    const { time, queue, started, accept } = listener();
    await accept("a1");
    await time.turn();
    queue.add("a", () => started.push("a2"));
    expect(started).toEqual(["a1", "a2"]);
  });

  it("accepts a burst first, and then alternates between addresses, and between the newest and the oldest", async () => {
    const { time, started, accept } = listener();
    await accept("a1 a2 a3 b1 a4 a5");
    expect(started).toEqual(["a1"]);
    await time.turn(5);
    expect(started).toEqual(["a1", "a5", "b1", "a2", "a4", "a3"]);
  });

  it("keeps up with connections that arrive in each of many long turns", async () => {
    const { started, accept } = listener();
    await accept("a1 a2 a3 a4", 5);
    expect(started).toEqual(["a1", "a2", "a3", "a4"]);
  });

  it("empties a long queue of the kernel first, however long the turns take", async () => {
    const { time, started, accept } = listener();
    await accept(Array.from({ length: 160 }, (_, i) => `a${i}`).join(" "), 5);
    expect(started).toHaveLength(25);
    await time.turn(135);
    expect(new Set(started).size).toBe(160);
  });
});

describe("a connection during a burst", () => {
  /** The listener behind the queue notes the first bytes of each connection, and closes it. */
  async function serve(names: string) {
    const { time, queue } = listener();
    const received: string[] = [];
    const server = createServer((socket) =>
      socket.once("data", (bytes: Buffer) => received.push(bytes.toString("hex")) && socket.end()).resume(),
    );
    queue.attach(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    for (const name of names.split(" ")) queue.add(name, () => {});
    /** Ends turns until a connection has reached the listener. */
    const next = (): Promise<string> =>
      vi.waitUntil(() => time.turn().then(() => received.shift()), { timeout: 30_000, interval: 1 });
    return { time, server, next, address: { host: "127.0.0.1", port: (server.address() as AddressInfo).port } };
  }
  const { signal } = new AbortController();

  it("gets an answer to a knock ahead of the handshakes that wait", async () => {
    expect(await knock((await serve("a b")).address, signal)).toBe(true);
  });

  it("gets no such answer if none waits", async () => {
    const { address, next } = await serve("a");
    const knocking = knock(address, signal);
    expect(await next()).toBe("160301000401000000");
    expect(await knocking).toBe(false);
  });

  it("keeps its first bytes", async () => {
    const { address, next } = await serve("a b");
    connect(address).end(Uint8Array.of(0x16, 3));
    expect(await next()).toBe("1603");
  });

  it("takes its place after a second without a byte", async () => {
    const { time, server, address } = await serve("a b");
    const client = connect(address);
    const [socket] = (await once(server, "connection")) as [Socket];
    await time.turn(5);
    expect(socket.listenerCount("data")).toBe(0);
    time.advance(1000);
    expect(socket.listenerCount("data")).toBe(1);
    client.destroy();
  });
});
