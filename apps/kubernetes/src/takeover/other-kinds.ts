/** Checks the kinds that write no Secret themselves: ClusterExternalSecret, PushSecret and SecretProviderClass. */
import { wantedOf } from "../cluster-external-secrets/plan.ts";
import { parametersOf } from "../csi/parameters.ts";
import { pushPlanOf, storesOf, whyPushIsLeft } from "../push-secrets/plan.ts";
import { checkExternalSecret } from "./external-secrets.ts";
import { refused, type Verdict } from "./finding.ts";
import { type Item, memberAt } from "./inventory.ts";
import type { Rehearsal } from "./rehearsal.ts";

const CSI_DEFAULTS = {
  server: { addresses: ["https://strongroom:8200"] },
  authMount: "kubernetes",
  allowedAddresses: [],
};

/** The ExternalSecrets that it has already created are findings of their own. */
export async function checkClusterExternalSecret(item: Item, rehearsal: Rehearsal): Promise<Verdict> {
  const { scope, inventory } = rehearsal;
  if (!scope.clusterExternalSecrets)
    return { verdict: "left", reason: "the controller runs without -cluster-external-secrets" };
  const verdicts: Verdict[] = [];
  try {
    for (const { metadata, ...wanted } of wantedOf(item, inventory.of("Namespace"))) {
      if (inventory.get("ExternalSecret", metadata) !== undefined) continue;
      const created = { ...wanted, metadata: { ...metadata, uid: item.metadata.uid, resourceVersion: "1" } };
      verdicts.push(await checkExternalSecret(created, rehearsal));
    }
  } catch (error) {
    return refused(error, "Change the ClusterExternalSecret, or leave this kind to external-secrets.");
  }
  const secrets = verdicts.flatMap((one) => one.secrets ?? []);
  const reason = inventory.hasAll("Namespace") ? undefined : "only the namespaces that were read were considered";
  return verdicts.find(({ verdict }) => verdict === "refused") ?? { verdict: "served", reason, secrets };
}

export function checkPushSecret(item: Item, { scope, catalog, inventory }: Rehearsal): Verdict {
  const reason = scope.pushSecrets ? whyPushIsLeft(item, catalog) : "the controller runs without -push-secrets";
  if (reason !== undefined) return { verdict: "left", reason };
  try {
    pushPlanOf(item, catalog);
    return { verdict: "served", reason: "the values that it would write to KV were not compared" };
  } catch (error) {
    const { namespace = "" } = item.metadata;
    const isFound = storesOf(item, catalog).map((store) => catalog.ownerOf(store, namespace) !== "unknown");
    if (!inventory.hasAll("SecretStore") && (isFound.length === 0 || isFound.includes(false))) {
      return { verdict: "unknown", reason: "its store was not read" };
    }
    return refused(
      error,
      "Change the PushSecret, or let its store consent with the annotation strongroom.io/push-paths.",
    );
  }
}

export function checkProviderClass({ spec }: Item): Verdict {
  const provider = memberAt(spec, "provider");
  if (provider !== "vault" && provider !== "openbao") {
    return { verdict: "left", reason: `it names the CSI provider ${String(provider)}` };
  }
  try {
    const parameters = Object.entries(memberAt(spec, "parameters") ?? {}).map(([name, value]) => [name, String(value)]);
    parametersOf(Object.fromEntries(parameters), CSI_DEFAULTS);
    return { verdict: "served", reason: `by the CSI provider, with csi.provider=${provider}` };
  } catch (error) {
    return refused(error, "Correct the parameters of the SecretProviderClass.");
  }
}
