/** The scenarios in which a node has accepted a connection and completes no handshake. They rest on the real clock. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { BUSY, KNOCK } from "@strongroom/network/knock";
import { present } from "@strongroom/runtime";
import { it, type TestContext } from "vitest";
import { startWatch } from "./steps.ts";
import type { World } from "./world.ts";

/** A wait with so many signs of life is longer than any library's without one. */
const SIGNS = 4;

export function busyScenarios(world: World): void {
  /** Holds the connections to a node. If it is busy, it answers knocks, and passes the connections on after the last. */
  async function front(state: "busy" | "hangs", onTestFinished: TestContext["onTestFinished"]) {
    const nodePort = Number(present(world.cluster.nodes[0], "there is a node").grpcAddress.split(":")[1]);
    const sockets: Socket[] = [];
    const hellos: (() => void)[] = [];
    let signs = 0;
    const server = createServer((socket) => {
      sockets.push(socket.on("error", () => undefined));
      socket.once("data", (first: Buffer) => {
        if (state === "hangs") return;
        if (first.equals(KNOCK)) {
          socket.end(BUSY);
          if (++signs === SIGNS) for (const pass of hellos) pass();
          return;
        }
        socket.pause().unshift(first);
        hellos.push(() => {
          const node = connect(nodePort, "127.0.0.1").on("error", () => undefined);
          sockets.push(node);
          socket.pipe(node).pipe(socket);
        });
      });
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const address = `https://127.0.0.1:${(server.address() as AddressInfo).port - 2}`;
    return { address, hellos, sockets };
  }

  it("waits for a busy node on one connection", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { address, hellos } = await front("busy", onTestFinished);
      const env = { ...world.direct(), VAULT_ADDR: address };
      const client = await world.connect(library, { env, stays: true, timeoutMs: 10_000 }, onTestFinished);
      await startWatch(client, "app/busy", expect);
      expect(hellos).toHaveLength(1);
    }));

  it("leaves a node that accepts connections and hangs", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { address, sockets } = await front("hangs", onTestFinished);
      const env = { ...world.direct(), VAULT_ADDR: `${address},${world.direct([1])["VAULT_ADDR"]}` };
      // Each client begins with a random address.
      while (sockets.length === 0) {
        const client = await world.connect(library, { env, stays: true, timeoutMs: 10_000 }, onTestFinished);
        const startMs = performance.now();
        await startWatch(client, "app/hangs", expect);
        const limitMs = library.name === "node" ? 11_000 : 6000;
        if (sockets.length > 0) world.measured(library.name, "hanging node left", performance.now() - startMs, limitMs);
      }
    }));
}
