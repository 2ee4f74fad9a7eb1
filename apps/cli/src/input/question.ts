import { LocalError } from "../errors.ts";
import type { Terminal } from "./terminal.ts";

export interface Question {
  /** The value of the question's flag. */
  readonly given: string | undefined;
  readonly question: string;
  /** The answer for an empty line, and for a run that asks no questions. */
  readonly fallback: string;
  readonly asks: boolean;
}

/** Returns the flag's value. Without one it asks, if standard input is a terminal. Throws `LocalError` on Ctrl-D. */
export async function answerOf(terminal: Terminal, { given, question, fallback, asks }: Question): Promise<string> {
  if (given !== undefined) return given;
  if (!asks || terminal.ask === undefined) return fallback;
  const answer = await terminal.ask(`${question} [${fallback || "none"}]: `);
  if (answer === undefined) throw new LocalError("The input has ended without an answer.");
  return answer.trim() || fallback;
}

/** Asks before a plan is carried out. Throws `LocalError` unless the answer is yes, which it is without a terminal. */
export async function confirm(
  terminal: Terminal,
  { question = "Go on?", refusal = "Nothing was changed." }: Partial<Record<"question" | "refusal", string>> = {},
): Promise<void> {
  if (terminal.ask === undefined) return;
  if ((await terminal.ask(`${question} Type "yes": `))?.trim() !== "yes") throw new LocalError(refusal);
}
