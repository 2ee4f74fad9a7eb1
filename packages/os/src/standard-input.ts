/** The kind of the standard input. */
import { constants, fstatSync } from "node:fs";

/** Node's `isFIFO` is always false on Windows. */
const PIPE_TYPE = 0o010000;

/** True for a pipe or a file. A socket does not count: programs that start others leave one there, with nothing in it. */
export function isInputRedirected(): boolean {
  const input = fstatSync(0);
  return (input.mode & constants.S_IFMT) === PIPE_TYPE || input.isFile();
}
