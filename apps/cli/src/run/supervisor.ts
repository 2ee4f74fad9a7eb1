/** Runs a program with secrets, and restarts or signals it when they change. */

import { isDeepStrictEqual } from "node:util";
import { fitsVariable, type Program } from "@strongroom/delivery/host";
import { LocalError } from "../errors.ts";
import { isIgnored } from "../ignored-signals.ts";
import type { Context } from "../input/context.ts";
import type { MaskedOutput } from "./masked-output.ts";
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
  /** If set, the program writes to it. */
  readonly output: MaskedOutput | undefined;
  /** The program's file descriptors from 3 on. */
  readonly descriptors: readonly (number | "ignore")[];
  /** The time between SIGTERM and SIGKILL. */
  readonly stopTimeoutMs: number;
  readonly warn: (text: string) => void;
}

/** After one of these, the program is not started again. */
const ENDING = ["SIGINT", "SIGTERM", "SIGQUIT"] as const;

export class Supervisor {
  readonly #options: SupervisorOptions;
  #variables: Variables;
  #running: Program | undefined;
  /** Set while the program is being stopped for a restart. */
  #stopped: Promise<void> | undefined;
  /** Resolves when the program has started after the last restart. */
  #restarted = Promise.withResolvers<void>();
  #ending: NodeJS.Signals | undefined;

  constructor(options: SupervisorOptions, variables: Variables) {
    this.#options = options;
    this.#variables = variables;
  }

  /** True if a signal has asked for the end. */
  get wasInterrupted(): boolean {
    return this.#ending !== undefined;
  }

  /** Resolves with the exit code or signal once the program ends for any reason but a restart. */
  async run(context: Context): Promise<number | NodeJS.Signals> {
    const { program, args, environment, output, descriptors, stopTimeoutMs } = this.#options;
    const end = (signal: NodeJS.Signals): void => {
      this.#ending = signal;
    };
    for (const signal of ENDING) if (!isIgnored(signal)) process.on(signal, end);
    try {
      for (;;) {
        const env = { ...environment(), ...this.#pass(this.#variables) };
        const ended = await runProgram(context, program, args, env, {
          stdio: [...(output?.stdio ?? [0, 1, 2]), ...descriptors],
          onStart: (started) => {
            this.#running = started;
            this.#restarted.resolve();
          },
        });
        const restarts = this.#stopped !== undefined;
        // A wrapper script that ends at SIGTERM would leave its server running.
        if (this.#ending === "SIGTERM") this.#stopped ??= this.#running?.stop("SIGTERM", stopTimeoutMs);
        await this.#stopped;
        this.#stopped = undefined;
        if (!restarts || this.#ending !== undefined) return ended;
      }
    } finally {
      this.#running = undefined;
      for (const signal of ENDING) process.off(signal, end);
    }
  }

  /** True if the program has other values. Throws `LocalError` if these cannot be passed. */
  needs(variables: Variables): boolean {
    if (this.#running === undefined || isDeepStrictEqual(variables, this.#variables)) return false;
    this.#check(variables);
    return true;
  }

  /**
   * Resolves once the program has been signalled or started again, and never if it ends instead. Throws `LocalError` if the
   * values cannot be passed; the program then keeps running.
   */
  async update(variables: Variables, reaction: Reaction): Promise<void> {
    const { program, stopTimeoutMs, warn } = this.#options;
    const running = this.#running;
    if (running === undefined) return;
    this.#pass(variables);
    this.#variables = variables;
    if (reaction !== "restart") {
      warn(`The secrets have changed. Sending ${reaction} to ${program}.`);
      running.signal(reaction);
    } else if (this.#stopped === undefined && this.#ending === undefined) {
      warn(`The secrets have changed. Restarting ${program}.`);
      this.#restarted = Promise.withResolvers();
      this.#stopped = running.stop("SIGTERM", stopTimeoutMs);
    }
    await this.#restarted.promise;
  }

  /** Writes the files, if any, and returns the variables for the program. */
  #pass(variables: Variables): Record<string, string> {
    this.#check(variables);
    this.#options.output?.hide(variables);
    const paths = this.#options.files?.replaceAll(variables);
    if (paths !== undefined) return Object.fromEntries([...paths].map(([name, path]) => [`${name}_FILE`, path]));
    return Object.fromEntries(variables);
  }

  #check(variables: Variables): void {
    if (this.#options.files !== undefined) return;
    if (![...variables].every(([name, value]) => fitsVariable(name, value))) throw new LocalError(TOO_LONG);
  }
}
