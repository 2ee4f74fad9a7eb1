/** The interface of whatever receives secrets from a delivery, such as a file or a program. */
import type { ConsumerName, HeldSecret } from "@strongroom/client/http";
import type { Difference, Versions } from "./difference.ts";
import type { Keep } from "./kept-names.ts";
import type { Start } from "./rollout/start.ts";
import type { Origin, Reader } from "./types.ts";

export interface Consumer<Value> {
  /**
   * Computes the value. It runs again whenever something that it read has changed, so it must have no other effect. It
   * never runs twice at once, nor during `deliver`. The KV values of a render that is delivered are those of one moment.
   */
  render(reader: PartedReader): Promise<Value> | Value;
  /** Writes the value to its target. The value may equal the previous one. Replaced credentials end after this. */
  deliver(value: Value, handover: Handover): Promise<void> | void;
  /** Asked after each `deliver`. With false the target goes on with its earlier value, whose credentials and reports stay. */
  isInEffect?(): boolean;
  /** Receives each failure of `render` or `deliver`. Both are tried again after a growing pause. */
  failed?(error: Error): void;
  /** Receives the origin of a credential that has ended while the target holds it, once for each credential. */
  ended?(origin: Origin): void;
  /** Learns of the names that have vanished since the last call, and that the target keeps, as in `A is gone from secret/app`. */
  vanished?(description: string): void;
  /** True if a name that vanishes is removed at once, and not kept until the next start. */
  readonly appliesRemovals?: boolean | undefined;
  /** True while the target is unhealthy after its turn. A name that vanishes then is not kept: an undo removes what was added. */
  hasFailedTurn?(): boolean;
  /** Shortens the delivery's `pollMs` for the secrets of this consumer. */
  readonly pollMs?: number | undefined;
  /** Replaces the delivery's `consumer` in the reports of this one. */
  readonly reportAs?: ConsumerName | undefined;
  /** Consumers with different scopes share no credential or certificate. */
  readonly scope?: string | undefined;
  /** Returns the rollout that chooses the KV versions of the first delivery, if there is one. */
  startsIn?(): { readonly start: Start | undefined } | undefined;
}

export interface KeepingReader extends Reader {
  readonly keep: Keep;
}

export interface PartedReader extends KeepingReader {
  /** Returns a reader for a part of the value that can fail alone. */
  part(): Part;
}

export interface Part extends KeepingReader {
  /** What the part has read so far. */
  readonly versions: Versions;
  /** The same, as the cluster takes it in a report. */
  readonly reports: readonly HeldSecret[];
  /**
   * Says that the value has the `versions` of an earlier part in place of this one's. Their credentials and reports stay,
   * and the render is repeated after a growing pause.
   */
  fallBack(versions: Versions): void;
}

/** What a consumer needs in order to delay a delivery, or to make several together. */
export interface Handover {
  /**
   * Aborts when another render is due, or the subscription closes. A `deliver` that has not changed its target may then
   * throw the signal's reason. That is neither a failure nor a delivery, so the old credentials stay.
   */
  readonly superseded: AbortSignal;
  /** What the render has read. Consumers that got the same response have the same object as its version. */
  readonly versions: ReadonlyMap<Origin, unknown>;
  /** Is passed on to `Rollout.inTurn`. */
  readonly difference: Difference;
}
