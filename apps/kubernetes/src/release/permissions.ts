/** Asks the API server for the operator's permissions before a command changes a release, so that none is refused halfway. */
import { SetupError } from "../cluster/errors.ts";
import { PODS, type Resource, resourceOf, SECRETS } from "../cluster/objects.ts";
import { BUDGETS, type Release } from "./release.ts";
import { CLAIMS, STATEFUL_SETS } from "./workloads.ts";

interface Work {
  /** A role may be limited to names, so the questions name this pod and its claim. Default: pod 0. */
  readonly pod?: string | undefined;
  /** The command runs programs in the pods. */
  readonly isOffline?: boolean;
}

type Permission = readonly [verb: string, resource: Resource, name?: string | undefined, subresource?: string];

const REVIEWS = resourceOf("authorization.k8s.io/v1", "SelfSubjectAccessReview");

/** Throws `SetupError` with all permissions that are missing. */
export async function requirePermissions(
  release: Release,
  { pod = `${release.name}-0`, isOffline = false }: Work = {},
): Promise<void> {
  const { api, namespace } = release;
  const offline: readonly Permission[] = [["get", PODS, pod, "exec"]];
  const needed: readonly Permission[] = [
    ["patch", STATEFUL_SETS, release.name],
    ...["get", "patch"].map((verb) => [verb, BUDGETS, release.name] as const),
    ["delete", PODS, pod],
    ...["get", "patch", "delete"].map((verb) => [verb, CLAIMS, `data-${pod}`] as const),
    ["create", SECRETS],
    ...["get", "patch", "delete"].map((verb) => [verb, SECRETS, release.secretOf("join")] as const),
    ...["get", "patch"].map((verb) => [verb, SECRETS, `${release.name}-state`] as const),
    ...(isOffline ? offline : []),
  ];
  const review = async ([verb, { apiVersion, plural }, name, subresource]: Permission): Promise<string> => {
    const group = apiVersion.split("/").at(-2) ?? "";
    const spec = { resourceAttributes: { namespace, verb, group, resource: plural, subresource, name } };
    const { status } = await api.create<{ readonly status: { readonly allowed: boolean } }>(REVIEWS, {}, { spec });
    return status.allowed ? "" : `\n  ${verb} ${plural}${subresource === undefined ? "" : `/${subresource}`}`;
  };
  const missing = [...new Set(await Promise.all(needed.map(review)))].join("");
  if (missing !== "") {
    throw new SetupError(
      `Nothing was changed, because the kubeconfig's user lacks these permissions in the namespace ${namespace}:${missing}`,
    );
  }
}
