/** Finds the objects that a push would fight with. */

import { orUndefined } from "@strongroom/runtime";
import { type KubeSecret, keyOf } from "../cluster/objects.ts";
import { claimsOf } from "../cluster/secret-claims.ts";
import type { Catalog } from "../external-secrets/catalog.ts";
import type { Shared } from "../external-secrets/job.ts";
import { kvPath, pathIn } from "../external-secrets/paths.ts";
import { type Entry, planOf } from "../external-secrets/plan.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { overlaps, type Place, pushPlanOf } from "./plan.ts";

/** Lists the places of the other PushSecrets in an object's namespace. */
export function placesOfOthers(
  object: Custom,
  all: Iterable<Custom>,
  catalog: Catalog,
): (Place & { readonly owner: Custom })[] {
  const { namespace, uid } = object.metadata;
  const others = [...all].filter(
    ({ metadata: one }) => one.namespace === namespace && one.uid !== uid && !one.deletionTimestamp,
  );
  // An invalid object writes nothing, and reports its fault itself.
  return others.flatMap((owner) =>
    (orUndefined(() => pushPlanOf(owner, catalog))?.places ?? []).map((place) => ({ ...place, owner })),
  );
}

/** Of two PushSecrets that want one place, the older keeps it. */
export function isOlder(one: Custom, other: Custom): boolean {
  const rank = ({ metadata }: Custom): string => `${metadata.creationTimestamp} ${metadata.name}`;
  return rank(one) < rank(other);
}

/** Returns the name of an ExternalSecret that keeps copying the place into the Secret. */
export function readerOf(place: Place, secret: KubeSecret, { catalog, externalSecrets }: Shared): string | undefined {
  const { namespace = "" } = secret.metadata;
  const reads = (entry: Entry): boolean => {
    if (entry.kind === "generate") return false;
    const source = catalog.resolve(entry.source, namespace);
    if (entry.kind === "find") {
      const isBelow = place.path.startsWith(`${pathIn(source.provider, entry.find.path ?? "", "data")}/`);
      return isBelow && overlaps(place, { source, path: place.path, property: "" });
    }
    const { key, property = "" } = entry.remote;
    return overlaps(place, { source, path: kvPath(source.provider, key, "data"), property });
  };
  const names = [...claimsOf(secret).keys()].flatMap((writer) => /^ExternalSecret\/(.*)$/s.exec(writer)?.[1] ?? []);
  return names.find((name) => {
    const object = externalSecrets.get(keyOf({ namespace, name }));
    const plan = object && orUndefined(() => planOf(object));
    return plan?.refresh === "always" && plan.entries.some((entry) => orUndefined(() => reads(entry)));
  });
}
