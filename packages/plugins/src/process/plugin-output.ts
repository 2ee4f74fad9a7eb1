/** Moves what a plugin prints to the node's log. A full pipe would block the plugin, and a flood must not slow the node. */
import type { Readable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { type Counter, type LogLevel, MIB, orUndefined, type RuntimeParts } from "@strongroom/runtime";
import type { KnownSecrets } from "./known-secrets.ts";

const WINDOW_MS = 10_000;
/** Lines for debugging are counted apart, so that they displace no error. */
const MAX_LINES_IN_WINDOW = 200;
/** A longer line is dropped whole, because a cut could leave a part of a secret that is no longer recognized. */
const MAX_READ_LENGTH = 64 * 1024;
const MAX_LOGGED_LENGTH = 2000;
/** A stream rests after this much work. A line counts as `LINE_COST` bytes more than its length. */
const WORK_BETWEEN_RESTS = MIB;
const LINE_COST = 256;
const REST_MS = 50;
const KEPT_LINES = 4;

type Level = Extract<LogLevel, "debug" | "info" | "warn" | "error">;

const LEVELS: ReadonlyMap<unknown, Level> = new Map([
  ["trace", "debug"],
  ["debug", "debug"],
  ["info", "info"],
  ["warn", "warn"],
  ["error", "error"],
]);

interface OutputParts extends RuntimeParts {
  readonly secrets: KnownSecrets;
  readonly droppedLines: Counter;
}

export class PluginOutput {
  readonly #parts: OutputParts;
  #window = { endMs: -Infinity, debug: 0, other: 0 };
  #lastLines: readonly string[] = [];

  constructor(parts: OutputParts) {
    this.#parts = parts;
  }

  /** The last lines that were logged above the level `debug`. They usually explain a failed start. */
  get lastWords(): string {
    return this.#lastLines.join("; ");
  }

  /** Reads a stream to its end. `take` sees each line first, and returns true to keep it out of the log. */
  drain<T>(stream: Readable, bytesOf: (piece: T) => Uint8Array, take?: (line: string) => boolean): void {
    const decoder = new StringDecoder();
    let open = "";
    let isTooLong = false;
    let work = 0;
    const finish = (line: string): void => {
      if (isTooLong || line.length > MAX_READ_LENGTH) this.#parts.droppedLines.add();
      else if (line !== "" && take?.(line) !== true) this.#log(line);
      isTooLong = false;
    };
    stream.on("data", (piece: T) => {
      const text = decoder.write(bytesOf(piece));
      const lines = (open + text).split("\n");
      open = lines.pop() ?? "";
      for (const line of lines) finish(line);
      if (open.length > MAX_READ_LENGTH) [open, isTooLong] = ["", true];
      work += text.length + LINE_COST * (1 + lines.length);
      if (work < WORK_BETWEEN_RESTS) return;
      stream.pause();
      this.#parts.timers.after((REST_MS * work) / WORK_BETWEEN_RESTS, () => stream.resume());
      work = 0;
    });
    stream.on("end", () => finish(open));
    // The end of the process is reported once, by its owner.
    stream.on("error", () => {});
  }

  #log(line: string): void {
    if (!this.#admits(/^\{"@level":"(?:trace|debug)"/.test(line) ? "debug" : "other")) return;
    const { level, text } = parseLine(line);
    const output = this.#parts.secrets.quote(text, MAX_LOGGED_LENGTH);
    if (level !== "debug") this.#lastLines = [...this.#lastLines, output].slice(-KEPT_LINES);
    this.#parts.logger[level]("a plugin has logged", { output });
  }

  #admits(kind: "debug" | "other"): boolean {
    const { clock, logger, droppedLines } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#window.endMs) this.#window = { endMs: nowMs + WINDOW_MS, debug: 0, other: 0 };
    this.#window[kind] += 1;
    const excess = this.#window[kind] - MAX_LINES_IN_WINDOW;
    if (excess === 1 && kind === "other") logger.warn("a plugin logs too much, so lines are dropped for up to 10 s");
    if (excess > 0) droppedLines.add();
    return excess <= 0;
  }
}

/** The SDK's logger writes an object whose own members begin with `@`. Any other line is text, such as that of a panic. */
function parseLine(line: string): { readonly level: Level; readonly text: string } {
  const record = line.startsWith("{") ? orUndefined(() => JSON.parse(line) as Record<string, unknown>) : undefined;
  const level = LEVELS.get(record?.["@level"]);
  if (record === undefined || level === undefined) {
    return { level: /^(?:panic|fatal error):/.test(line) ? "error" : "info", text: line };
  }
  const show = (value: unknown): string =>
    typeof value === "string" ? value : (orUndefined(() => JSON.stringify(value)) ?? "");
  const fields = Object.entries(record).filter(([name]) => !name.startsWith("@"));
  const parts = [show(record["@message"]), ...fields.map(([name, value]) => `${name}=${show(value)}`)];
  return { level, text: parts.join(" ") };
}
