/** The key share in a request. */
import { invalid, type JsonNode } from "@strongroom/logical";
import { InvalidShareError, parseShare } from "@strongroom/seal";

const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
/** The control characters of the escapes with a letter; other escaped characters stand for themselves (RFC 8259 §7). */
const CONTROLS: ReadonlyMap<number, number> = new Map([
  [0x62, 0x08],
  [0x66, 0x0c],
  [0x6e, 0x0a],
  [0x72, 0x0d],
  [0x74, 0x09],
]);
/** Occurs in no share, so the text is rejected. */
const NOT_ASCII = 0xff;

/** Parses the body's bytes into bytes and wipes them in the body: a share never becomes a string. */
export function shareOf(node: JsonNode | undefined, orElse = ""): Uint8Array {
  if (node === undefined || (node.kind === "string" && node.end - node.start === 2)) {
    throw invalid(`'key' must be specified in request body as JSON${orElse}`);
  }
  if (node.kind !== "string") throw new InvalidShareError("'key' must be a valid hex or base64 string");
  const text = node.bytes().subarray(1, -1);
  try {
    return parseShare(resolveEscapes(text));
  } finally {
    text.fill(0);
  }
}

/**
 * Resolves the escapes of a JSON string in place. Clients escape a newline from a file, and some escape the "/" or "+"
 * of base64. The scanner has already validated the escapes.
 */
function resolveEscapes(text: Uint8Array): Uint8Array {
  let length = 0;
  for (let at = 0; at < text.length; length++) {
    const character = text[at++] as number;
    if (character !== BACKSLASH) {
      text[length] = character;
      continue;
    }
    const escaped = text[at++] as number;
    if (escaped !== LETTER_U) {
      text[length] = CONTROLS.get(escaped) ?? escaped;
      continue;
    }
    let code = 0;
    for (const end = at + 4; at < end; at++) code = code * 16 + hexValue(text[at] as number);
    text[length] = code < 0x80 ? code : NOT_ASCII;
  }
  return text.subarray(0, length);
}

function hexValue(digit: number): number {
  return digit < 0x3a ? digit - 0x30 : (digit | 0x20) - 0x57;
}
