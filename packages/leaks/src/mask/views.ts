/**
 * The decoded views of a stream's text, made with the scan's decoders. Unlike the scan's pieces, a view knows where each of
 * its bytes came from, and whether the next chunk may continue it.
 */
import { bisect } from "../search/bisect.ts";
import { afterFalseEscapes } from "../search/false-escapes.ts";
import type { SortedNeedles } from "../search/sorted-needles.ts";
import { base64Runs, contentIn, type Gunzip, isOpenRun, type Run, shortRunAtEnd } from "../text/decoded-views.ts";
import { decoded, type Escaping, openSequenceAt } from "../text/escapings.ts";
import type { Span } from "./word-filter.ts";

/** A run of base64 that starts before this offset may have lost its beginning with an earlier chunk. */
const CUT_RUN_REACH = 128;
const SAMPLE_CHARACTERS = 120;
/** Stands between parts that are no neighbours. UTF-8 never has this byte. */
export const GAP = "\xff";

interface Part {
  readonly text: string;
  /** Returns the characters of the source that spell the byte at this offset. */
  readonly spanOf: (offset: number) => Span;
}

export interface View extends Part {
  /** Set if more of the source may continue the view: the offset in the source from which it is not decoded yet. */
  readonly openFrom: number | undefined;
  /** The start of an open run that can only be decoded from there. */
  readonly neededFrom?: number | undefined;
  /** True if decoding it again reveals nothing that another view lacks. */
  readonly isFinal?: boolean;
}

interface Choice {
  readonly chosen: readonly Span[];
  readonly margin: number;
  readonly isOpen: boolean;
  readonly needles: SortedNeedles;
}

/**
 * Decodes the `chosen` lines if they have the escaping's marker, and the lines within `margin` bytes of them. Each place among them at
 * which a needle may begin inside a sequence gets a further view.
 */
export function unescapedViews(
  source: string,
  escaping: Escaping,
  { chosen, margin, isOpen, needles }: Choice,
): readonly View[] {
  const text = isOpen ? source.slice(0, openSequenceAt(source, escaping)) : source;
  const lines = chosen.filter(([start, end]) =>
    text.slice(Math.max(0, start - margin), end + margin).includes(escaping.marker),
  );
  if (text.length < source.length) lines.push([text.lastIndexOf("\n") + 1, text.length]);
  const nextLine = (offset: number): number => text.indexOf("\n", offset) + 1 || text.length;
  const parts: Part[] = [];
  const again: Span[] = [];
  let done = 0;
  for (const [start, end] of lines) {
    const from = Math.max(done, margin === 0 ? start : text.lastIndexOf("\n", start - margin) + 1);
    const after = nextLine(end + margin);
    // The last line may still get a sequence, and continue base64.
    const to = text.includes("\n", after) ? after : text.length;
    if (from > done && parts.length > 0) parts.push(whole(GAP, [done, done]));
    if (to > from) parts.push(unescaped(text.slice(from, to), from, escaping));
    for (const span of afterFalseEscapes(source, [from, to], escaping, needles)) again.push(span);
    done = to;
  }
  const openFrom = isOpen && lines.length > 0 && done === text.length ? done : undefined;
  return [{ ...joined(parts), openFrom }, ...again.map((span) => viewOfSpan(source, span, escaping, isOpen))];
}

function viewOfSpan(source: string, [start, end]: Span, escaping: Escaping, isOpen: boolean): View {
  const text = source.slice(start, end);
  if (!isOpen || end < source.length) return { ...unescaped(text, start, escaping), openFrom: undefined };
  const length = openSequenceAt(text, escaping);
  return { ...unescaped(text.slice(0, length), start, escaping), openFrom: start + length };
}

/** Returns wrapped base64 without its line breaks, and the content of base64 that encodes text or gzip. */
export function base64Views(text: string, isOpen: boolean, gunzip: Gunzip): readonly View[] {
  const runs = base64Runs(text);
  const last = runs.at(-1);
  const open = !isOpen ? undefined : last !== undefined && isOpenRun(text, last) ? last : shortRunAtEnd(text);
  if (open !== undefined && open !== last) runs.push(open);
  const viewOf = (chosen: readonly Run[], partOf: (run: Run) => Part): View => ({
    ...joined(chosen.flatMap((run) => [whole(GAP, [run.start, run.start]), partOf(run)])),
    openFrom: open !== undefined && chosen.at(-1) === open ? text.length : undefined,
  });
  const wrapped = runs.filter((run) => run.lines.length > 1 || (run === open && run.end < text.length));
  const readable = runs.filter(({ content }) => content !== undefined);
  const contentOf = (run: Run): Part =>
    run.content === "text" ? bytesIn(run, 0) : whole(contentIn(run, gunzip), [run.start, run.end]);
  const neededFrom = open?.content === "gzip" || open?.content === "utf-16" ? open.start : undefined;
  const cut = runs.filter(({ start, content }) => start < CUT_RUN_REACH && content === undefined);
  return [
    { ...viewOf(wrapped, unwrapped), isFinal: true },
    { ...viewOf(readable, contentOf), neededFrom },
    ...cut.flatMap((run) => textShifts(run).map((shift) => viewOf([run], () => bytesIn(run, shift)))),
  ];
}

/** Returns the numbers of characters after which a run decodes to UTF-8. Its ends may lie inside a character. */
function textShifts({ lines }: Run): readonly number[] {
  const sample = `${lines[0]?.text.slice(0, SAMPLE_CHARACTERS)}${lines[1]?.text.slice(0, SAMPLE_CHARACTERS) ?? ""}`;
  return [0, 1, 2, 3].filter((shift) => {
    const inner = Buffer.from(sample.slice(shift), "base64").toString().slice(6, -1);
    return inner !== "" && !inner.includes("\ufffd") && !inner.includes("\0");
  });
}

function unescaped(source: string, start: number, escaping: Escaping): Part {
  // Few lines have a value, so their offsets are computed only on demand.
  let exact: Part | undefined;
  const split = (): Part => {
    const parts: Part[] = [];
    let at = 0;
    for (const { 0: sequence, index } of source.matchAll(escaping.sequence)) {
      parts.push(verbatim(source.slice(at, index), start + at));
      at = index + sequence.length;
      parts.push(whole(escaping.decode(sequence), [start + index, start + at]));
    }
    return joined([...parts, verbatim(source.slice(at), start + at)]);
  };
  return {
    text: decoded(source, escaping),
    spanOf: (offset) => {
      exact ??= split();
      return exact.spanOf(offset);
    },
  };
}

function unwrapped({ lines }: Run): Part {
  return joined(lines.map(({ text, offset }) => verbatim(text, offset)));
}

/** A character that two bytes share counts for the first. */
function bytesIn(run: Run, shift: number): Part {
  const { text, spanOf } = unwrapped(run);
  const characterOf = (byte: number): number => shift + Math.ceil((byte * 4) / 3);
  return {
    text: Buffer.from(text.slice(shift), "base64").toString("latin1"),
    spanOf: (offset) => [spanOf(characterOf(offset))[0], spanOf(characterOf(offset + 1) - 1)[1]],
  };
}

function verbatim(text: string, start: number): Part {
  return { text, spanOf: (offset) => [start + offset, start + offset + 1] };
}

function whole(text: string, span: Span): Part {
  return { text, spanOf: () => span };
}

function joined(parts: readonly Part[]): Part {
  let length = 0;
  const starts = parts.map(({ text }) => {
    length += text.length;
    return length - text.length;
  });
  const spanOf = (offset: number): Span => {
    const at = Math.max(0, bisect(starts, (start) => start <= offset) - 1);
    return (parts[at] as Part).spanOf(offset - (starts[at] as number));
  };
  return { text: parts.map(({ text }) => text).join(""), spanOf };
}
