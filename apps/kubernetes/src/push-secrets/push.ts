/** Writes and removes the value of one place. A namespace changes only the secrets that it has pushed itself. */

import { orUndefined } from "@strongroom/runtime";
import { parseJson } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import { sorted } from "../external-secrets/receipt.ts";
import type { Values } from "../external-secrets/values.ts";
import { overlaps, type Place, sharesProperty } from "./plan.ts";
import { isSame, type Members, type RemoteSecret } from "./remote-secret.ts";

export interface Pusher {
  readonly namespace: string;
  /** True if the status of the PushSecret lists the place. */
  readonly wasPushed: boolean;
}

interface Push extends Pusher {
  readonly values: Values;
  readonly ifNotExists: boolean;
  /** Runs before a change of existing data, and prevents it by throwing. */
  readonly beforeChange: () => void;
}

/** `skipped` means that `IfNotExists` has found a value that is not this namespace's. Throws `SetupError`. */
export async function push(
  remote: RemoteSecret,
  place: Place,
  given: Push,
): Promise<"written" | "current" | "skipped"> {
  const { namespace, values, ifNotExists, beforeChange } = given;
  const { property, item } = place;
  const exists = property === "" ? remote.data !== undefined : remote.data?.has(property) === true;
  if (ifNotExists && exists) return isOwn(remote, given) ? "current" : "skipped";
  const data = dataOf(place, values, remote.data);
  const isCurrent = isSame(remote.data, data);
  // A restored PushSecret has no status, but finds its own value.
  if (remote.owner !== "new" && !isOwn(remote, { namespace, wasPushed: given.wasPushed || isCurrent })) {
    const whose =
      typeof remote.owner === "object" ? "belongs to another namespace" : "was not written by this PushSecret";
    throw new SetupError(`${place.path} exists and ${whose}`);
  }
  if (exists && !isCurrent) beforeChange();
  const { customMetadata = {}, mergePolicy } = item.metadata?.spec ?? {};
  const tags = new Map([...(mergePolicy === "Replace" ? [] : remote.tags), ...Object.entries(customMetadata)]);
  return (await remote.write(data, { tags, namespace })) ? "written" : "current";
}

/**
 * True if one of `used` has a value of `place`. A server has many addresses, so a secret of the same name is read to
 * see whether it is the same one.
 */
export async function isInUse(
  place: Place,
  used: readonly Place[],
  read: (place: Place) => Promise<RemoteSecret>,
): Promise<boolean> {
  if (used.some((other) => overlaps(place, other))) return true;
  const nameOf = ({ path }: Place): string | undefined => path.split("/").at(-1);
  const namesakes = used.filter(
    (other) => other.store !== place.store && nameOf(other) === nameOf(place) && sharesProperty(place, other),
  );
  if (namesakes.length === 0) return false;
  const remote = await read(place);
  for (const other of namesakes) if (remote.isSameSecretAs(await read(other))) return true;
  return false;
}

/** Removes the place's property, and the secret with its last one. Returns false if nothing of ours is there. */
export async function withdraw(remote: RemoteSecret, { property }: Place, pusher: Pusher): Promise<boolean> {
  if (remote.data === undefined || !isOwn(remote, pusher)) return false;
  const rest = new Map(property === "" ? [] : [...remote.data].filter(([name]) => name !== property));
  if (rest.size > 0) return remote.write(rest, { tags: remote.tags, namespace: pusher.namespace });
  await remote.delete();
  return true;
}

function isOwn({ owner }: RemoteSecret, { namespace, wasPushed }: Pusher): boolean {
  return typeof owner === "object" ? owner.namespace === namespace : owner === "external-secrets" && wasPushed;
}

function dataOf({ item, property }: Place, given: Values, existing: Members | undefined): Members {
  const { secretKey = "" } = item.match;
  const restore = (key: string): string =>
    key.replaceAll(/_U([0-9a-f]{4,5})_/gi, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 16)));
  const values =
    item.conversionStrategy === "ReverseUnicode"
      ? new Map([...given].map(([key, text]) => [restore(key), text]))
      : given;
  const chosen = secretKey === "" ? [...values] : [[secretKey, values.get(secretKey)] as const];
  for (const [key, text] of chosen) {
    if (text === undefined) throw new SetupError(`the Secret has no key "${key}"`);
    // JSON would turn other bytes into replacement characters.
    if (!text.isWellFormed())
      throw new SetupError(`the key "${key}" is not UTF-8: encode it with b64enc in a template`);
  }
  const text = values.get(secretKey) ?? "";
  if (property !== "") {
    const all = JSON.stringify(Object.fromEntries(sorted(values)));
    return new Map([...(existing ?? []), [property, secretKey === "" ? all : text]]);
  }
  return secretKey === "" ? values : objectIn(text, secretKey);
}

function objectIn(text: string, key: string): Members {
  // The parser's message may quote the value.
  const parsed = orUndefined(() => parseJson(text));
  if (parsed instanceof Map) return parsed;
  throw new SetupError(`the key "${key}" is not a JSON object: set remoteRef.property`);
}
