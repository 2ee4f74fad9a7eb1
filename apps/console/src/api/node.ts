/** What the console knows about the node that serves it. */
import { type UseQueryResult, useQuery } from "@tanstack/react-query";
import { useLoad } from "./queries.ts";
import { read, request } from "./request.ts";

export interface SealStatus {
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly t: number;
  readonly n: number;
  readonly progress: number;
  readonly recovery_seal: boolean;
  readonly cluster_name?: string;
}

const POLL_MS = 3000;

/** Follows the node's seal. The query is in error while the node does not answer. */
export function useSealStatus(): UseQueryResult<SealStatus> {
  return useQuery({
    queryKey: ["seal-status"],
    queryFn: () => {
      const signal = AbortSignal.timeout(3 * POLL_MS);
      return request<SealStatus>({ operation: "read", path: "sys/seal-status", token: "", namespace: "", signal });
    },
    refetchInterval: POLL_MS,
  });
}

export interface Mount {
  /** The path with its final slash. That of an auth method begins with `auth/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly accessor?: string;
  readonly options: { readonly version?: string } | null;
  /** Empty or absent unless a registered plugin serves the mount. */
  readonly running_sha256?: string;
}

export interface Mounts {
  /** The key-value engines and the cubbyhole. */
  readonly stores: readonly Mount[];
  readonly engines: readonly Mount[];
  readonly logins: readonly Mount[];
}

type MountTables = Readonly<Record<"secret" | "auth", Readonly<Record<string, Omit<Mount, "path">>>>>;

const STORES = ["kv", "generic", "cubbyhole", "ns_cubbyhole"];
const BUILT_IN = ["sys/", "identity/"];

/** Lists the mounts that the token's policies reach, or the public ones before a login. */
export function useMounts(): UseQueryResult<Mounts> {
  return useLoad(["mounts"], async (signal) => {
    const { secret, auth } = await read<MountTables>("sys/internal/ui/mounts", { signal });
    const mounts = Object.entries(secret).map(([path, mount]) => ({ ...mount, path }));
    return {
      stores: mounts.filter(({ type }) => STORES.includes(type)),
      engines: mounts.filter(({ type, path }) => !STORES.includes(type) && !BUILT_IN.includes(path)),
      logins: Object.entries(auth).map(([path, mount]) => ({ ...mount, path: `auth/${path}` })),
    };
  });
}

/** Returns the mount that serves a path. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.find((mount) => `${path}/`.startsWith(mount.path));
}
