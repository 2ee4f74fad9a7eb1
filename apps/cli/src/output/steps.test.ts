import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import type { Terminal } from "../input/terminal.ts";
import { formatDuration, Steps } from "./steps.ts";

function screen(interactive: boolean): { readonly terminal: Terminal; readonly text: () => string } {
  let text = "";
  const terminal: Terminal = {
    out: (more) => {
      text += more;
    },
    outBytes: async () => undefined,
    error: () => undefined,
    interactive,
    inputBytes: () => Readable.from([]),
    readInput: async () => Buffer.alloc(0),
    promptHidden: async () => "",
  };
  return { terminal, text: () => text };
}

describe("Steps", () => {
  it("prints one plain line for each step in a pipe, also for the failing one", async () => {
    const { terminal, text } = screen(false);
    const steps = new Steps(terminal);
    expect(
      await steps.run(
        "Count",
        async () => 3,
        (n) => `Counted to ${n}`,
      ),
    ).toBe(3);
    await expect(steps.run("Break", () => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
    expect(text()).toMatch(/^✓ Counted to 3 +\d+ ms\n✗ Break +\d+ ms\n$/);
  });

  it("shows a spinner on a terminal and leaves the same lines", async () => {
    const { terminal, text } = screen(true);
    await new Steps(terminal).run("Work", async () => undefined);
    expect(text()).toContain("\r\u001b[2K⠋ Work …");
    const left = text().split("\r\u001b[2K").at(-1);
    expect(left).toMatch(/^✓ Work +\d+ ms\n$/);
  });
});

describe("formatting", () => {
  it("prints durations in a suitable unit", () => {
    expect([0.4, 999, 1000, 12_345].map(formatDuration)).toEqual(["0 ms", "999 ms", "1.00 s", "12.35 s"]);
  });
});
