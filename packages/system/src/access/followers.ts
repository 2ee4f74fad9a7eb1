/** Finds the secrets that follow others, for the endpoints that include them in their answers. */
import { inNamespace, type Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Mount } from "@strongroom/core/mounts";
import type { Follower, SecretSelection } from "@strongroom/logical";
import type { Review } from "./review.ts";

export interface MountedFollower extends Follower {
  readonly mount: Mount;
}

/** Returns the secrets that follow the selected ones of a mount, directly or through others. They are in its namespace. */
export async function followersOf(
  { mounts }: Pick<CoreServices, "mounts">,
  { tx, nowMs }: Pick<Review, "tx" | "nowMs">,
  { namespace, mount, ...selection }: SecretSelection & { readonly namespace: Namespace; readonly mount: Mount },
): Promise<readonly MountedFollower[]> {
  const { standing } = mount.backend;
  if (standing === undefined) return [];
  const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
  const scope = { storage, mount: mount.info, nowMs, mountWith: mounts.finder(tx, namespace) };
  const followers = await standing.followers(scope, selection);
  const { byUuid } = mounts.all(tx, "read").of(namespace.id);
  return followers.flatMap((follower) => {
    const home = byUuid.get(follower.mountUuid);
    return home === undefined ? [] : { ...follower, mount: home };
  });
}
