/** The output of a command that follows a stream: one line for each message, and interruptions on standard error. */
import { utf8 } from "@strongroom/runtime";
import { LocalError, type RemoteError } from "../errors.ts";
import type { ReconnectOptions } from "../http/live-stream.ts";
import type { Context } from "../input/context.ts";
import type { FlagsOf } from "../input/flags.ts";
import type { Terminal } from "../input/terminal.ts";
import { FORMAT_FLAG, formatFrom } from "./format.ts";
import { escapedFor, unitEscape } from "./json-text.ts";

export const STREAM_FORMAT_FLAG: FlagsOf<"format", "string"> = {
  format: {
    ...FORMAT_FLAG.format,
    values: ["table", "json"],
    help: "Output format: table, or json with one object a line.",
  },
};

export function printsJson(context: Context, flag: string | undefined): boolean {
  const format = formatFrom(context, flag);
  if (format === "table" || format === "json") return format === "json";
  throw new LocalError(`A stream cannot be printed as ${format}: use -format=table or -format=json.`);
}

export class StreamOutput {
  readonly #terminal: Terminal;
  #state: "connecting" | "connected" | "interrupted" = "connecting";

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  /** The callbacks for a stream that reconnects. */
  get progress(): Pick<ReconnectOptions, "onOpen" | "onRetry"> {
    return { onOpen: () => this.#connected(), onRetry: (error) => this.#interrupted(error) };
  }

  #connected(): void {
    if (this.#state === "interrupted") this.#terminal.error("Reconnected.\n");
    this.#state = "connected";
  }

  /** Throws `error` if there never was a connection, since the address is then probably wrong. */
  #interrupted(error: RemoteError): void {
    if (this.#state === "connecting") throw error;
    if (this.#state !== "connected") return;
    this.#state = "interrupted";
    this.#terminal.error(`${error.message}\nReconnecting…\n`);
  }

  /** Resolves when the reader has the line. Escapes control characters, since other clients chose the text. */
  line(text: string): Promise<void> {
    const escaped = escapedFor(this.#terminal, text.replaceAll(/\p{Cc}/gu, withoutControls));
    return this.#terminal.outBytes(utf8(`${escaped}\n`));
  }
}

/** Escapes the characters that command a terminal, break a line or change the direction of text, as JSON would. */
export function withoutControls(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, unitEscape);
}
