/** Shows a ceremony until it ends: in place on a terminal, else as lines. */
import type { Ceremony } from "@strongroom/workflows/responses";
import type { Terminal } from "../input/terminal.ts";
import { ceremonyChanges, ceremonyText } from "./ceremony-text.ts";

const ERASE_BELOW = "\u001b[J";

/** Returns the last state. */
export async function showLive(terminal: Terminal, states: AsyncIterable<Ceremony>): Promise<Ceremony | undefined> {
  let before: Ceremony | undefined;
  let height = 0;
  for await (const ceremony of states) {
    if (terminal.interactive) {
      const text = ceremonyText(ceremony);
      const back = height === 0 ? "" : `\u001b[${height}A\r${ERASE_BELOW}`;
      terminal.out(`${back}${text}`);
      height = text.split("\n").length - 1;
    } else {
      for (const line of ceremonyChanges(before, ceremony)) terminal.out(`${line}\n`);
    }
    before = ceremony;
  }
  return before;
}
