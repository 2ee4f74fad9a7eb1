/** The records of nodes that have left the cluster. No search reaches them, but the heads of their streams remain. */
import type { SearchGap } from "@strongroom/audit";
import { memberOf, readAuditHeads } from "@strongroom/core/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { readSnapshot } from "@strongroom/storage";

/** A node commits its heads every few seconds, so its last records are younger than they are. */
const UNREPORTED_MS = 15_000;

/** Returns a gap for each node that was removed, or lost with a former cluster, and may have records from `since` on. */
export async function departedMembers(
  { store, barrier }: Pick<CoreServices["dependencies"], "store" | "barrier">,
  members: readonly { readonly nodeId: number }[],
  since: string,
): Promise<SearchGap[]> {
  const present = new Set(members.map(({ nodeId }) => memberOf(barrier, nodeId)));
  const snapshot = store.localSnapshot();
  const heads = await readSnapshot(snapshot, (tx) => readAuditHeads(tx, barrier)).finally(() => snapshot.release());
  const departed = heads.filter(({ member }) => !present.has(member));
  return [...Map.groupBy(departed, ({ node }) => node)].flatMap(([node, streams]): SearchGap[] => {
    const until = new Date(Math.max(...streams.map(({ time }) => Date.parse(time))) + UNREPORTED_MS).toISOString();
    const message = `its records before ${until} have left the cluster, with a removal or a recovery`;
    return until > since ? [{ node, kind: "departed", message }] : [];
  });
}
