/** Runs a program with secrets, and restarts or signals it when they change. */
import type { ChildProcess } from "node:child_process";
import { isDeepStrictEqual } from "node:util";
import type { Cancel, Timers } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { runProgram, TOO_LONG } from "./run-program.ts";
import type { SecretFiles } from "./secret-files.ts";
import type { Variables } from "./sources.ts";

export type Reaction = "restart" | NodeJS.Signals;

interface SupervisorOptions {
  readonly program: string;
  readonly args: readonly string[];
  /** The program's environment without the secrets. */
  readonly environment: () => NodeJS.ProcessEnv;
  /** If set, the secrets are passed in files. */
  readonly files: SecretFiles | undefined;
  /** The time between SIGTERM and SIGKILL in a restart. */
  readonly stopTimeoutMs: number;
  readonly timers: Timers;
  readonly warn: (text: string) => void;
}

/** After one of these, the program is not started again. */
const ENDING = ["SIGINT", "SIGTERM", "SIGQUIT"] as const;
/** Linux refuses to start a program with a longer variable (MAX_ARG_STRLEN). */
const VARIABLE_BYTES_MAX = 128 * 1024 - 1;

export class Supervisor {
  readonly #options: SupervisorOptions;
  #variables: Variables;
  #child: ChildProcess | undefined;
  /** Set while the program is being stopped for a restart. */
  #cancelKill: Cancel | undefined;
  #ending = false;

  constructor(options: SupervisorOptions, variables: Variables) {
    this.#options = options;
    this.#variables = variables;
  }

  /** Resolves with the exit code or signal once the program ends for any reason but a restart. */
  async run(context: Context): Promise<number | NodeJS.Signals> {
    const { program, args, environment } = this.#options;
    const end = (): void => {
      this.#ending = true;
    };
    for (const signal of ENDING) process.on(signal, end);
    try {
      for (;;) {
        const ended = await runProgram(
          context,
          program,
          args,
          { ...environment(), ...this.#pass(this.#variables) },
          (child) => {
            this.#child = child;
          },
        );
        const restart = this.#cancelKill !== undefined && !this.#ending;
        this.#cancelKill?.();
        this.#cancelKill = undefined;
        if (!restart) return ended;
      }
    } finally {
      this.#child = undefined;
      for (const signal of ENDING) process.off(signal, end);
    }
  }

  /** Does nothing if the values are unchanged. Throws `LocalError` if they cannot be passed; the program then keeps running. */
  update(variables: Variables, reaction: Reaction): void {
    const { program, stopTimeoutMs, timers, warn } = this.#options;
    const child = this.#child;
    if (child === undefined || isDeepStrictEqual(variables, this.#variables)) return;
    this.#pass(variables);
    this.#variables = variables;
    if (reaction !== "restart") {
      warn(`The secrets have changed. Sending ${reaction} to ${program}.`);
      child.kill(reaction);
    } else if (this.#cancelKill === undefined && !this.#ending) {
      warn(`The secrets have changed. Restarting ${program}.`);
      this.#cancelKill = timers.after(stopTimeoutMs, () => child.kill("SIGKILL"));
      child.kill("SIGTERM");
    }
  }

  /** Writes the files, if any, and returns the variables for the program. */
  #pass(variables: Variables): Record<string, string> {
    const paths = this.#options.files?.replaceAll(variables);
    if (paths !== undefined) return Object.fromEntries([...paths].map(([name, path]) => [`${name}_FILE`, path]));
    if ([...variables].some(([name, value]) => Buffer.byteLength(`${name}=${value}`) > VARIABLE_BYTES_MAX)) {
      throw new LocalError(TOO_LONG);
    }
    return Object.fromEntries(variables);
  }
}
