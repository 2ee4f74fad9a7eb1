/**
 * Answers where a secret has been, and where it is now, from the stored moves of one namespace. Paths are those that read a
 * secret, as the audit trail has them: `secret/data/shop/db`. An instance serves one transaction, and keeps the rows that it has needed.
 */
import type { MoveEnd } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, type Namespace } from "../common/namespace.ts";
import type { IdentityRows } from "../identity/identity-rows.ts";
import { isLater, type LastMove } from "./later-moves.ts";
import type { StoredMove } from "./move-rows.ts";
import { PathSpans, periodOf, type Span, type Step } from "./path-spans.ts";

/** The period in which a secret had one path. Its open ends are infinite. */
export interface Stay {
  readonly path: string;
  /** The mount of that time. Undefined if the secret has neither arrived nor left by a move. */
  readonly mount: { readonly path: string; readonly uuid: string } | undefined;
  readonly sinceMs: number;
  readonly untilMs: number;
  /** True if a copy lies between this stay and the secret that was asked about. */
  readonly isCopy: boolean;
  /** Set for an earlier path: the kind of step that has led from it to the next one. */
  readonly leftBy?: StoredMove["kind"];
}

/** How a secret relates to the one that was asked about. */
type Relation =
  | { readonly kind: "itself" }
  /** Copies lie between the two, which had the same versions until `partedMs`. */
  | { readonly kind: "copy"; readonly partedMs: number }
  /** It has taken the place of a related secret that was deleted, and may be its restored copy. */
  | { readonly kind: "replacement" }
  /** Promotions lie between the two. `keys` has all that any of them has taken, unless these are unknown. */
  | { readonly kind: "promotion"; readonly timeMs: number; readonly keys?: readonly string[] | undefined };

export interface Whereabouts {
  readonly path: string;
  readonly relation: Relation;
}

const CLOSEST_FIRST: readonly Relation["kind"][] = ["itself", "copy", "replacement", "promotion"];

export class SecretHistory {
  readonly #spans: PathSpans;

  /** The namespace must not be sealed. */
  constructor(
    services: { readonly identities: { readonly rows: IdentityRows } },
    tx: Transaction,
    namespace: Namespace,
  ) {
    this.#spans = new PathSpans(
      inNamespace(tx, namespace, () => services.identities.rows.view(tx)),
      tx,
    );
  }

  /**
   * Returns the paths that the secret at `path` has had, the newest first. Those of a copy go on with those of its original, until
   * it was made. With `timeMs` it is about the secret that was there then, or about both if one replaced another at that time.
   */
  async pathsOf(path: string, timeMs: number = Infinity): Promise<readonly Stay[]> {
    const stays: Stay[] = [];
    const waiting = (await this.#spans.at(path, timeMs)).map((span) => ({ span, isCopy: false }));
    const seen = new Set<string>();
    for (let { span, isCopy } of waiting) {
      stays.push(stayOf(span, isCopy));
      while (span.start !== undefined) {
        const { move, side, isShared } = span.start;
        // The secret may be the other one of that name. Like those of an original, only its reads count.
        const earlier = isShared ? await this.#spans.after(span.path, move.seq - 1) : undefined;
        if (earlier && !seen.has(idOf(earlier))) waiting.push({ span: earlier, isCopy: true });
        if (earlier) seen.add(idOf(earlier));
        if (side !== "to") break;
        isCopy ||= move.kind === "copy";
        span = await this.#spans.beyond(span.start);
        stays.push({ ...stayOf(span, isCopy), mount: mountOf(move.from), untilMs: move.timeMs, leftBy: move.kind });
      }
    }
    return stays;
  }

  /** Returns the present places of the secret that was at `path` at that time, and of all that copies and promotions relate to it. */
  async placesOf(path: string, timeMs: number): Promise<readonly Whereabouts[]> {
    const related = await this.#related(await this.#spans.at(path, timeMs));
    return related.flatMap(({ span, relation }) => (span.end === undefined ? { path: span.path, relation } : []));
  }

  /** Returns the place to which the moves after `since` have taken a name. All secrets that it had before go with it. */
  async followed(place: Pick<MoveEnd, "mountUuid" | "path">, since: LastMove): Promise<typeof place> {
    if (!this.#spans.hasMoves) return place;
    const spans = await this.#spans.of(place.path);
    const end = spans.find((each) => each.end?.side === "from" && isLater(each.end.move, since))?.end;
    if (end?.move.from.mountUuid !== place.mountUuid) return place;
    return await this.followed({ mountUuid: end.move.to.mountUuid, path: end.other }, end.move);
  }

  /** Returns the stays of all other secrets that may have shared a value with the one at `path`. */
  async relativesOf(path: string): Promise<readonly Stay[]> {
    const related = await this.#related(await this.#spans.at(path, Infinity));
    return related.flatMap(({ span, relation: { kind } }) =>
      kind === "copy" || kind === "promotion" ? stayOf(span, true, span.copies[0] ?? span.promotions[0]) : [],
    );
  }

  /** Returns the stays of the copies that were made of the secret at `path`, and of theirs. Other copies of its original are none. */
  async copiesOf(path: string): Promise<readonly Stay[]> {
    const copies: Step[] = [];
    for (let [span] = await this.#spans.at(path, Infinity); span !== undefined; ) {
      copies.push(...span.copies);
      span =
        span.start?.side === "to" && span.start.move.kind === "move" ? await this.#spans.beyond(span.start) : undefined;
    }
    return await this.#staysAfter(copies);
  }

  /** Returns the stays to which moves and copies have led from a path, whichever secret had it, in any number of steps. */
  async pathsAfter(path: string): Promise<readonly Stay[]> {
    return await this.#staysAfter((await this.#spans.of(path)).flatMap(stepsOnward));
  }

  /**
   * Yields the paths in a folder that a move or a copy has begun or ended at, each once. One that ends in a slash stands for all
   * that has moved with its mount, and the other methods take it like the path of a secret.
   */
  async *movedBelow(folder: string): AsyncGenerator<string> {
    if (!this.#spans.hasMoves) return;
    const found = new Set([folder]);
    const folders = [folder];
    for (const present of folders) {
      const stays = await this.pathsOf(present);
      if (present !== folder || stays[0]?.mount !== undefined) yield present;
      for (const stay of stays) {
        for await (const end of this.#spans.endsBelow(stay.path)) {
          const path = present + end.slice(stay.path.length);
          if (found.has(path)) continue;
          found.add(path);
          if (!path.endsWith("/")) yield path;
          // Another mount's moves lie below its own former paths, and an upgrade to versions has ends in both.
          else if (stay.path === present) folders.push(path);
        }
      }
    }
  }

  async #related(spans: readonly Span[]): Promise<readonly { readonly span: Span; readonly relation: Relation }[]> {
    const waiting = spans.map((span): [Span, Relation] => [span, { kind: "itself" }]);
    const found = new Map<string, { span: Span; relation: Relation }>();
    const promotions = new Set<StoredMove>();
    for (const [span, relation] of waiting) {
      const known = found.get(idOf(span));
      if (known !== undefined && !isCloser(relation, known.relation)) continue;
      found.set(idOf(span), { span, relation });
      waiting.push(...(await this.#namesakes(span, relation)));
      for (const step of [...(span.start?.side === "to" ? [span.start] : []), ...stepsOnward(span), ...span.promotions])
        waiting.push([await this.#spans.beyond(step), relationBeyond(step, relation)]);
      for (const { move } of span.promotions) promotions.add(move);
    }
    const lists = [...promotions].map(({ keys }) => keys);
    const keys = lists.every((each) => each !== undefined) ? [...new Set(lists.flat())] : undefined;
    return [...found.values()].map(({ span, relation }) => ({
      span,
      relation: relation.kind === "promotion" ? { ...relation, keys } : relation,
    }));
  }

  /** Returns the spans before and after this one at its path, as far as they may have its secret or a copy of it. */
  async #namesakes({ path, start, end }: Span, relation: Relation): Promise<readonly [Span, Relation][]> {
    const found: [Span, Relation][] = [];
    if (start?.isShared)
      found.push([await this.#spans.after(path, start.move.seq - 1), asCopy(start.move.timeMs, relation)]);
    if (end?.isShared || end?.side === "to") {
      // A secret that arrives may be older than a read of its namesake in the trash, so its versions would pass for the ones read.
      const isKept = end.side === "from" || relation.kind === "promotion";
      found.push([await this.#spans.after(path, end.move.seq), isKept ? relation : { kind: "replacement" }]);
    }
    return found;
  }

  async #staysAfter(first: readonly Step[]): Promise<readonly Stay[]> {
    const waiting = first.map((step) => ({ step, isCopy: step.move.kind === "copy" }));
    const stays = new Map<string, Stay>();
    for (const { step, isCopy } of waiting) {
      const span = await this.#spans.beyond(step);
      if (stays.has(idOf(span))) continue;
      stays.set(idOf(span), stayOf(span, isCopy));
      for (const next of stepsOnward(span)) waiting.push({ step: next, isCopy: isCopy || next.move.kind === "copy" });
    }
    return [...stays.values()];
  }
}

function stepsOnward({ copies, end }: Span): readonly Step[] {
  return end?.side === "from" ? [...copies, end] : copies;
}

function isCloser(first: Relation, second: Relation): boolean {
  if (first.kind === "copy" && second.kind === "copy") return first.partedMs > second.partedMs;
  return CLOSEST_FIRST.indexOf(first.kind) < CLOSEST_FIRST.indexOf(second.kind);
}

function relationBeyond({ move }: Step, before: Relation): Relation {
  if (move.kind === "promotion") return { kind: "promotion", timeMs: move.timeMs };
  return move.kind === "copy" ? asCopy(move.timeMs, before) : before;
}

function asCopy(partedMs: number, before: Relation): Relation {
  const copy = { kind: "copy", partedMs } as const;
  return isCloser(before, copy) ? copy : before;
}

/** `within` names the mount of a span that has neither a start nor an end. */
function stayOf(span: Span, isCopy: boolean, within?: Step): Stay {
  const step = span.start ?? span.end ?? within;
  return { path: span.path, mount: step && mountOf(step.move[step.side]), ...periodOf(span), isCopy };
}

function mountOf({ mountPath, mountUuid }: MoveEnd): Stay["mount"] {
  return { path: mountPath, uuid: mountUuid };
}

function idOf({ path, start }: Span): string {
  return `${start?.move.seq} ${start?.side} ${path}`;
}
