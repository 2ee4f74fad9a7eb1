/** `strongroom kubernetes check`: says what the controller and the injector would do with each object, and does none of it. */
import { Slots } from "@strongroom/runtime";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeSecret, keyOf } from "../cluster/objects.ts";
import { whyOutside } from "../cluster/reconciler.ts";
import { SOURCE_KINDS } from "../external-secrets/catalog.ts";
import { EXTERNAL_SECRETS } from "../external-secrets/definitions.ts";
import { checkExternalSecret } from "./external-secrets.ts";
import { type Finding, findingOf, type Verdict } from "./finding.ts";
import { EXTERNAL_SECRETS_GROUPS, groupOf, type Inventory, type Item, isCustomKind, memberAt } from "./inventory.ts";
import { managersIn } from "./managers.ts";
import { checkClusterExternalSecret, checkProviderClass, checkPushSecret } from "./other-kinds.ts";
import { type AgentCheck, asksForAgent, checkPod } from "./pods.ts";
import { Rehearsal, type Scope } from "./rehearsal.ts";
import { sealedSecretCheck } from "./sealed-secrets.ts";
import { checkStore } from "./stores.ts";
import { Upstream, type UpstreamOptions } from "./upstream.ts";

export interface CheckOptions extends Scope {
  readonly sealingKey: string | undefined;
  /** True if no other controller remains, so that an object that is left would stop working. */
  readonly isAlone: boolean;
  readonly upstream: UpstreamOptions;
  readonly checkAgent: AgentCheck;
  /** Is called before the first object with their number, and returns the function to call after each. */
  readonly onStart?: (total: number) => () => void;
}

export interface Report {
  readonly objects: readonly Finding[];
  readonly unmanaged: readonly { readonly namespace: string; readonly name: string; readonly type: string }[];
  /** What could not be read. */
  readonly gaps: readonly string[];
  /** The number of objects that would stop working, or whose Secret would lose its data. */
  readonly stopping: number;
}

const OBJECTS_AT_ONCE = 128;
const SERVED_VERSIONS = [EXTERNAL_SECRETS.resource.apiVersion, ...(EXTERNAL_SECRETS.olderApiVersions ?? [])];

/** `cluster` is asked for the ConfigMaps of templates. Throws `SetupError` for invalid options. */
export async function check(
  inventory: Inventory,
  cluster: KubeApi | undefined,
  options: CheckOptions,
): Promise<Report> {
  const upstream = new Upstream(options.upstream);
  const rehearsal = new Rehearsal({ inventory, scope: options, upstream, cluster });
  const isInScope = (item: Item): boolean => whyOutside(rehearsal.term, item) === undefined;
  const items = inventory.all().filter((item) => isCustomKind(item) || (asksForAgent(item) && isInScope(item)));
  const verdictOf = verdicts(rehearsal, options);
  const onObject = options.onStart?.(items.length);
  const slots = new Slots(OBJECTS_AT_ONCE);
  const checkOne = async (item: Item): Promise<Finding[]> => {
    const verdict = await slots.use(rehearsal.term.signal, async () => verdictOf(item));
    onObject?.();
    return verdict === undefined ? [] : [findingOf(item, withAnswer(verdict, item, inventory))];
  };
  try {
    await rehearsal.start();
    const objects = (await Promise.all(items.map(checkOne))).flat().sort(byPlace);
    const managersOf = managersIn(inventory);
    const knowsWriters =
      !inventory.isCluster || ["ExternalSecret", "SealedSecret"].every((kind) => inventory.hasAll(kind));
    const unmanaged = (knowsWriters ? inventory.of<KubeSecret>("Secret") : [])
      .filter((secret) => isInScope(secret) && managersOf(secret).length === 0)
      .map(({ metadata: { namespace = "", name }, type = "Opaque" }) => ({ namespace, name, type }))
      .sort(byPlace);
    const stopping = objects.filter((finding) => stops(finding, options)).length;
    return { objects, unmanaged, gaps: rehearsal.gaps, stopping };
  } finally {
    rehearsal.end();
    await upstream.close();
  }
}

function verdicts(rehearsal: Rehearsal, options: CheckOptions): (item: Item) => Promise<Verdict | undefined> | Verdict {
  const checkSealedSecret = sealedSecretCheck(rehearsal, options.sealingKey);
  return (item) => {
    const { kind, apiVersion } = item;
    if (!isCustomKind(item)) return checkPod(item, options.checkAgent);
    if (!EXTERNAL_SECRETS_GROUPS.includes(groupOf(item))) {
      return kind === "SealedSecret" ? checkSealedSecret(item) : checkProviderClass(item);
    }
    if (!options.externalSecrets)
      return { verdict: "left", reason: "the controller runs with -external-secrets=false" };
    if (/^(?:Cluster)?(?:ExternalSecret|SecretStore)$/.test(kind) && !SERVED_VERSIONS.includes(apiVersion)) {
      return {
        verdict: "refused",
        reason: `${apiVersion} is not served`,
        advice: `Convert it to ${SERVED_VERSIONS[0]}.`,
      };
    }
    if (kind === "ExternalSecret") return checkExternalSecret(item, rehearsal);
    if (kind === "ClusterExternalSecret") return checkClusterExternalSecret(item, rehearsal);
    if (kind === "PushSecret") return checkPushSecret(item, rehearsal);
    if (SOURCE_KINDS.includes(kind)) return checkStore(item, rehearsal);
    return { verdict: "left", reason: "the controller does not serve this kind" };
  };
}

/** Notes if the controller that an object is left to seems not to exist. Generators never have a status. */
function withAnswer(verdict: Verdict, item: Item, { isCluster }: Inventory): Verdict {
  const expectsStatus = isCluster && /Secret(?:Store)?$/.test(item.kind) && item.kind !== "VaultDynamicSecret";
  if (verdict.verdict !== "left" || !expectsStatus || memberAt(item, "status") !== undefined) return verdict;
  return { ...verdict, reason: `${verdict.reason}; no controller has answered it so far` };
}

function stops({ kind, verdict, secrets = [] }: Finding, { isAlone }: CheckOptions): boolean {
  const losesController = verdict === "left" && isAlone && kind !== "SecretProviderClass";
  return (
    verdict === "refused" || losesController || secrets.some(({ data }) => data === "changed" || data === "deleted")
  );
}

function byPlace(a: Pick<Finding, "namespace" | "name">, b: Pick<Finding, "namespace" | "name">): number {
  return Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b));
}
