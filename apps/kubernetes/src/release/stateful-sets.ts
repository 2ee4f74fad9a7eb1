/** Finds the StatefulSet of a release by a label of its own, because tools rewrite the common ones. */
import { asError } from "@strongroom/runtime";
import { ignoring, SetupError, statusOf } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeSecret, SECRETS } from "../cluster/objects.ts";
import { STATEFUL_SETS, type StatefulSet } from "./workloads.ts";

export interface WantedRelease {
  readonly namespace?: string | undefined;
  /** The name that Helm knows. If no release has it, it stands for the name of the StatefulSet. */
  readonly instance?: string | undefined;
  /** The name of the StatefulSet, which decides alone. */
  readonly name?: string | undefined;
}

export const INSTANCE_LABEL = "app.kubernetes.io/instance";
/** Has the name that Helm knows. No tool changes this label, or prunes by it. */
export const RELEASE_LABEL = "strongroom.io/release";
/** Marks the Secret in which `volumes` keeps a StatefulSet while it replaces it. */
export const SAVED_LABEL = "strongroom.io/saved-statefulset";
export const SAVED_KEY = "statefulset";
const ADVICE: Readonly<Record<number, string>> = {
  401: "\nThe kubeconfig's credentials are unknown or have expired. Log in to Kubernetes again, or choose another -context.",
  403: '\nCheck -namespace, and "Permissions" in docs/guides/kubernetes/operate.md.',
};

/** Returns the only one that fits, or its saved copy while it is missing. Throws `SetupError` otherwise. */
export async function findStatefulSet(api: KubeApi, namespace: string, wanted: WantedRelease): Promise<StatefulSet> {
  const all = await api.list<StatefulSet>(STATEFUL_SETS, { namespace }).catch((error: unknown) => {
    asError(error).message += ADVICE[statusOf(error) ?? 0] ?? "";
    throw error;
  });
  const ours = all.filter(({ metadata }) => metadata.labels?.[RELEASE_LABEL] !== undefined);
  const live = fitting(wanted.name === undefined ? ours : all, wanted);
  const [found, other] = live.length > 0 ? live : fitting(await savedIn(api, namespace), wanted);
  if (found !== undefined && other === undefined) return found;
  if (wanted.name !== undefined) throw new SetupError(`The namespace ${namespace} has no StatefulSet ${wanted.name}.`);
  const choices = found === undefined || live.length > 0 ? ours : [found, other ?? found];
  const instances = choices.map(instanceOf);
  // A parent chart can have the chart twice, under two aliases.
  const names = new Set(instances).size < instances.length ? choices.map(({ metadata }) => metadata.name) : instances;
  throw new SetupError(
    names.length === 0
      ? `The namespace ${namespace} has no release of Strongroom with a server, and with a chart of 0.7.0 or later. Name its namespace with -namespace.`
      : `Give -release with a release of the namespace ${namespace}: ${names.join(", ")}.`,
  );
}

/** Returns the name that Helm knows. */
export function instanceOf({ metadata }: StatefulSet): string {
  return metadata.labels?.[RELEASE_LABEL] ?? "";
}

export function savedStatefulSetIn({ data }: KubeSecret): StatefulSet {
  return JSON.parse(Buffer.from(data?.[SAVED_KEY] ?? "", "base64").toString()) as StatefulSet;
}

function fitting(all: readonly StatefulSet[], { instance, name }: WantedRelease): readonly StatefulSet[] {
  const named = all.filter(({ metadata }) => metadata.name === (name ?? instance));
  if (name !== undefined) return named;
  const ofInstance = all.filter((one) => instance === undefined || instanceOf(one) === instance);
  return ofInstance.length === 1 || named.length === 0 ? ofInstance : named;
}

async function savedIn(api: KubeApi, namespace: string): Promise<StatefulSet[]> {
  const selection = { namespace, labelSelector: `${SAVED_LABEL}=true` };
  const secrets = await api.list<KubeSecret>(SECRETS, selection).catch(ignoring(403));
  return secrets?.map(savedStatefulSetIn) ?? [];
}
