/** What files and variables have in common: a subscription whose renderings they write, and a state for health. */
import { Causes } from "@strongroom/client/http";
import {
  type Delivery,
  isRetryable,
  type Origin,
  type PartedReader,
  type Rollout,
  type Subscription,
} from "@strongroom/delivery";
import { sha256Hex } from "@strongroom/runtime/node";
import type { TemplateSource } from "../config/template-config.ts";
import { AgentError } from "../errors.ts";
import type { OutputStatus } from "../health.ts";
import type { KeptFiles } from "../host/kept-files.ts";
import type { Parts } from "../parts.ts";
import { InputWatch } from "../templates/index.ts";
import type { TemplateSet } from "./template-set.ts";
import type { Member, Plan, Units } from "./units.ts";

export interface TargetParts extends Parts {
  readonly templates: TemplateSet;
  readonly units: Units;
  readonly kept: KeptFiles;
  /** A name that vanishes is removed at once, and not at the next start. */
  readonly appliesRemovals: boolean;
  /** Called when the target's progress may have changed. */
  readonly onChange: () => void;
  /** Called when it fails because the cluster is unavailable. */
  readonly onOutage: () => void;
}

export interface Progress {
  readonly name: string;
  /** True once an application can start with the target. Its command may have failed. */
  readonly written: boolean;
  /** True once it has been written and its command has succeeded. */
  readonly delivered: boolean;
  /** The failure of the last attempt. */
  readonly failure: Error | undefined;
  readonly failures: number;
}

export abstract class Target<Value> implements Member {
  readonly name: string;
  readonly key: string;
  protected readonly inputs: InputWatch;
  readonly #sources: readonly TemplateSource[];
  readonly #parts: TargetParts;
  #subscription: Subscription | undefined;
  #hasRendered = false;
  #isWritten = false;

  constructor(name: string, sources: readonly TemplateSource[], parts: TargetParts, folders: readonly string[] = []) {
    const texts = sources.map((source) => [source.name, parts.templates.textOf(source)]);
    this.name = name;
    this.key = `${name} ${sha256Hex(JSON.stringify([...texts, ...folders]))}`;
    this.inputs = new InputWatch(parts.timers, () => this.refresh());
    this.#sources = sources;
    this.#parts = parts;
  }

  get isFailing(): boolean {
    return this.#subscription?.status.error !== undefined;
  }

  get isStarting(): boolean {
    return !this.#hasRendered && !this.isFailing;
  }

  /** True before the first delivery, unless the target or one that it waits for is failing. */
  get isBusy(): boolean {
    return !this.progress.delivered && !this.isFailing && this.#hindrance() === undefined;
  }

  get validForMs(): number {
    return this.#subscription?.validForMs ?? Number.POSITIVE_INFINITY;
  }

  get progress(): Progress {
    const { deliveredAtMs, error: failure, failures = 0 } = this.#subscription?.status ?? {};
    const delivered = deliveredAtMs !== undefined;
    return { name: this.name, written: delivered || this.#isWritten, delivered, failure, failures };
  }

  /** Looks at the files as they are now. */
  get status(): OutputStatus {
    const { units, kept } = this.#parts;
    const { name, written, delivered, failure } = this.progress;
    const phase = units.phaseOf(this);
    // A rendering that waits has overcome the failure of an earlier one, unless that was the command's.
    const error =
      this.#hindrance() ??
      (phase === "waiting" && !this.isOwed ? undefined : failure) ??
      (phase === "updating" ? undefined : kept.damageOf(this.key));
    if (error !== undefined) return { name, written, state: "failing", error };
    if (!written) return { name, written, state: "pending", error };
    // During a change, the subscription still describes the value before it.
    if (phase === "updating" || phase === "current") {
      return { name, written, state: phase === "current" && units.isSuperseded(this) ? "waiting" : phase, error };
    }
    const { doubt, isOutdated, unverified } = this.#subscription?.status ?? {};
    if (doubt !== undefined) return { name, written, state: "stale", error: doubt };
    if (phase !== undefined || !delivered) return { name, written, state: phase ?? "pending", error };
    if (this.isOwed) return { name, written, state: "updating", error };
    if (isOutdated || !this.isInEffect) return { name, written, state: "waiting", error };
    if (unverified === undefined) return { name, written, state: "current", error };
    return { name, written, state: "unverified", error: new AgentError(unverified) };
  }

  /** A template that has never been rendered to its end may not have reached the secrets that it names. */
  follows(origin: Origin): boolean {
    const origins = this.#subscription?.origins ?? new Set();
    if (origins.has(origin)) return true;
    if (this.#hasRendered || [...origins].some(({ path }) => path === origin.path)) return false;
    const endings = [origin.path, origin.path.replace("/data/", "/")].flatMap((path) => [`${path}"`, `${path}\``]);
    return this.#sources.some((source) => endings.some((end) => this.#parts.templates.textOf(source).includes(end)));
  }

  start(delivery: Delivery, rollout: Rollout): void {
    const { units, metrics, logger, onChange, onOutage, appliesRemovals } = this.#parts;
    const causes = new Causes();
    this.#subscription = delivery.subscribe<Value>({
      render: (reader) => this.render(reader),
      deliver: async (value, handover) => {
        this.#hasRendered = true;
        await units.deliver(this, this.plan(value), handover);
        this.#subscription?.settled().then(onChange, () => {});
      },
      isInEffect: () => this.isInEffect,
      startsIn: () => rollout,
      appliesRemovals,
      hasFailedTurn: () => rollout.hasFailed,
      vanished: (removed) =>
        logger.warn("removed values are kept until the agent is started again", {
          template: this.name,
          removed,
        }),
      failed: (error) => {
        metrics.failures.add();
        const attempt = this.progress.failures;
        if (attempt === 1) causes.forget(this);
        const level = causes.isNew(error, this) ? "error" : "debug";
        logger[level]("the template failed", { template: this.name, attempt, error });
        units.review();
        onChange();
        if (isRetryable(error)) onOutage();
      },
    });
  }

  refresh(options?: Parameters<Subscription["refresh"]>[0]): void {
    this.#subscription?.refresh(options);
  }

  /** Writes the files again that were removed or changed. */
  repair(): void {
    this.#parts.kept.repair(this.key);
  }

  /** Takes the files of an earlier run, if they are unchanged. */
  resume(): void {
    if (!this.progress.written) this.#isWritten = this.#parts.kept.resume(this.key);
  }

  /** Stops the target's own timers. The subscription ends with its delivery, which keeps the leases. */
  close(): void {
    this.inputs.close();
  }

  /** True if the files have changed, and the reaction has not yet succeeded. */
  protected get isOwed(): boolean {
    return false;
  }

  /** False while the application goes on with an earlier value than the last one that was delivered. */
  protected get isInEffect(): boolean {
    return true;
  }

  protected markWritten(): void {
    if (this.#isWritten) return;
    this.#isWritten = true;
    this.#parts.onChange();
  }

  protected abstract render(reader: PartedReader): Promise<Value>;
  protected abstract plan(value: Value): Plan;

  #hindrance(): Error | undefined {
    const failing = this.#parts.units.awaitedBy(this).find((other) => other.isFailing);
    return failing && new AgentError(`it shares a secret with the template for ${failing.name}, which fails`);
  }
}
