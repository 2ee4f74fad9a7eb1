/**
 * Ports for a cluster of real processes, shared with no other process or run of these tests. Probing finds free ports;
 * holding one port of the block that no node uses keeps the block reserved.
 */
import { randomInt } from "node:crypto";
import type { Server } from "node:net";
import { areFree, tryListen } from "@strongroom/network/testing";
import { afterAll, afterEach } from "vitest";

/**
 * Above the ports of benchmarks and chaos runs, and below 32768, where Linux starts to assign ports to outgoing
 * connections.
 */
const FIRST_PORT = 25_000;
const BLOCKS = 77;
const PORTS_A_BLOCK = 100;
/** The layout of `LocalCluster`: node n has three ports from `basePort + 10n` on. A proxy may take the next. */
const PORTS_BETWEEN_NODES = 10;
const PORTS_A_NODE = 4;

/**
 * Call at the top of a test file. Returns the file's base port, the same at each call, and prints it if a test fails.
 */
export function portBlock({ nodes }: { readonly nodes: number }): () => Promise<number> {
  let block: PortBlock | undefined;
  // Undefined if no test ran.
  let hasFailed: boolean | undefined;
  afterEach(({ task }) => {
    hasFailed = hasFailed === true || task.result?.state === "fail";
  });
  afterAll(() => {
    if (block === undefined) return;
    if (hasFailed !== false) process.stderr.write(`The cluster's ports began at ${block.basePort}.\n`);
    block.release();
  });
  return async () => {
    block ??= await PortBlock.hold({ nodes });
    return block.basePort;
  };
}

export class PortBlock {
  readonly basePort: number;
  readonly #holder: Server;

  private constructor(basePort: number, holder: Server) {
    this.basePort = basePort;
    this.#holder = holder;
  }

  /** Starts with the block `first` and tries each once. Throws if none is free. */
  static async hold({
    nodes,
    first = randomInt(BLOCKS),
  }: {
    readonly nodes: number;
    readonly first?: number;
  }): Promise<PortBlock> {
    for (let i = 0; i < BLOCKS; i++) {
      const basePort = FIRST_PORT + PORTS_A_BLOCK * ((first + i) % BLOCKS);
      const holder = await tryListen(basePort + PORTS_A_BLOCK - 1);
      if (holder === undefined) continue;
      if (await fitsNodes(basePort, nodes)) return new PortBlock(basePort, holder.unref());
      holder.close();
    }
    throw new Error(`no ${PORTS_A_BLOCK} ports in a row are free from ${FIRST_PORT} on`);
  }

  release(): void {
    this.#holder.close();
  }
}

async function fitsNodes(basePort: number, nodes: number): Promise<boolean> {
  for (let node = 0; node < nodes; node++) {
    if (!(await areFree({ from: basePort + PORTS_BETWEEN_NODES * node, count: PORTS_A_NODE }))) return false;
  }
  return true;
}
