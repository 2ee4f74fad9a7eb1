/** The standard output and error of a program under `run -mask`. They stay the same across its restarts. */
import type { StdioOptions } from "node:child_process";
import { MASKED_BYTES_MIN, MaskedValues, Masker } from "@strongroom/leaks/mask";
import { hasOneOutput } from "@strongroom/os/files";
import { attempt, LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { MaskedPipe } from "./masked-pipe.ts";
import type { Variables } from "./sources.ts";

export class MaskedOutput {
  readonly stdio: Exclude<StdioOptions, string>;
  readonly #values = new MaskedValues();
  readonly #pipes: readonly MaskedPipe[];
  readonly #warn: (text: string) => void;
  /** The names whose short values have been reported. */
  readonly #reported = new Set<string>();

  /** Throws `LocalError`. */
  constructor(environment: Context["environment"], warn: (text: string) => void) {
    this.#warn = warn;
    // With one destination, only one pipe keeps the order of the lines.
    const targets = hasOneOutput() ? [process.stdout] : [process.stdout, process.stderr];
    this.#pipes = targets.map((target) =>
      attempt("Cannot create a pipe", () => new MaskedPipe(environment, target, new Masker(this.#values))),
    );
    this.stdio = ["inherit", this.#pipes[0]?.input, this.#pipes.at(-1)?.input];
  }

  /** Set if output was lost for another reason than the end of its reader, such as a full disk. */
  get failure(): LocalError | undefined {
    const cause = this.#pipes.map(({ error }) => error).find((error) => error !== undefined && error.code !== "EPIPE");
    return cause && new LocalError(`Cannot write the output of the command: ${cause.message}`, { cause });
  }

  /** Masks these values from now on. Call it before the program can know them. */
  hide(variables: Variables): void {
    this.#values.add(variables);
    const short = [...variables.keys()].filter((name) => {
      const bytes = Buffer.byteLength(variables.get(name)?.trim() ?? "");
      return bytes > 0 && bytes < MASKED_BYTES_MIN && !this.#reported.has(name);
    });
    for (const name of short) this.#reported.add(name);
    if (short.length > 0)
      this.#warn(`Values of fewer than ${MASKED_BYTES_MIN} bytes are not masked: ${short.join(", ")}.`);
  }

  /** Resolves when the program's output has been written. */
  async close(): Promise<void> {
    await Promise.all(this.#pipes.map((pipe) => pipe.close()));
  }
}
