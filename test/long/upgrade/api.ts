/** Requests to the nodes of a cluster that is being upgraded. */
import type { LocalCluster } from "@strongroom/cli";

export interface Answer {
  readonly status: number;
  readonly data: Readonly<Record<string, unknown>>;
  readonly auth: { readonly client_token: string; readonly entity_id: string };
  readonly wrap_info: { readonly token: string; readonly accessor: string };
  readonly lease_id: string;
}

/** Reads `path`, or writes `body` to it. */
type Send = (node: number, path: string, body?: object, token?: string) => Promise<Answer>;

export interface Api {
  readonly send: Send;
  /** Throws unless the request succeeds. */
  readonly call: Send;
  /** Returns the data of each path. */
  readonly readAll: (node: number, paths: readonly string[]) => Promise<object>;
}

export function apiOf(cluster: LocalCluster): Api {
  const send: Send = async (node, path, body, token = cluster.rootToken) => {
    const request =
      body === undefined ? { method: "GET" as const } : { method: "POST" as const, body: JSON.stringify(body) };
    const [name = "", query] = path.split("?");
    const { status, json } = await cluster.request(node, {
      ...request,
      path: name,
      query: Object.fromEntries(new URLSearchParams(query)),
      token,
    });
    return { ...json, status } as Answer;
  };
  const call: Send = async (node, path, ...rest) => {
    const answer = await send(node, path, ...rest);
    if (answer.status >= 300) throw new Error(`${path} at node ${node}: ${JSON.stringify(answer)}`);
    return answer;
  };
  const readAll = async (node: number, paths: readonly string[]): Promise<object> =>
    Object.fromEntries(await Promise.all(paths.map(async (path) => [path, (await call(node, path)).data])));
  return { send, call, readAll };
}
