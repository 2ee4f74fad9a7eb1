import { PassThrough } from "node:stream";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { nextLine, promptOn, promptOnPipe } from "./terminal.ts";

/** Terminal input that records whether it echoes. */
class FakeInput extends PassThrough {
  readonly modes: boolean[] = [];

  setRawMode(mode: boolean): this {
    this.modes.push(mode);
    return this;
  }
}

function prompt(): { readonly input: FakeInput; readonly answer: Promise<string> } {
  const input = new FakeInput();
  return { input, answer: promptOn(input as never, "") };
}

describe("the hidden prompt", () => {
  it("reads one line without echo, and restores the terminal", async () => {
    const { input, answer } = prompt();
    input.write("sec");
    input.write("ret\r");
    expect(await answer).toBe("secret");
    expect(input.modes).toEqual([true, false]);
    expect(input.listenerCount("data")).toBe(0);
    expect(input.isPaused()).toBe(true);
  });

  it("handles backspace, also before the first character", async () => {
    const { input, answer } = prompt();
    input.write("\u007fa\u007f\u007fxy\bz\n");
    expect(await answer).toBe("xz");
  });

  it.each([
    ["Ctrl-U", "mistake\u0015plum\r", "plum"],
    ["Ctrl-W", "ripe pear \u0017plum\r", "ripe plum"],
    ["backspace after an emoji", "pl🍐\u007fum\r", "plum"],
    ["the arrows", "pum\u001b[D\u001bOD\u001b[Al\u001b[C\u001b[C\u001b[Cs\r", "plums"],
    ["Home, Delete and End", "xlu\u001b[H\u001b[3~p\u0005m\r", "plum"],
    ["the marks around pasted text", "\u001b[200~pl\tum\u001b[201~\r", "pl\tum"],
    ["Ctrl-D", "\u0004", ""],
  ])("understands %s", async (_, keys, expected) => {
    const { input, answer } = prompt();
    for (const key of keys) input.write(key);
    expect(await answer).toBe(expected);
  });

  it("decodes a character that arrives in pieces", async () => {
    const { input, answer } = prompt();
    const bytes = Buffer.from("ключ\n");
    input.write(bytes.subarray(0, 3));
    input.write(bytes.subarray(3));
    expect(await answer).toBe("ключ");
  });

  it("refuses several pasted lines, of which it would keep only the first", async () => {
    const { input, answer } = prompt();
    input.write("-----BEGIN\rkey\r-----END\r");
    await expect(answer).rejects.toThrow("Several lines");
  });

  it("ends on Ctrl-C and restores the terminal", async () => {
    const { input, answer } = prompt();
    input.write("half\u0003");
    await expect(answer).rejects.toThrow("Interrupted");
    expect(input.modes).toEqual([true, false]);
  });
});

it("answers each prompt with the next line of a pipe", async () => {
  const input = new PassThrough();
  input.write("first\r\n\nthi");
  input.end("rd\nlast");
  for (const line of ["first", "", "third", "last", undefined]) expect(await nextLine(input)).toBe(line);
});

it("prompts at a pipe only if its line is late, and does not promise to hide it", async () => {
  using shown = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const [input, time] = [new PassThrough(), new VirtualTime()];
  const ask = () => promptOnPipe(input, "Password (will be hidden): ", time);
  input.write("ready\n");
  expect(await ask()).toBe("ready");
  time.advance(5000);
  expect(shown).not.toHaveBeenCalled();
  const answer = ask();
  time.advance(5000);
  expect(shown.mock.calls).toEqual([["Standard input is no terminal, so what you type may be shown.\nPassword: "]]);
  input.write("typed\n");
  expect(await answer).toBe("typed");
});
