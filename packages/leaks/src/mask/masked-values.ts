/** The values that a `Masker` hides, and the search for them. In searched text, each character is one byte. */
import { NeedleIndex } from "../search/needle-index.ts";
import { SortedNeedles } from "../search/sorted-needles.ts";
import { EscapeFilter } from "./escape-filter.ts";
import { printedForms } from "./printed-forms.ts";
import { type Span, WordFilter } from "./word-filter.ts";

/** Masking a shorter value would make any output unreadable. */
export const MASKED_BYTES_MIN = 4;
/** A longer form is searched in pieces, which bounds both the text that is held back and the cost of a comparison. */
const PIECE_BYTES = 96;
/** The number of a name's latest values that stay masked. Its first one always does. */
const HISTORY_MAX = 100;
/** The index with this window is the faster one, since fewer places look like the start of a needle. */
const WIDE_WINDOW = 8;

export class MaskedValues {
  /** The number of bytes by which an occurrence may reach into the lines around it. */
  lineMargin = 0;
  escapes: EscapeFilter = new EscapeFilter([]);
  needles: SortedNeedles = new SortedNeedles([]);
  readonly #histories = new Map<string, readonly string[]>();
  #long: { readonly filter: WordFilter; readonly index: NeedleIndex<undefined> } | undefined;
  /** Set if there are needles below the wide window. They need a slower pass over the whole text. */
  #short: NeedleIndex<undefined> | undefined;

  /** Adds values by name. The values that they replace stay masked. */
  add(values: ReadonlyMap<string, string>): void {
    const changed = [...values].filter(([name, value]) => this.#histories.get(name)?.at(-1) !== value);
    if (changed.length === 0) return;
    for (const [name, value] of changed) {
      if (value.trim().includes("\n")) this.lineMargin = PIECE_BYTES;
      const history = [...(this.#histories.get(name) ?? []), value];
      this.#histories.set(name, history.length > HISTORY_MAX + 1 ? history.toSpliced(1, 1) : history);
    }
    const forms = [...this.#histories].flatMap(([name, history]) =>
      [...new Set(history)].flatMap((value) => printedForms(name, value, MASKED_BYTES_MIN)),
    );
    const needles = [...new Set(forms.flatMap(piecesOf))].filter(({ length }) => length >= MASKED_BYTES_MIN);
    this.needles = new SortedNeedles(needles);
    this.escapes = new EscapeFilter(needles);
    const { long, short } = Object.groupBy(needles, ({ length }) => (length < WIDE_WINDOW ? "short" : "long"));
    const unlabeled = (text: string) => ({ text, label: undefined });
    this.#long = long && { filter: new WordFilter(long), index: new NeedleIndex(long.map(unlabeled), WIDE_WINDOW) };
    this.#short = short && new NeedleIndex(short.map(unlabeled), 3);
  }

  /** Returns the occurrences in no order. They may overlap. */
  find(text: string): Span[] {
    const spans: Span[] = [];
    this.#short?.search(text, (_, start, length) => spans.push([start, start + length]));
    for (const [from, to] of this.#long?.filter.regions(text) ?? []) {
      this.#long?.index.search(text.slice(from, to), (_, at, length) => spans.push([from + at, from + at + length]));
    }
    return spans;
  }

  /** Returns the first offset at which further text could complete an occurrence, or the length of the text. */
  unfinishedFrom(text: string): number {
    let start = Math.max(0, text.length - PIECE_BYTES + 1);
    while (start < text.length && !(this.escapes.mayBegin(text, start) && this.needles.isBeginning(text.slice(start))))
      start++;
    return start;
  }
}

/** The pieces overlap, so that the start of a later one is never released like the end of a prompt. */
function piecesOf(form: string): readonly string[] {
  const step = PIECE_BYTES - WIDE_WINDOW;
  const lastStart = Math.max(0, form.length - PIECE_BYTES);
  return Array.from({ length: Math.ceil(lastStart / step) + 1 }, (_, piece) => {
    const start = Math.min(piece * step, lastStart);
    return form.slice(start, start + PIECE_BYTES);
  });
}
