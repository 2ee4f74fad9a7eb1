/** Every value that the model test stores is a unique marker, so that it is recognized wherever it turns up. */

const LETTERS = "JKQWXZ";
const LENGTH = 24;
const MARKER = /[JKQWXZ]{24}/g;

/** A password policy that makes a rotation generate markers. */
export const MARKER_POLICY = `length = ${LENGTH}\nrule "charset" { charset = "${LETTERS}" }`;

export function markerOf(serial: number): string {
  const digits = serial.toString(LETTERS.length).padStart(LENGTH, "0");
  return digits.replace(/\d/g, (digit) => LETTERS.charAt(Number(digit)));
}

export function markersIn(text: string): readonly string[] {
  return [...new Set(text.match(MARKER))];
}
