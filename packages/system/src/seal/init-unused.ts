/** `sys/init/unused`: tells a set-up whether the cluster that its interrupted run has left may be discarded. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { KEY_KIND, KEYRING_KEY, makeKey, prefixRange, type SnapshotReader } from "@strongroom/storage";

/** Each setting raises an epoch, and each other write needs a token. Init writes one row of both kinds. */
const WITNESSES = [KEY_KIND.epoch, KEY_KIND.token] as const;

export function initUnusedPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { store, cluster } = dependencies;
  return defineSystemPath({
    pattern: "init/unused",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {},
    operations: {
      read: {
        summary: "Show whether the cluster is still as its initialisation left it.",
        handler: async () => {
          const isAlone = (await cluster.status()).members.length <= 1;
          const snapshot = store.localSnapshot();
          try {
            return { kind: "data", data: { unused: isAlone && (await isUnused(snapshot)) } };
          } finally {
            snapshot.release();
          }
        },
      },
    },
    synopsis: "Show whether the cluster was never used.",
    description:
      "An unused cluster has one member and its first root token, and has never had a mount, a policy or an audit device. A sealed node answers too.",
  });
}

async function isUnused(snapshot: SnapshotReader): Promise<boolean> {
  const initIndex = snapshot.get(KEYRING_KEY)?.revision.index;
  for (const kind of WITNESSES) {
    const iterator = snapshot.iterate(prefixRange(makeKey(kind)));
    try {
      const rows = [...(await iterator.next(1)), ...(await iterator.next(1))];
      if (rows.length !== 1 || rows[0]?.row.revision.index !== initIndex) return false;
    } finally {
      await iterator.close();
    }
  }
  return true;
}
