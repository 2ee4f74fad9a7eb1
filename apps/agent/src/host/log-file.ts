/** The file of `log_file`, rotated by size and age. */

import { closeSync, fstatSync, openSync, readdirSync, renameSync, rmSync, statSync, writeSync } from "node:fs";
import { join, parse } from "node:path";
import { MODE } from "@strongroom/os";
import type { Clock } from "@strongroom/runtime";
import type { LogFileConfig } from "../config/agent-config.ts";
import { orFail } from "../errors.ts";

export class LogFile {
  readonly #config: LogFileConfig;
  readonly #clock: Clock;
  readonly #name: { readonly dir: string; readonly name: string; readonly ext: string };
  #open: { readonly descriptor: number; readonly sinceMs: number; bytes: number } | undefined;

  /** Throws `AgentError` if the file cannot be opened. */
  constructor(config: LogFileConfig, clock: Clock) {
    const isFolder = statSync(config.path, { throwIfNoEntry: false })?.isDirectory() === true;
    const { dir, name, ext } = parse(isFolder ? join(config.path, "agent") : config.path);
    this.#config = config;
    this.#clock = clock;
    this.#name = { dir: dir || ".", name, ext: ext || ".log" };
    this.#open = orFail("cannot open the log file", () => this.#openFile());
  }

  write(line: string): void {
    try {
      const { bytes = 0, sinceMs = Infinity } = this.#open ?? {};
      if (bytes >= this.#config.maxBytes || this.#clock.wallMs() - sinceMs >= this.#config.maxAgeMs) this.#rotate();
      this.#open ??= this.#openFile();
      this.#open.bytes += writeSync(this.#open.descriptor, line);
    } catch {
      // A full disk must not stop the renewals. The line has also gone to standard error.
    }
  }

  /** The next line opens the file again, as logrotate expects after SIGHUP. */
  close(): void {
    if (this.#open !== undefined) closeSync(this.#open.descriptor);
    this.#open = undefined;
  }

  #openFile(): { descriptor: number; sinceMs: number; bytes: number } {
    const { dir, name, ext } = this.#name;
    const descriptor = openSync(join(dir, name + ext), "a", MODE.group);
    return { descriptor, sinceMs: this.#clock.wallMs(), bytes: fstatSync(descriptor).size };
  }

  #rotate(): void {
    const { dir, name, ext } = this.#name;
    const { maxFiles } = this.#config;
    this.close();
    renameSync(join(dir, name + ext), join(dir, `${name}-${this.#clock.wallMs()}${ext}`));
    if (maxFiles === 0) return;
    const isRotated = (file: string): boolean =>
      file.startsWith(`${name}-`) && file.endsWith(ext) && /^\d{13}$/.test(file.slice(name.length + 1, -ext.length));
    const rotated = readdirSync(dir).filter(isRotated).sort();
    for (const old of maxFiles < 0 ? rotated : rotated.slice(0, -maxFiles)) rmSync(join(dir, old));
  }
}
