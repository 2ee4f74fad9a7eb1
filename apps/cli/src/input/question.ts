import type { Terminal } from "./terminal.ts";

export interface Question {
  /** The value of the question's flag. */
  readonly given: string | undefined;
  readonly question: string;
  /** The answer for an empty line, and for a run that asks no questions. */
  readonly fallback: string;
  readonly asks: boolean;
}

/** Returns the flag's value. Without one it asks, if standard input is a terminal. */
export async function answerOf(terminal: Terminal, { given, question, fallback, asks }: Question): Promise<string> {
  if (given !== undefined) return given;
  if (!asks || terminal.ask === undefined) return fallback;
  return (await terminal.ask(`${question} [${fallback || "none"}]: `)).trim() || fallback;
}
