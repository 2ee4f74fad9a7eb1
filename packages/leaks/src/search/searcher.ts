/** Searches one text for known forms and stored values, also behind escapes and encodings. */
import { present } from "@strongroom/runtime";
import type { Form } from "../forms/form.ts";
import { KEY_FORMS } from "../forms/key-forms.ts";
import { KUBERNETES_SECRET } from "../forms/kubernetes-secret.ts";
import { LABELLED_FORMS, ruleOfFile } from "../forms/labelled-forms.ts";
import { libraryForms } from "../forms/library-forms.ts";
import { LOGIN_FORMS } from "../forms/login-forms.ts";
import { OWN_FORMS } from "../forms/own-forms.ts";
import { VENDOR_FORMS } from "../forms/vendor-forms.ts";
import { boundedGunzip, DEPTH_MAX, decodedPieces, type Gunzip, type Piece } from "../text/decoded-views.ts";
import { bisect } from "./bisect.ts";
import { type Hit, STORED_RULE } from "./hit.ts";
import { NeedleIndex } from "./needle-index.ts";
import { withoutRepeats } from "./repeats.ts";
import type { StoredValues } from "./stored-values.ts";

/** The file that a text is from. */
export interface Origin {
  readonly name: string;
  /** Called if a part of the text is not searched. */
  readonly onUnread: (reason: string) => void;
}

export class Searcher {
  readonly #values: StoredValues | undefined;
  readonly #forms: readonly Form[] = [
    ...LABELLED_FORMS,
    KUBERNETES_SECRET,
    ...VENDOR_FORMS,
    ...LOGIN_FORMS,
    ...KEY_FORMS,
    ...OWN_FORMS,
    ...libraryForms(),
  ];
  readonly #keywords = new NeedleIndex(
    this.#forms.flatMap((label) => label.keywords.map((text) => ({ text, label }))),
    3,
  );

  constructor(values: StoredValues | undefined) {
    this.#values = values;
  }

  /** Returns the hits in the order of the text, in which each character is one byte. */
  find(text: string, origin?: Origin): readonly Hit[] {
    const hits = this.#find(text, 0, boundedGunzip(origin?.onUnread));
    if (hits.length > 0) return withoutRepeats(text, hits);
    const rule = origin && ruleOfFile(origin.name, text);
    return rule === undefined ? hits : [{ rule, offset: 0, value: text.trim() }];
  }

  /** True if a search of a part of these bytes could miss a match, because its keyword is outside of the part. */
  needsWhole(bytes: Buffer): boolean {
    return this.#forms.some(({ reachesFar, keywords }) => reachesFar && keywords.some((one) => bytes.includes(one)));
  }

  #find(text: string, depth: number, gunzip: Gunzip): readonly Hit[] {
    const plain = [...this.#byForm(text, depth), ...(this.#values?.find(text) ?? [])];
    if (depth === DEPTH_MAX) return plain.sort(byOffset);
    const hitsIn = (pieces: readonly Piece[]): readonly Hit[] =>
      pieces.length === 0 ? [] : this.#find(pieces.map((each) => each.text).join(""), depth + 1, gunzip);
    const pieces = decodedPieces(text, gunzip);
    const hits = [...plain, ...revealed(hitsIn(pieces), pieces, plain)];
    // These pieces end anywhere, so a form could match a part of a token in them.
    const further = this.#values?.piecesAfterFalseEscapes(text) ?? [];
    const stored = hitsIn(further).filter(({ rule }) => rule === STORED_RULE);
    return [...hits, ...revealed(stored, further, hits)].sort(byOffset);
  }

  #byForm(text: string, depth: number): readonly Hit[] {
    const offsets = new Map<Form, number[]>();
    this.#keywords.search(text, (form, offset) => {
      if (offsets.get(form)?.push(offset) === undefined) offsets.set(form, [offset]);
    });
    // Two forms of one rule may match at the same place, and then the later one counts.
    const hits = new Map<string, Hit>();
    for (const form of this.#forms) {
      const at = form.keywords.length === 0 ? [] : offsets.get(form);
      if (at === undefined || (form.isNeverDecoded && depth > 0)) continue;
      for (const [offset, value, rule = form.rule] of form.find(text, at))
        hits.set(`${rule} ${offset}`, { rule, offset, value, rank: form.rank });
    }
    return [...hits.values()];
  }
}

/** Returns those `hits` in the pieces that only decoding reveals, with their offsets in the original. */
function revealed(hits: readonly Hit[], pieces: readonly Piece[], plain: readonly Hit[]): readonly Hit[] {
  if (hits.length === 0) return hits;
  const known = Map.groupBy(plain.toSorted(byOffset), kindOf);
  const added: Hit[] = [];
  let index = -1;
  let [pieceStart, pieceEnd] = [0, 0];
  for (const hit of hits) {
    while (hit.offset >= pieceEnd) [pieceStart, pieceEnd] = [pieceEnd, pieceEnd + (pieces[++index]?.text.length ?? 1)];
    const { offset, start, end, isCompressed } = present(pieces[index], "a hit lies in a piece");
    if (hasBetween(known.get(kindOf(hit)) ?? [], start, end)) continue;
    added.push({ ...hit, offset: isCompressed ? offset : Math.min(end, offset + hit.offset - pieceStart) });
  }
  return added;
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
  return (hits[bisect(hits, ({ offset }) => offset < start)]?.offset ?? end) < end;
}
