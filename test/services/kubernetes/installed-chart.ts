/** The chart as the release `strongroom` of a control plane without a kubelet. `test/long/pods` has the tests on real pods. */
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { run } from "@strongroom/cli/testing";
import type { ControlPlane } from "@strongroom/kubernetes/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { tool } from "./kubernetes-clients.ts";

export const NAMESPACE = "secrets";
export const CHART = resolve(import.meta.dirname, "../../../packaging/helm/strongroom");

export async function installChart(plane: ControlPlane, values: readonly string[]): Promise<void> {
  const args = ["install", "strongroom", CHART, `--namespace=${NAMESPACE}`, ...values.map((value) => `--set=${value}`)];
  const env = { ...CHILD_ENVIRONMENT, HOME: plane.folder, KUBECONFIG: plane.kubeconfig };
  await promisify(execFile)(await tool("helm"), args, { env });
  await runJob(plane);
}

/** Runs the command of the release's Job in this process, under the Job's account. */
export async function runJob(plane: ControlPlane): Promise<void> {
  const jobs = ["jobs", "-l=app.kubernetes.io/name=strongroom-prepare"];
  const args = await plane.kubectl(["get", "-n", NAMESPACE, ...jobs, "-o=jsonpath={.items[0].spec.template..args}"]);
  const KUBECONFIG = await plane.kubeconfigOf({ namespace: NAMESPACE, name: "strongroom-prepare" });
  const { code, err } = await run(JSON.parse(args), { environment: { KUBECONFIG } });
  if (code !== 0) throw new Error(`the Job has failed: ${err}`);
}

/** Returns the flags of a part's pods, and a kubeconfig with their permissions. */
export async function podOf(plane: ControlPlane, part: string): Promise<{ args: string[]; kubeconfig: string }> {
  const get = ["get", "-n", NAMESPACE, `deployment/strongroom-${part}`, "-o=jsonpath={.spec.template.spec}"];
  const { containers, serviceAccountName: name } = JSON.parse(await plane.kubectl(get));
  return { args: containers[0].args.slice(2), kubeconfig: await plane.kubeconfigOf({ namespace: NAMESPACE, name }) };
}
