/** What the parts of one delivery share. */
import type { Context, HttpSession } from "@strongroom/client/http";
import type { Outage } from "./outage.ts";
import type { Reports } from "./reports.ts";
import type { Activity, DeliveryOptions } from "./types.ts";

export interface Surroundings {
  readonly session: HttpSession;
  readonly context: Context;
  /** Aborts when the delivery begins to close. The session stays open a little longer, for revocations. */
  readonly stopped: AbortSignal;
  readonly outage: Outage;
  readonly overlapMs: number;
  readonly pollMs: number;
  readonly renewalShare: number | undefined;
  readonly follows: boolean;
  readonly reports: Reports;
  readonly note: (kind: Activity["kind"], path: string) => void;
  readonly onWrite?: DeliveryOptions["onWrite"];
}
