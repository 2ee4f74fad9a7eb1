/** The records of nodes that have left the cluster. No search reaches them, but the heads of their streams remain. */
import type { SearchGap } from "@strongroom/audit";
import { memberOf, readAuditHeads } from "@strongroom/core/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { readSnapshot, removalTimes } from "@strongroom/storage";
import { findRestore } from "../common/restore-row.ts";

/** A node commits its heads only every few seconds, and may serve until its removal has reached it. */
const UNREPORTED_MS = 15_000;

/** Returns a gap for each node that was removed, or lost with a former cluster, and may have records from `since` on. */
export async function departedMembers(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  members: readonly { readonly nodeId: number }[],
  since: string,
): Promise<SearchGap[]> {
  const { store, barrier } = services.dependencies;
  const present = new Set(members.map(({ nodeId }) => memberOf(barrier, nodeId)));
  const snapshot = store.localSnapshot();
  const { heads, removals, restore } = await readSnapshot(snapshot, async (tx) => ({
    heads: (await readAuditHeads(tx, barrier)).filter(({ member }) => !present.has(member)),
    removals: await removalTimes(tx),
    restore: findRestore(services, tx),
  })).finally(() => snapshot.release());
  // The gap of a restore covers the nodes of the former cluster.
  const departed = heads
    .map(({ node, time }) => ({ node, lastMs: Date.parse(time) }))
    .filter(({ lastMs }) => restore === undefined || lastMs > restore.list.restoredMs);
  // An idle node can serve a request and die before its next head, which may be its first.
  for (const [id, lastMs] of removals)
    departed.push({ node: heads.find(({ member }) => member.endsWith(`/${id}`))?.node ?? `id-${id}`, lastMs });
  const gaps = [...Map.groupBy(departed, ({ node }) => node)].flatMap(([node, streams]): SearchGap[] => {
    const until = new Date(Math.max(...streams.map(({ lastMs }) => lastMs)) + UNREPORTED_MS).toISOString();
    const message = `its records before ${until} have left the cluster, with a removal or a recovery`;
    return until > since ? [{ node, kind: "departed", message }] : [];
  });
  // The heads end at the backup, but the former cluster went on serving.
  const restored = restore ? new Date(restore.list.restoredMs).toISOString() : "";
  const message = `the cluster was restored at ${restored}, and has no earlier records`;
  return restored > since ? [...gaps, { node: "", kind: "departed", message }] : gaps;
}
