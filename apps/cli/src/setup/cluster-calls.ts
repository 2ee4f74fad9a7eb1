/** The requests that turn new nodes into a cluster, for `setup`, `kubernetes init` and the demo. */
import { present } from "@strongroom/runtime";
import { isTemporary } from "../errors.ts";
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import { serversIn } from "../output/member-state.ts";
import { pause, waitFor } from "../wait.ts";
import type { ClusterPlan } from "./plan.ts";

export type Caller = Pick<ServerApi, "call">;

export interface SealState {
  readonly initialized: boolean;
  readonly sealed: boolean;
  /** A key service unseals the node, so the shares are recovery keys. */
  readonly hasKeyService: boolean;
  readonly threshold: number;
  /** The reason why the key service has not unsealed the node. */
  readonly problem: string | undefined;
}

export interface Member {
  readonly id: string;
  readonly address: string;
  readonly leader: boolean;
  readonly voter: boolean;
}

/** This timeout is long enough for a busy machine. */
const READY_TIMEOUT_MS = 120_000;
const RETRY_MS = 100;

/** Sends a write, and returns the body of its response. */
export async function write(api: Caller, path: string, fields: object = {}): Promise<ApiBody> {
  return (await api.call({ method: "POST", path, body: JSON.stringify(fields) })).json ?? {};
}

/** Returns the data at a path, or undefined if there is none. */
export async function read(api: Caller, path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  return (await api.call({ method: "GET", path }, [404])).json?.data ?? undefined;
}

export async function sealStateOf(api: Caller): Promise<SealState> {
  const { json = {} } = await api.call({ method: "GET", path: "sys/seal-status" });
  const problem = json["unseal_problem"];
  return {
    initialized: json["initialized"] !== false,
    sealed: json["sealed"] !== false,
    hasKeyService: json["recovery_seal"] === true,
    threshold: Number(json["t"]),
    problem: typeof problem === "string" ? problem : undefined,
  };
}

/** Initializes a cluster of one node. Returns its shares in base64. */
export async function initialize(
  api: Caller,
  split: { readonly shares: number; readonly threshold: number; readonly custodians?: readonly string[] },
): Promise<{ readonly shares: readonly string[]; readonly rootToken: string }> {
  const { hasKeyService } = await sealStateOf(api);
  const kind = hasKeyService ? "recovery" : "secret";
  const made = await write(api, "sys/init", {
    [`${kind}_shares`]: split.shares,
    [`${kind}_threshold`]: split.threshold,
    ...(split.custodians?.length ? { custodians: split.custodians } : {}),
  });
  const shares = made[hasKeyService ? "recovery_keys_base64" : "keys_base64"] as readonly string[] | undefined;
  return { shares: present(shares, "init returns the shares"), rootToken: String(made["root_token"]) };
}

/** Gives the shares until the node is unsealed. They are repeated while the cluster has no leader to collect them. */
export async function unsealWith(api: Caller, shares: readonly string[]): Promise<void> {
  await patiently("the node to be unsealed", async () => {
    if (!(await sealStateOf(api)).sealed) return true;
    for (const key of shares) if ((await write(api, "sys/unseal", { key }))["sealed"] === false) return true;
    return undefined;
  });
}

/** Resolves when the node responds to a request that needs its keys, its state and a leader. `api` needs a token. */
export async function untilServing(api: Caller): Promise<void> {
  await patiently("the node to serve", async () => {
    const { status } = await api.call({ method: "GET", path: "auth/token/lookup-self" }, [403]);
    return status === 200 ? true : undefined;
  });
}

/** Like `waitFor`, but also waits while the node is away, sealed or without a leader. A timeout names the last such error. */
export async function patiently<T>(
  what: string,
  ask: () => Promise<T | undefined>,
  timeoutMs: number = READY_TIMEOUT_MS,
): Promise<T> {
  let last: Error | undefined;
  const attempt = async (): Promise<T | undefined> => {
    last = undefined;
    try {
      return await ask();
    } catch (error) {
      if (!isTemporary(error)) throw error;
      last = error;
      await pause(RETRY_MS);
      return undefined;
    }
  };
  return waitFor(what, timeoutMs, attempt).catch((error: Error) => {
    if (last !== undefined) error.message += `\n${last.message}`;
    throw error;
  });
}

/** Enables KV version 2 at `secret/`, as on a development server. Returns false if that path has a mount already. */
export async function mountKv(api: Caller): Promise<boolean> {
  if ((await read(api, "sys/mounts"))?.["secret/"] !== undefined) return false;
  await write(api, "sys/mounts/secret", { type: "kv", options: { version: "2" } });
  return true;
}

/** The plan is empty if the cluster has none, or if the token may not read it. */
export async function readClusterPlan(api: Caller): Promise<ClusterPlan> {
  return (await api.call({ method: "GET", path: "sys/plan" }, [403, 404])).json?.data ?? {};
}

/** Changes the given fields. */
export async function writeClusterPlan(api: Caller, plan: ClusterPlan): Promise<void> {
  await api.call({ method: "POST", path: "sys/plan", body: JSON.stringify(plan) });
}

/** Creates a join token for one node, with the fields of `sys/storage/raft/join-token`. */
export async function joinToken(
  api: Caller,
  fields: { readonly open?: boolean; readonly name?: string; readonly ttl?: string } = {},
): Promise<{ readonly token: string; readonly expiration: string }> {
  const { data } = await write(api, "sys/storage/raft/join-token", fields);
  return { token: String(data?.["token"]), expiration: String(data?.["expiration"]) };
}

export async function membersOf(api: Caller): Promise<readonly Member[]> {
  return serversIn(await read(api, "sys/storage/raft/configuration")).map((server) => ({
    id: String(server["node_id"]),
    address: String(server["address"]),
    leader: server["leader"] === true,
    voter: server["voter"] === true,
  }));
}

export async function untilVoters(api: Caller, count: number): Promise<void> {
  await patiently(`${count} voting members`, async () =>
    (await membersOf(api)).filter(({ voter }) => voter).length === count ? true : undefined,
  );
}
