/** Three nodes of Strongroom, with an audit device that writes to a file on each. */
import { join } from "node:path";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { type Call, prepare, type Servers, type Subject } from "./subject.ts";

export async function startStrongroom(options: {
  readonly directory: string;
  readonly basePort: number;
}): Promise<Subject> {
  const { directory, basePort } = options;
  const cluster = await LocalCluster.create({ directory, nodes: 3, basePort });
  try {
    await cluster.up();
    // One path for all nodes: each appends whole lines.
    const prepared = await prepare(callOf(cluster, 0), join(directory, "audit.log"));
    return { ...serversOf(cluster), ...prepared };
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
