/** Keeps the condition of the members that the transport refuses. It needs neither keys nor a leader. */
import { MEMBER_TOO_OLD } from "@strongroom/cluster";
import type { Clock, Metrics } from "@strongroom/runtime";
import { type Members, nameAmong } from "./member-names.ts";

/** Returns the function that takes the ids of all members which are too old. */
export function olderMemberReport(
  { metrics, clock }: { readonly metrics: Metrics; readonly clock: Clock },
  members: Members,
): (older: readonly number[]) => void {
  const condition = metrics.condition(MEMBER_TOO_OLD, clock);
  condition.set([]);
  return (older) => condition.set(older.map((nodeId) => ({ name: nameAmong(members, String(nodeId)) })));
}
