/** A release as the place on which the steps of `setup` run. */
import { discardClaim, type Release } from "@strongroom/kubernetes/release";
import { LocalError } from "../errors.ts";
import { ServerApi } from "../http/server-api.ts";
import type { Steps } from "../output/steps.ts";
import { write } from "../setup/cluster-calls.ts";
import { SETUP_PHASES, type SetupHost, type SetupPhase } from "../setup/plan.ts";
import { joinPods } from "./membership.ts";
import { describe, type PodCluster, type PodView } from "./pod-cluster.ts";

interface HostOptions {
  readonly steps: Steps;
  readonly publicAddress: URL;
  /** The token with which an interrupted run goes on, if it is a root token. */
  readonly token: string | undefined;
  readonly memberUnseal: boolean;
}

/** The chart notes a release that had a ready pod, which covers clusters that were initialized by hand. */
export async function setupPhaseOf(release: Release): Promise<SetupPhase | undefined> {
  const noted = await release.note("setup");
  return SETUP_PHASES.find((phase) => phase === noted) ?? ((await release.note("was-ready")) ? "finished" : undefined);
}

export function releaseHost(
  cluster: PodCluster,
  { steps, publicAddress, token, memberUnseal }: HostOptions,
): SetupHost {
  const { release } = cluster;
  const first = `${release.name}-0`;
  const lostDataText = (): string =>
    `This release has had a cluster, and all of its volumes are empty, so its data is lost. Nothing was changed. Keep the old shares, and restore a backup with the value server.restore, or with: ${release.command("recover", "-snapshot=FILE")}`;
  return {
    publicAddress,
    lostDataText,
    discardsAllNodes: true,
    readPhase: () => setupPhaseOf(release),
    writePhase: (phase) => release.setNote("setup", phase),

    /** A pod that does not answer may have a cluster, so a new one needs the word of all. */
    async connect() {
      const phase = await setupPhaseOf(release);
      let views: readonly PodView[] = [];
      const withData = (): PodView | undefined =>
        views.find(({ state }) => state === "serving") ??
        views.find(({ state }) => !["empty", "silent"].includes(state));
      await release.until(async () => {
        views = await cluster.lookAtAll();
        if (views.length === 0) throw new LocalError("The release has no pods. Raise server.ha.replicas.");
        const silent = views.filter(({ state }) => state === "silent");
        const isKnown = silent.length === 0 || (phase !== "begun" && withData() !== undefined);
        return isKnown ? undefined : `the pods: ${describe(silent)}`;
      });
      if (withData() === undefined && phase !== undefined && phase !== "begun") throw new LocalError(lostDataText());
      if (withData() === undefined && (await release.podConfig(first))?.includes("restore {"))
        throw new LocalError(
          "This release restores a backup, so it gets no new cluster. The log of pod 0 says how far it is.",
        );
      // Pod 0 may have lost its volume since an interrupted run, whose cluster someone has used.
      const founder = views.find(({ pod, state }) => phase === "begun" && pod === first && state !== "empty");
      return { ...(await cluster.connection((founder ?? withData())?.pod ?? first)), token };
    },

    /** With a key service the others have joined already. Pod 0 goes last, or it would wait to join them. */
    async discardCluster() {
      const others = (await cluster.lookAtAll()).filter(({ pod, state }) => pod !== first && state !== "empty");
      for (const { pod } of others) {
        const api = new ServerApi(await cluster.connection(pod));
        const { json } = await api.call({ method: "GET", path: "sys/setup-status" }, [403, 404, 503]);
        if (json?.["empty"] !== true)
          throw new LocalError(
            `${pod} does not confirm that its cluster is empty, so no claim was deleted. If it was joining, run this command again.`,
          );
      }
      await Promise.all(others.map(({ pod }) => discardClaim(release, pod)));
      await discardClaim(release, first);
    },

    async addMembers(api) {
      // A pod that restarts has another address.
      if (memberUnseal) await write(api, "sys/member-unseal", { any_address: true });
      const pods = await release.wantedPods();
      await steps.run("Let the other pods join, and wait until all are ready", () => joinPods(cluster, pods, api));
      return `\nTo reach the cluster from this machine, first run:\n\n${reachingLines(release)}`;
    },
  };
}

function reachingLines(release: Release): string {
  const [kubectl, secret] = [`kubectl -n ${release.namespace}`, release.secretOf("tls")];
  const trust =
    secret === undefined
      ? ["export VAULT_ADDR=http://127.0.0.1:8200"]
      : [
          `${kubectl} get secret ${secret} -o jsonpath='{.data.ca\\.crt}' | base64 -d > strongroom-ca.crt`,
          `export VAULT_CACERT=$PWD/strongroom-ca.crt VAULT_TLS_SERVER_NAME=${release.host}`,
        ];
  return [`${kubectl} port-forward service/${release.name} 8200 &`, ...trust].map((line) => `  ${line}\n`).join("");
}
