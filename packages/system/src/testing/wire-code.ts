/** The outcome of a request in one line: `ok`, or the error's code and message. */
import { StrongroomError } from "@strongroom/runtime";

/** Rethrows anything but a `StrongroomError`, since a client must never get one. */
export async function wireCode(answer: Promise<unknown>): Promise<string> {
  try {
    await answer;
    return "ok";
  } catch (error) {
    if (error instanceof StrongroomError) return `${error.code}: ${error.message}`;
    throw error;
  }
}
