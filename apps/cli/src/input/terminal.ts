/** Standard input, output and error, and a prompt that hides its input. */

import { isAscii } from "node:buffer";
import { fstatSync } from "node:fs";
import type { Readable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import type { ReadStream } from "node:tty";
import { foreignCodePage, mayHaveLostCharacters, SYSTEM, untilEndOfInput } from "@strongroom/os";
import type { Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { LocalError } from "../errors.ts";
import { TypedLine } from "./typed-line.ts";

export interface Terminal {
  /** `onFailure` runs if the text cannot be written, before that ends the process. */
  out(text: string, onFailure?: () => void): void;
  /** Writes bytes to standard output, and resolves when the reader has received them. */
  outBytes(bytes: Uint8Array): Promise<void>;
  error(text: string): void;
  /** True if standard output is a terminal. */
  readonly interactive: boolean;
  /** True if standard output is a regular file. */
  readonly outputIsFile?: boolean;
  /** True if the reader of standard output may not decode it as UTF-8, so that formats with escapes keep to ASCII. */
  readonly prefersAscii?: boolean;
  readonly inputIsTerminal?: boolean;
  /** Returns standard input as it arrives, whatever its size. */
  inputBytes(): AsyncIterable<Uint8Array>;
  /** Reads all of standard input, up to 32 MiB. */
  readInput(): Promise<Buffer>;
  /** Prompts on standard error and reads one line without showing it. From a pipe it reads the next line. */
  promptHidden(question: string): Promise<string>;
  /** Prompts on standard error and reads one visible line, or undefined after Ctrl-D. Missing unless standard input is a terminal. */
  readonly ask?: ((question: string) => Promise<string | undefined>) | undefined;
}

export const LOST_CHARACTERS =
  "WARNING! If PowerShell 5 has written this pipe, it has turned all but ASCII into ?. For such text, use a file or a prompt.\n";

const INPUT_BYTES_MAX = 32 * 1024 * 1024;
const PIPE_PROMPT_MS = 1000;
const CONTROL_C = "\u0003";
const CONTROL_D = "\u0004";

export function processTerminal(): Terminal {
  const prefersAscii = SYSTEM === "windows" && process.stdout.isTTY !== true;
  const checkOutput = prefersAscii ? codePageCheck() : undefined;
  return {
    out(text, onFailure) {
      checkOutput?.(Buffer.from(text));
      process.stdout.write(text, (error) => error && onFailure?.());
    },
    outBytes: (bytes) =>
      new Promise((resolve, reject) => {
        checkOutput?.(bytes);
        process.stdout.write(bytes, (error) => (error ? reject(error) : resolve()));
      }),
    error: (text) => void process.stderr.write(text),
    interactive: process.stdout.isTTY === true,
    prefersAscii,
    get outputIsFile() {
      return fstatSync(process.stdout.fd).isFile();
    },
    get inputIsTerminal() {
      return process.stdin.isTTY === true;
    },
    get ask() {
      return process.stdin.isTTY ? askVisibly : undefined;
    },
    inputBytes: () => untilEndOfInput(process.stdin),
    async readInput() {
      const chunks: Uint8Array[] = [];
      let length = 0;
      for await (const chunk of untilEndOfInput(process.stdin)) {
        length += chunk.length;
        if (length > INPUT_BYTES_MAX) throw new LocalError("Standard input is larger than 32 MiB.");
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    },
    promptHidden: (question) =>
      process.stdin.isTTY ? promptOn(process.stdin, question) : promptOnPipe(process.stdin, question),
  };
}

/** Returns a function that warns once of output that PowerShell would change. It gives a program a pipe also for `>`. */
function codePageCheck(): (bytes: Uint8Array) => void {
  let isChecked = false;
  return (bytes) => {
    if (isChecked || isAscii(bytes)) return;
    isChecked = true;
    const codePage = foreignCodePage(process.env);
    if (codePage === undefined || fstatSync(process.stdout.fd).isFile()) return;
    process.stderr.write(
      `WARNING! The output is not all ASCII, and PowerShell changes it by reading it in code page ${codePage}. For text, first run: [Console]::OutputEncoding = [Text.UTF8Encoding]::new()\n`,
    );
  };
}

/**
 * Reads the next line of a pipe. A script has it ready, and gets no prompt. A person may wait behind the pipe, as in Git Bash
 * without a pseudo console.
 */
export async function promptOnPipe(
  input: Readable,
  question: string,
  timers: Pick<Timers, "after"> = nodeTimers,
): Promise<string> {
  const shown = question.replace(" (will be hidden)", "");
  const cancel = timers.after(PIPE_PROMPT_MS, () =>
    process.stderr.write(`Standard input is no terminal, so what you type may be shown.\n${shown}`),
  );
  const line = (await nextLine(input).finally(cancel)) ?? "";
  if (mayHaveLostCharacters(process.env, `${line}\r\n`)) process.stderr.write(LOST_CHARACTERS);
  return line;
}

/** Returns `terminal` with some members replaced. A copy would run its getters, which open standard input. */
export function terminalWith(terminal: Terminal, replaced: Partial<Terminal>): Terminal {
  return Object.create(terminal, Object.getOwnPropertyDescriptors(replaced));
}

/** A terminal whose prompts fail, for -non-interactive. */
export function withoutPrompts(terminal: Terminal): Terminal {
  const fail = async (question: string): Promise<string> => {
    throw new LocalError(
      `-non-interactive was given, but the command needs input: ${question.trim().replace(/:$/, "")}`,
    );
  };
  return terminalWith(terminal, { promptHidden: fail, ask: terminal.ask && fail });
}

async function askVisibly(question: string): Promise<string | undefined> {
  process.stderr.write(question);
  const line = await nextLine(process.stdin);
  if (line === undefined) process.stderr.write("\n");
  return line;
}

/**
 * Reads one line, and leaves the rest of the input for the next prompt. Returns undefined at the end of the input.
 * PowerShell may begin the line with a byte order mark.
 */
export function nextLine(input: Readable): Promise<string | undefined> {
  if (input.readableEnded) return Promise.resolve(undefined);
  const chunks: Buffer[] = [];
  return new Promise((resolve, reject) => {
    const finish = (): void => {
      input.off("data", onData).off("end", finish).off("error", reject).pause();
      const line = Buffer.concat(chunks).toString();
      resolve(chunks.length === 0 ? undefined : line.replaceAll(/^\uFEFF|\r$/g, ""));
    };
    const onData = (chunk: Buffer): void => {
      const end = chunk.indexOf("\n");
      chunks.push(end < 0 ? chunk : chunk.subarray(0, end));
      if (end < 0) return;
      finish();
      input.unshift(chunk.subarray(end + 1));
    };
    input.on("data", onData).on("end", finish).on("error", reject).resume();
  });
}

/** Reads one line from a terminal without an echo. Throws `LocalError` on Ctrl-C, and if several lines are pasted. */
export function promptOn(
  input: Pick<ReadStream, "setRawMode" | "resume" | "pause" | "on" | "off">,
  question: string,
): Promise<string> {
  process.stderr.write(question);
  const decoder = new StringDecoder("utf8");
  const typed = new TypedLine();
  input.setRawMode(true);
  input.resume();
  return new Promise((resolve, reject) => {
    const finish = (settle: () => void) => {
      input.off("data", onData);
      input.setRawMode(false);
      input.pause();
      process.stderr.write("\n");
      settle();
    };
    const onData = (chunk: Buffer) => {
      const text = decoder.write(chunk);
      // The first line alone would be taken for the value.
      if (/[\r\n]/.test(text.trimEnd())) {
        return finish(() =>
          reject(new LocalError("Several lines were pasted, but this prompt takes one. Give such a value in a file.")),
        );
      }
      for (const character of text) {
        if (["\r", "\n", CONTROL_D].includes(character)) return finish(() => resolve(typed.text));
        if (character === CONTROL_C) return finish(() => reject(new LocalError("Interrupted.")));
        typed.add(character);
      }
    };
    input.on("data", onData);
  });
}
