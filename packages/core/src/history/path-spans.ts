/** Divides the past of a path into spans, from the stored moves of one namespace. An instance serves one transaction. */
import { MOVE_MARGIN_MS } from "@strongroom/audit";
import type { BarrierView } from "@strongroom/barrier";
import type { Transaction } from "@strongroom/storage";
import { foldersOf, movesAt, movesBelow, pathOfEnd, readHead, type StoredMove } from "./move-rows.ts";

type Side = "from" | "to";

/** A move as one path takes part in it. */
export interface Step {
  readonly move: StoredMove;
  readonly side: Side;
  /** The path at its other end. */
  readonly other: string;
  /** True if a secret that had the path before may have it afterwards too, as by a restore from the trash. */
  readonly isShared: boolean;
}

/** The time between two changes of the secret that has a path. */
export interface Span {
  readonly path: string;
  readonly start: Step | undefined;
  end: Step | undefined;
  readonly copies: Step[];
  /** Those from it and those to it. */
  readonly promotions: Step[];
}

interface KnownMove {
  readonly move: StoredMove;
  readonly names: ReadonlySet<string> | undefined;
}

export class PathSpans {
  readonly #view: BarrierView;
  readonly hasMoves: boolean;
  /** By the folder of rows. Undefined if no move lies at or below it. */
  readonly #moves = new Map<string, readonly KnownMove[] | undefined>();

  constructor(view: BarrierView, tx: Transaction) {
    this.#view = view;
    this.hasMoves = tx.unguarded(() => readHead(view)) !== undefined;
  }

  /** Yields the paths in a folder at which a move or a copy has begun or ended. */
  async *endsBelow(folder: string): AsyncGenerator<string> {
    const folders = foldersOf(folder);
    for (const each of folders.slice(0, -1)) {
      for (const { move } of (await this.#movesAt(each)) ?? []) yield* this.#endsOf(move, folder);
    }
    for await (const move of movesBelow(this.#view, folders.at(-1))) yield* this.#endsOf(move, folder);
  }

  async *#endsOf({ from, to, names = [""] }: StoredMove, folder: string): AsyncGenerator<string> {
    await this.#view.pacer.step(names.length);
    for (const end of [from, to].map(pathOfEnd))
      yield* names.map((name) => end + name).filter((it) => it.startsWith(folder));
  }

  /** Returns the span at the other end of a step. */
  beyond({ move, side, other }: Step): Promise<Span> {
    return this.after(other, side === "from" ? move.seq : move.seq - 1);
  }

  /** Returns the span that a path was in after the move with this number. */
  async after(path: string, seq: number): Promise<Span> {
    const [first, ...later] = await this.of(path);
    return later.findLast(({ start }) => start !== undefined && start.move.seq <= seq) ?? first;
  }

  /** Returns the spans of a path around a time, the newest first. */
  async at(path: string, timeMs: number): Promise<readonly Span[]> {
    return (await this.of(path)).toReversed().filter((span) => {
      const { sinceMs, untilMs } = periodOf(span);
      return sinceMs - MOVE_MARGIN_MS <= timeMs && untilMs + MOVE_MARGIN_MS >= timeMs;
    });
  }

  /** Divides the past of a path at each arrival and departure. An arrival shows that the earlier secret was deleted. */
  async of(path: string): Promise<readonly [Span, ...Span[]]> {
    let span: Span = { path, start: undefined, end: undefined, copies: [], promotions: [] };
    const spans: [Span, ...Span[]] = [span];
    for (const step of await this.#stepsAt(path)) {
      if (step.move.kind === "promotion") span.promotions.push(step);
      else if (step.side === "from" && step.move.kind === "copy") span.copies.push(step);
      else {
        span.end = step;
        span = { path, start: step, end: undefined, copies: [], promotions: [] };
        spans.push(span);
      }
    }
    return spans;
  }

  /** In order. If one move frees a path and takes it, the departure is first. */
  async #stepsAt(path: string): Promise<readonly Step[]> {
    const known = new Map<number, KnownMove>();
    for (const folder of this.hasMoves ? foldersOf(path) : []) {
      const moves = await this.#movesAt(folder);
      if (moves === undefined) break;
      for (const each of moves) known.set(each.move.seq, each);
    }
    await this.#view.pacer.step(1 + known.size);
    return [...known.values()]
      .sort((a, b) => a.move.seq - b.move.seq)
      .flatMap((each) => [stepOf(each, "from", path) ?? [], stepOf(each, "to", path) ?? []].flat());
  }

  async #movesAt(folder: string): Promise<readonly KnownMove[] | undefined> {
    if (this.#moves.has(folder)) return this.#moves.get(folder);
    const isUsed = (await this.#view.walkKeys(folder, { limit: 1 })).length > 0;
    const known: KnownMove[] | undefined = isUsed ? [] : undefined;
    for await (const move of isUsed ? movesAt(this.#view, folder) : [])
      known?.push({ move, names: move.names && new Set(move.names) });
    this.#moves.set(folder, known);
    return known;
  }
}

/** Returns the times of a span. Its open ends are infinite. */
export function periodOf({ start, end }: Span): { readonly sinceMs: number; readonly untilMs: number } {
  return { sinceMs: start?.move.timeMs ?? -Infinity, untilMs: end?.move.timeMs ?? Infinity };
}

function stepOf({ move, names }: KnownMove, side: Side, path: string): Step | undefined {
  const own = pathOfEnd(move[side]);
  const name = path.slice(own.length);
  if (!path.startsWith(own) || names?.has(name) === false) return undefined;
  return {
    move,
    side,
    other: pathOfEnd(side === "from" ? move.to : move.from) + name,
    isShared: move.shared?.[side].includes(name) === true,
  };
}
