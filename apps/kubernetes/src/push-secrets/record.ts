/** The places that a PushSecret has written, in the form in which external-secrets keeps them in the status. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import type { Custom } from "../external-secrets/specs.ts";
import type { PushItem } from "./definition.ts";

export interface Pushed {
  /** `KIND/NAME` of the store. */
  readonly store: string;
  readonly item: PushItem;
}

export const RECORD_FIELD = "syncedPushSecrets";

export function idOf({ store, item }: Pushed): string {
  return JSON.stringify([store, item.match.remoteRef.remoteKey, item.match.remoteRef.property ?? ""]);
}

/** Returns the places by their IDs. Damaged entries are left out. */
export function recordOf({ status }: Custom): Map<string, Pushed> {
  const entriesOf = (value: unknown): [string, unknown][] => Object.entries(isRecord(value) ? value : {});
  const all = entriesOf(status?.[RECORD_FIELD]).flatMap(([store, items]) =>
    entriesOf(items).flatMap(([, item]) => (isItem(item) ? [{ store, item }] : [])),
  );
  return new Map(all.map((pushed) => [idOf(pushed), pushed]));
}

/** Returns the merge patch that turns the record of `object` into `next`. */
export function recordPatch(object: Custom, next: Iterable<Pushed>): object {
  const stores = new Map<string, Map<string, object | null>>();
  const set = ({ store, item }: Pushed, value: object | null): void => {
    const { remoteKey, property } = item.match.remoteRef;
    stores.set(store, (stores.get(store) ?? new Map()).set(property ? `${remoteKey}/${property}` : remoteKey, value));
  };
  for (const old of recordOf(object).values()) set(old, null);
  for (const pushed of next) set(pushed, { match: pushed.item.match });
  return Object.fromEntries(
    [...stores].map(([store, items]) => [store, [...items.values()].some(Boolean) ? Object.fromEntries(items) : null]),
  );
}

function isItem(item: unknown): item is PushItem {
  const match = isRecord(item) && item["match"];
  const remote = isRecord(match) && match["remoteRef"];
  return isRecord(remote) && typeof remote["remoteKey"] === "string" && typeof (remote["property"] ?? "") === "string";
}
