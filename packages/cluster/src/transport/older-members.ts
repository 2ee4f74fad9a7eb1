/**
 * The connected members that support less than the previous release. They would misread this node's writes, so it exchanges
 * no messages, calls or snapshots with them: neither side counts toward the other's majority. Their connections stay open,
 * so that they do not dial again and again, and see this node as a member that is offline.
 */
import type { NodeId } from "@strongroom/raft";
import type { Logger } from "@strongroom/runtime";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { MEMBER_TOO_OLD } from "./member-conditions.ts";
import { PeerCallError } from "./transport.ts";

export interface OlderMembersParts {
  readonly logger: Logger;
  /** Gets the ids of all of them after each change. */
  readonly onOlderMembers?: (ids: readonly NodeId[]) => void;
}

export class OlderMembers {
  readonly #parts: OlderMembersParts;
  /** The connection on which each has stated its version. */
  readonly #connections = new Map<NodeId, object>();

  constructor(parts: OlderMembersParts) {
    this.#parts = parts;
  }

  /** Judges the version that a member states, once for each connection. Returns false if the member is too old. */
  admits({ nodeId, supportedVersion }: { nodeId: NodeId; supportedVersion: number }, connection: object): boolean {
    if (supportedVersion >= PREVIOUS_RELEASE.clusterVersion) {
      if (this.#connections.delete(nodeId)) this.#report();
      return true;
    }
    this.#connections.set(nodeId, connection);
    this.#parts.logger.error(`refusing a member that runs a release before ${PREVIOUS_RELEASE.name}`, {
      peer: nodeId,
      supportedVersion,
      remedy: MEMBER_TOO_OLD.remedy,
    });
    this.#report();
    return false;
  }

  /** Forgets a member whose connection has ended: it may return with another release. */
  closed(nodeId: NodeId, connection: object): void {
    if (this.#connections.get(nodeId) !== connection) return;
    this.#connections.delete(nodeId);
    this.#report();
  }

  has(nodeId: NodeId): boolean {
    return this.#connections.has(nodeId);
  }

  /** Throws `PeerCallError` for a call to or from one of these members. */
  refuseCall(nodeId: NodeId | undefined): void {
    if (nodeId === undefined || !this.has(nodeId)) return;
    throw new PeerCallError("peer_unavailable", `node ${nodeId} runs a release before ${PREVIOUS_RELEASE.name}`);
  }

  #report(): void {
    this.#parts.onOlderMembers?.([...this.#connections.keys()]);
  }
}
