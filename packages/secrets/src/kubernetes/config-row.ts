/** The stored connection to the API server: `config`. An empty host stands for the cluster that the node runs in. */
import type { KubernetesConnection } from "@strongroom/cloud/engines";
import { type MountInfo, refused, SingleRow } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";

/** The variables in which a pod finds the host and the port of its API server. */
export const POD_VARIABLES = ["KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT_HTTPS"] as const;

export const RETIRED: RetiredSettings<KubernetesConnection> = new RetiredSettings({
  read: (storage) => CONFIG.read(storage),
  serverOf: ({ host }) => host,
});

export const CONFIG: SingleRow<KubernetesConnection> = new SingleRow({ path: "config", format: 1 });

/** The connection with a host. Throws `LogicalError` if there is none, or if the mount lacks a token that it needs. */
export function requireConnection(mount: MountInfo, row: KubernetesConnection | undefined): KubernetesConnection {
  if (!row?.token && mount.mayUseNodeCredentials !== true) {
    throw refused(
      "only mounts of the root namespace can use the token of the node's pod: configure service_account_jwt",
    );
  }
  const host = row?.host || podHost();
  if (row !== undefined && host !== undefined) return { ...row, host };
  throw refused("no API server is configured: write config, outside a pod with kubernetes_host");
}

function podHost(): string | undefined {
  const [host, port] = POD_VARIABLES.map((name) => process.env[name]);
  if (!host || !port) return undefined;
  return `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
