/** Saves output that cannot be delivered in a private file. Standard error often goes to a log, so it gets only the path. */

import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { MODE, temporaryDirectory } from "@strongroom/os";
import { asError } from "@strongroom/runtime";
import { UndeliveredError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { terminalWith } from "../input/terminal.ts";

export async function savingUndelivered(context: Context, run: (context: Context) => Promise<number>): Promise<number> {
  const { terminal, environment } = context;
  let file: string | undefined;
  const save = (text: string): string => {
    try {
      file ??= join(temporaryDirectory("strongroom-undelivered-", { inMemory: environment }), "output");
      appendFileSync(file, text, { mode: MODE.private });
      return `The server may not repeat its response. It is saved in ${file}, which you must delete after use.`;
    } catch (error) {
      return `The response could not be saved: ${asError(error).message}`;
    }
  };
  const out = (text: string): void =>
    terminal.out(text, () => terminal.error(`Cannot write to standard output. ${save(text)}\n`));
  try {
    return await run({ ...context, terminal: terminalWith(terminal, { out }) });
  } catch (error) {
    if (error instanceof UndeliveredError) error.message += `\n${save(error.response())}`;
    throw error;
  }
}
