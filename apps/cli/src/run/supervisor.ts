/** Runs a program with secrets, and restarts or signals it when they change. */

import { isDeepStrictEqual } from "node:util";
import type { Program } from "@strongroom/delivery/host";
import { ENDS_TREE, isIgnored, mergeEnvironments, onSignals } from "@strongroom/os";
import type { Context } from "../input/context.ts";
import type { MaskedOutput } from "./masked-output.ts";
import { runProgram } from "./run-program.ts";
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
    using _ending = onSignals(
      ENDING.filter((signal) => !isIgnored(signal)),
      end,
    );
    try {
      for (;;) {
        const env = mergeEnvironments(environment(), this.#pass(this.#variables));
        const ended = await runProgram(context, program, args, env, {
          stdio: [...(output?.stdio ?? [0, 1, 2]), ...descriptors],
          onStart: (started) => {
            this.#running = started;
            this.#restarted.resolve();
          },
        });
        const restarts = this.#stopped !== undefined;
        // A wrapper script that ends at this signal would leave its server running.
        if (this.#ending === ENDS_TREE) this.#stopped ??= this.#running?.stop(ENDS_TREE, stopTimeoutMs);
        await this.#stopped;
        this.#stopped = undefined;
        if (!restarts || this.#ending !== undefined) return ended;
      }
    } finally {
      this.#running = undefined;
    }
  }

  /** True if the program runs, and has not been restarted or signalled for these values. */
  needs(variables: Variables): boolean {
    return this.#running !== undefined && !isDeepStrictEqual(variables, this.#variables);
  }

  /**
   * Resolves once the program has been signalled or started again, and never if it ends instead. Throws `LocalError` if the
   * values cannot be passed; the program then keeps running.
   */
  async update(variables: Variables, reaction: Reaction): Promise<void> {
    const { program, files, stopTimeoutMs, warn } = this.#options;
    const running = this.#running;
    if (running === undefined) return;
    this.#pass(variables);
    this.#variables = variables;
    if (reaction !== "restart") {
      const limit =
        files === undefined ? " It keeps the old values, because only -files or a restart brings new ones." : "";
      warn(`The secrets have changed. Sending ${reaction} to ${program}.${limit}`);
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
    this.#options.output?.hide(variables);
    const paths = this.#options.files?.replaceAll(variables);
    if (paths !== undefined) return Object.fromEntries([...paths].map(([name, path]) => [`${name}_FILE`, path]));
    return Object.fromEntries(variables);
  }
}
