/** Searches the text of a stream for masked values, behind the same layers of escapes and base64 as the scan. */
import { boundedGunzip, DEPTH_MAX } from "../text/decoded-views.ts";
import { ESCAPINGS } from "../text/escapings.ts";
import type { MaskedValues } from "./masked-values.ts";
import { base64Views, GAP, unescapedViews } from "./views.ts";
import type { Span } from "./word-filter.ts";

/** The end of a prompt often begins some form of some value by chance, but hardly with more bytes than this. */
const RELEASED_BYTES_MAX = 3;
/** The text before a value decides how it is decoded: an escape or a run of base64 may have begun there. */
const CONTEXT_BYTES = 256;

export type StreamState = "flowing" | "paused" | "ended";

export interface Occurrences {
  /** They are in no order, and may overlap. */
  readonly spans: readonly Span[];
  /** The first offset that must be held back because a value may have begun there, or the length of the text. */
  readonly heldFrom: number;
  /** The first offset that the search of the next chunk needs. */
  readonly neededFrom: number;
}

export function searchStream(values: MaskedValues, stream: string, state: StreamState): Occurrences {
  const gunzip = boundedGunzip();
  const search = (text: string, isOpen: boolean, layers: number): Occurrences => {
    const spans = values.find(text);
    let heldFrom = isOpen ? values.unfinishedFrom(text) : text.length;
    if (state === "paused" && text.length - heldFrom <= RELEASED_BYTES_MAX) heldFrom = text.length;
    let neededFrom = heldFrom;
    if (layers === 0) return { spans, heldFrom, neededFrom };
    const choice = { chosen: values.escapes.lines(text), margin: values.lineMargin, needles: values.needles, isOpen };
    const escaped = ESCAPINGS.flatMap((escaping) => unescapedViews(text, escaping, choice));
    for (const view of [...escaped, ...base64Views(text, isOpen, gunzip)]) {
      const { openFrom, spanOf } = view;
      if (state === "flowing") heldFrom = Math.min(heldFrom, openFrom ?? heldFrom);
      neededFrom = Math.min(neededFrom, view.neededFrom ?? neededFrom);
      if (view.text === "") continue;
      const inner = search(view.text, openFrom !== undefined, view.isFinal ? 0 : layers - 1);
      const sourceOf = (offset: number): number => (offset < view.text.length ? spanOf(offset)[0] : text.length);
      for (const [start, end] of inner.spans) spans.push([spanOf(start)[0], spanOf(end - 1)[1]]);
      heldFrom = Math.min(heldFrom, sourceOf(inner.heldFrom));
      neededFrom = Math.min(neededFrom, sourceOf(inner.neededFrom));
    }
    if (!isOpen) return { spans, heldFrom, neededFrom };
    const needed = Math.min(neededFrom, heldFrom);
    const context = text.slice(Math.max(0, needed - CONTEXT_BYTES), needed);
    const gap = layers === DEPTH_MAX ? -1 : context.lastIndexOf(GAP);
    return { spans, heldFrom, neededFrom: needed - context.length + gap + 1 };
  };
  return search(stream, state !== "ended", DEPTH_MAX);
}
