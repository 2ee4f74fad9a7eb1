/** Notices a write that changes a key which follows another secret, or removes one that is followed. */
import type { RequestContext } from "@strongroom/logical";
import type { KeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { directFollowers } from "./followers.ts";
import { idOf, membersOf, type Reference, sourcesOf, valueDigest, valueIn } from "./reference-rows.ts";

/** Returns the warning for the client. It looks at no source, since the reference may have lost the right to read it. */
export function overwriteWarnings({ keys }: Reference, json: Uint8Array): readonly string[] {
  const written = membersOf(json);
  const changed = keys.filter(({ key, digest }) => valueDigest(valueIn(written.get(key))) !== digest);
  if (changed.length === 0) return [];
  const names = changed.map(({ key }) => JSON.stringify(key)).join(", ");
  return [
    `This write has changed or removed keys that follow other secrets: ${names}. Their reference restores them as soon as ` +
      "it can. Change the source, or remove the reference.",
  ];
}

/** Returns the warning for the client that writes a source. `metadata` has the new version, and `json` is its value. */
export async function lostKeyWarnings(
  context: Pick<RequestContext, "storage" | "mount" | "others">,
  { name, metadata, json }: { readonly name: string; readonly metadata: KeyMetadata; readonly json: Uint8Array },
): Promise<readonly string[]> {
  if (context.others === undefined) return [];
  const { pacer } = context.storage;
  await pacer.step();
  const written = membersOf(json);
  // Most writes keep all keys. They read no follower, since its job may be writing it.
  const previous = metadata.currentVersion - 1;
  if (metadata.versions.get(previous)?.destroyed === false) {
    const before = KvRows.of(context).data(name, previous);
    await pacer.step();
    if ([...membersOf(before).keys()].every((key) => written.has(key))) return [];
  }
  const self = { mountUuid: context.mount.uuid, name };
  let length = 0;
  for await (const { reference } of directFollowers(context.others, self)) {
    const sources = reference.keys.flatMap(sourcesOf);
    if (sources.some((source) => idOf(source) === idOf(self) && !written.has(source.key))) length++;
  }
  return length === 0
    ? []
    : [`Secrets that follow a key which this write has removed keep their last values: ${length}.`];
}
