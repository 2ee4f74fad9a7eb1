/** The end of a text that the user types. On Windows, Node passes the keys for it on as data. */
import { SYSTEM } from "./name.ts";

type Input = AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };

const CONTROL_D = 0x04;
const CONTROL_Z = 0x1a;

/** What the user presses to end a text. A console of Windows delivers only whole lines. */
export const END_OF_INPUT_KEYS: string = SYSTEM === "windows" ? "Ctrl-Z and Enter" : "Ctrl-D";

/** Returns the bytes of `input` up to its end, or at a terminal up to `END_OF_INPUT_KEYS`. */
export function untilEndOfInput(input: Input): AsyncIterable<Uint8Array> {
  return SYSTEM === "windows" && input.isTTY === true ? untilEndKey(input) : input;
}

async function* untilEndKey(input: Input): AsyncGenerator<Uint8Array> {
  for await (const chunk of input) {
    const end = chunk.findIndex((byte) => byte === CONTROL_Z || byte === CONTROL_D);
    yield end < 0 ? chunk : chunk.subarray(0, end);
    if (end >= 0) return;
  }
}
