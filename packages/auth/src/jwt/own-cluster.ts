/** The provider `kubernetes`: the cluster that this node runs in, whose API server refuses strangers. */
import { isIPv6 } from "node:net";
import { apiServerOf } from "@strongroom/cloud/engines";
import { type MountInfo, refused } from "@strongroom/logical";
import type { Claims } from "../common/signed-jwt.ts";
import type { JwtConfig } from "./config-row.ts";
import type { ProviderClient } from "./provider-client.ts";

export interface Pod {
  readonly mount: Pick<MountInfo, "mayUseNodeCredentials">;
  /** The folder of the pod's service account, if it is not the usual one. */
  readonly folder?: string;
}

export function isOwnCluster(config: JwtConfig): boolean {
  return config.provider_config["provider"] === "kubernetes";
}

/** Returns the URL of the API server, which the kubelet gives to each container. Throws `LogicalError`. */
export function ownApiServer(): string {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443" } = process.env;
  if (host === "") throw refused("the provider kubernetes needs a node in a pod: KUBERNETES_SERVICE_HOST is not set");
  return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Fetches a document with the pod's token, from a server that the pod's authority has certified. Throws `LogicalError`. */
export async function fetchAsPod(
  client: ProviderClient,
  pod: Pod,
  { what, url }: { readonly what: string; readonly url: string },
): Promise<Claims> {
  if (pod.mount.mayUseNodeCredentials !== true) {
    throw refused("only mounts of the root namespace can use the provider kubernetes: give jwt_validation_pubkeys");
  }
  const connection = { host: new URL(url).origin, caCert: "", token: "", ignoresPod: false };
  const { caCert: ca, token } = apiServerOf(pod.mount, connection, pod.folder);
  if (token === "")
    throw refused("the provider kubernetes needs the token and the CA of the node's pod, and an https URL");
  return client.fetch(what, { url, ca, headers: { authorization: `Bearer ${token}` } });
}
