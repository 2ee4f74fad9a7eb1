/** What `strongroom kubernetes check` says about one object. No text in it contains a value. */
import { asError, StrongroomError } from "@strongroom/runtime";
import type { Item } from "./inventory.ts";

export interface Verdict {
  /** `left` is left to another controller. `unknown` depends on an object that was not read. */
  readonly verdict: "served" | "refused" | "left" | "unknown";
  readonly reason?: string | undefined;
  /** What the operator should do. */
  readonly advice?: string | undefined;
  readonly secrets?: readonly SecretEffect[] | undefined;
}

/** What a takeover would do to the data of a Secret. */
export interface SecretEffect {
  readonly namespace: string | undefined;
  readonly name: string;
  readonly data: "unchanged" | "changed" | "created" | "deleted" | "not compared";
  readonly detail?: string | undefined;
}

export interface Finding extends Verdict {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
  /** The file of the manifest. */
  readonly source: string | undefined;
}

/** The check could not look. This says nothing against the object. */
export class NotSeenError extends StrongroomError {
  readonly code = "not_seen";
}

/** The check could have looked with another token or address, or while Strongroom answers. */
export class UnreadError extends NotSeenError {}

export function findingOf({ kind, metadata: { namespace, name }, source }: Item, verdict: Verdict): Finding {
  return { kind, namespace, name, source, ...verdict };
}

export function refused(error: unknown, advice: string): Verdict {
  return { verdict: "refused", reason: asError(error).message, advice };
}

/** Returns the `NotSeenError` among the causes of an error. */
export function notSeenIn(error: unknown): NotSeenError | undefined {
  if (error instanceof NotSeenError) return error;
  return error instanceof Error ? notSeenIn(error.cause) : undefined;
}
