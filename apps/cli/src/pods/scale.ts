/** Changes the number of pods together with the members. */
import { CLAIM_MARKS, discardClaim, type Release, requirePermissions } from "@strongroom/kubernetes/release";
import { LocalError, RemoteError } from "../errors.ts";
import { writeClusterPlan } from "../setup/cluster-calls.ts";
import {
  changeMember,
  confirmVoters,
  joiningOf,
  joinPods,
  membersIn,
  type PodMember,
  requireCapabilities,
  requireSize,
  untilOthersHoldData,
} from "./membership.ts";
import { lossOf } from "./own-files.ts";
import type { Plan, Step } from "./plan.ts";
import { describe, type PodCluster, type PodView, requireServing } from "./pod-cluster.ts";
import { setupPhaseOf } from "./release-host.ts";

interface ScalePlan extends Plan {
  /** Compares the voters with the pods, and stores their number in the cluster's plan. */
  readonly finish?: () => Promise<void>;
}

interface Change {
  readonly views: readonly PodView[];
  readonly joining: readonly string[];
  readonly leaving: readonly PodMember[];
  readonly isBeyond: (pod: string) => boolean;
  readonly clusterId: string;
}

/** Looks at the release, and changes nothing. Throws `LocalError` if the cluster cannot get this size safely. */
export async function planScale(cluster: PodCluster, replicas: number): Promise<ScalePlan> {
  const { release } = cluster;
  const wanted = release.podNames(replicas);
  if ((await release.podConfig(`${release.name}-${replicas - 1}`)) === undefined) {
    throw new LocalError(
      `The chart has not prepared ${replicas} pods. Upgrade the release with server.ha.replicas=${replicas}, and run this command again.`,
    );
  }
  const views = await cluster.lookAtAll();
  const resize: Step = {
    title: `Change the number of pods from ${views.length} to ${replicas}`,
    run: () => release.resize(replicas).then(() => release.fitBudget(replicas)),
  };
  const isNew = views.length > 0 && views.every(({ state }) => state === "empty");
  if (isNew && (await setupPhaseOf(release)) === undefined) return { steps: [resize] };
  await requireServing(cluster, views);
  cluster.requireCredentials();

  const members = await membersIn(cluster);
  const isBeyond = (pod: string): boolean => (release.ordinalOf(pod) ?? -1) >= replicas;
  const leaving = members.filter(({ name }) => isBeyond(name));
  const staying = members.filter(({ name }) => wanted.includes(name));
  const unwell = views.filter(({ pod, state }) => state !== "serving" && staying.some(({ name }) => name === pod));
  if (unwell.length > 0) {
    const remedy = unwell.some(({ state }) => state === "sealed")
      ? `Unseal them: ${release.command("unseal")}`
      : `Start them. If one has failed for good: ${release.command("replace", "POD")}`;
    throw new LocalError(`The members that stay must serve: ${describe(unwell)}.\n${remedy}`);
  }
  const joining = wanted.filter((pod) => !staying.some(({ name }) => name === pod));
  checkJoining(joining, views, release.command("replace", "POD"));
  const clusterId = views.find(({ state }) => state === "serving")?.clusterId ?? "";
  const { stale, surplus, kept } = await sortClaims(release, { views, joining, leaving, isBeyond, clusterId });
  const { needsTokens, votes } = await joiningOf(release);
  // An interrupted shrink has demoted these.
  const demoted = votes ? staying.filter(({ isVoter }) => !isVoter) : [];
  const awaited = wanted.filter((pod) => joining.includes(pod) || !views.some((view) => view.pod === pod));

  const steps: (Step | false)[] = [
    stale.length > 0 && discarding(cluster, stale),
    views.length < replicas && resize,
    demoted.length > 0 && {
      title: `Let ${namesOf(demoted)} vote`,
      async run() {
        await release.until(async () => {
          const offline = (await membersIn(cluster)).filter(({ name, isOnline }) => wanted.includes(name) && !isOnline);
          return offline.length === 0 ? undefined : `${namesOf(offline)} to start`;
        });
        for (const member of demoted) await changeMember(cluster, member, "promote");
      },
    },
    awaited.length > 0 && { title: `Let ${awaited.join(", ")} join`, run: () => joinPods(cluster, awaited) },
    leaving.some(({ isVoter }) => isVoter) && {
      title: `Take the vote from ${namesOf(leaving)}`,
      run: () => demote(cluster, { leaving, wanted }),
    },
    views.length > replicas && resize,
    leaving.length > 0 && {
      title: `Remove ${namesOf(leaving)} from the cluster`,
      async run() {
        // A second run knows the claims by this mark.
        for (const pod of surplus) await release.markClaim(pod, clusterId);
        await remove(cluster, leaving, replicas);
      },
    },
    surplus.length > 0 && discarding(cluster, surplus),
  ];
  const loss = await lossOf(release, [...stale, ...surplus]);
  const notice = [
    loss.notice,
    kept.length > 0 && `The claims of ${kept.join(", ")} stay, because their data is not known.`,
    views.length !== replicas && `A sync must have server.ha.replicas=${replicas} by now, or be paused until it has.`,
    replicas % 2 === 0 && `${replicas} nodes survive no more failures than ${replicas - 1}.`,
  ];
  const finish = async (): Promise<void> => {
    await requireSize(release, replicas);
    const voters = await confirmVoters(cluster);
    try {
      if (votes) await writeClusterPlan(cluster, { voters });
    } catch (error) {
      if (error instanceof RemoteError)
        error.message += `\n\nThe cluster has its new size, but its plan has not. Run: strongroom write sys/plan voters=${voters}`;
      throw error;
    }
  };
  const authorize = async (): Promise<void> => {
    await requirePermissions(release, { pod: surplus[0] ?? wanted.at(-1) });
    await requireCapabilities(cluster, {
      "autopilot/state": stale.length + leaving.length + surplus.length > 0,
      "join-token": needsTokens && awaited.length > 0,
      promote: demoted.length > 0,
      "transfer-leader": leaving.some(({ isLeader }) => isLeader),
      demote: leaving.some(({ isVoter }) => isVoter),
      "remove-peer": leaving.length > 0,
    });
  };
  return {
    steps: steps.filter((step) => step !== false),
    ...loss,
    notice: notice.filter(Boolean).join("\n"),
    authorize,
    finish,
  };
}

/** A claim may go only if its node was seen to be this cluster's. Throws `LocalError` if a new pod would start on another. */
async function sortClaims(
  release: Release,
  { views, joining, leaving, isBeyond, clusterId }: Change,
): Promise<Record<"stale" | "surplus" | "kept", string[]>> {
  const claims = await release.claims();
  const stateOf = (pod: string) => views.find((view) => view.pod === pod)?.state ?? "stopped";
  const hasLeft = (pod: string): boolean => claims.get(pod)?.metadata.annotations?.[CLAIM_MARKS.leaves] === clusterId;
  // A pod that is empty, or is still starting, keeps its claim.
  const stale = joining.filter((pod) => claims.has(pod) && !["empty", "silent", "serving"].includes(stateOf(pod)));
  const unseen = stale.filter((pod) => stateOf(pod) === "stopped" && !hasLeft(pod)).map((pod) => `data-${pod}`);
  if (unseen.length > 0) {
    throw new LocalError(
      `Nothing was changed, because new pods would start on claims that may hold the data of another cluster. If you do not need it, run: kubectl -n ${release.namespace} delete pvc ${unseen.join(" ")}`,
    );
  }
  const isKnown = (pod: string): boolean =>
    hasLeft(pod) || leaving.some(({ name }) => name === pod) || ["empty", "removed"].includes(stateOf(pod));
  const beyond = [...claims.keys()].filter(isBeyond);
  return { stale, surplus: beyond.filter(isKnown), kept: beyond.filter((pod) => !isKnown(pod)) };
}

/** Refuses joining pods that may belong to another cluster. They hold the real data if the serving cluster was initialized by mistake. */
export function checkJoining(joining: readonly string[], views: readonly PodView[], remedy: string): void {
  const own = views.find(({ state }) => state === "serving")?.clusterId;
  const foreign = views.filter(
    ({ pod, state, clusterId }) =>
      joining.includes(pod) &&
      (state === "sealed" || state === "damaged" || (state === "leaderless" && clusterId !== own)),
  );
  if (foreign.length === 0) return;
  throw new LocalError(
    `These pods are not members of this cluster, and may hold the data of another cluster: ${describe(foreign)}.\nTo delete a pod's data and let it join, run: ${remedy}`,
  );
}

function discarding(cluster: PodCluster, pods: readonly string[]): Step {
  return {
    title: `Delete the data claim of ${pods.join(", ")}`,
    async run() {
      await untilOthersHoldData(cluster, pods);
      await Promise.all(pods.map((pod) => discardClaim(cluster.release, pod)));
    },
  };
}

/** The pods go on serving without a vote. Those that are offline go first, so that a majority is online after each change. */
async function demote(
  cluster: PodCluster,
  { leaving, wanted }: { readonly leaving: readonly PodMember[]; readonly wanted: readonly string[] },
): Promise<void> {
  for (const member of leaving.toSorted((a, b) => Number(a.isOnline) - Number(b.isOnline))) {
    const members = await membersIn(cluster);
    const heir = members.find(({ name, isVoter }) => isVoter && wanted.includes(name));
    const { isLeader, isVoter } = members.find(({ id }) => id === member.id) ?? {};
    if (isLeader && heir !== undefined) await changeMember(cluster, heir, "transfer-leader");
    if (isVoter) await changeMember(cluster, member, "demote");
  }
  await untilOthersHoldData(cluster, []);
}

/** A node that is removed while it runs would refuse the clients that are still connected to it. */
async function remove(cluster: PodCluster, leaving: readonly PodMember[], replicas: number): Promise<void> {
  await cluster.release.until(async () => {
    await requireSize(cluster.release, replicas);
    const members = await membersIn(cluster);
    const running = members.filter(({ id, isOnline }) => isOnline && leaving.some((member) => member.id === id));
    return running.length === 0 ? undefined : `${namesOf(running)} to stop`;
  });
  for (const member of leaving) await changeMember(cluster, member, "remove-peer");
}

function namesOf(members: readonly PodMember[]): string {
  return members.map(({ name }) => name).join(", ");
}
