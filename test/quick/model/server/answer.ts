/** A response or an error, as a client sees it. */

import { wireStatus } from "@strongroom/api";
import type { CoreResult } from "@strongroom/core";
import { asError, fromUtf8 } from "@strongroom/runtime";
import { bodyOf } from "@strongroom/system/testing";
import { markersIn } from "../markers.ts";

export interface Answer {
  /** Undefined if the request was refused. */
  readonly result: CoreResult | undefined;
  /** The code of the error; empty if there is none. */
  readonly code: string;
  readonly data: Readonly<Record<string, unknown>>;
  /** The data and warnings, or the error's message. A stream has none yet. */
  readonly text: string;
  readonly markers: readonly string[];
}

export async function answerTo(request: Promise<CoreResult>): Promise<Answer> {
  try {
    const result = await request;
    const data = (bodyOf(result) ?? {}) as Answer["data"];
    const warnings = result.kind === "data" ? result.warnings : undefined;
    const text = result.kind === "raw" ? fromUtf8(result.body) : JSON.stringify({ data, warnings });
    return { result, code: "", data, text, markers: markersIn(text) };
  } catch (error) {
    const text = asError(error).message;
    return { result: undefined, code: wireStatus(error).code, data: {}, text, markers: markersIn(text) };
  }
}
