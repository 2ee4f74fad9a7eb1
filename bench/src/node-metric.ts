import type { LocalCluster } from "@strongroom/cli";

/** The value of a node's metric without labels; 0 if the node does not have it yet. */
export async function nodeMetric(cluster: LocalCluster, node: number, name: string): Promise<number> {
  const request = { method: "GET", path: "sys/metrics", query: { format: "prometheus" }, anyContent: true } as const;
  const { status, text } = await cluster.request(node, request);
  if (status !== 200) throw new Error(`the metrics of node ${node} have the status ${status}`);
  const line = text.split("\n").find((candidate) => candidate.startsWith(`${name} `));
  return Number(line?.slice(name.length) ?? 0);
}
