/**
 * Follows the audit streams of all members by asking each for its new records in turn. A member keeps no state for a
 * client, so a restart of either side loses nothing.
 */
import { type Clock, fromUtf8, sleep, type Timers } from "@strongroom/runtime";
import type { SearchGap } from "../search/types.ts";
import { AuditTail, type AuditTailEvent, type AuditTailOptions, type AuditTailParts } from "./audit-tail.ts";
import type { RecordFilter } from "./record-filter.ts";
import { parseTailCursor } from "./tail-cursor.ts";

/** The position in the streams of each member, by its id, as a member's own cursor. */
export type ClusterCursor = ReadonlyMap<number, string>;

export interface TailQuestion {
  /** The member's cursor, or the number of earlier records to start with. */
  readonly from: string | number;
  readonly filter: RecordFilter;
}

export interface TailBatch {
  readonly records: readonly string[];
  readonly resyncs: readonly string[];
  readonly cursor: string;
  /** True if the batch was cut, so that the member has more records already. */
  readonly more: boolean;
}

export interface TailedMember {
  readonly nodeId: number;
  readonly name: string;
  /** Resolves with a gap if the member does not answer. */
  tail(question: TailQuestion): Promise<TailBatch | SearchGap>;
}

export type ClusterTailEvent =
  | Exclude<AuditTailEvent, { readonly type: "record" }>
  | { readonly type: "record"; readonly node: string; readonly json: string }
  | ({ readonly type: "unavailable" } & SearchGap)
  | { readonly type: "available"; readonly node: string };

export interface ClusterTailOptions extends Omit<AuditTailOptions, "from"> {
  readonly from: ClusterCursor | number;
}

interface ClusterTailParts {
  readonly members: () => Promise<readonly TailedMember[]>;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Answered {
  readonly member: TailedMember;
  readonly answer: TailBatch | SearchGap;
}

type RecordEvent = Extract<ClusterTailEvent, { readonly type: "record" }>;

const POLL_MS = 250;
const BOOKMARK_MS = 5_000;
const BATCH_BYTES = 2 * 1024 * 1024;
const BATCH_MS = 1_000;
/** A round waits this long for a member. A later answer joins a later round. */
const ROUND_MS = 2_000;
/** The records that are fetched from a member that was away when the client began. */
const CATCH_UP = 1000;
const PART = /^(\d{1,16})\/(.*)$/;

/** Reads `ID/STREAM:SEQ,ID/STREAM:SEQ`. A member without streams is `ID/`. Undefined if the text is not a cursor. */
export function parseClusterCursor(text: string): ClusterCursor | undefined {
  const cursor = new Map<number, string>();
  for (const part of text.split(",")) {
    const [, id, own] = PART.exec(part) ?? [];
    if (own === undefined || (own !== "" && parseTailCursor(own) === undefined)) return undefined;
    cursor.set(Number(id), [cursor.get(Number(id)), own].filter(Boolean).join(","));
  }
  return cursor;
}

/** Answers one question of `clusterTail` from this node's streams. */
export async function tailBatch({ from, filter }: TailQuestion, parts: AuditTailParts): Promise<TailBatch> {
  const full = new AbortController();
  const start = typeof from === "number" ? from : (parseTailCursor(from) ?? new Map<string, number>());
  const [records, resyncs]: [string[], string[]] = [[], []];
  let [cursor, bytes] = ["", 0];
  // The search for earlier records has limits of its own, and cannot be continued.
  const isCut = typeof from !== "number";
  const cancel = parts.timers.after(BATCH_MS, () => isCut && full.abort());
  try {
    for await (const event of new AuditTail(
      { from: start, follow: false, filter, signal: full.signal },
      parts,
    ).events()) {
      if (event.type === "bookmark") cursor = event.cursor;
      else if (event.type === "resync") resyncs.push(event.reason);
      else {
        records.push(fromUtf8(event.json));
        bytes += event.json.length;
        if (isCut && bytes > BATCH_BYTES) full.abort();
      }
    }
  } finally {
    cancel();
  }
  return { records, resyncs, cursor, more: full.signal.aborted };
}

/** Yields the records of each round in order of time, and then a bookmark. */
export async function* clusterTail(
  options: ClusterTailOptions,
  parts: ClusterTailParts,
): AsyncGenerator<ClusterTailEvent, void> {
  const { from, follow, signal } = options;
  const { clock, timers } = parts;
  const rounds = new Rounds(options, parts);
  let bookmarkMs = Number.NEGATIVE_INFINITY;
  for (let last = typeof from === "number" ? from : undefined; !signal.aborted; last = undefined) {
    const { events, more } = await rounds.next(await parts.members(), last);
    yield* events;
    if (events.length > 0 || !follow || clock.monotonicMs() - bookmarkMs >= BOOKMARK_MS) {
      bookmarkMs = clock.monotonicMs();
      yield { type: "bookmark", cursor: rounds.cursor };
    }
    if (!more && !follow) return;
    await sleep(timers, more ? 0 : POLL_MS, signal);
  }
}

/** Gives each record a time to sort by that keeps its stream in order, also after the node's clock was set back. */
function inStreamOrder(records: readonly string[]): { readonly time: string; readonly json: string }[] {
  const latest = new Map<string, string>();
  return records.map((json) => {
    const { time: own, stream } = JSON.parse(json) as { readonly time: string; readonly stream: string };
    const before = latest.get(stream) ?? own;
    const time = before > own ? before : own;
    latest.set(stream, time);
    return { time, json };
  });
}

class Rounds {
  readonly #options: ClusterTailOptions;
  readonly #cursors: Map<number, string>;
  readonly #unavailable = new Set<number>();
  /** The members whose answers no round has taken yet. */
  readonly #asked = new Set<number>();
  readonly #answers: Answered[] = [];
  readonly #startTime: string;
  readonly #timers: Timers;

  constructor(options: ClusterTailOptions, { clock, timers }: ClusterTailParts) {
    this.#options = options;
    this.#timers = timers;
    this.#cursors = new Map(typeof options.from === "number" ? [] : options.from);
    this.#startTime = new Date(clock.wallMs()).toISOString();
  }

  get cursor(): string {
    return [...this.#cursors].flatMap(([id, own]) => own.split(",").map((part) => `${id}/${part}`)).join(",");
  }

  /** `last`: the number of earlier records, in the first round of a client without a cursor. */
  async next(members: readonly TailedMember[], last?: number): Promise<{ events: ClusterTailEvent[]; more: boolean }> {
    const answers = await this.#ask(members, last);
    const notices: ClusterTailEvent[] = [];
    const records: (readonly [time: string, event: RecordEvent])[] = [];
    for (const { member, answer } of answers) {
      notices.push(...this.#notices(member, answer));
      if ("kind" in answer) continue;
      const isLate = last === undefined && !this.#cursors.has(member.nodeId);
      const timed = inStreamOrder(answer.records).map(
        ({ time, json }) => [time, { type: "record", node: member.name, json }] as const,
      );
      const fresh = isLate ? timed.filter(([time]) => time >= this.#startTime) : timed;
      if (isLate && fresh.length === CATCH_UP)
        notices.push({ type: "resync", reason: `${member.name}: only its last ${CATCH_UP} records follow` });
      else if (fresh.length < timed.length && typeof this.#options.from !== "number")
        notices.push({ type: "resync", reason: `${member.name}: the cursor lacks it, so only its new records follow` });
      for (const record of fresh) records.push(record);
      this.#cursors.set(member.nodeId, answer.cursor);
    }
    const sorted = records.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, event]) => event);
    const shown = last === undefined ? sorted : sorted.slice(Math.max(0, sorted.length - last));
    return { events: [...notices, ...shown], more: answers.some(({ answer }) => "more" in answer && answer.more) };
  }

  /** Asks the members that owe no answer. One that hangs must not delay the new records of the others. */
  async #ask(members: readonly TailedMember[], last: number | undefined): Promise<Answered[]> {
    const { filter, follow } = this.#options;
    const idle = members.filter(({ nodeId }) => !this.#asked.has(nodeId));
    const all = Promise.all(
      idle.map(async (member) => {
        this.#asked.add(member.nodeId);
        const answer = await member.tail({ from: this.#cursors.get(member.nodeId) ?? last ?? CATCH_UP, filter });
        this.#answers.push({ member, answer });
      }),
    );
    const over = Promise.withResolvers<void>();
    const cancel = follow && last === undefined ? this.#timers.after(ROUND_MS, over.resolve) : undefined;
    await Promise.race([all, over.promise]).finally(cancel);
    const answers = this.#answers.splice(0);
    for (const { member } of answers) this.#asked.delete(member.nodeId);
    return answers.sort((a, b) => a.member.nodeId - b.member.nodeId);
  }

  /** Names a member once when it stops answering, and once when it is back. */
  #notices({ nodeId, name }: TailedMember, answer: TailBatch | SearchGap): ClusterTailEvent[] {
    if ("kind" in answer) {
      const isKnown = this.#unavailable.has(nodeId);
      this.#unavailable.add(nodeId);
      return isKnown ? [] : [{ type: "unavailable", ...answer }];
    }
    const resyncs = answer.resyncs.map((reason) => ({ type: "resync", reason: `${name}: ${reason}` }) as const);
    return this.#unavailable.delete(nodeId) ? [{ type: "available", node: name }, ...resyncs] : resyncs;
  }
}
