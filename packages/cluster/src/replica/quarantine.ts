/**
 * A node whose state was found to be wrong stops, and must not return at a restart, since it would vote and could lead
 * with that state. A file in its data directory prevents a start until an operator has replaced the node.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LogLostError } from "@strongroom/raft";
import { StrongroomError } from "@strongroom/runtime";
import { writeFileDurably } from "../disk/durable-file.ts";
import { REPLACE_NODE } from "../state/errors.ts";

/** Passed to `onFatal` when this node's state is found wrong: by most voters, by its own scrub, or during unsealing. */
export class QuarantineError extends StrongroomError {
  readonly code = "quarantined";
  /** The index up to which the state is in doubt. */
  readonly index: number;

  constructor(index: number, reason: string) {
    super(`This node is quarantined because ${reason}. It no longer serves requests. ${REPLACE_NODE}`);
    this.index = index;
  }
}

/** Ends a node whose cluster was recovered without it. With other old voters it would serve outdated secrets. */
export class SucceededError extends StrongroomError {
  readonly code = "quarantined";

  constructor({ clusterId, address }: { readonly clusterId: string; readonly address: string }) {
    super(
      `This node no longer serves requests: its cluster was recovered from survivors, and the cluster ${clusterId} at ${address} has taken its place. ` +
        "Move the data directory away, and add the node to that cluster. To save the old data as a snapshot, first remove the file `quarantined` there.",
    );
  }
}

/**
 * A node that lost entries may have lost a vote too, and another leader would accept it. Keeps other errors as they
 * are.
 */
export function asQuarantine(error: Error, appliedIndex: () => number): Error {
  if (!(error instanceof LogLostError)) return error;
  return new QuarantineError(appliedIndex(), `its log lacks entries that it had acknowledged (${error.message})`);
}

/** Thrown at each start until the directory is replaced. */
class QuarantinedError extends StrongroomError {
  readonly code = "quarantined";
}

const FILE_NAME = "quarantined";

/** Durable on return. Never throws: the process is ending and reports the reason itself. */
export function quarantine(directory: string, message: string): void {
  try {
    writeFileDurably(join(directory, FILE_NAME), `${message}\n`);
  } catch {
    // The disk is full or failing: the fault will be found again.
  }
}

/** Guards the start of a node. Throws if this directory's node was quarantined. */
export function refuseQuarantined(directory: string): void {
  const path = join(directory, FILE_NAME);
  if (!existsSync(path)) return;
  throw new QuarantinedError(`${readFileSync(path, "utf8").trim()} (${path})`);
}
