/**
 * Binds a membership change to the command in the same entry. The MAC covers the command, not the entry around it. The
 * command therefore writes the change as the row under `MEMBERSHIP_KEY`, and a different change is rejected. Without
 * this, a leader could wrap a genuine command in a change of its own.
 */
import { ConfChangeError, type ConfChangeV2, decodeConfChangeV2, encodeConfChangeV2 } from "@strongroom/raft";
import { equalBytes } from "@strongroom/runtime";
import { type Command, type Mutation, removedNodeKey } from "@strongroom/storage";
import { MEMBERSHIP_KEY } from "./keys.ts";

/** The mutation that every command of a membership entry must contain, for its change. */
export function membershipMutation(change: Pick<ConfChangeV2, "transition" | "changes">): Mutation {
  return { kind: "put", key: MEMBERSHIP_KEY, term: 0, value: encodeWithoutContext(change) };
}

/**
 * The reason if the command does not match the change, otherwise undefined. `isRemoved` says whether an id was removed
 * before: it can never return, and a command that removes a node must write the row that records it.
 */
export function refuseMembership(
  command: Command,
  change: ConfChangeV2,
  isRemoved: (nodeId: number) => boolean,
): string | undefined {
  if (!puts(command, MEMBERSHIP_KEY, encodeWithoutContext(change)))
    return "it was made for another change of membership";
  for (const { type, nodeId } of change.changes) {
    if (type === "ConfChangeRemoveNode") {
      if (!puts(command, removedNodeKey(nodeId))) return "it removes a node without noting it as removed";
    } else if (isRemoved(nodeId)) {
      return "it brings back a node that was removed";
    }
  }
  return undefined;
}

/** Undefined if the bytes are malformed. */
export function readConfChange(bytes: Uint8Array): ConfChangeV2 | undefined {
  try {
    return decodeConfChangeV2(bytes);
  } catch (error) {
    if (error instanceof ConfChangeError) return undefined;
    throw error;
  }
}

function encodeWithoutContext(change: Pick<ConfChangeV2, "transition" | "changes">): Uint8Array {
  return encodeConfChangeV2({ transition: change.transition, changes: change.changes, context: new Uint8Array(0) });
}

function puts(command: Command, key: Uint8Array, value?: Uint8Array): boolean {
  return command.mutations.some(
    (mutation) =>
      mutation.kind === "put" &&
      equalBytes(mutation.key, key) &&
      (value === undefined || equalBytes(mutation.value, value)),
  );
}
