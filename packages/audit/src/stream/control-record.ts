/** The records that a stream writes about itself. docs/formats/audit.md defines them. */
import { onOneLine } from "../record/quote.ts";

/** How a stream ended. */
export interface StreamEnd {
  readonly stream: string;
  readonly seq: number;
  readonly hash: string;
  /** Set for a surplus stream. */
  readonly owner?: string | undefined;
}

export type ControlEvent =
  /** The first record of a stream, with the ends of earlier ones, newest first. */
  | {
      readonly event: "start";
      readonly node: string;
      readonly nodeId?: string | undefined;
      readonly worker: string;
      readonly owner?: string | undefined;
      readonly after: readonly StreamEnd[];
    }
  | { readonly event: "end"; readonly reason: "closed" | "recovered"; readonly tornBytes?: number }
  /** The disk accepts records again. Counts the requests refused meanwhile. */
  | { readonly event: "resumed"; readonly error: string; readonly refused: number }
  /** Records that were deleted before these devices had received them. */
  | {
      readonly event: "dropped";
      readonly stream: string;
      readonly fromSeq: number;
      readonly toSeq: number;
      readonly devices: readonly string[];
    };

/** A record's JSON without its closing brace. */
export function controlRecord(time: string, control: ControlEvent): string {
  return onOneLine(JSON.stringify({ time, type: "stream", event: control.event, ...membersOf(control) })).slice(0, -1);
}

function membersOf(control: ControlEvent): object {
  switch (control.event) {
    case "start": {
      const after = control.after.map(({ stream, seq, hash, owner }) => ({ stream, seq, hash, owner }));
      return { node: control.node, node_id: control.nodeId, worker: control.worker, owner: control.owner, after };
    }
    case "end":
      return { reason: control.reason, torn_bytes: control.tornBytes };
    case "resumed":
      return { error: control.error, refused: control.refused };
    case "dropped": {
      const { stream, fromSeq, toSeq, devices } = control;
      return { dropped: { stream, from_seq: fromSeq, to_seq: toSeq, devices } };
    }
  }
}
