/** Asks the other nodes of `retry_join` whether the cluster exists, before this node restores or founds one. */
import { HttpClient } from "@strongroom/network/http";
import { fromUtf8, StrongroomError } from "@strongroom/runtime";
import type { JoinLeader } from "@strongroom/seal";
import type { NodeSettings } from "../settings/settings.ts";
import { leaderOf } from "./retry-join.ts";

class PeerStateError extends StrongroomError {
  readonly code = "unavailable";
}

const PEER_TIMEOUT_MS = 5_000;

/** The address of another node of `retry_join` that belongs to a cluster, sealed or not. Throws for an unclear answer. */
export async function initialisedPeer({ retryJoin, apiAddress }: NodeSettings): Promise<string | undefined> {
  const peers = retryJoin.filter(({ leaderApiAddress }) => leaderApiAddress !== apiAddress).map(leaderOf);
  const answers = await Promise.all(peers.map(isInitialised));
  return peers[answers.indexOf(true)]?.apiAddress;
}

/** Accepts any certificate: nothing is sent, and a wrong CA must not make a running cluster look absent. */
async function isInitialised({ apiAddress, cert, key, serverName }: JoinLeader): Promise<boolean> {
  const client = new HttpClient();
  const tls = { cert, key, serverName, insecure: true };
  const signal = AbortSignal.timeout(PEER_TIMEOUT_MS);
  const response = await client
    .send({ method: "GET", url: `${apiAddress}/v1/sys/init`, tls, followsRedirects: false, signal })
    .catch(() => undefined);
  client.close();
  if (response === undefined) return false;
  if (response.status !== 200)
    throw new PeerStateError(`Cannot tell whether ${apiAddress} is initialised: it answers ${response.status}.`);
  return (JSON.parse(fromUtf8(response.body)) as { readonly initialized?: unknown }).initialized !== false;
}
