import { shellQuoted } from "@strongroom/runtime/shell-quote";

/** Returns a text as one word of a POSIX shell, with quotes only if it needs them. */
export function shellWord(text: string): string {
  return /^[\w%+,./:@=-]+$/.test(text) ? text : shellQuoted(text);
}
