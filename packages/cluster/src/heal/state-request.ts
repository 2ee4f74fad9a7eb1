/**
 * The call with which a node whose table is damaged asks a member for the state. The member answers at once, and then
 * sends a snapshot as it does to a follower that is behind. Payload: the lowest useful index u64, then 1 to request the
 * snapshot, or 0 to ask only whether the member could send it.
 */
import type { NodeId } from "@strongroom/raft";
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { UnavailableError } from "@strongroom/storage";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { PeerTransport } from "../transport/transport.ts";

export interface StateRequest {
  readonly leastIndex: number;
  readonly sends: boolean;
}

const METHOD = "state.request";
const TIMEOUT_MS = 5_000;

/** Throws `PeerCallError` unless the member has a sound state that is new enough. */
export async function requestState(
  transport: Pick<PeerTransport, "call">,
  from: NodeId,
  { leastIndex, sends }: StateRequest,
): Promise<void> {
  const payload = new ByteWriter(9)
    .u64(leastIndex)
    .u8(sends ? 1 : 0)
    .finish();
  await transport.call(from, METHOD, payload, { timeoutMs: TIMEOUT_MS });
}

export function serveStateRequests(
  transport: Pick<PeerTransport, "serve">,
  replica: { readonly status: () => ClusterStatus; readonly sendSnapshot: (to: NodeId, term: number) => void },
): void {
  transport.serve(METHOD, async (payload, { nodeId }) => {
    const reader = new ByteReader(payload);
    const { dataDamaged, appliedIndex, members, term } = replica.status();
    if (nodeId === undefined || !members.some((member) => member.nodeId === nodeId))
      throw new UnavailableError("only members get the state");
    if (dataDamaged) throw new UnavailableError("its table is damaged too");
    if (appliedIndex < reader.u64()) throw new UnavailableError("its state is too old");
    if (reader.u8() === 1) replica.sendSnapshot(nodeId, term);
    return new Uint8Array(0);
  });
}
