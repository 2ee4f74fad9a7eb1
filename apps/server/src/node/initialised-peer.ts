/** Asks the other nodes of `retry_join` about their cluster, so that this node does not restore or found a second one. */
import { HttpClient } from "@strongroom/network/http";
import { fromUtf8, type MetricsSnapshot, statesIn } from "@strongroom/runtime";
import { UnavailableError } from "@strongroom/storage";
import type { RetryJoinConfig } from "../config/index.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { NOT_ADMITTED } from "./admission-conditions.ts";
import { leaderOf } from "./retry-join.ts";

export type PeerList = Pick<NodeSettings, "retryJoin" | "apiAddress">;

export interface PeerAnswer {
  readonly address: string;
  /** The status of the response; undefined if the peer cannot be reached. */
  readonly status: number | undefined;
  /** The body, if the status is 200 and it is JSON. */
  readonly json: Readonly<Record<string, unknown>> | undefined;
}

const PEER_TIMEOUT_MS = 5_000;

/** Reads `path` at all peers. Never rejects. */
export function askPeers(
  { retryJoin, apiAddress }: PeerList,
  path: string,
  signal?: AbortSignal,
): Promise<readonly PeerAnswer[]> {
  const peers = retryJoin.filter(({ leaderApiAddress }) => leaderApiAddress !== apiAddress);
  const end = AbortSignal.any([AbortSignal.timeout(PEER_TIMEOUT_MS), ...(signal ? [signal] : [])]);
  return Promise.all(peers.map((peer) => ask(peer, path, end)));
}

/** Returns true if the answer to `sys/init` is that of a node of a cluster, sealed or not. */
export function isInitialised({ json }: PeerAnswer): boolean {
  return json !== undefined && json["initialized"] !== false;
}

/** Returns the address of a peer that belongs to a cluster. Throws if none says so, and one gives an unclear answer. */
export async function initialisedPeer(peers: PeerList): Promise<string | undefined> {
  const answers = await askPeers(peers, "sys/init");
  const found = answers.find(isInitialised);
  const unclear = answers.find(({ status, json }) => status !== undefined && json === undefined);
  if (found !== undefined || unclear === undefined) return found?.address;
  throw new UnavailableError(`Cannot tell whether ${unclear.address} is initialised: it answers ${unclear.status}.`);
}

/** Returns the sign that this node's cluster exists. A peer that is down now counts if the node has seen it initialised. */
export async function signOfCluster(
  peers: PeerList,
  allMetrics: () => Promise<readonly MetricsSnapshot[]>,
): Promise<string | undefined> {
  if (peers.retryJoin.length === 0) return undefined;
  const found = (await askPeers(peers, "sys/init")).find(isInitialised);
  if (found !== undefined) return `${found.address} of retry_join belongs to a cluster`;
  return statesIn(await allMetrics()).find(({ kind }) => kind.name === NOT_ADMITTED.name)?.subjects[0]?.detail;
}

/** Accepts any certificate: nothing is sent, and a wrong or missing CA must not make a running cluster look absent. */
async function ask(peer: RetryJoinConfig, path: string, signal: AbortSignal): Promise<PeerAnswer> {
  const address = peer.leaderApiAddress;
  const client = new HttpClient();
  let status: number | undefined;
  try {
    const { cert, key, serverName } = leaderOf({ ...peer, ca: undefined });
    const [url, tls] = [`${address}/v1/${path}`, { cert, key, serverName, insecure: true }];
    const response = await client.send({ method: "GET", url, tls, followsRedirects: false, signal });
    status = response.status;
    return { address, status, json: (status === 200 && JSON.parse(fromUtf8(response.body))) || undefined };
  } catch {
    return { address, status, json: undefined };
  } finally {
    client.close();
  }
}
