/** The records that a stream writes about itself. docs/formats/audit.md defines them. */
import { quote } from "../record/quote.ts";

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
  const open = `{"time":"${time}","type":"stream","event":"${control.event}"`;
  switch (control.event) {
    case "start": {
      const after = control.after.map(
        ({ stream, seq, hash, owner }) => `{"stream":"${stream}","seq":${seq},"hash":"${hash}"${ownerJson(owner)}}`,
      );
      return `${open},"node":${quote(control.node)},"worker":${quote(control.worker)}${ownerJson(control.owner)},"after":[${after.join(",")}]`;
    }
    case "end":
      return `${open},"reason":"${control.reason}"${control.tornBytes === undefined ? "" : `,"torn_bytes":${control.tornBytes}`}`;
    case "resumed":
      return `${open},"error":${quote(control.error)},"refused":${control.refused}`;
    case "dropped": {
      const devices = control.devices.map(quote).join(",");
      return `${open},"dropped":{"stream":"${control.stream}","from_seq":${control.fromSeq},"to_seq":${control.toSeq},"devices":[${devices}]}`;
    }
  }
}

function ownerJson(owner: string | undefined): string {
  return owner === undefined ? "" : `,"owner":${quote(owner)}`;
}
