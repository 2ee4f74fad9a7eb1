/** Checks a PushSecret against its stores' consent, and lists the places that it writes. */
import { isRecord, matchesLabels } from "@strongroom/cloud/kubernetes";
import { parseDurationMs } from "@strongroom/runtime";
import { orFail, SetupError } from "../cluster/errors.ts";
import { conform } from "../cluster/schema.ts";
import type { Catalog, Source } from "../external-secrets/catalog.ts";
import { checkedPath, kvPath } from "../external-secrets/paths.ts";
import type { Custom, SourceReference } from "../external-secrets/specs.ts";
import { PUSH_SECRETS, type PushItem, type PushSpec, type StoreChoice } from "./definition.ts";
import type { Pushed } from "./record.ts";

/** A secret in a store, or one property of it. */
export interface Place extends Pushed {
  readonly source: Source;
  readonly path: string;
  /** Empty for the whole secret. */
  readonly property: string;
}

export interface PushPlan {
  readonly spec: PushSpec;
  readonly places: readonly Place[];
  /** Infinite if the Secret is pushed only when the PushSecret changes. */
  readonly intervalMs: number;
}

/** An annotation, because the definitions of external-secrets drop a field that they do not know. */
const CONSENT_ANNOTATION = "strongroom.io/push-paths";
const MAX_PLACES = 1000;
const MIN_INTERVAL_MS = 1000;

/** Returns undefined if the stores are another controller's. Throws `SetupError`. */
export function pushPlanOf(object: Custom, catalog: Catalog): PushPlan | undefined {
  if (whyPushIsLeft(object, catalog) !== undefined) return undefined;
  const { namespace = "" } = object.metadata;
  const spec = conform<PushSpec>(PUSH_SECRETS.spec, object.spec, "spec");
  if (!spec.selector.secret?.name) throw new SetupError("spec.selector.secret.name is required");
  const intervalMs = parseDurationMs(spec.refreshInterval);
  if (intervalMs === undefined) throw new SetupError("spec.refreshInterval must be a duration, such as 1h");
  const stores = storesOf(object, catalog);
  const { data = [] } = spec;
  if (stores.length === 0) throw new SetupError("spec.secretStoreRefs selects no store");
  if (data.length === 0 || data.length * stores.length > MAX_PLACES) {
    throw new SetupError(`spec.data must have 1 to ${MAX_PLACES} entries, counted once for each store`);
  }
  const places = stores.flatMap((store) => {
    const source = catalog.resolve(store, namespace);
    return data.map((item, i) => orFail(`spec.data[${i}]`, () => placeOf(source, item, namespace)));
  });
  const twice = places.find((place, i) => places.slice(0, i).some((other) => overlaps(place, other)));
  if (twice !== undefined) throw new SetupError(`two entries of spec.data write the same part of ${twice.path}`);
  return {
    spec,
    places,
    intervalMs: intervalMs > 0 ? Math.max(intervalMs, MIN_INTERVAL_MS) : Number.POSITIVE_INFINITY,
  };
}

/** Says why this controller does not serve a PushSecret, or returns undefined if it does. */
export function whyPushIsLeft(object: Custom, catalog: Catalog, wasServed = false): string | undefined {
  return catalog.whyLeft(object, { references: storesOf(object, catalog), wasServed });
}

/** Throws `SetupError` unless the store lets the namespace write the item's key. */
export function placeOf(source: Source, item: PushItem, namespace: string): Place {
  const { kind, metadata } = source.object;
  const { remoteKey, property = "" } = item.match.remoteRef;
  const title = `the ${kind} "${metadata.name}"`;
  if (checkedPath(remoteKey) === "") throw new SetupError("remoteKey is empty");
  const path = kvPath(source.provider, remoteKey, "data");
  const allowed = (metadata.annotations?.[CONSENT_ANNOTATION] ?? "").split(/[\s,]/).filter((one) => one !== "");
  const admits = (pattern: string): boolean => {
    const granted = kvPath(source.provider, pattern, "data").replaceAll("{namespace}", namespace);
    return pattern.endsWith("/") ? path.startsWith(`${granted}/`) : path === granted;
  };
  if (!allowed.some(admits)) {
    throw new SetupError(
      `${title} does not allow a push to "${remoteKey}": add it to its annotation ${CONSENT_ANNOTATION}`,
    );
  }
  return { source, store: `${kind}/${metadata.name}`, item, path, property };
}

/** True if two places have a value in common, even through different stores. */
export function overlaps(a: Omit<Place, "store" | "item">, b: Omit<Place, "store" | "item">): boolean {
  const [one, other] = [a.source.provider, b.source.provider];
  const isSameSecret = a.path === b.path && one.server === other.server && one.namespace === other.namespace;
  return isSameSecret && sharesProperty(a, b);
}

/** True if two places would have a value in common if they were in the same secret. */
export function sharesProperty(a: Pick<Place, "property">, b: Pick<Place, "property">): boolean {
  return a.property === b.property || a.property === "" || b.property === "";
}

/** Lists the stores that a PushSecret names or selects, even if it is invalid. */
export function storesOf({ spec, metadata }: Custom, catalog: Catalog): SourceReference[] {
  const given = isRecord(spec) ? [spec["secretStoreRefs"]].flat().filter(isRecord) : [];
  const stores = given.flatMap(({ kind: chosen, name, labelSelector }: StoreChoice) => {
    const kind = chosen === "ClusterSecretStore" ? chosen : "SecretStore";
    if (!isRecord(labelSelector)) return name ? [{ kind, name }] : [];
    return [...(catalog.informers.get(kind)?.values() ?? [])]
      .map((store) => store.metadata)
      .filter(({ namespace = metadata.namespace }) => namespace === metadata.namespace)
      .filter(({ labels = {} }) => matchesLabels(labelSelector, labels))
      .map((store) => ({ kind, name: store.name }));
  });
  return [...new Map(stores.map((store) => [`${store.kind}/${store.name}`, store])).values()];
}
