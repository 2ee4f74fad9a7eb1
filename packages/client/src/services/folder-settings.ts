/** The keys of some folders as settings, which a watch keeps current. */
import { isDeepStrictEqual } from "node:util";
import { asError, backoffMs, present, sleep, trimAround } from "@strongroom/runtime";
import { describeVanished } from "@strongroom/variables";
import { ClientOptionsError, SettingsError } from "../errors.ts";
import type { Context } from "../session/context.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, WatchEvent } from "../types.ts";
import type { Consumer } from "./consumer.ts";
import { type FolderSource, folderOf, readFolders } from "./folder-reader.ts";
import { followWatch } from "./follow-watch.ts";
import { redacted } from "./redaction.ts";
import { firstState, nextState, reportsOf, type SettingsRules, type SettingsState } from "./settings-state.ts";

/** The text of each setting, by its name. It is frozen, and prints as `[redacted]`. */
export type SettingValues = Readonly<Record<string, string>>;

/** The options of `kv.settings`. `deadlineMs` limits each request. `signal` aborts only the first load. */
export interface SettingsOptions extends CallOptions {
  /** Text before each name. */
  readonly prefix?: string | undefined;
  /** Converts the names to upper case. */
  readonly upper?: boolean | undefined;
  /** A later folder replaces the settings of an earlier one. Default: a name in two folders is an error. */
  readonly override?: boolean | undefined;
  /** Drops a setting when its key is removed. Default: it keeps its last value. */
  readonly applyRemovals?: boolean | undefined;
  /**
   * Receives the first values and each change, before they become `current`. If it throws, the previous ones stay, and the
   * client tries again.
   */
  readonly onChange?: ((next: SettingValues) => unknown) | undefined;
}

/** @internal */
export interface SettingsSource extends FolderSource {
  readonly context: Context;
  readonly consumer: Consumer | undefined;
  watch(path: string, signal: AbortSignal): AsyncIterable<WatchEvent>;
}

/** The changes of this time share a read. */
const SETTLE_MS = 100;
/** The folders are also read this often, in case the watch is refused. */
const POLL_MS = 300_000;
const RETRY = { minMs: 1000, maxMs: 60_000 } as const;

/** The keys of some folders as settings that the client keeps current. They do not keep the process running. */
export class FolderSettings {
  readonly #source: SettingsSource;
  readonly #rules: SettingsRules;
  readonly #options: SettingsOptions;
  readonly #stop: AbortController;
  /** Aborts at the next sign of a change, and at the end. */
  #changed: AbortController;
  #held: { readonly state: SettingsState; readonly values: SettingValues } | undefined;

  private constructor(source: SettingsSource, folders: readonly string[], options: SettingsOptions) {
    const { prefix, upper, override, applyRemovals } = options;
    this.#source = source;
    this.#rules = { mount: source.mount, folders, prefix, upper, override, applyRemovals };
    this.#options = options;
    this.#stop = linkedController(source.context.closed);
    this.#changed = linkedController(this.#stop.signal);
  }

  /** @internal */
  static async load(
    source: SettingsSource,
    given: readonly string[],
    options: SettingsOptions,
  ): Promise<FolderSettings> {
    if (given.length === 0) throw new ClientOptionsError("settings need at least one folder");
    const folders = given.map((folder) => trimAround(folder, "/")).map((name) => (name === "" ? "" : `${name}/`));
    const settings = new FolderSettings(source, folders, options);
    try {
      const { deadlineMs, signal } = options;
      await settings.#adopt(firstState(await readFolders(source, folders, { deadlineMs, signal }), settings.#rules));
    } catch (error) {
      settings.close();
      throw error;
    }
    void settings.#follow();
    void settings.#watch();
    return settings;
  }

  /** The newest values. It is the same object until one of them changes, so take it once for values that belong together. */
  get current(): SettingValues {
    return present(this.#held, "the settings are loaded").values;
  }

  /** The names whose keys are gone, and which keep their last values. They are sorted. */
  get kept(): readonly string[] {
    return [...this.#state.supply].flatMap(([name, { isKept }]) => (isKept ? name : [])).sort();
  }

  /** Stops following the folders, and withdraws the consumer's reports of them. Idempotent. */
  close(): void {
    this.#stop.abort();
    this.#source.consumer?.usesAll(this, []);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  get #state(): SettingsState {
    return present(this.#held, "the settings are loaded").state;
  }

  #watch(): Promise<void> {
    const { folders } = this.#rules;
    const { signal } = this.#stop;
    // Several folders share one stream, which has only the secrets that the token may read.
    const path = folders.length === 1 ? folders.join() : "";
    return followWatch(this.#source.context, signal, {
      open: () => this.#source.watch(path, signal),
      onChange: (changed) => {
        if (changed === undefined || folders.includes(folderOf(changed))) this.#changed.abort();
      },
    });
  }

  async #follow(): Promise<void> {
    const { context } = this.#source;
    const { signal } = this.#stop;
    for (let failures = 0; ; ) {
      const pauseMs = failures > 0 ? backoffMs(context, { ...RETRY, failures: failures - 1 }) : this.#untilNextRead();
      await sleep(context.backgroundTimers, pauseMs, this.#changed.signal);
      await sleep(context.backgroundTimers, SETTLE_MS, signal);
      this.#changed.abort();
      this.#changed = linkedController(signal);
      const errors = signal.aborted ? [] : await this.#renew().catch((error: unknown) => [asError(error)]);
      if (signal.aborted) break;
      for (const error of errors) context.report(error, this);
      if (errors.length === 0) context.recovered?.(this);
      failures = errors.length === 0 ? 0 : failures + 1;
    }
    context.recovered?.(this);
  }

  /** A version that expires causes no event. If this clock is ahead of the cluster's, the read is repeated. */
  #untilNextRead(): number {
    const nowMs = this.#source.context.clock.wallMs();
    const ends = [...this.#state.secrets.values()].flat().flatMap(({ version }) => version.deletionTime ?? []);
    return Math.ceil(Math.min(POLL_MS, ...ends.map((end) => Math.max(Math.abs(end.getTime() - nowMs), RETRY.minMs))));
  }

  async #renew(): Promise<readonly Error[]> {
    const limits = { deadlineMs: this.#options.deadlineMs, signal: this.#stop.signal };
    const reading = await readFolders(this.#source, this.#rules.folders, limits);
    const state = await nextState(this.#state, reading, this.#rules);
    if (!this.#stop.signal.aborted) await this.#adopt(state);
    return state.failures;
  }

  async #adopt(state: SettingsState): Promise<void> {
    const [last, { context, consumer, mount }] = [this.#held, this.#source];
    const next = Object.fromEntries(Array.from(state.supply, ([name, { value }]) => [name, value]));
    const values = last && isDeepStrictEqual(last.values, next) ? last.values : Object.freeze(redacted(next));
    if (values !== last?.values) await this.#options.onChange?.(values);
    this.#held = { state, values };
    if (this.#stop.signal.aborted) return;
    consumer?.usesAll(this, reportsOf(state, mount));
    const vanished = [...state.supply]
      .filter(([name, { isKept }]) => isKept && !last?.state.supply.get(name)?.isKept)
      .map(([name, { secret }]) => ({ name, path: secret.path }));
    if (vanished.length === 0) return;
    context.report(
      new SettingsError(`${describeVanished(vanished)}. The settings keep what is gone until they are loaded again.`),
    );
  }
}
