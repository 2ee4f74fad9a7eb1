/** Runs the program of `exec` with the variables of `env_template` and `env_folders`, and restarts it when they change. */

import { closeSync, openSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { Causes } from "@strongroom/client/http";
import { type Named, type Origin, type Part, type PartedReader, parseObject, readFolder } from "@strongroom/delivery";
import { fitsVariable, Program } from "@strongroom/delivery/host";
import { loadsCodeHere, MODE, mergeEnvironments, variableKey } from "@strongroom/os";
import { asError } from "@strongroom/runtime";
import { TemplateError } from "@strongroom/template";
import { suppliedBy } from "@strongroom/variables";
import type { ExecConfig, TemplateSource } from "../config/template-config.ts";
import { AgentError } from "../errors.ts";
import type { SavedText } from "../host/persistent-cache.ts";
import { exitOf } from "../host/program-exit.ts";
import type { Rendered } from "../templates/index.ts";
import { Target, type TargetParts } from "./target.ts";
import { TemplateMistake } from "./template-set.ts";
import type { Plan } from "./units.ts";

interface ProgramParts extends TargetParts {
  /** Holds the variables, for a start during an outage. */
  readonly saved: SavedText | undefined;
  /** Resolves once every file has been written. */
  readonly filesWritten: Promise<void>;
  /** Receives the exit code of a program that ended by itself, or the reason why it did not start. */
  readonly onEnd: (ended: number | Error) => void;
}

type Variables = Readonly<Record<string, string>>;
/** The result of an `env_template`, with what it has read. */
type Result = Named<{ readonly rendered: Rendered; readonly versions: Part["versions"] }>;

/** All variables are one subscription, so that a user name and its password cause one restart. */
export class ProgramTarget extends Target<ReadonlyMap<string, Rendered>> {
  readonly #config: ExecConfig;
  readonly #sources: readonly TemplateSource[];
  readonly #parts: ProgramParts;
  #running: { readonly program: Program; readonly variables: Variables; isStopping: boolean } | undefined;
  readonly #causes = new Causes();
  #savedText: string | undefined;
  /** True while the program runs with old variables, because it must not be restarted. */
  #isBehind = false;
  #closed = false;

  constructor(config: ExecConfig, sources: readonly TemplateSource[], parts: ProgramParts) {
    super("exec", sources, parts, config.envFolders);
    this.#config = config;
    this.#sources = sources;
    this.#parts = parts;
    this.#savedText = parts.saved?.restored;
  }

  override get isStarting(): boolean {
    return false;
  }

  /** A program that does not run has no old value that must match the files. */
  override follows(origin: Origin): boolean {
    return this.#running !== undefined && super.follows(origin);
  }

  /** Starts the program with the variables of an earlier run. */
  override resume(): void {
    if (this.progress.written || this.#running !== undefined) return;
    const variables = parseObject(this.#savedText ?? "")?.[this.key] as Variables | undefined;
    if (variables === undefined) return;
    super.resume();
    if (this.progress.written) this.#start(variables);
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#running?.isStopping === false) this.#running.program.signal(signal);
  }

  /** Ends the program and all its processes for good. */
  async stop(): Promise<void> {
    this.#closed = true;
    await this.#stop();
  }

  protected override get isInEffect(): boolean {
    return !this.#isBehind;
  }

  protected override async render(reader: PartedReader): Promise<ReadonlyMap<string, Rendered>> {
    await this.#parts.filesWritten;
    const rendered = await this.#templateVariables(reader);
    for (const [name, { value }] of await this.#folderVariables(reader)) {
      if (rendered.has(name)) continue;
      if (loadsCodeHere(name, value)) {
        throw new AgentError(
          `a secret in env_folders sets ${name}, which can change the program that runs. Remove it, or set it with env_template`,
        );
      }
      rendered.set(name, { bytes: Buffer.from(value), files: [], inputs: new Map() });
    }
    return rendered;
  }

  /** A template that no longer fits its secrets keeps its last result, so that the others still get new values. */
  async #templateVariables(reader: PartedReader): Promise<Map<string, Rendered>> {
    const { templates, logger } = this.#parts;
    const fresh = new Map<string, Result>();
    const failed: { readonly source: TemplateSource; readonly part: Part; readonly error: Error }[] = [];
    for (const source of this.#sources) {
      const part = reader.part();
      try {
        const value = { rendered: await templates.render(source, part), versions: part.versions };
        fresh.set(source.name, { value, secret: { path: "the secrets of its env_template" } });
        this.#causes.forget(source);
      } catch (error) {
        if (!(error instanceof TemplateMistake || error instanceof TemplateError)) throw error;
        failed.push({ source, part, error });
      }
    }
    const results = reader.keep("templates", fresh);
    for (const { source, part, error } of failed) {
      const last = results.get(source.name);
      if (last === undefined) throw error;
      part.fallBack(last.value.versions);
      if (this.#causes.isNew(error, source)) logger.error("the template failed", { template: source.name, error });
    }
    return new Map(Array.from(results, ([name, { value }]) => [name, value.rendered]));
  }

  async #folderVariables(reader: PartedReader): Promise<ReadonlyMap<string, Named<string>>> {
    const { envFolders } = this.#config;
    const secrets = await Promise.all(envFolders.map((folder) => readFolder(reader, folder)));
    const empty = envFolders.find((_, i) => secrets[i]?.length === 0);
    const keeps = this.#running !== undefined && !this.#parts.appliesRemovals;
    if (empty !== undefined && !keeps) throw new AgentError(`the folder ${empty} has no secrets`);
    const fresh = suppliedBy([{ secrets: secrets.flat(), isFolder: true }], { keyOf: variableKey });
    return reader.keep<Named<string>>("variables", fresh, this.#resumedVariables());
  }

  /** The variables of folders that a program has which was started from the cache. */
  #resumedVariables(): ReadonlyMap<string, Named<string>> {
    const secret = { path: this.#config.envFolders.join(" or ") };
    const isOfFolder = ([name]: readonly [string, string]): boolean =>
      !this.#sources.some((each) => each.name === name);
    const variables = Object.entries(this.#running?.variables ?? {}).filter(isOfFolder);
    return new Map(variables.map(([name, value]) => [name, { value, secret }]));
  }

  protected override plan(rendered: ReadonlyMap<string, Rendered>): Plan {
    const variables = Object.fromEntries([...rendered].map(([name, { bytes }]) => [name, variableText(name, bytes)]));
    this.inputs.follow(new Map([...rendered.values()].flatMap(({ inputs }) => [...inputs])));
    const files = [...rendered.values()].flatMap(({ files }) => files);
    const running = this.#running;
    const differs = !isDeepStrictEqual(variables, running?.variables);
    const starts = running === undefined || (this.#config.restarts && differs);
    return {
      files: files.map((file) => ({ ...file, createsDirectories: true })),
      isOwed: () => starts,
      isLast: true,
      react: async () => {
        this.#save(variables);
        this.#isBehind = differs && !starts;
        if (!starts) return;
        if (running !== undefined) this.#parts.logger.info("the secrets have changed: restarting the program");
        await this.#stop();
        this.#start(variables);
      },
    };
  }

  #save(variables: Variables): void {
    const text = JSON.stringify({ [this.key]: variables });
    if (text === this.#savedText) return;
    try {
      this.#parts.saved?.save(text);
      this.#savedText = text;
    } catch (error) {
      this.#parts.logger.warn("the cache was not saved", { error: asError(error) });
    }
  }

  #start(variables: Variables): void {
    if (this.#closed) return;
    const { command, stdoutFile, stderrFile } = this.#config;
    const { environment, timers, onEnd } = this.#parts;
    const outputs = [stdoutFile, stderrFile].map((path) =>
      path === undefined ? "inherit" : openSync(path, "a", MODE.group),
    );
    const program = new Program(
      command,
      { env: mergeEnvironments(environment, variables), stdio: ["inherit", ...outputs] },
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
