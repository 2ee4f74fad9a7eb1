/** Searches one text for known forms and stored values, also behind escapes and encodings. */
import { present } from "@strongroom/runtime";
import { decodedPieces, type Piece } from "./decoded-views.ts";
import { type Hit, STORED_RULE } from "./hit.ts";
import { libraryForms } from "./library-forms.ts";
import { NeedleIndex } from "./needle-index.ts";
import { type Form, OWN_FORMS } from "./own-forms.ts";
import type { StoredValues } from "./stored-values.ts";

/** The number of encodings around a value, such as JSON in base64 in JSON. */
const DEPTH_MAX = 3;

export class Searcher {
  readonly #values: StoredValues | undefined;
  readonly #forms: readonly Form[] = [...OWN_FORMS, ...libraryForms()];
  readonly #keywords = new NeedleIndex(
    this.#forms.flatMap((label) => label.keywords.map((text) => ({ text, label }))),
    3,
  );

  constructor(values: StoredValues | undefined) {
    this.#values = values;
  }

  /** Returns the hits in the order of the text, in which each character is one byte. */
  find(text: string, depth = 0): readonly Hit[] {
    const plain = [...this.#byForm(text), ...(this.#values?.find(text) ?? [])];
    const pieces = depth < DEPTH_MAX ? decodedPieces(text) : [];
    const decoded = pieces.length === 0 ? [] : this.#inPieces(pieces, plain, depth);
    return [...plain, ...decoded].sort(byOffset);
  }

  #byForm(text: string): readonly Hit[] {
    const wanted = new Set<Form>();
    this.#keywords.search(text, (form) => void wanted.add(form));
    // Two forms of one rule may match at the same place.
    const hits = new Map<string, Hit>();
    for (const form of this.#forms.filter((each) => wanted.has(each))) {
      for (const [offset, value] of form.find(text))
        hits.set(`${form.rule} ${offset}`, { rule: form.rule, offset, value });
    }
    return [...hits.values()];
  }

  /** Returns the hits that only decoding reveals, with their offsets in the original. */
  #inPieces(pieces: readonly Piece[], plain: readonly Hit[], depth: number): readonly Hit[] {
    const hits = this.find(pieces.map(({ text }) => text).join(""), depth + 1);
    if (hits.length === 0) return hits;
    const known = Map.groupBy(plain.toSorted(byOffset), kindOf);
    const added: Hit[] = [];
    let index = -1;
    let [pieceStart, pieceEnd] = [0, 0];
    for (const hit of hits) {
      while (hit.offset >= pieceEnd)
        [pieceStart, pieceEnd] = [pieceEnd, pieceEnd + (pieces[++index]?.text.length ?? 1)];
      const { offset, start, end } = present(pieces[index], "a hit lies in a piece");
      if (hasBetween(known.get(kindOf(hit)) ?? [], start, end)) continue;
      added.push({ ...hit, offset: Math.min(end, offset + hit.offset - pieceStart) });
    }
    return added;
  }
}

function byOffset(a: Hit, b: Hit): number {
  return a.offset - b.offset;
}

/** A form matches a value with and without its escapes, so the two cannot be compared. */
function kindOf({ rule, value }: Hit): string {
  return rule === STORED_RULE ? value : rule;
}

/** `hits` are in the order of the text. */
function hasBetween(hits: readonly Hit[], start: number, end: number): boolean {
  let [low, high] = [0, hits.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((hits[middle] as Hit).offset < start) low = middle + 1;
    else high = middle;
  }
  return (hits[low]?.offset ?? end) < end;
}
