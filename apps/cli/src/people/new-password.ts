import { LocalError } from "../errors.ts";
import type { Terminal } from "../input/terminal.ts";

/** A person at a terminal types it twice, and a pipe gives one line. Throws `LocalError`. */
export async function promptNewPassword(terminal: Terminal): Promise<string> {
  const password = await terminal.promptHidden("New password (will be hidden): ");
  if (password === "") throw new LocalError("The password is empty. Nothing was changed.");
  if (terminal.ask !== undefined && (await terminal.promptHidden("New password again: ")) !== password)
    throw new LocalError("The two passwords differ. Nothing was changed.");
  return password;
}
