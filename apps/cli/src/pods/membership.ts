/** Lets pods join the cluster and leave it. Each step looks at the members first, so it can be repeated. */

import { isReady, protectData, type Release } from "@strongroom/kubernetes/release";
import { onInterrupt } from "@strongroom/os";
import { LocalError } from "../errors.ts";
import { type Caller, joinToken, read, write } from "../setup/cluster-calls.ts";
import type { PodCluster } from "./pod-cluster.ts";

/** The capabilities that each path below `sys/storage/raft/` requires. */
const CAPABILITIES = {
  "autopilot/state": ["read"],
  "join-token": ["update", "sudo"],
  "remove-peer": ["update", "sudo"],
  "transfer-leader": ["update", "sudo"],
  demote: ["update", "sudo"],
  promote: ["update", "sudo"],
} as const;

/** With a key service, pod 0 has a `join_file` in this folder. It gets no token, and only keeps the pod from founding. */
const SET_UP_MARK = "/etc/strongroom-set-up/";

export interface PodMember {
  readonly name: string;
  /** Unlike the name, it is never used again. */
  readonly id: string;
  readonly isVoter: boolean;
  readonly isLeader: boolean;
  readonly isOnline: boolean;
}

export async function membersIn(api: Caller): Promise<PodMember[]> {
  const config = (await read(api, "sys/storage/raft/configuration"))?.["config"] as {
    readonly servers: readonly Readonly<Record<string, unknown>>[];
  };
  return config.servers.map((server) => ({
    name: String(server["node_id"]),
    id: String(server["id"]),
    isVoter: server["voter"] === true,
    isLeader: server["leader"] === true,
    isOnline: server["online"] === true,
  }));
}

/**
 * Throws `LocalError` if the token lacks a capability on the paths that are true. A refusal halfway would leave a pod sealed, or
 * the cluster a member short. A token that may not ask for its capabilities is tried as it is.
 */
export async function requireCapabilities(
  api: Caller,
  used: Readonly<Partial<Record<keyof typeof CAPABILITIES, boolean>>>,
  refusal = "Nothing was changed",
): Promise<void> {
  const needs = Object.entries(CAPABILITIES)
    .filter(([name]) => used[name as keyof typeof CAPABILITIES])
    .map(([name, capabilities]) => ({ path: `sys/storage/raft/${name}`, capabilities }));
  if (needs.length === 0) return;
  const body = JSON.stringify({ paths: needs.map(({ path }) => path) });
  const { status, json } = await api.call({ method: "POST", path: "sys/capabilities-self", body }, [403]);
  if (status === 403) return;
  const rules = needs.flatMap(({ path, capabilities }) => {
    const granted = [json?.data?.[path]].flat();
    if (granted.includes("root") || capabilities.every((one) => granted.includes(one))) return [];
    return `\n  path "${path}" { capabilities = ["${capabilities.join('", "')}"] }`;
  });
  if (rules.length > 0)
    throw new LocalError(`${refusal}, because the token's policies lack these rules:${rules.join("")}`);
}

/** Sends a change of a member until `isDone` holds for it. A response may be lost, so the members decide. */
export async function changeMember(
  api: Caller,
  { id }: PodMember,
  change: "remove-peer" | "demote" | "promote" | "transfer-leader",
): Promise<void> {
  const isDone = (member: PodMember | undefined): boolean =>
    ({
      "remove-peer": member === undefined,
      demote: member?.isVoter !== true,
      promote: member?.isVoter === true,
      "transfer-leader": member?.isLeader === true,
    })[change];
  await write(api, `sys/storage/raft/${change}`, { server_id: id }).catch(async (error: unknown) => {
    if (!isDone((await membersIn(api)).find((member) => member.id === id))) throw error;
  });
}

/** Resolves when `gone` are no members, and a majority of the voters has all that is committed by now. */
export async function untilOthersHoldData(cluster: PodCluster, gone: readonly string[]): Promise<void> {
  type Server = { readonly last_index: number; readonly node_status: string; readonly status: string };
  let mark: number | undefined;
  await cluster.release.until(async () => {
    const state = await read(cluster, "sys/storage/raft/autopilot/state");
    const servers = Object.entries((state?.["servers"] ?? {}) as Readonly<Record<string, Server>>);
    mark ??= Math.max(0, ...servers.map(([, server]) => server.last_index));
    const staying = servers.find(([name]) => gone.includes(name));
    if (staying !== undefined) return `${staying[0]} to leave the cluster`;
    const voters = servers.filter(([, { status }]) => status !== "non-voter");
    const behind = voters.filter(
      ([, { status, node_status, last_index }]) =>
        status !== "leader" && (node_status !== "alive" || last_index < (mark ?? 0)),
    );
    if (2 * behind.length < voters.length) return undefined;
    return `${behind.map(([name]) => name).join(", ")} to hold all data`;
  });
}

/** Throws `LocalError` if a sync or a person has changed the number of pods under a command. */
export async function requireSize(release: Release, replicas: number): Promise<void> {
  const { length } = await release.wantedPods();
  if (length === replicas) return;
  throw new LocalError(
    `The StatefulSet now has ${length} pods, not ${replicas}. Set server.ha.replicas=${replicas} in the values, or pause their sync. Then run the command again.`,
  );
}

/** Returns the number of voters. Throws `LocalError` unless those of this release are exactly its pods. */
export async function confirmVoters(cluster: PodCluster): Promise<number> {
  const { release } = cluster;
  const voters = (await membersIn(cluster)).filter(({ isVoter }) => isVoter).map(({ name }) => name);
  const own = voters
    .filter((name) => release.ordinalOf(name) !== undefined)
    .sort()
    .join(", ");
  const pods = (await release.wantedPods()).sort();
  if (own === pods.join(", ") || !(await joiningOf(release)).votes) return voters.length;
  throw new LocalError(
    `The voters are ${own}, but the pods are ${pods.join(", ")}. Run: ${release.command("scale", `${pods.length}`)}`,
  );
}

/** Returns how the chart lets new pods join. */
export async function joiningOf(release: Release): Promise<{ readonly needsTokens: boolean; readonly votes: boolean }> {
  const config = (await release.podConfig(`${release.name}-0`)) ?? "";
  return {
    needsTokens: config.includes("join_file") && !config.includes(SET_UP_MARK),
    votes: !config.includes("retry_join_as_non_voter"),
  };
}

/**
 * Resolves when the pods are ready, and vote unless the release is a second site. With key shares each gets a join token
 * that also unseals it. The token is for one use and one name, and leaves the Secret again.
 */
export async function joinPods(cluster: PodCluster, pods: readonly string[], api: Caller = cluster): Promise<void> {
  const { release } = cluster;
  const { needsTokens, votes } = await joiningOf(release);
  const size = Math.max((await release.wantedPods()).length, ...pods.map((pod) => (release.ordinalOf(pod) ?? 0) + 1));
  const invited = new Set<string>();
  let isStopping = false;
  let storing = Promise.resolve();
  const invite = async (pod: string): Promise<void> => {
    const { token } = await joinToken(api, { open: true, name: pod });
    if (!isStopping) storing = release.setJoinToken(pod, token);
    await storing;
    invited.add(pod);
  };
  const pendingOf = async (pod: string, members: readonly PodMember[]): Promise<string | undefined> => {
    const { state, text } = await cluster.look(pod);
    const member = members.find(({ name }) => name === pod);
    const replace = release.command("replace", pod);
    if (state === "removed") throw new LocalError(`${pod} has the data of a member that has left. Run: ${replace}`);
    if (state === "empty" && member !== undefined && !invited.has(pod))
      return `${pod}, whose name a member still has. If that has lost its volume: ${replace}`;
    if (state === "empty" && needsTokens && !isStopping) {
      if (!invited.has(pod)) await invite(pod);
      await release.nudge(release.named(pod));
    }
    if (state === "sealed" && !invited.has(pod)) return `${pod}, which is sealed. Run: ${release.command("unseal")}`;
    if (state !== "serving" || member === undefined) return `${pod}, which ${text}`;
    if (votes && !member.isVoter) return `${pod} to become a voter`;
    return isReady(await release.pod(pod)) ? undefined : `${pod} to be ready`;
  };
  const withdraw = async (): Promise<void> => {
    await Promise.allSettled([storing]);
    if (needsTokens) for (const pod of pods) await release.setJoinToken(pod, null);
  };
  // A token that an interrupted command left behind would unseal a node until it expires.
  using _interrupt = onInterrupt(() => {
    isStopping = true;
    return withdraw();
  });
  const waiting = new Set(pods);
  try {
    await release.until(async () => {
      await requireSize(release, size);
      const members = await membersIn(api);
      const reasons: string[] = [];
      for (const pod of waiting) {
        const reason = await pendingOf(pod, members);
        if (reason === undefined) await release.markClaim(pod).then(() => waiting.delete(pod));
        else reasons.push(reason);
      }
      return reasons.join("; and for ") || undefined;
    });
    await protectData(release);
    await release.setNotes({ "was-ready": "true" });
  } finally {
    await withdraw();
  }
}
