import { MOUNTS_EPOCH } from "@strongroom/core/common";
import { KEY_KIND, KEYRING_KEY, makeKey, mapKey, prefixRange, type SnapshotReader } from "@strongroom/storage";

/** Each setting raises an epoch, and each other write needs a token. Init writes one row of both kinds. */
const WITNESSES = [KEY_KIND.epoch, KEY_KIND.token] as const;

/** True if the cluster has its first root token, and has never had a mount, a policy or an audit device. It needs no keys. */
export async function isEmptyCluster(snapshot: SnapshotReader): Promise<boolean> {
  const initIndex = snapshot.get(KEYRING_KEY)?.revision.index;
  for (const kind of WITNESSES) {
    await using iterator = snapshot.iterate(prefixRange(makeKey(kind)));
    const first = [...(await iterator.next(1)), ...(await iterator.next(1)), ...(await iterator.next(1))];
    // The leader raises this epoch by itself, when it splits the table. A change of a mount raises others too.
    const rows = first.filter(({ key }) => mapKey(key) !== MOUNTS_EPOCH);
    if (rows.length !== 1 || rows[0]?.row.revision.index !== initIndex) return false;
  }
  return true;
}
