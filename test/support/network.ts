/**
 * The network between the nodes, which can be cut in each direction separately. Clients can always reach every node.
 */
export interface Network {
  readonly kind: "proxy" | "netns";
  /** The address of the node's servers. The node binds its cluster port there and announces `clusterAddress`. */
  host(node: number): string;
  /** The `host:port` that peers use. */
  clusterAddress(node: number): string;
  /** The prefix of the command that starts the node. */
  prefix(node: number): readonly string[];
  /** Drops everything that `from` sends to `to`. */
  cut(from: number, to: number): void;
  /** Delays everything that `from` sends to `to`. */
  delay(from: number, to: number, delayMs: number): void;
  /** Undoes every cut and delay. */
  heal(): void;
  close(): Promise<void>;
}

export interface Ports {
  readonly api: number;
  readonly cluster: number;
  /** The port of the proxy before the cluster port, if there is one. */
  readonly proxy: number;
}

/** The ports of a node; the third is left to gRPC. In a sandbox all are free. */
export function portsOf(basePort: number, node: number): Ports {
  const first = basePort + 10 * node;
  return { api: first, cluster: first + 1, proxy: first + 3 };
}
