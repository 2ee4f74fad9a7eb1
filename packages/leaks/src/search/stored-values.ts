/** The values of a cluster's secrets, and the search for them in their raw form and inside base64. */
import type { StoredSecret } from "../finding.ts";
import { isCommon, VALUE_BYTES_MIN } from "./common-values.ts";
import { type Hit, STORED_RULE } from "./hit.ts";
import { NeedleIndex } from "./needle-index.ts";

/** Longer values are searched by a part, so that they fit into the overlap of two chunks in any encoding. */
const PART_BYTES_MAX = 2048;
const LINE_BYTES_MIN = 40;

interface Spelling {
  readonly value: string;
  /** For a needle in base64: the bytes that it encodes, and the characters of its group of four that precede it. */
  readonly encoded?: { readonly bytes: string; readonly lead: number };
}

export class StoredValues {
  /** The places of each value, by path and key. */
  readonly #places = new Map<string, Map<string, StoredSecret>>();
  #index: NeedleIndex<Spelling> | undefined;
  /** The number of values that are too short or too common to be searched. */
  ignored = 0;

  /** The number of different values that are searched. */
  get size(): number {
    return this.#places.size;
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
    if (this.#places.size === 0) return hits;
    this.#index ??= new NeedleIndex([...this.#places.keys()].flatMap(needlesOf), VALUE_BYTES_MIN);
    this.#index.search(text, ({ value, encoded }, offset, length) => {
      // The characters at both ends also encode neighbouring bytes, so only decoding tells similar values apart.
      const around =
        encoded && Buffer.from(text.slice(Math.max(0, offset - encoded.lead), offset + length + 1), "base64");
      if (encoded && !around?.includes(encoded.bytes, 0, "latin1")) return;
      hits.push({ rule: STORED_RULE, offset, value, secrets: [...(this.#places.get(value)?.values() ?? [])] });
    });
    return hits;
  }

  #addValue(secret: StoredSecret, value: string): void {
    if (isCommon(secret.key, value)) {
      this.ignored++;
      return;
    }
    const places = this.#places.get(value) ?? new Map<string, StoredSecret>();
    const id = `${secret.path}\0${secret.key}`;
    const { version, current } = places.get(id) ?? secret;
    places.set(id, { ...secret, version: Math.min(version, secret.version), current: current || secret.current });
    this.#places.set(value, places);
    this.#index = undefined;
  }
}

function textOf(data: unknown): string | undefined {
  if (typeof data === "string" || typeof data === "number" || typeof data === "boolean") return String(data);
  return typeof data === "object" && data !== null && "rawJSON" in data && Object.isFrozen(data)
    ? String(data.rawJSON)
    : undefined;
}

function needlesOf(value: string): { readonly text: string; readonly label: Spelling }[] {
  const part = partOf(value);
  // A form in a URL has a plus for each space. Its other escapes are decoded in the text.
  const raw = new Set([part, part.replaceAll(" ", "+")]);
  const encoded = new Set([part, ...jsonForms(part)]);
  return [
    ...[...raw].map((text) => ({ text, label: { value } })),
    ...[...encoded].flatMap((bytes) => [0, 1, 2].flatMap((shift) => base64Needles(value, bytes, shift))),
  ];
}

/** A key or certificate is searched by one of its lines, since files indent it or end its lines differently. */
function partOf(value: string): string {
  const body = value.startsWith("-----BEGIN ") ? (value.split("-----END ")[0] ?? "") : "";
  const line = body.split(/\r?\n/).findLast((each) => each.length >= LINE_BYTES_MIN && !each.startsWith("-----"));
  const whole = line ?? value;
  const start = Math.max(0, (whole.length - PART_BYTES_MAX) >> 1);
  return whole.slice(start, start + PART_BYTES_MAX);
}

/** The ways in which JavaScript, Go, Python and PHP write the bytes in a JSON string. */
function jsonForms(bytes: string): readonly string[] {
  if (/^[\w .:+=-]*$/.test(bytes)) return [];
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const plain = JSON.stringify(Buffer.from(bytes, "latin1").toString()).slice(1, -1);
  const ascii = plain.replace(/[\u0080-\uffff]/g, escaped);
  return [plain, plain.replace(/[<>&]/g, escaped), ascii, ascii.replaceAll("/", "\\/")].map((form) =>
    Buffer.from(form).toString("latin1"),
  );
}

/** Returns the characters that depend only on `bytes` if `shift` other bytes precede them, in both alphabets. */
function base64Needles(
  value: string,
  bytes: string,
  shift: number,
): { readonly text: string; readonly label: Spelling }[] {
  const lead = Math.ceil((shift * 8) / 6);
  const text = btoa("\0".repeat(shift) + bytes).slice(lead, Math.floor(((shift + bytes.length) * 8) / 6));
  const label = { value, encoded: { bytes, lead } };
  return [...new Set([text, text.replaceAll("+", "-").replaceAll("/", "_")])].map((each) => ({ text: each, label }));
}
