/** Lets the instances of a group restart or reload in turn (docs/guides/clients/rollouts.md). */
import { aborted, type JsonObject, linkedController } from "@strongroom/client/http";
import { asError, sleep } from "@strongroom/runtime";
import type { Delivery } from "../delivery.ts";
import type { Difference, FolderNames, KvVersion } from "../difference.ts";
import type { DeliveryParts } from "../types.ts";
import { awaitHealth } from "./health.ts";
import type { GroupSettings, RolloutSettings } from "./settings.ts";
import { Start, type StartParts } from "./start.ts";
import { type Answer, insist, LISTED_MAX, NOTHING, type Taken, Turn, type TurnParts } from "./turn.ts";

export interface RolloutChange {
  /** Names the files or the program that change. Changes with the same name never overlap. */
  readonly name: string;
  /** Aborts if the change is no longer wanted. It has no effect once the change has begun. */
  readonly signal: AbortSignal;
  /** Returns how long the credentials that the application holds stay valid. */
  readonly validForMs: () => number;
  /** The longest time that the change itself may take. */
  readonly durationMs: number;
  /** What changes for each target. Without them, a change that cannot wait is made whole. */
  readonly differences?: readonly Difference[];
  /** Replaces the splay of the settings. */
  readonly splayMs?: number | undefined;
}

interface RolloutEvent {
  readonly level: "info" | "warn" | "error";
  /** A sentence for the log, in lower case and without a full stop. */
  readonly message: string;
}

interface RolloutParts extends Omit<DeliveryParts, "http">, Pick<StartParts, "probe" | "hasStarted"> {
  readonly delivery: Pick<Delivery, "call" | "consumerName">;
  /** True for a process that delivers once and exits. It takes no turn, and so must not be taken for a restarted instance. */
  readonly exits?: boolean;
  /** An event is not repeated until another one has occurred. */
  readonly onEvent: (event: RolloutEvent) => void;
}

/** The pause between two requests for a turn is a tenth of the time waited, within these bounds. */
const POLL_MS = { min: 400, max: 10_000 } as const;
/** How often a waiting instance looks at the end of its credentials. */
const LOOK_MS = 250;
const ASK_MS = { usual: 5000, urgent: 1000 } as const;
/** A change that replaces another one within this time continues its delay. */
const CONTINUES_MS = 10_000;
const CLOSE_MS = 3000;
/** An instance stops waiting at most this long before its credentials end, or up to twice as long. */
const RESERVE_MS_MAX = 120_000;
/** Credentials that end within this time of the first one are replaced with it. */
const TOGETHER_MS = 10_000;

/** The wait for one change. */
interface Wait {
  /** The time of the next request, or of the end of the delay. */
  dueMs: number;
  seenMs: number;
  longestValidMs: number;
  readonly startMs: number;
  /** From 1 to 2, so that instances whose credentials end together do not restart together. */
  readonly spread: number;
}

export class Rollout {
  /** Undefined without a group. */
  readonly start: Start | undefined;
  readonly #settings: RolloutSettings;
  readonly #parts: RolloutParts;
  readonly #turnParts: TurnParts;
  readonly #stop = linkedController();
  readonly #closed = linkedController();
  readonly #turns = new Map<string, Turn>();
  readonly #waits = new Map<string, Wait>();
  /** The turns whose change has begun, and that have no result yet. */
  readonly #begun = new Set<Turn>();
  #hasFailed = false;
  #lastMessage = "";

  /** Joins the group in the background. */
  constructor(settings: RolloutSettings, parts: RolloutParts) {
    this.#settings = settings;
    this.#parts = parts;
    this.#turnParts = {
      ...parts,
      closed: this.#closed.signal,
      call: (verb, data, deadlineMs) => this.#call(verb, data, deadlineMs),
      onError: ({ message }) => this.#note("warn", `a request about the rollout failed: ${message}`),
    };
    this.start =
      settings.group &&
      new Start(settings.group, {
        ...parts,
        ...this.#turnParts,
        joined: parts.exits === true ? undefined : this.#join(),
        stopped: this.#stop.signal,
        note: (level, message) => this.#note(level, message),
        begin: (turn) => this.#begun.add(turn),
        finish: (turn, reason, taken) => this.#finish(turn, reason, taken),
      });
  }

  /** Resolves, after the turn of the start if there is one, with false if the instance's last turn has failed. */
  async isHealthy(): Promise<boolean> {
    await this.start?.checking;
    return !this.#hasFailed;
  }

  /** True from a turn that has failed until the next one succeeds. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /**
   * Waits for a turn, calls `apply`, waits until the instance is healthy, and gives the turn back. An unhealthy instance
   * stops the rollout, but is no error. Throws the error of `apply`, and the reason of the change's signal.
   */
  async inTurn(change: RolloutChange, apply: () => Promise<void>): Promise<void> {
    const { group } = this.#settings;
    const checking = this.start?.checking;
    // A first delivery may be repeated after a failure. The turn of the start waits for it, so it must not wait in turn.
    const starts = (change.differences ?? []).map(({ isStart }) => isStart);
    if (starts.includes(true) && (checking !== undefined || !starts.includes(false))) return apply();
    if (checking !== undefined) await Promise.race([checking, aborted(change.signal)]);
    change.signal.throwIfAborted();
    const turn = this.#turns.getOrInsertComputed(
      change.name,
      () => this.start?.takeFailedTurn() ?? new Turn(this.#turnParts),
    );
    await this.#wait(turn, change);
    if (group === undefined) return apply();
    this.#begun.add(turn);
    for (const { rendered } of change.differences ?? []) this.start?.adopt(rendered);
    try {
      await apply();
    } catch (error) {
      if (!change.signal.aborted || error !== change.signal.reason) this.#finish(turn, "the restart or reload failed");
      else if (this.#begun.delete(turn)) turn.giveBack({ result: "unused" });
      throw error;
    }
    this.#finish(turn, await awaitHealth(this.#parts, group, this.#stop.signal), takenIn(change), keptIn(change));
  }

  /**
   * Lets no more changes begin, and sends the last results. A change that has begun fails with `reason`: a supervisor may be stopping
   * the instance because the new value has broken it. Call it while the delivery still has its token.
   */
  async close(reason = "the instance was stopped in its turn"): Promise<void> {
    this.#stop.abort();
    for (const turn of this.#begun) this.#finish(turn, reason);
    const turns = [...this.#turns.values(), ...(this.start === undefined ? [] : [this.start.turn])];
    for (const turn of turns) turn.giveBack({ result: "unused" });
    const cancel = this.#parts.timers.after(CLOSE_MS, () => this.#closed.abort());
    await Promise.all(turns.map((turn) => turn.settled));
    cancel();
    this.#closed.abort();
  }

  /** Resolves with the success of the first attempt. After a failure it goes on trying. */
  #join(): Promise<boolean> {
    const first = Promise.withResolvers<boolean>();
    const onError = (error: Error): void => {
      first.resolve(false);
      this.#turnParts.onError(error);
    };
    void insist({ ...this.#turnParts, onError }, () => this.#call("join", {})).then(() => first.resolve(true));
    return first.promise;
  }

  /** Resolves when the change may begin. */
  async #wait(turn: Turn, change: RolloutChange): Promise<void> {
    const { clock, timers, random } = this.#parts;
    const { group } = this.#settings;
    const wait = this.#waitFor(change);
    const { signal } = change;
    try {
      for (;;) {
        if (this.#stop.signal.aborted) await aborted(signal);
        signal.throwIfAborted();
        wait.seenMs = clock.monotonicMs();
        const { spareMs, narrow } = this.#urgencyOf(change, wait);
        if (spareMs > 0 && wait.seenMs < wait.dueMs) {
          await sleep(timers, Math.ceil(Math.min(LOOK_MS, spareMs, wait.dueMs - wait.seenMs)), signal);
          continue;
        }
        const urgent = spareMs <= 0 && narrow === undefined;
        const answer = group === undefined ? "granted" : await this.#ask(turn, group, change, { spareMs, urgent });
        if (signal.aborted || this.#stop.signal.aborted) continue;
        if (urgent || answer === "granted") {
          this.#waits.delete(change.name);
          return;
        }
        narrow?.();
        const pauseMs = Math.min(POLL_MS.max, Math.max(POLL_MS.min, Math.round((wait.seenMs - wait.startMs) / 10)));
        wait.dueMs = clock.monotonicMs() + pauseMs / 2 + random.below(pauseMs);
      }
    } catch (error) {
      turn.giveBack({ result: "unused" });
      throw error;
    }
  }

  /**
   * Returns how much longer a change can wait. Only the replacement of credentials that end is made without a turn. If the
   * change has more than that and cannot wait, `narrow` supersedes it by one that has not.
   */
  #urgencyOf({ validForMs, differences }: RolloutChange, wait: Wait): { spareMs: number; narrow?: () => void } {
    const validMs = validForMs();
    const spareMs = spareTimeMs(wait, validMs);
    if (differences === undefined || this.#settings.group === undefined) return { spareMs };
    if (spareMs > 0 && !differences.some(({ isNarrowed }) => isNarrowed)) return { spareMs };
    const endMs = wait.seenMs + validMs + TOGETHER_MS;
    if (!differences.some((each) => each.canReplace(endMs))) return { spareMs: Number.POSITIVE_INFINITY };
    if (!differences.some((each) => each.changesMoreThan(endMs))) return { spareMs: 0 };
    const narrow = (): void => {
      for (const each of differences) each.narrow(endMs);
    };
    return { spareMs: 0, narrow };
  }

  /** A secret that changes often must not restart the delay each time. */
  #waitFor({ name, splayMs = this.#settings.splayMs }: RolloutChange): Wait {
    const { clock, random } = this.#parts;
    const nowMs = clock.monotonicMs();
    const earlier = this.#waits.get(name);
    if (earlier !== undefined && nowMs - earlier.seenMs < CONTINUES_MS) return earlier;
    const dueMs = nowMs + (splayMs > 0 ? random.below(Math.ceil(splayMs)) : 0);
    const wait = { dueMs, seenMs: nowMs, startMs: dueMs, longestValidMs: 0, spread: 1 + random.below(1000) / 1000 };
    this.#waits.set(name, wait);
    this.#lastMessage = "";
    if (dueMs > nowMs) this.#note("info", `the secrets have changed: waiting ${((dueMs - nowMs) / 1000).toFixed(1)} s`);
    return wait;
  }

  /** Undefined if the cluster did not answer. An urgent request only tells the others that this instance is away. */
  async #ask(
    turn: Turn,
    group: GroupSettings,
    change: RolloutChange,
    { spareMs, urgent }: { readonly spareMs: number; readonly urgent: boolean },
  ): Promise<Answer | undefined> {
    const timeout =
      Math.ceil(Math.min(change.durationMs, 86_400_000) / 1000) + Math.floor(group.healthTimeoutMs / 1000);
    const deadlineMs = Math.ceil(Math.max(ASK_MS.urgent, Math.min(ASK_MS.usual, spareMs)));
    if (urgent) this.#note("warn", "the old credentials end soon or have ended: not waiting for a turn");
    try {
      const terms = { max_unavailable: group.maxUnavailable, timeout: Math.max(1, timeout), urgent };
      const { secrets, folders } = takenIn(change);
      const tried = { secrets: listed([...secrets, ...keptIn(change)]), folders };
      const answer = await turn.ask({ ...terms, ...heldIn(change), ...tried }, deadlineMs);
      if (answer === "waiting") this.#note("info", `waiting for a turn in the group ${group.name}`);
      if (answer === "stopped") this.#note("warn", `the rollout of ${group.name} has stopped: keeping the old secrets`);
      return answer;
    } catch (error) {
      if (!this.#stop.signal.aborted) this.#turnParts.onError(asError(error));
      return undefined;
    }
  }

  #finish(
    turn: Turn,
    reason: string | undefined,
    { secrets, folders }: Taken = NOTHING,
    kept: readonly KvVersion[] = [],
  ): void {
    if (!this.#begun.delete(turn)) return;
    this.#hasFailed = reason !== undefined;
    turn.giveBack(
      reason === undefined
        ? { result: "healthy", secrets: listed(secrets), folders: listed(folders), ...(kept.length > 0 && { kept }) }
        : { result: "failed", reason },
    );
    if (reason === undefined) this.#note("info", "the instance is healthy, and its turn is over");
    else this.#note("error", `stopping the rollout of ${this.#settings.group?.name}: ${reason}`);
  }

  #call(verb: string, more: JsonObject, deadlineMs: number = ASK_MS.usual): Promise<JsonObject> {
    const { delivery } = this.#parts;
    const { host, instance } = delivery.consumerName ?? {};
    const data = { group: this.#settings.group?.name ?? "", ...(host && instance && { host, instance }), ...more };
    const limits = { signal: this.#closed.signal, deadlineMs };
    return delivery.call({ method: "POST", path: `sys/rollouts/${verb}`, data }, limits);
  }

  #note(level: RolloutEvent["level"], message: string): void {
    if (message !== this.#lastMessage) this.#parts.onEvent({ level, message });
    this.#lastMessage = message;
  }
}

/** What the instance has before a change. */
function heldIn({ differences = [] }: RolloutChange): JsonObject {
  return {
    held: asAtStart(differences, "held"),
    held_folders: listed(differences.flatMap(({ heldFolders }) => heldFolders)),
  };
}

function takenIn({ differences = [] }: RolloutChange): Taken {
  return {
    secrets: asAtStart(differences, "rendered"),
    folders: listed(differences.flatMap(({ renderedFolders }) => renderedFolders)),
  };
}

/** The versions that the instance has as a start would get them, so without those of which any target keeps a lost name. */
function asAtStart(differences: readonly Difference[], when: "held" | "rendered"): readonly KvVersion[] {
  const versions = differences.flatMap((each) => each[`${when}KvVersions`]);
  return listed(versions.filter(({ path }) => !differences.some((each) => each.keeps(when, path))));
}

function keptIn({ differences = [] }: RolloutChange): readonly KvVersion[] {
  return listed(differences.flatMap(({ keptKvVersions }) => keptKvVersions));
}

/** Returns one entry for each path, within the cluster's limits. */
function listed<Entry extends KvVersion | FolderNames>(entries: readonly Entry[]): readonly Entry[] {
  const fitting = entries.filter((each) => !("names" in each) || each.names.length <= LISTED_MAX);
  return [...new Map(fitting.map((each) => [each.path, each])).values()].slice(0, LISTED_MAX);
}

/**
 * Returns how much longer an instance can wait. Its reserve is at most a third of the credentials' time, because a lease
 * that is renewed always has more left than that.
 */
function spareTimeMs(wait: Wait, validMs: number): number {
  if (Number.isFinite(validMs)) wait.longestValidMs = Math.max(wait.longestValidMs, validMs);
  return validMs - Math.min(wait.longestValidMs / 6, RESERVE_MS_MAX) * wait.spread;
}
