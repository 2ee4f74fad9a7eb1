/**
 * The parts of segments without an index in which a client does not appear. An offboarding makes four or more searches for one
 * client, and so only the first reads all records.
 */
import type { FileStat } from "../stream/disk.ts";

/** It is plain data, because it passes between threads. */
export interface ClientAbsence {
  /** The texts for which the segments were searched. */
  names: string;
  readonly segments: Map<string, SegmentAbsence>;
}

interface SegmentAbsence {
  /** Names the file as it was. */
  readonly stamp: string;
  /** The end of each span of whole lines, by its start. */
  readonly spans: Map<number, number>;
}

export function newAbsence(): ClientAbsence {
  return { names: "", segments: new Map() };
}

/** Forgets what is known of another client, and of the segments that are not among `files`. Without names it returns undefined. */
export function absenceOf(
  absence: ClientAbsence,
  names: readonly string[],
  files: readonly string[],
): ClientAbsence | undefined {
  if (names.length === 0) return undefined;
  const key = JSON.stringify(names);
  const kept = new Set(absence.names === key ? files : []);
  absence.names = key;
  for (const name of absence.segments.keys()) if (!kept.has(name)) absence.segments.delete(name);
  return absence;
}

/** The spans of one segment during one search. Any change of the file has discarded the earlier ones. */
export class AbsentSpans {
  readonly #spans: Map<number, number>;
  #last = { start: 0, end: 0 };

  constructor({ segments }: ClientAbsence, name: string, stat: FileStat) {
    const stamp = `${stat.bytes} ${stat.inodeChangedMs}`;
    const known = segments.get(name);
    this.#spans = known?.stamp === stamp ? known.spans : new Map();
    segments.set(name, { stamp, spans: this.#spans });
  }

  /** Returns the end of the span that begins at an offset, if there is one. */
  endFrom(offset: number): number | undefined {
    return this.#spans.get(offset);
  }

  /** Joins lines to the span that was added last, if they follow it. */
  add(start: number, end: number): void {
    if (start === end) return;
    this.#last = { start: start === this.#last.end ? this.#last.start : start, end };
    this.#spans.set(this.#last.start, end);
  }
}
