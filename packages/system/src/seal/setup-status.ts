/** `sys/setup-status`: what a set-up must know about its node while it has no token. */
import { MOUNTS_EPOCH } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { KEY_KIND, KEYRING_KEY, makeKey, mapKey, prefixRange, type SnapshotReader } from "@strongroom/storage";

/** Each setting raises an epoch, and each other write needs a token. Init writes one row of both kinds. */
const WITNESSES = [KEY_KIND.epoch, KEY_KIND.token] as const;

export function setupStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { store, cluster } = dependencies;
  return defineSystemPath({
    pattern: "setup-status",
    access: "open",
    run: "effect",
    reply: "plain",
    operations: {
      read: {
        summary: "Show whether the cluster was never used, and how far this node has joined.",
        handler: async () => {
          const { members, nodeId, leaderId } = await cluster.status();
          const voter = members.some((member) => member.nodeId === nodeId && member.voter);
          using snapshot = store.localSnapshot();
          const empty = await isEmpty(snapshot);
          const unused = empty && members.length <= 1;
          return { kind: "data", data: { empty, unused, has_leader: leaderId !== 0, voter } };
        },
      },
    },
    synopsis: "The state of a node that is being set up.",
    description:
      "An empty cluster has its first root token, and has never had a mount, a policy or an audit device. An unused one also has only one member. A sealed node answers too.",
  });
}

async function isEmpty(snapshot: SnapshotReader): Promise<boolean> {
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
