/** A cluster of Strongroom, with an audit device that writes to a file on each node. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { announceProxies } from "@strongroom/test/proxy-network";
import { type Call, type ClusterOptions, prepare, type Servers, type Subject } from "./subject.ts";

/** The result's `addresses` are those of the gRPC listeners. */
export async function startStrongroom(
  options: ClusterOptions & { readonly launcher?: string },
): Promise<Subject & { readonly addresses: readonly string[] }> {
  const { network, nodes = 3, pluginDirectory, ...common } = options;
  const config = pluginDirectory === undefined ? {} : { plugin_directory: pluginDirectory };
  const cluster = await LocalCluster.create({ ...common, nodes, config });
  try {
    if (network !== undefined) announceProxies(cluster, network);
    await cluster.up();
    // One path for all nodes: each appends whole lines.
    const prepared = await prepare(callOf(cluster, 0), join(options.directory, "audit.log"));
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    return { ...serversOf(cluster), addresses, ca: readFileSync(cluster.caCertificateFile, "utf8"), ...prepared };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

export function serversOf(cluster: LocalCluster): Servers {
  return {
    name: "strongroom",
    targets: cluster.nodes.map(({ apiAddress }) => apiAddress),
    pids: () => cluster.nodes.flatMap(({ pid }) => (pid === undefined ? [] : [pid])),
    close: () => cluster.close(),
  };
}

/** Sends requests with the root token to one node. They throw unless they succeed. */
export function callOf(cluster: LocalCluster, index: number): Call {
  const api = new ServerApi({ ...cluster.connection(index), keepAlive: true });
  return async (method, path, body) => {
    const { status, json, text } = await api.send({
      method,
      path,
      ...(body && { body: JSON.stringify(body) }),
    });
    if (status >= 300) throw new Error(`strongroom: ${method} ${path}: ${status} ${text}`);
    return json ?? {};
  };
}
