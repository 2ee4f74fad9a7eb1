/** All files and variables of a configuration. The proxy and an agent without templates never load this module. */
import type { Delivery } from "@strongroom/delivery";
import type { AgentConfig } from "../config/agent-config.ts";
import { AgentError } from "../errors.ts";
import type { OutputStatus } from "../health.ts";
import type { KeptFiles } from "../host/kept-files.ts";
import type { PersistentCache } from "../host/persistent-cache.ts";
import type { Parts } from "../parts.ts";
import { FileTarget } from "./file-target.ts";
import { OwedReactions } from "./owed-reactions.ts";
import { ProgramTarget } from "./program-target.ts";
import { Reactions } from "./reactions.ts";
import type { Progress } from "./target.ts";
import { TemplateMistake, TemplateSet } from "./template-set.ts";
import { Turns } from "./turns.ts";
import { type Gate, Units } from "./units.ts";

interface TargetsParts extends Parts {
  readonly cache: PersistentCache | undefined;
  readonly kept: KeptFiles;
  /** Called when a template fails because the cluster is unavailable. */
  readonly onOutage: () => void;
  /** Called when the status of a target may have changed. */
  readonly onProgress: () => void;
  /** Ends the agent with an exit code or an error. */
  readonly end: (ended: number | Error) => void;
}

export class Targets {
  readonly #config: AgentConfig;
  readonly #parts: TargetsParts;
  readonly #templates: TemplateSet;
  readonly #reactions: Reactions;
  readonly #units: Units;
  readonly #files: readonly FileTarget[];
  readonly #program: ProgramTarget | undefined;
  readonly #filesWritten = Promise.withResolvers<void>();
  #turns: Turns | undefined;

  /** Parses the templates. Throws `AgentError`. */
  constructor(config: AgentConfig, parts: TargetsParts) {
    const templates = new TemplateSet([...config.templates, ...config.envTemplates], parts);
    const isStarting = (): boolean => !this.#files.every((file) => file.status.written);
    const reactions = new Reactions(parts, (signal) => this.#program?.signal(signal), isStarting);
    const owed = new OwedReactions(parts, parts.cache?.part("reactions"));
    const onChange = (): void => this.#review();
    const gate: Gate = (change, apply) => this.#turns?.pass(change, apply) ?? apply();
    const units = new Units({ ...parts, gate, members: () => this.#all, onChange });
    const shared = { ...parts, templates, units, onChange, appliesRemovals: config.templateSettings.appliesRemovals };
    const forProgram = {
      saved: parts.cache?.part("variables"),
      filesWritten: this.#filesWritten.promise,
      onEnd: parts.end,
    };
    this.#config = config;
    this.#parts = parts;
    this.#templates = templates;
    this.#reactions = reactions;
    this.#units = units;
    this.#files = config.templates.map((one, order) => new FileTarget(one, order, { ...shared, reactions, owed }));
    this.#program = config.exec && new ProgramTarget(config.exec, config.envTemplates, { ...shared, ...forProgram });
  }

  get status(): readonly OutputStatus[] {
    return this.#all.map((target) => target.status);
  }

  /** The part of `status` that needs no look at the disk. */
  get progress(): readonly Progress[] {
    return this.#all.map((target) => target.progress);
  }

  start(delivery: Delivery): void {
    const hasStarted = (): boolean => this.progress.every(({ delivered }) => delivered);
    this.#turns = new Turns(this.#config, delivery, { ...this.#parts, hasStarted });
    for (const target of this.#all) target.start(delivery, this.#turns.rollout);
    this.#review();
  }

  /** Writes the files again that were removed or changed. */
  repair(): void {
    for (const target of this.#all) target.repair();
  }

  /** Takes the files and variables of an earlier run, because the cluster is unavailable. */
  resume(): void {
    for (const file of this.#files) file.resume();
    if (this.#files.every((file) => file.progress.written)) this.#program?.resume();
    this.#review();
  }

  /** Replaces all certificates and leased credentials. */
  reissue(): void {
    for (const target of this.#all) target.refresh({ reissue: true });
  }

  /** Reads the `source` files and the secrets again. Leased credentials stay. */
  reload(): void {
    this.#templates.reload();
    for (const target of this.#all) target.refresh({ reread: true });
  }

  /** Ends the program of `exec` and a running turn. Both need the delivery until then. */
  async stopProgram(): Promise<void> {
    await Promise.all([this.#turns?.close(), this.#program?.stop()]);
  }

  async close(): Promise<void> {
    for (const target of this.#all) target.close();
    this.#units.close();
    await this.#reactions.close();
  }

  get #all(): readonly (FileTarget | ProgramTarget)[] {
    return this.#program === undefined ? this.#files : [...this.#files, this.#program];
  }

  #review(): void {
    if (this.#files.every((file) => file.progress.written)) this.#filesWritten.resolve();
    const hopeless = this.progress.find((target) => this.#isHopeless(target));
    if (hopeless === undefined) this.#parts.onProgress();
    // The other files are still written, and their commands finish.
    else if (!this.#files.some((file) => file.isBusy))
      this.#parts.end(new AgentError(`the template for ${hopeless.name} failed: ${hopeless.failure?.message}`));
  }

  /** A refusal by the cluster may pass. A mistake in a template or a command does not. */
  #isHopeless({ name, failure: error, failures }: Progress): boolean {
    const { exitAfterAuth, cluster, templates, templateSettings } = this.#config;
    if (error === undefined) return false;
    if (exitAfterAuth && error instanceof AgentError) return true;
    if (!exitAfterAuth && templates.some((one) => one.name === name && !one.errorIsFatal)) return false;
    return templateSettings.exitsOnRetryFailure && (error instanceof TemplateMistake || failures > cluster.retries);
  }
}
