/** The values of a cluster's secrets, and the search for them and their secret parts in many spellings. */
import { exactSource } from "@strongroom/json/exact";
import type { StoredSecret } from "../finding.ts";
import { isCommon, VALUE_BYTES_MIN } from "../text/common-values.ts";
import type { Piece } from "../text/decoded-views.ts";
import { decoded, ESCAPINGS, escapedLines } from "../text/escapings.ts";
import { afterFalseEscapes } from "./false-escapes.ts";
import { type Hit, STORED_RULE } from "./hit.ts";
import { NeedleIndex } from "./needle-index.ts";
import { SortedNeedles } from "./sorted-needles.ts";
import { base64Needles, jsonForms, spellingsOf } from "./spellings.ts";
import { isPem, partsOf } from "./value-parts.ts";

/** Longer values are searched by their middle, so that they fit into the overlap of two chunks in any encoding. */
const SEARCHED_BYTES_MAX = 2048;
const LINE_BYTES_MIN = 40;
/** Keys of elliptic curves have no more lines. */
const SHORT_KEY_LINES_MAX = 5;
const SHORT_KEY_REACH_BYTES = 2048;

interface Spelling {
  readonly value: string;
  /** For a needle in base64: the bytes that it encodes, and the characters of its group of four that precede it. */
  readonly encoded?: { readonly bytes: string; readonly lead: number };
  /** A text that must precede the needle. */
  readonly after?: string | undefined;
}

/** The places of each text, by path and key. */
type Places = Map<string, Map<string, StoredSecret>>;

export class StoredValues {
  readonly #wholes: Places = new Map();
  readonly #parts: Places = new Map();
  readonly #values = new Set<string>();
  #needles:
    | { readonly index: NeedleIndex<Spelling>; readonly texts: readonly string[]; sorted?: SortedNeedles }
    | undefined;
  /** The number of values that are searched, including repeated ones. */
  added = 0;
  /** The number of values that are too short or too common to be searched. */
  ignored = 0;

  /** The number of different values that are searched. */
  get size(): number {
    return this.#values.size;
  }

  /** Adds the values of one version of a secret. `data` is parsed JSON, in which exact numbers are raw JSON. */
  add(secret: Omit<StoredSecret, "key">, data: unknown, key = ""): void {
    const text = textOf(data);
    if (text !== undefined) {
      this.#addValue({ ...secret, key }, Buffer.from(text.trim()).toString("latin1"));
      return;
    }
    if (typeof data !== "object" || data === null) return;
    for (const [name, member] of Object.entries(data)) this.add(secret, member, key === "" ? name : `${key}.${name}`);
  }

  find(text: string): Hit[] {
    const hits: Hit[] = [];
    if (this.size === 0) return hits;
    this.#prepared().index.search(text, ({ value, encoded, after }, offset, length) => {
      // The characters at both ends also encode neighbouring bytes, so only decoding tells similar values apart.
      const around =
        encoded && Buffer.from(text.slice(Math.max(0, offset - encoded.lead), offset + length + 1), "base64");
      if (encoded && !around?.includes(encoded.bytes, 0, "latin1")) return;
      if (after !== undefined && !text.slice(Math.max(0, offset - SHORT_KEY_REACH_BYTES), offset).includes(after))
        return;
      const [secrets, partOf] = [this.#wholes, this.#parts].map((places) => [...(places.get(value)?.values() ?? [])]);
      hits.push({ rule: STORED_RULE, offset, value, secrets, partOf });
    });
    return hits;
  }

  /** Decodes the places at which a value may begin inside what looks like an escape. */
  piecesAfterFalseEscapes(text: string): readonly Piece[] {
    if (this.size === 0) return [];
    const needles = this.#prepared();
    return ESCAPINGS.flatMap((escaping) =>
      escapedLines(text, escaping).flatMap(([start, end]) => {
        needles.sorted ??= new SortedNeedles(needles.texts);
        return afterFalseEscapes(text, [start, end], escaping, needles.sorted).map(([offset, to]) => ({
          text: `${decoded(text.slice(offset, Math.min(to, end)), escaping)}\n`,
          offset,
          start,
          end,
        }));
      }),
    );
  }

  #prepared() {
    if (this.#needles !== undefined) return this.#needles;
    const all = [...new Set([...this.#wholes.keys(), ...this.#parts.keys()])].flatMap(needlesOf);
    this.#needles = { index: new NeedleIndex(all, VALUE_BYTES_MIN), texts: all.map(({ text }) => text) };
    return this.#needles;
  }

  #addValue(secret: StoredSecret, value: string): void {
    const isSearched = !isPem(value) && !isCommon(secret.key, value);
    const parts = partsOf(secret.key, value);
    if (!isSearched && parts.length === 0) {
      this.ignored++;
      return;
    }
    this.added++;
    this.#values.add(value);
    if (isSearched) addPlace(this.#wholes, value, secret);
    for (const part of parts) addPlace(this.#parts, part, secret);
    this.#needles = undefined;
  }
}

function addPlace(all: Places, text: string, secret: StoredSecret): void {
  const places = all.getOrInsertComputed(text, () => new Map());
  const id = `${secret.path}\0${secret.key}`;
  const { version, current } = places.get(id) ?? secret;
  places.set(id, { ...secret, version: Math.min(version, secret.version), current: current || secret.current });
}

function textOf(data: unknown): string | undefined {
  if (typeof data === "string" || typeof data === "number" || typeof data === "boolean") return String(data);
  return exactSource(data);
}

function needlesOf(value: string): { readonly text: string; readonly label: Spelling }[] {
  // A key is searched by one of its lines, since files indent it or end its lines differently.
  const lines = (isPem(value) ? value.split("\n") : [])
    .map((line) => line.trim())
    .filter((line) => line.length >= LINE_BYTES_MIN && !line.startsWith("-----"));
  const whole = lines.at(-1) ?? value;
  const start = Math.max(0, (whole.length - SEARCHED_BYTES_MAX) >> 1);
  const searched = whole.slice(start, start + SEARCHED_BYTES_MAX);
  // The last line of a short key is its public half, which its certificate has too.
  const after = lines.length > 1 && lines.length <= SHORT_KEY_LINES_MAX ? lines[0] : undefined;
  return [
    ...spellingsOf(searched)
      .filter((text) => text.length >= VALUE_BYTES_MIN)
      .map((text) => ({ text, label: { value, after: text === searched ? after : undefined } })),
    ...[...new Set([searched, ...jsonForms(searched)])].flatMap((bytes) =>
      base64Needles(bytes).map(({ text, lead }) => ({ text, label: { value, encoded: { bytes, lead } } })),
    ),
  ];
}
