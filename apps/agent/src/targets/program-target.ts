/** Runs the program of `exec` with the variables of `env_template`, and restarts it when they change. */
import { closeSync, openSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { Reader } from "@strongroom/delivery";
import { fitsVariable, Program } from "@strongroom/delivery/host";
import type { ExecConfig, TemplateSource } from "../config/template-config.ts";
import { AgentError } from "../errors.ts";
import { writeOutput } from "../host/output-file.ts";
import { exitOf } from "../host/program-exit.ts";
import type { Parts } from "../parts.ts";
import type { Rendered } from "../templates/index.ts";
import { Target } from "./target.ts";
import type { TemplateSet } from "./template-set.ts";

interface ProgramParts extends Parts {
  readonly templates: TemplateSet;
  /** Resolves once every file has been written. */
  readonly filesWritten: Promise<void>;
  /** Receives the exit code of a program that ended by itself, or the reason why it did not start. */
  readonly onEnd: (ended: number | Error) => void;
}

type Variables = Readonly<Record<string, string>>;

/** All variables are one subscription, so that a user name and its password cause one restart. */
export class ProgramTarget extends Target<ReadonlyMap<string, Rendered>> {
  readonly #config: ExecConfig;
  readonly #sources: readonly TemplateSource[];
  readonly #parts: ProgramParts;
  #running: { readonly program: Program; readonly variables: Variables; isStopping: boolean } | undefined;
  #closed = false;

  constructor(config: ExecConfig, sources: readonly TemplateSource[], parts: ProgramParts) {
    super("exec", parts.timers);
    this.#config = config;
    this.#sources = sources;
    this.#parts = parts;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#running?.isStopping === false) this.#running.program.signal(signal);
  }

  /** Ends the program and all its processes for good. */
  async stop(): Promise<void> {
    this.#closed = true;
    await this.#stop();
  }

  protected override async render(reader: Reader): Promise<ReadonlyMap<string, Rendered>> {
    await this.#parts.filesWritten;
    const rendered = new Map<string, Rendered>();
    for (const source of this.#sources) rendered.set(source.name, await this.#parts.templates.render(source, reader));
    return rendered;
  }

  protected override async deliver(rendered: ReadonlyMap<string, Rendered>): Promise<void> {
    const variables = Object.fromEntries([...rendered].map(([name, { bytes }]) => [name, variableText(name, bytes)]));
    this.inputs.follow(new Map([...rendered.values()].flatMap(({ inputs }) => [...inputs])));
    for (const { files } of rendered.values())
      for (const file of files) writeOutput({ ...file, createsDirectories: true });
    if (this.#running !== undefined) {
      if (!this.#config.restarts || isDeepStrictEqual(variables, this.#running.variables)) return;
      this.#parts.logger.info("the secrets have changed: restarting the program");
      await this.#stop();
    }
    if (!this.#closed) this.#start(variables);
  }

  #start(variables: Variables): void {
    const { command, stdoutFile, stderrFile } = this.#config;
    const { environment, timers, onEnd } = this.#parts;
    const outputs = [stdoutFile, stderrFile].map((path) =>
      path === undefined ? "inherit" : openSync(path, "a", 0o640),
    );
    const program = new Program(
      command,
      { env: { ...environment, ...variables }, stdio: ["inherit", ...outputs] },
      timers,
    );
    for (const output of outputs) if (output !== "inherit") closeSync(output);
    const running = { program, variables, isStopping: false };
    this.#running = running;
    void program.ended.then((ended) => running.isStopping || onEnd(exitOf(command, ended)));
  }

  async #stop(): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    running.isStopping = true;
    await running.program.stop(this.#config.stopSignal, this.#config.stopTimeoutMs);
    this.#running = undefined;
  }
}

/** Throws before the running program is stopped for a value that it could not be started with. */
function variableText(name: string, bytes: Uint8Array): string {
  const text = Buffer.from(bytes).toString();
  if (!fitsVariable(name, text)) {
    throw new AgentError(`${name} is too long for a variable, or contains a null byte. Write it to a file`);
  }
  return text;
}
