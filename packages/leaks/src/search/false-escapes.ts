/**
 * Finds the sequences that may be none, because a value begins inside them. In `CORP\new\"pass`, decoding from the left takes the
 * first letter of `new"pass` for a line break. Such a place is decoded a second time, from behind its marker.
 */
import { DEPTH_MAX } from "../text/decoded-views.ts";
import { decoded, ESCAPINGS, type Escaping, openSequenceAt, SEQUENCE_MAX } from "../text/escapings.ts";
import type { SortedNeedles } from "./sorted-needles.ts";

type Range = readonly [start: number, end: number];

/** No needle is shorter. */
const SHARED_MIN = 4;
const WINDOW = { min: 16, max: 65_536 } as const;
/** A value is looked for at so many of the backslashes before a sequence. */
const BACKSLASHES_MAX = 64;
/** Only a value that repeats itself has more beginnings that overlap. It would multiply the text by its length. */
const OVERLAPS_MAX = 32;
const MARKER = /[\\%&]/;
/** A backslash before punctuation leaves that character in the decoded text, so it takes nothing from a value. */
const SEQUENCE_START = /[\\%&](?:[\w#]|$)/g;

/** Returns the parts of the text to decode again, for the sequences in one of its lines. */
export function afterFalseEscapes(
  text: string,
  [from, to]: Range,
  escaping: Escaping,
  needles: SortedNeedles,
): Range[] {
  const ranges: Range[] = [];
  const { marker } = escaping;
  const line = text.slice(from, to);
  for (const { index: at } of line.matchAll(SEQUENCE_START)) {
    if (line[at] !== marker) continue;
    const sequenceEnd = at + sequenceLengthAt(line, at, escaping);
    if (sequenceEnd === at || isCrowded(ranges, from + at)) continue;
    // Leaving out the first of several backslashes pairs the others differently.
    let first = at;
    while (marker === "\\" && line[first - 1] === marker) first--;
    let end = 0;
    for (let start = Math.max(first + 1, at - BACKSLASHES_MAX); start < sequenceEnd; start++)
      end = Math.max(end, endOfValueAt(text, from + start, needles));
    if (end > 0) ranges.push([from + first + 1, end]);
  }
  return ranges;
}

function isCrowded(ranges: readonly Range[], at: number): boolean {
  return ranges.length >= OVERLAPS_MAX && ranges.slice(-OVERLAPS_MAX).every(([, end]) => end > at);
}

/** Returns an offset behind any needle that begins at `start` under some escapes, or 0 if none can begin there. */
function endOfValueAt(text: string, start: number, needles: SortedNeedles): number {
  for (let size: number = WINDOW.min; ; size *= 2) {
    const end = Math.min(text.length, start + size);
    const shared = sharedLength(text.slice(start, end), needles, DEPTH_MAX);
    if (shared < SHARED_MIN) return 0;
    if (Number.isFinite(shared) || end === text.length || size === WINDOW.max) return end;
  }
}

/** Returns the longest beginning that a decoding of the text shares with a needle, or infinity if more text could extend it. */
function sharedLength(text: string, needles: SortedNeedles, layers: number): number {
  let shared = needles.sharedLength(text);
  if (shared === text.length) return Number.POSITIVE_INFINITY;
  if (layers === 0 || !MARKER.test(text.slice(0, shared + 1))) return shared;
  for (const escaping of ESCAPINGS) {
    if (!text.includes(escaping.marker)) continue;
    const inner = decoded(text.slice(0, openSequenceAt(text, escaping)), escaping);
    if (inner !== text) shared = Math.max(shared, sharedLength(inner, needles, layers - 1));
  }
  return shared;
}

/** Returns 0 if no sequence begins at the marker. One that the line leaves open reaches to its end. */
function sequenceLengthAt(line: string, at: number, { sequence, beginning }: Escaping): number {
  const head = line.slice(at, at + SEQUENCE_MAX);
  const found = sequence.exec(head);
  sequence.lastIndex = 0;
  if (beginning.test(head)) return head.length;
  return found?.index === 0 ? found[0].length : 0;
}
