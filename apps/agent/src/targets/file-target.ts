/** Keeps the files of one `template` block current. */
import { createHash } from "node:crypto";
import type { Reader } from "@strongroom/delivery";
import { Alarm } from "@strongroom/runtime";
import type { TemplateConfig } from "../config/template-config.ts";
import { type OutputFile, writeOutput } from "../host/output-file.ts";
import type { Parts } from "../parts.ts";
import type { Rendered } from "../templates/index.ts";
import type { Reactions } from "./reactions.ts";
import { Target } from "./target.ts";
import type { TemplateSet } from "./template-set.ts";

interface FileTargetParts extends Parts {
  readonly templates: TemplateSet;
  readonly reactions: Reactions;
}

export class FileTarget extends Target<Rendered> {
  readonly #config: TemplateConfig;
  readonly #order: number;
  readonly #parts: FileTargetParts;
  readonly #alarm: Alarm;
  /** The digest of the last rendering that was written. Only a template with `wait` has one. */
  #written: string | undefined;
  #waiting: { readonly digest: string; readonly dueMs: number; readonly latestMs: number } | undefined;

  /** `order` is the template's position in the configuration. */
  constructor(config: TemplateConfig, order: number, parts: FileTargetParts) {
    super(config.name, parts.timers);
    this.#config = config;
    this.#order = order;
    this.#parts = parts;
    this.#alarm = new Alarm(parts, () => this.refresh());
  }

  override close(): void {
    super.close();
    this.#alarm.set(undefined);
  }

  protected override async render(reader: Reader): Promise<Rendered> {
    const { reactions, templates } = this.#parts;
    reactions.setRendering(this, true);
    try {
      return await templates.render(this.#config, reader);
    } finally {
      // `deliver` writes the files before any timer runs.
      reactions.setRendering(this, false);
    }
  }

  protected override async deliver(rendered: Rendered): Promise<void> {
    const { name, destination, reaction, mode, user, group, backup, createsDirectories } = this.#config;
    this.inputs.follow(rendered.inputs);
    if (this.#mustWait(rendered)) return;
    for (const file of rendered.files) this.#write({ ...file, createsDirectories: true });
    this.#write({ path: destination, bytes: rendered.bytes, mode, user, group, backup, createsDirectories });
    if (reaction !== undefined) await this.#parts.reactions.settle(name, reaction, this.#order);
  }

  #write(file: OutputFile): void {
    const { reactions, metrics, logger } = this.#parts;
    const { name, reaction } = this.#config;
    if (!writeOutput(file, reaction && (() => reactions.owe(name)))) return;
    metrics.writes.add();
    logger.info("rendered", { path: file.path });
  }

  /** Applies `wait`: returns true, and renders again later, unless the rendering has been stable for long enough. */
  #mustWait({ bytes, files }: Rendered): boolean {
    const { wait } = this.#config;
    if (wait === undefined) return false;
    const digest = files
      .reduce((hash, file) => hash.update(file.bytes), createHash("sha256").update(bytes))
      .digest("hex");
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#waiting?.digest !== digest) {
      const latestMs = this.#waiting?.latestMs ?? nowMs + wait.maxMs;
      this.#waiting = { digest, latestMs, dueMs: Math.min(latestMs, nowMs + wait.minMs) };
    }
    const waits = this.#written !== undefined && digest !== this.#written && nowMs < this.#waiting.dueMs;
    this.#alarm.set(waits ? this.#waiting.dueMs : undefined);
    if (waits) return true;
    this.#written = digest;
    this.#waiting = undefined;
    return false;
  }
}
