/** Makes a follower take the values of its sources. */
import { isDeepStrictEqual } from "node:util";
import type { RequestContext, StandingScope } from "@strongroom/logical";
import { exposureHooks, markedKeys } from "../../common/exposures.ts";
import { EXPOSED_VERSIONED } from "../exposed-values.ts";
import { newKeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { writeVersion } from "../write-version.ts";
import type { Comparison } from "./compare.ts";
import { type FollowedKey, idOf, placesOf, REFERENCES, type Reference, sourcesOf } from "./reference-rows.ts";

/** Writes the version that the comparison asks for, and stores the reference as checked. The caller has checked the permissions. */
export async function follow(
  context: StandingScope & Pick<RequestContext, "client">,
  name: string,
  { delegation, keys: before }: Reference,
  { keys, json }: Pick<Comparison, "keys" | "json">,
): Promise<void> {
  const { storage, nowMs } = context;
  const digests = new Map(before.map(({ key, digest }) => [key, digest]));
  const changed = keys.filter(({ key, digest }) => digest !== digests.get(key));
  const due = await keysWithDueSources(context, changed);
  if (json !== undefined) {
    const metadata = KvRows.of(context).metadata(name) ?? newKeyMetadata(nowMs);
    const operation = metadata.currentVersion === 0 ? "data-write" : "data-patch";
    writeVersion(context, { key: name, json, metadata, operation, how: "reference" });
  }
  if (due.length > 0) {
    const version = KvRows.of(context).metadata(name)?.currentVersion ?? 0;
    const read = { timeMs: Math.floor(nowMs), version, isWebhook: false, keys: due };
    await exposureHooks(EXPOSED_VERSIONED).markDue(context, `data/${name}`, [read]);
  }
  const checked = { keys, delegation };
  if (!isDeepStrictEqual(REFERENCES.read(storage, name), checked)) REFERENCES.write(storage, name, checked);
}

/** A value that contains a due one is due too, and stays so if its reference ends. */
async function keysWithDueSources(
  { mountWith, nowMs }: StandingScope,
  keys: readonly FollowedKey[],
): Promise<string[]> {
  const due = new Map<string, ReadonlySet<string>>();
  for (const place of placesOf(keys)) {
    const storage = mountWith(place.mountUuid)?.storage;
    if (storage) due.set(idOf(place), await markedKeys(EXPOSED_VERSIONED, { storage, name: place.name, nowMs }));
  }
  return keys.flatMap((each) =>
    sourcesOf(each).some((source) => [source.key, "*"].some((key) => due.get(idOf(source))?.has(key))) ? each.key : [],
  );
}
