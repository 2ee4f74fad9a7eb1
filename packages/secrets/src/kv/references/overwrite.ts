/** Notices a write that changes a key which follows another secret, or removes one that is followed. */
import { parseJson, type RequestContext, STORED_JSON_LIMITS } from "@strongroom/logical";
import type { KeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { directFollowers } from "./followers.ts";
import { idOf, memberOf, type Reference, sourcesOf, valueDigest } from "./reference-rows.ts";

/** Returns the warning for the client. It looks at no source, since the reference may have lost the right to read it. */
export function overwriteWarnings({ keys }: Reference, json: Uint8Array): readonly string[] {
  const written = parseJson(json, STORED_JSON_LIMITS).root;
  const changed = keys.filter(({ key, digest }) => valueDigest(memberOf(written, key)) !== digest);
  if (changed.length === 0) return [];
  const names = changed.map(({ key }) => JSON.stringify(key)).join(", ");
  return [
    `This write has changed or removed keys that follow other secrets: ${names}. Their reference restores them as soon as ` +
      "it can. Change the source, or remove the reference.",
  ];
}

/** Returns the warning for the client that writes a source. `metadata` has the new version, and `json` is its value. */
export function lostKeyWarnings(
  context: Pick<RequestContext, "storage" | "mount" | "others">,
  { name, metadata, json }: { readonly name: string; readonly metadata: KeyMetadata; readonly json: Uint8Array },
): readonly string[] {
  if (context.others === undefined) return [];
  const written = parseJson(json, STORED_JSON_LIMITS).root;
  const isLost = (key: string): boolean => memberOf(written, key) === undefined;
  // Most writes keep all keys. They read no follower, since its job may be writing it.
  const previous = metadata.currentVersion - 1;
  if (metadata.versions.get(previous)?.destroyed === false) {
    const before = KvRows.of(context).document(name, previous);
    if (!before.isObject() || !before.members().some(({ key }) => isLost(key))) return [];
  }
  const self = { mountUuid: context.mount.uuid, name };
  const { length } = directFollowers(context.others, self).filter(({ reference }) =>
    reference.keys.flatMap(sourcesOf).some((source) => idOf(source) === idOf(self) && isLost(source.key)),
  );
  return length === 0
    ? []
    : [`Secrets that follow a key which this write has removed keep their last values: ${length}.`];
}
