/** Requests to the nodes of a cluster that is being upgraded. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request as httpsRequest } from "node:https";
import { json as readJson } from "node:stream/consumers";
import { type LocalCluster, ServerApi } from "@strongroom/cli";
import { run } from "../install/command.ts";

export interface Answer {
  readonly status: number;
  readonly subcode: string | undefined;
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
  /** Sends a request that a gate holds, as Vault's clients do. The cluster's own client tells a gate to refuse it instead. */
  readonly hold: (path: string, token: string, body?: object) => Promise<Answer["wrap_info"]>;
  /** Creates an entity with this name, and logs it in with the default policy. */
  readonly person: (name: string) => Promise<Answer["auth"]>;
  /** Runs the command line of the release that nodes start with now, as root. Returns its output. */
  readonly command: (args: readonly string[]) => Promise<string>;
}

export function apiOf(cluster: LocalCluster, launcher: string): Api {
  const address = cluster.nodes[0]?.apiAddress ?? "";
  // A handshake costs more than most of the requests, so each process gets one client.
  const clients = new Map<number | undefined, ServerApi>();
  const clientOf = (node: number): ServerApi => {
    const pid = cluster.nodes[node]?.pid;
    // A stalled machine causes an election, so the client retries as the command line does.
    const client = clients.get(pid) ?? new ServerApi({ ...cluster.connection(node), keepAlive: true, retries: 2 });
    clients.set(pid, client);
    return client;
  };
  const send: Send = async (node, path, body, token = cluster.rootToken) => {
    const request =
      body === undefined ? { method: "GET" as const } : { method: "POST" as const, body: JSON.stringify(body) };
    const [name = "", query] = path.split("?");
    const { status, json, refusal } = await clientOf(node).send({
      ...request,
      path: name,
      query: Object.fromEntries(new URLSearchParams(query)),
      token,
    });
    return { ...json, status, subcode: refusal?.subcode } as Answer;
  };
  const call: Send = async (node, path, ...rest) => {
    const answer = await send(node, path, ...rest);
    if (answer.status >= 300) throw new Error(`${path} at node ${node}: ${JSON.stringify(answer)}`);
    return answer;
  };
  const readAll = async (node: number, paths: readonly string[]): Promise<object> =>
    Object.fromEntries(await Promise.all(paths.map(async (path) => [path, (await call(node, path)).data])));
  const hold: Api["hold"] = async (path, token, body) => {
    const options = { ca: readFileSync(cluster.caCertificateFile), headers: { "X-Vault-Token": token }, agent: false };
    const sent = httpsRequest(`${address}/v1/${path}`, { ...options, method: body === undefined ? "GET" : "POST" });
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    return ((await readJson(response)) as Answer).wrap_info;
  };
  const person: Api["person"] = async (name) => {
    await call(0, "auth/token/roles/named", { allowed_policies: "default", allowed_entity_aliases: "*" });
    const { auth } = await call(0, "auth/token/create/named", { entity_alias: name });
    await call(0, `identity/entity/id/${auth.entity_id}`, { name });
    return auth;
  };
  const command: Api["command"] = (args) => {
    const env = { VAULT_ADDR: address, VAULT_CACERT: cluster.caCertificateFile, VAULT_TOKEN: cluster.rootToken };
    return run(process.execPath, [launcher, ...args], { env });
  };
  return { send, call, readAll, hold, person, command };
}
