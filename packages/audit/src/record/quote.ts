/**
 * Quotes text for a record: JSON on one line, without characters that a terminal or a line reader could misinterpret.
 */

/** Text that needs no escaping in JSON, such as most paths, names and times. */
const PLAIN = /^[\w .:/@*+,;=-]*$/;

export function quote(text: string): string {
  return PLAIN.test(text) ? `"${text}"` : onOneLine(JSON.stringify(text));
}

export function quoteAll(texts: readonly string[]): string {
  return texts.length === 1 ? `[${quote(texts[0] as string)}]` : `[${texts.map(quote).join(",")}]`;
}

/** DEL, the C1 controls, and Unicode's line and paragraph separators: JSON allows them, but line readers do not. */
const UNSAFE = /[\u007f-\u009f\u2028\u2029]/g;

/** Escapes such characters in JSON, where they can only be inside strings. */
export function onOneLine(json: string): string {
  // Searching costs a fraction of replacing with a function.
  if (json.search(UNSAFE) < 0) return json;
  return json.replace(UNSAFE, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
