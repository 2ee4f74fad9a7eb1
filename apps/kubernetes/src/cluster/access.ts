/** Finds the API server and the credentials for it: in a kubeconfig, or in the pod. */
import { readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { type ApiServer, POD_FOLDER } from "@strongroom/cloud/kubernetes";
import type { Clock } from "@strongroom/runtime";
import { SetupError } from "./errors.ts";
import { type ClusterAccess, type Credentials, readKubeconfig } from "./kubeconfig.ts";

export interface AccessOptions {
  /** Takes precedence over `KUBECONFIG`. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly podFolder?: string;
}

/** The source of the address and the current credentials. */
export interface Access {
  /** The namespace of the pod or of the context. */
  readonly namespace: string;
  server(): Promise<ApiServer>;
  /** Drops credentials that the API server has refused. */
  forget(): void;
}

/** The kubelet replaces a token minutes before it expires. */
const REREAD_MS = 30_000;

/** Tries the given file, `KUBECONFIG`, `~/.kube/config` and the pod, in this order, as kubectl does. Throws `SetupError`. */
export async function findAccess(options: AccessOptions, clock: Clock): Promise<Access> {
  const { namespace, load } = await findCluster(options);
  let current: Promise<Credentials> | undefined;
  let validUntilMs = 0;
  const forget = (): void => {
    current = undefined;
  };
  const renew = async (): Promise<Credentials> => {
    validUntilMs = Number.POSITIVE_INFINITY;
    try {
      const loaded = await load();
      validUntilMs = loaded.expiresAtMs === undefined ? clock.wallMs() + REREAD_MS : loaded.expiresAtMs - REREAD_MS;
      return loaded;
    } catch (error) {
      validUntilMs = 0;
      throw error;
    }
  };
  const server = async (): Promise<ApiServer> => {
    if (current === undefined || clock.wallMs() >= validUntilMs) current = renew();
    return (await current).server;
  };
  await server();
  return { namespace, server, forget };
}

async function findCluster(options: AccessOptions): Promise<ClusterAccess> {
  const { kubeconfig, context, environment, podFolder = POD_FOLDER } = options;
  const { KUBECONFIG = "", KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = environment;
  const { USERPROFILE, HOME = USERPROFILE } = environment;
  const files = kubeconfig ? [kubeconfig] : KUBECONFIG.split(delimiter).filter((file) => file !== "");
  if (files.length > 0) return readKubeconfig(files, options);
  const otherwise = host && context === undefined ? () => ownCluster({ host, port, podFolder }) : undefined;
  return readKubeconfig([join(HOME ?? "/", ".kube", "config")], options, otherwise);
}

async function ownCluster({
  host,
  port,
  podFolder,
}: Record<"host" | "port" | "podFolder", string>): Promise<ClusterAccess> {
  const read = (name: string): Promise<string> =>
    readFile(join(podFolder, name), "utf8").catch((cause: unknown) => {
      throw new SetupError(`cannot read ${join(podFolder, name)}: set automountServiceAccountToken`, { cause });
    });
  return {
    namespace: (await read("namespace")).trim(),
    load: async () => ({
      server: {
        host: `https://${host.includes(":") ? `[${host}]` : host}:${port}`,
        caCert: await read("ca.crt"),
        token: (await read("token")).trim(),
      },
    }),
  };
}
