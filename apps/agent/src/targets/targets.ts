/** All files and variables of a configuration. The proxy and an agent without templates never load this module. */
import type { Delivery } from "@strongroom/delivery";
import type { AgentConfig } from "../config/agent-config.ts";
import { AgentError } from "../errors.ts";
import type { SavedText } from "../host/persistent-cache.ts";
import type { Parts } from "../parts.ts";
import { FileTarget } from "./file-target.ts";
import { ProgramTarget } from "./program-target.ts";
import { Reactions } from "./reactions.ts";
import type { TargetStatus } from "./target.ts";
import { TemplateMistake, TemplateSet } from "./template-set.ts";

interface TargetsParts extends Parts {
  readonly saved: SavedText | undefined;
  /** Called after each successful attempt of a target. */
  readonly onProgress: () => void;
  /** Ends the agent with an exit code or an error. */
  readonly end: (ended: number | Error) => void;
}

export class Targets {
  readonly #config: AgentConfig;
  readonly #parts: TargetsParts;
  readonly #templates: TemplateSet;
  readonly #reactions: Reactions;
  readonly #files: readonly FileTarget[];
  readonly #program: ProgramTarget | undefined;
  readonly #filesWritten = Promise.withResolvers<void>();

  /** Parses the templates. Throws `AgentError`. */
  constructor(config: AgentConfig, parts: TargetsParts) {
    const templates = new TemplateSet([...config.templates, ...config.envTemplates], parts);
    const reactions = new Reactions(parts, parts.saved, (signal) => this.#program?.signal(signal));
    const forProgram = { ...parts, templates, filesWritten: this.#filesWritten.promise, onEnd: parts.end };
    this.#config = config;
    this.#parts = parts;
    this.#templates = templates;
    this.#reactions = reactions;
    this.#files = config.templates.map((one, order) => new FileTarget(one, order, { ...parts, templates, reactions }));
    this.#program = config.exec && new ProgramTarget(config.exec, config.envTemplates, forProgram);
  }

  get status(): readonly TargetStatus[] {
    return this.#all.map((target) => target.status);
  }

  start(delivery: Delivery): void {
    const { logger, metrics } = this.#parts;
    for (const target of this.#all) {
      target.start(delivery, (error) => {
        if (error !== undefined) {
          metrics.failures.add();
          logger.error("the template failed", { template: target.status.name, attempt: target.status.failures, error });
        }
        this.#review();
      });
    }
    this.#review();
  }

  /** Reads the `source` files and the secrets again. Leased credentials stay. */
  reload(): void {
    this.#templates.reload();
    for (const target of this.#all) target.refresh({ reread: true });
  }

  /** Ends the program of `exec`, whose leases must still be renewed meanwhile. */
  async stopProgram(): Promise<void> {
    await this.#program?.stop();
  }

  async close(): Promise<void> {
    for (const target of this.#all) target.close();
    await this.#reactions.close();
  }

  get #all(): readonly (FileTarget | ProgramTarget)[] {
    return this.#program === undefined ? this.#files : [...this.#files, this.#program];
  }

  #review(): void {
    const { status } = this;
    if (this.#files.every((file) => file.status.written)) this.#filesWritten.resolve();
    const hopeless = status.find((target) => this.#isHopeless(target));
    // The other files are still written, and their commands finish.
    const othersAreBusy = this.#files.some(({ status: { written, error } }) => !written && error === undefined);
    if (hopeless === undefined) this.#parts.onProgress();
    else if (!othersAreBusy)
      this.#parts.end(new AgentError(`the template for ${hopeless.name} failed: ${hopeless.error?.message}`));
  }

  /** A refusal by the cluster may pass. A mistake in a template or a command does not. */
  #isHopeless({ name, error, failures }: TargetStatus): boolean {
    const { exitAfterAuth, cluster, templates, templateSettings } = this.#config;
    if (error === undefined) return false;
    if (exitAfterAuth && error instanceof AgentError) return true;
    if (!exitAfterAuth && templates.some((one) => one.name === name && !one.errorIsFatal)) return false;
    return templateSettings.exitsOnRetryFailure && (error instanceof TemplateMistake || failures > cluster.retries);
  }
}
