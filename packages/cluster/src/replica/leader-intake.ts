/**
 * Proposals on their way into the leader's log, from its own workers and from other nodes. They wait until the end of
 * the turn or of their group, since they are packed together. In a new leader they also wait until the first entry of
 * its term is applied: only then does it know the newest timestamp in the log, which its own must not precede.
 */
import { GroupCommit } from "./group-commit.ts";
import type { Sending } from "./proposal-tracker.ts";

/** One received message, or what verification left of it; `origin` is the node that proposed. */
export interface Intake extends Sending {
  readonly origin: number;
}

/** Above this, further proposals are rejected as busy. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024;
/** From this size on, an entry's bytes cost more than the entry itself. */
const FULL_ENTRY_BYTES = 64 * 1024;

export class LeaderIntake {
  #waiting: Intake[] = [];
  #bytes = 0;
  readonly #group = new GroupCommit();

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** When `awaitsMore` becomes false at the latest. */
  get deadlineMs(): number | undefined {
    return this.#group.deadlineMs;
  }

  /** True if further commands are expected soon enough to share an entry with the waiting ones. */
  awaitsMore(nowMs: number): boolean {
    return this.#bytes < FULL_ENTRY_BYTES && this.#group.waits(nowMs);
  }

  /** False if too much is waiting; the caller answers that the proposal was dropped. */
  offer(intake: Intake): boolean {
    const bytes = sizeOf(intake);
    if (this.#bytes > 0 && this.#bytes + bytes > MAX_WAITING_BYTES) return false;
    this.#waiting.push(intake);
    this.#bytes += bytes;
    this.#group.add(intake.origin, intake.ids.length);
    return true;
  }

  take(nowMs: number): readonly Intake[] {
    this.#group.taken(nowMs);
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#bytes = 0;
    return waiting;
  }
}

/**
 * Packs commands into the bodies of entries, in order: each holds up to `maxBytes`, or a single larger command. Packing
 * divides the cost of an entry, its fsync and its frame, among its commands.
 */
export function packCommands(
  commands: readonly Uint8Array[],
  limits: { readonly maxBytes: number; readonly maxCommands: number },
): readonly (readonly Uint8Array[])[] {
  const packs: Uint8Array[][] = [];
  let pack: Uint8Array[] = [];
  let bytes = 0;
  for (const command of commands) {
    if (pack.length > 0 && (bytes + command.length > limits.maxBytes || pack.length >= limits.maxCommands)) {
      packs.push(pack);
      pack = [];
      bytes = 0;
    }
    pack.push(command);
    bytes += command.length;
  }
  if (pack.length > 0) packs.push(pack);
  return packs;
}

function sizeOf(intake: Intake): number {
  let bytes = 0;
  for (const payload of intake.payloads) bytes += payload.length;
  return bytes;
}
