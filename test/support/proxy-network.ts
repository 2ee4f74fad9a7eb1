/**
 * A TCP proxy before each node's cluster port. TLS passes through unchanged; the proxy identifies the dialling node by
 * the process that holds the other end of the socket (/proc). A cut direction either delays bytes until the cut ends,
 * or loses them, which ends the connection afterwards. A connection that is opened across a cut hangs.
 */
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { LocalCluster } from "@strongroom/cli";
import type { SeededRandom } from "@strongroom/runtime/testing";
import { type Network, type Ports, portsOf } from "./network.ts";

const HOST = "127.0.0.1";

interface Link {
  /** Undefined for a process that is no node. */
  readonly dialler: number | undefined;
  readonly target: number;
  readonly inbound: Socket;
  outbound: Socket | undefined;
  /** Bytes were lost: the stream cannot continue after the cut. */
  holed: boolean;
  /** The number of delayed chunks. They still arrive after one side has closed. */
  inFlight: number;
  isClosing: boolean;
}

interface Direction {
  mode: "open" | "hold" | "lose";
  delayMs: number;
}

export class ProxyNetwork implements Network {
  readonly kind = "proxy";
  readonly #ports: readonly Ports[];
  readonly #pidOf: (node: number) => number | undefined;
  readonly #random: SeededRandom;
  readonly #servers: Server[] = [];
  readonly #links = new Set<Link>();
  readonly #directions = new Map<string, Direction>();
  #commonDelayMs = 0;
  #distanceMs = 0;
  #delayed = { chunks: 0, totalMs: 0 };

  private constructor(ports: readonly Ports[], pidOf: (node: number) => number | undefined, random: SeededRandom) {
    this.#ports = ports;
    this.#pidOf = pidOf;
    this.#random = random;
  }

  /** `pidOf` returns the running process of a node. `distanceMs` adds to every delay, and outlasts `heal`. */
  static async open(
    options: { readonly nodes: number; readonly basePort: number; readonly distanceMs?: number },
    pidOf: (node: number) => number | undefined,
    random: SeededRandom,
  ): Promise<ProxyNetwork> {
    const ports = Array.from({ length: options.nodes }, (_, node) => portsOf(options.basePort, node));
    const network = new ProxyNetwork(ports, pidOf, random);
    network.#distanceMs = options.distanceMs ?? 0;
    for (const [node, { proxy }] of ports.entries()) {
      const server = createServer({ pauseOnConnect: true }, (socket) => void network.#accept(node, socket));
      network.#servers.push(server);
      await new Promise<void>((resolve, reject) => {
        server.once("error", reject);
        server.listen({ host: HOST, port: proxy }, resolve);
      });
    }
    return network;
  }

  host(): string {
    return HOST;
  }

  clusterAddress(node: number): string {
    return `${HOST}:${this.#ports[node]?.proxy}`;
  }

  prefix(): readonly string[] {
    return [];
  }

  cut(from: number, to: number): void {
    const direction = this.#direction(from, to);
    direction.mode = this.#random.chance(50) ? "hold" : "lose";
    for (const link of this.#links) this.#flow(link);
  }

  delay(from: number, to: number, delayMs: number): void {
    this.#direction(from, to).delayMs = delayMs;
  }

  /** Delays every connection in both directions, also one whose dialler is unknown. */
  delayAll(delayMs: number): void {
    this.#commonDelayMs = delayMs;
    for (const direction of this.#directions.values()) direction.delayMs = delayMs;
  }

  /** The mean time for which data was really held since the last call. Timers have a resolution of 1 ms. */
  takeMeanDelayMs(): number {
    const { chunks, totalMs } = this.#delayed;
    this.#delayed = { chunks: 0, totalMs: 0 };
    return totalMs / chunks;
  }

  heal(): void {
    this.#commonDelayMs = 0;
    this.#directions.clear();
    for (const link of this.#links) {
      if (link.holed) this.#end(link);
      else if (link.outbound === undefined) this.#dial(link);
      else this.#flow(link);
    }
  }

  async close(): Promise<void> {
    for (const link of this.#links) this.#end(link);
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #direction(from: number | undefined, to: number | undefined): Direction {
    const key = `${from} ${to}`;
    let direction = this.#directions.get(key);
    if (direction === undefined) {
      direction = { mode: "open", delayMs: this.#commonDelayMs };
      this.#directions.set(key, direction);
    }
    return direction;
  }

  async #accept(target: number, inbound: Socket): Promise<void> {
    const inode = await inodeOfOtherEnd(inbound);
    if (!this.#servers[target]?.listening) return void inbound.destroy();
    const dialler = this.#ports.findIndex((_, node) => ownsSocket(this.#pidOf(node), inode));
    const link: Link = {
      dialler: dialler < 0 ? undefined : dialler,
      target,
      inbound,
      outbound: undefined,
      holed: false,
      inFlight: 0,
      isClosing: false,
    };
    this.#links.add(link);
    inbound.setNoDelay(true);
    inbound.on("error", () => this.#end(link));
    inbound.on("close", () => this.#closed(link));
    if (this.#isCut(link)) return;
    this.#dial(link);
  }

  /** A handshake needs both directions. */
  #isCut({ dialler, target }: Link): boolean {
    return this.#direction(dialler, target).mode !== "open" || this.#direction(target, dialler).mode !== "open";
  }

  #dial(link: Link): void {
    const outbound = connect({ host: HOST, port: this.#ports[link.target]?.cluster ?? 0, noDelay: true });
    link.outbound = outbound;
    outbound.on("error", () => this.#end(link));
    outbound.on("close", () => this.#closed(link));
    outbound.on("connect", () => {
      this.#pass(link, link.inbound, outbound, () => this.#direction(link.dialler, link.target));
      this.#pass(link, outbound, link.inbound, () => this.#direction(link.target, link.dialler));
      this.#flow(link);
    });
  }

  #pass(link: Link, source: Socket, sink: Socket, direction: () => Direction): void {
    // Keeps the order, also for data in flight when a delay ended.
    const late: { readonly chunk: Buffer; readonly sinceMs: number; readonly dueMs: number }[] = [];
    const deliver = (): void => {
      while (late[0] !== undefined && late[0].dueMs <= performance.now() + 1) {
        const { chunk, sinceMs } = late[0];
        late.shift();
        this.#delayed.chunks += 1;
        this.#delayed.totalMs += performance.now() - sinceMs;
        if (sink.writable) sink.write(chunk, () => this.#arrived(link));
        else this.#arrived(link);
      }
      if (late[0] !== undefined) setTimeout(deliver, late[0].dueMs - performance.now());
    };
    source.on("data", (chunk: Buffer) => {
      if (link.isClosing) return;
      const { mode, delayMs: ownMs } = direction();
      const delayMs = ownMs + this.#distanceMs;
      if (mode === "lose") {
        link.holed = true;
        return;
      }
      if (delayMs > 0 || late.length > 0) {
        const sinceMs = performance.now();
        link.inFlight += 1;
        late.push({ chunk, sinceMs, dueMs: sinceMs + delayMs });
        if (late.length === 1) setTimeout(deliver, delayMs);
      } else if (!sink.write(chunk)) {
        source.pause();
        sink.once("drain", () => this.#flow(link));
      }
    });
    source.on("end", () => this.#closed(link));
  }

  #flow({ dialler, target, inbound, outbound }: Link): void {
    if (outbound === undefined || outbound.connecting) return;
    const set = (source: Socket, mode: Direction["mode"]) => (mode === "hold" ? source.pause() : source.resume());
    set(inbound, this.#direction(dialler, target).mode);
    set(outbound, this.#direction(target, dialler).mode);
  }

  #arrived(link: Link): void {
    link.inFlight -= 1;
    if (link.isClosing) this.#closed(link);
  }

  #closed(link: Link): void {
    link.isClosing = true;
    if (link.inFlight === 0) this.#end(link);
  }

  #end(link: Link): void {
    if (!this.#links.delete(link)) return;
    link.inbound.destroy();
    link.outbound?.destroy();
  }
}

/** Makes each node listen on its own cluster port, and announce its proxy to the others. */
export function announceProxies(cluster: LocalCluster, network: Network): void {
  for (const { index, configFile, clusterAddress } of cluster.nodes) {
    const config = JSON.parse(readFileSync(configFile, "utf8")) as { readonly listener: readonly { tcp: object }[] };
    const listener = config.listener.map(({ tcp }) => ({ tcp: { ...tcp, cluster_address: clusterAddress } }));
    writeFileSync(configFile, JSON.stringify({ ...config, listener, cluster_addr: network.clusterAddress(index) }));
  }
}

/** The kernel lists its sockets slowly. Waiting for that in this thread would stall all links, and cause more connections. */
async function inodeOfOtherEnd({ remotePort, localPort }: Socket): Promise<string | undefined> {
  const [from, to] = [remotePort, localPort].map((port) => port?.toString(16).toUpperCase().padStart(4, "0"));
  const table = await readFile("/proc/net/tcp", "utf8").catch(() => "");
  const row = table.split("\n").find((line) => line.includes(`0100007F:${from} 0100007F:${to}`));
  return row?.trim().split(/\s+/)[9];
}

function ownsSocket(pid: number | undefined, inode: string | undefined): boolean {
  if (pid === undefined || inode === undefined) return false;
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => {
      try {
        return readlinkSync(`/proc/${pid}/fd/${fd}`) === `socket:[${inode}]`;
      } catch {
        return false;
      }
    });
  } catch {
    return false;
  }
}
