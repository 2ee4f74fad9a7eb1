/** Replaces the node of one pod by a new one with an empty volume. */
import { discardClaim, endPod, requirePermissions } from "@strongroom/kubernetes/release";
import { LocalError } from "../errors.ts";
import {
  changeMember,
  joiningOf,
  joinPods,
  membersIn,
  type PodMember,
  requireCapabilities,
  untilOthersHoldData,
} from "./membership.ts";
import { lossOf } from "./own-files.ts";
import type { Plan, Step } from "./plan.ts";
import { type PodCluster, type PodView, requireServing } from "./pod-cluster.ts";

/** Looks at the release, and changes nothing. Throws `LocalError` unless the others can do without the pod. */
export async function planReplacement(cluster: PodCluster, pod: string): Promise<Plan> {
  const { release } = cluster;
  const views = await cluster.lookAtAll();
  const own = views.find((view) => view.pod === pod);
  if (own === undefined)
    throw new LocalError(`Name a pod of this release: ${views.map((view) => view.pod).join(", ") || "it has none"}.`);
  await requireServing(cluster, views);
  cluster.requireCredentials();
  const members = await membersIn(cluster);
  const member = members.find(({ name }) => name === pod);
  checkOthers(own, { views, voters: members.filter(({ name, isVoter }) => isVoter && name !== pod) });
  const steps: (Step | false)[] = [
    own.state === "serving" && { title: `Stop ${pod}, so that its clients move on`, run: () => endPod(release, pod) },
    member !== undefined && {
      title: `Remove ${pod} from the cluster`,
      run: () => changeMember(cluster, member, "remove-peer"),
    },
    own.state !== "empty" && {
      title: `Delete the data claim of ${pod}`,
      async run() {
        // A pod that has lost its volume may have joined by itself since.
        if ((await membersIn(cluster)).some(({ name, id }) => name === pod && id !== member?.id)) return;
        await untilOthersHoldData(cluster, [pod]);
        await discardClaim(release, pod);
      },
    },
    { title: `Let ${pod} join`, run: () => joinPods(cluster, [pod]) },
  ];
  const authorize = async (): Promise<void> => {
    await requirePermissions(release, { pod });
    await requireCapabilities(cluster, {
      "remove-peer": member !== undefined,
      "autopilot/state": own.state !== "empty",
      "join-token": (await joiningOf(release)).needsTokens,
    });
  };
  return {
    steps: steps.filter((step) => step !== false),
    authorize,
    ...(await lossOf(release, own.state === "empty" ? [] : [pod])),
  };
}

/** A node that has failed may go while a majority of the others is sound. A sound one only while all of them are. */
export function checkOthers(
  own: Pick<PodView, "pod" | "state">,
  { views, voters }: { readonly views: readonly PodView[]; readonly voters: readonly PodMember[] },
): void {
  const faults = voters.flatMap(({ name, isOnline }) => {
    const view = views.find(({ pod }) => pod === name);
    if (view !== undefined && view.state !== "serving") return `${name} ${view.text}`;
    return isOnline ? [] : `${name} is offline`;
  });
  if (voters.length === 0)
    throw new LocalError(`${own.pod} is the only voter, so no other node holds its data. Grow the cluster first.`);
  const isSound = own.state === "serving" || own.state === "sealed";
  if (faults.length > 0 && (isSound || 2 * faults.length >= voters.length))
    throw new LocalError(`The others cannot do without ${own.pod}: ${faults.join("; ")}. Mend that first.`);
}
