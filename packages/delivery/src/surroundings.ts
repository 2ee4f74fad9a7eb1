/** What the parts of one delivery share. */
import type { Context, HttpSession } from "@strongroom/client/http";
import type { Activity } from "./types.ts";

export interface Surroundings {
  readonly session: HttpSession;
  readonly context: Context;
  /** Aborts when the delivery begins to close. The session stays open a little longer, for revocations. */
  readonly stopped: AbortSignal;
  readonly overlapMs: number;
  readonly pollMs: number;
  readonly follows: boolean;
  readonly note: (kind: Activity["kind"], path: string) => void;
}
