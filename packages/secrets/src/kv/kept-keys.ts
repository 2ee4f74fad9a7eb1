/** Finds the keys that the server compares with another value after each write. It looks at no value itself. */
import type { RequestContext } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { mirrorOf } from "./links/link-rows.ts";
import { directFollowers } from "./references/followers.ts";
import { idOf, referenceOf, sourcesOf } from "./references/reference-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";

/** Implements `Backend.keeperOf`. The text names no other secret, since the client may not know of it. */
export async function keeperOf(
  { storage, mount, others }: RequestContext,
  name: string,
  keys: readonly string[],
): Promise<string | undefined> {
  if (mirrorOf(storage, name) !== undefined) return "a link fills its folder";
  const given = new Set(keys);
  const following = referenceOf(storage, name)?.keys.find(({ key }) => given.has(key));
  if (following !== undefined) return `the key ${JSON.stringify(following.key)} follows another secret`;
  const rotation = ROTATIONS.read(storage, name);
  if (rotation?.webhook !== undefined && given.has(rotation.key))
    return `a rotation with a webhook owns the key ${JSON.stringify(rotation.key)}`;
  const self = { mountUuid: mount.uuid, name };
  for await (const { reference } of directFollowers(present(others, "a request asks about a secret"), self)) {
    const source = reference.keys.flatMap(sourcesOf).find((each) => idOf(each) === idOf(self) && given.has(each.key));
    if (source !== undefined) return `another secret follows the key ${JSON.stringify(source.key)}`;
  }
  return undefined;
}
