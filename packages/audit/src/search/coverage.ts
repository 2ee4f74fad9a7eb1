/** Finds the records that a set of files lacks, by the numbers of those that it has, in any order. */
import { parseLink } from "../stream/chain.ts";
import { timeOf, wholeLines } from "../stream/lines.ts";
import type { SearchGap } from "./types.ts";

/** Records of one stream with consecutive numbers. */
interface Run {
  readonly firstSeq: number;
  readonly firstTime: string;
  lastSeq: number;
  lastTime: string;
}

/** The members of the chain fit in this many bytes at the end of a line. */
const LINK_BYTES = 256;
const GAPS_NAMED = 100;

export class Coverage {
  readonly #streams = new Map<string, Run[]>();

  /** Reads whole lines, each with its line break. */
  read(lines: Buffer): void {
    for (const line of wholeLines(lines)) {
      const link = parseLink(line.toString("latin1", Math.max(0, line.length - LINK_BYTES), line.length - 1));
      if (link !== undefined) this.#add(link, timeOf(line));
    }
  }

  /** The times of the first and the last record of each stream. */
  spans(): ReadonlyMap<string, { readonly firstTime: string; readonly lastTime: string }> {
    const spanOf = (runs: readonly Run[]) => ({
      firstTime: runs.reduce((time, { firstTime }) => (firstTime < time ? firstTime : time), "~"),
      lastTime: runs.reduce((time, { lastTime }) => (lastTime > time ? lastTime : time), ""),
    });
    return new Map([...this.#streams].map(([stream, runs]) => [stream, spanOf(runs)]));
  }

  forget(stream: string): void {
    this.#streams.delete(stream);
  }

  /** Returns the gaps that reach into a period, which empty times leave open, and those beyond a stream's `afterSeq`. */
  gaps(
    { since, until }: { readonly since: string; readonly until: string },
    afterSeq: (stream: string) => number = () => Number.POSITIVE_INFINITY,
  ): SearchGap[] {
    const messages: string[] = [];
    for (const [stream, runs] of this.#streams) {
      let before = { lastSeq: 0, lastTime: "" };
      for (const run of runs.toSorted((a, b) => a.firstSeq - b.firstSeq)) {
        const { lastSeq, lastTime } = before;
        if (run.lastSeq > lastSeq) before = run;
        const isEarlier = run.firstTime < since && run.firstSeq - 1 <= afterSeq(stream);
        if (run.firstSeq <= lastSeq + 1 || isEarlier || (until !== "" && lastTime > until)) continue;
        const period = lastSeq === 0 ? `before ${run.firstTime}` : `between ${lastTime} and ${run.firstTime}`;
        messages.push(
          `the files lack records ${lastSeq + 1} to ${run.firstSeq - 1} of the stream ${stream}, ${period}`,
        );
      }
    }
    const others = messages.splice(GAPS_NAMED).length;
    if (others > 0) messages.push(`the files have ${others} more gaps`);
    return messages.map((message) => ({ node: "", kind: "missing", message }));
  }

  #add({ stream, seq }: { readonly stream: string; readonly seq: number }, time: string): void {
    const runs = this.#streams.getOrInsert(stream, []);
    const last = runs.at(-1);
    if (last?.lastSeq === seq - 1) [last.lastSeq, last.lastTime] = [seq, time];
    else runs.push({ firstSeq: seq, firstTime: time, lastSeq: seq, lastTime: time });
  }
}
