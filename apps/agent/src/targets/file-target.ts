/** Keeps the files of one `template` block current. */
import type { PartedReader } from "@strongroom/delivery";
import { sha256Hex } from "@strongroom/runtime/node";
import type { Reaction, TemplateConfig } from "../config/template-config.ts";
import type { Rendered } from "../templates/index.ts";
import type { OwedReactions } from "./owed-reactions.ts";
import type { Reactions } from "./reactions.ts";
import { Target, type TargetParts } from "./target.ts";
import type { Plan } from "./units.ts";

interface FileTargetParts extends TargetParts {
  readonly reactions: Reactions;
  readonly owed: OwedReactions;
}

/** The first command delays readiness at most this long. It may be waiting for the application, which waits for the agent. */
const FIRST_COMMAND_MS = 5000;

export class FileTarget extends Target<Rendered> {
  readonly #config: TemplateConfig;
  readonly #order: number;
  readonly #parts: FileTargetParts;
  /** The digest of the last rendering that was written. */
  #written: string | undefined;
  #waiting: { readonly digest: string; readonly dueMs: number; readonly latestMs: number } | undefined;
  #isReacting = false;
  /** True if the files were different after the last run of the command. */
  #commandChangesFiles = false;

  /** `order` is the template's position in the configuration. */
  constructor(config: TemplateConfig, order: number, parts: FileTargetParts) {
    super(config.name, [config], parts);
    this.#config = config;
    this.#order = order;
    this.#parts = parts;
  }

  /** The application may have loaded the damaged file, so the reaction follows a repair too. */
  override repair(): void {
    if (this.#isReacting) return;
    if (this.#parts.kept.repair(this.key, ({ path }) => this.#owe(path)) && this.isOwed) this.refresh();
  }

  protected override get isOwed(): boolean {
    return this.#config.reaction !== undefined && this.#parts.owed.has(this.name);
  }

  protected override async render(reader: PartedReader): Promise<Rendered> {
    const { reactions, templates } = this.#parts;
    reactions.setRendering(this, true);
    try {
      return await templates.render(this.#config, reader);
    } finally {
      reactions.setRendering(this, false);
    }
  }

  protected override plan({ bytes, files: others, inputs }: Rendered): Plan {
    const { destination: path, reaction, mode, user, group, backup, createsDirectories } = this.#config;
    const files = [
      ...others.map((file) => ({ ...file, createsDirectories: true })),
      { path, bytes, mode, user, group, backup, createsDirectories },
    ];
    const digest = files.map((file) => sha256Hex(file.bytes)).join();
    this.inputs.follow(inputs);
    this.#parts.owed.recall(
      this.name,
      files.map((file) => file.path),
    );
    return {
      files,
      dueMs: this.#dueMs(digest),
      isOwed: () => this.isOwed,
      beforeChange: (changed) => this.#owe(changed),
      react: async () => {
        this.#written = digest;
        this.#waiting = undefined;
        if (reaction !== undefined && this.isOwed) await this.#react(reaction);
        this.#parts.owed.delete(this.name);
        this.markWritten();
      },
    };
  }

  #owe(path: string): void {
    if (this.#config.reaction !== undefined) this.#parts.owed.add(this.name, path);
  }

  async #react(reaction: Reaction): Promise<void> {
    const { reactions, kept, timers } = this.#parts;
    const cancel = timers.after(FIRST_COMMAND_MS, () => this.markWritten());
    this.#isReacting = true;
    try {
      await reactions.run(reaction, this.#order);
    } finally {
      this.#isReacting = false;
      cancel();
      this.markWritten();
    }
    // A command may move or edit its file. That shows at the second run in a row, and a repair would then never end.
    const isChanged = kept.damageOf(this.key) !== undefined;
    if (isChanged && this.#commandChangesFiles) kept.accept(this.key);
    this.#commandChangesFiles = isChanged;
  }

  /** Applies `wait`: returns the time at which the rendering has been stable for long enough. */
  #dueMs(digest: string): number | undefined {
    const { wait } = this.#config;
    if (wait === undefined || this.#written === undefined || digest === this.#written) return undefined;
    if (this.#waiting?.digest !== digest) {
      const nowMs = this.#parts.clock.monotonicMs();
      const latestMs = this.#waiting?.latestMs ?? nowMs + wait.maxMs;
      this.#waiting = { digest, latestMs, dueMs: Math.min(latestMs, nowMs + wait.minMs) };
    }
    return this.#waiting.dueMs;
  }
}
