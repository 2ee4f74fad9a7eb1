/** Runs the controller's decisions for an ExternalSecret on the rehearsal's copy of its Secret. */
import { bytesOf } from "@strongroom/template";
import { type KubeSecret, keyOf, type ObjectName } from "../cluster/objects.ts";
import { NoAccessError, type Source } from "../external-secrets/catalog.ts";
import { collect } from "../external-secrets/collect.ts";
import { syncMetrics } from "../external-secrets/external-secrets-metrics.ts";
import { type Fetched, fetchEntry } from "../external-secrets/fetch.ts";
import { failureAt } from "../external-secrets/limits.ts";
import { type Entry, type Plan, planOf, referencesOf } from "../external-secrets/plan.ts";
import { Target } from "../external-secrets/target.ts";
import { Renderer } from "../external-secrets/template.ts";
import { NotSeenError, notSeenIn, refused, type SecretEffect, UnreadError, type Verdict } from "./finding.ts";
import { type Item, memberAt } from "./inventory.ts";
import { compared, notCompared, type Rehearsal } from "./rehearsal.ts";
import { checkSource } from "./stores.ts";

interface Work {
  readonly item: Item;
  readonly plan: Plan;
  readonly place: ObjectName;
  readonly sources: ReadonlyMap<Entry, Source>;
  readonly rehearsal: Rehearsal;
}

export async function checkExternalSecret(item: Item, rehearsal: Rehearsal): Promise<Verdict> {
  const { catalog } = rehearsal;
  const { namespace = "" } = item.metadata;
  const unread = unreadSource(item, rehearsal);
  const reason = catalog.whyLeft(item);
  if (reason !== undefined && unread === undefined) return { verdict: "left", reason };
  let advice = "Change the ExternalSecret, or leave its store to external-secrets.";
  try {
    const plan = planOf(item);
    const place = { namespace, name: plan.target.name };
    if (unread !== undefined) return { verdict: "unknown", reason: unread, secrets: [notCompared(place, unread)] };
    advice = "Correct its store or generator, or name another one.";
    const sources = new Map(plan.entries.map((entry) => [entry, catalog.resolve(entry.source, namespace)]));
    for (const source of new Set(sources.values())) await checkSource(source, rehearsal);
    advice =
      "Copy what is missing to Strongroom, or correct the ExternalSecret. Its Secret would no longer be updated.";
    if (plan.target.creationPolicy === "None") return { verdict: "served", reason: "it writes no Secret" };
    const effect = await effectOf({ item, plan, place, sources, rehearsal }).catch((error: unknown) => {
      const notSeen = notSeenIn(error);
      if (notSeen === undefined) throw error;
      return rehearsal.notSeen(place, notSeen);
    });
    return { verdict: "served", secrets: [effect] };
  } catch (error) {
    if (error instanceof NoAccessError && lacksLabels(item, rehearsal)) {
      return { verdict: "unknown", reason: `its store selects namespaces by labels, and "${namespace}" was not read` };
    }
    return refused(error, advice);
  }
}

/** Names a store or generator of the object that may exist although the inventory lacks it. */
function unreadSource(item: Item, { inventory, catalog }: Rehearsal): string | undefined {
  const { namespace = "" } = item.metadata;
  const unread = referencesOf(item).find(
    (reference) =>
      catalog.ownerOf(reference, namespace) === "unknown" && !inventory.hasAll(reference.kind || "SecretStore"),
  );
  return unread && `the ${unread.kind || "SecretStore"} "${unread.name}" was not read`;
}

function lacksLabels(item: Item, { inventory }: Rehearsal): boolean {
  if (inventory.get("Namespace", { name: item.metadata.namespace ?? "" }) !== undefined) return false;
  return referencesOf(item).some(({ kind = "", name = "" }) => {
    const conditions = memberAt(inventory.get(kind, { name }), "spec", "conditions");
    return Array.isArray(conditions) && conditions.some((one) => memberAt(one, "namespaceSelector"));
  });
}

async function effectOf(work: Work): Promise<SecretEffect> {
  const { item, plan, place, rehearsal } = work;
  const { term, state, inventory, api } = rehearsal;
  const exists = (namespace: string | undefined, writer: string): boolean => {
    const [kind = "", name = ""] = writer.split("/");
    return kind !== item.kind || inventory.get(kind, { namespace, name }) !== undefined;
  };
  api.targets.add(keyOf(place));
  const parts = { term, state, exists, metrics: syncMetrics(term.metrics), renderer: new Renderer() };
  const target = await Target.open(parts, item, plan);
  if (target.isFinal) {
    return rehearsal.effectOn(place, () =>
      target.keep().then(() => "its refresh policy keeps it, so nothing is fetched"),
    );
  }
  const fetched = await fetchStored(work);
  if (fetched.size < plan.entries.length) return withGenerators(work, target, fetched);
  return rehearsal.effectOn(place, async () => {
    const { reason, message } = await target.update({ fetched, written: () => {} });
    return reason === "SecretSynced" ? undefined : message;
  });
}

/** Fetches the entries that have no generator. A failure counts before an entry that could not be read. */
async function fetchStored({ sources, rehearsal: { upstream } }: Work): Promise<Map<string, Fetched>> {
  const fetched = new Map<string, Fetched>();
  let notSeen: NotSeenError | undefined;
  for (const [entry, source] of sources) {
    if (entry.kind === "generate") continue;
    try {
      fetched.set(entry.field, await fetchEntry(upstream.of(source.provider).reader, entry, source));
    } catch (error) {
      if (notSeenIn(error) === undefined) throw failureAt(entry.field, error);
      if (!(notSeen instanceof UnreadError)) notSeen = notSeenIn(error);
    }
  }
  if (notSeen !== undefined) throw notSeen;
  return fetched;
}

/** No generator runs, so this says only what follows from the controller's decision to keep their values. */
function withGenerators(work: Work, target: Target, fetched: ReadonlyMap<string, Fetched>): SecretEffect {
  const { plan, place, sources, rehearsal } = work;
  const { inventory, term } = rehearsal;
  const entries = plan.entries.filter(({ field }) => fetched.has(field));
  const values = collect({ ...plan, entries }, fetched, term);
  const secret = inventory.get<KubeSecret>("Secret", place);
  const { namespace, name } = place;
  if (secret === undefined && inventory.hasAll("Secret") && plan.target.creationPolicy !== "Merge") {
    return { namespace, name, data: "created", detail: "its generator was not run" };
  }
  if (secret === undefined || target.previous?.state !== "inherited")
    throw new NotSeenError("the check runs no generator");
  if (!target.holdsGenerated) {
    if (![...sources.values()].some(({ isLocal }) => isLocal)) {
      throw new NotSeenError("its generator is due and would run at once, but the check runs none");
    }
    return { namespace, name, data: "changed", detail: "its refreshInterval has passed, so it gets a new password" };
  }
  if (entries.length > 0 && plan.target.template !== undefined) {
    throw new NotSeenError("its generated values stay, but the template cannot be rendered without the generator");
  }
  const stored = [...values].map(([key, value]) => [key, bytesOf(value).toString("base64")] as const);
  return compared(
    secret,
    { ...secret.data, ...Object.fromEntries(stored) },
    "its generated values stay until they are due",
  );
}
