/**
 * Switches templates to new values. The templates that share a changed secret are one unit: all of their files are written
 * or none, and their commands run afterwards. A program therefore never loads a new certificate with the old key.
 */
import type { Handover, Origin } from "@strongroom/delivery";
import { Alarm, asError } from "@strongroom/runtime";
import type { KeptFiles } from "../host/kept-files.ts";
import { distinctOutputs, type OutputFile, readOutput } from "../host/output-file.ts";
import type { Parts } from "../parts.ts";

/** A template, or the program of `exec`. */
export interface Member {
  readonly name: string;
  /** The owner of its files in `KeptFiles`. */
  readonly key: string;
  /** True during its first rendering, when its secrets are not yet known. */
  readonly isStarting: boolean;
  readonly isFailing: boolean;
  readonly validForMs: number;
  /** True if it reads this secret, or may do so. */
  follows(origin: Origin): boolean;
}

/** What a member must do for one rendering. */
export interface Plan {
  readonly files: readonly OutputFile[];
  /** The monotonic time before which the files must not change. */
  readonly dueMs?: number | undefined;
  /** True if the reaction comes after those of the other members. */
  readonly isLast?: boolean;
  /** True if the reaction is due even if no file changes. */
  isOwed(): boolean;
  beforeChange?(path: string): void;
  /** Called at once when the files of the whole unit are written. */
  react(): Promise<void>;
}

/** A change of one unit that is ready to be made. */
export interface Change {
  /** The destinations, and `exec`. */
  readonly names: readonly string[];
  /** True if no member has been written since the agent started. */
  readonly isFirst: boolean;
  /** True if no member has a new secret or new contents: only a command is owed, after a failure or a restored file. */
  readonly isRepair: boolean;
  /** Aborts if a newer value arrives, or the agent stops, before the change is applied. */
  readonly signal: AbortSignal;
  /** The time for which the credentials that the application holds stay valid. */
  readonly validForMs: () => number;
  readonly differences: readonly Handover["difference"][];
}

/**
 * Decides when a change is made. `apply` writes the files and runs the reactions, and rejects if any of that fails. The
 * members count as delivered when the gate resolves, and fail with any error of its own.
 */
export type Gate = (change: Change, apply: () => Promise<void>) => Promise<void>;

interface UnitsParts extends Parts {
  readonly kept: KeptFiles;
  readonly gate: Gate;
  readonly members: () => readonly Member[];
  /** Called when a member has begun to wait. */
  readonly onChange: () => void;
}

/** A rendering that has not been delivered. */
interface Staged extends Handover {
  readonly member: Member;
  readonly plan: Plan;
  readonly hasNewFiles: boolean;
  readonly done: PromiseWithResolvers<void>;
  /** Set while the unit is in the gate. */
  change?: AbortController | undefined;
  /** It is `current` from the success of its own reaction until the end of the whole change. */
  phase: "waiting" | "updating" | "current";
}

/** A template that waits for the cluster in its first rendering delays the files of others at most this long. */
const STARTING_MS_MAX = 5000;

export class Units {
  readonly #parts: UnitsParts;
  readonly #staged = new Map<Member, Staged>();
  /** The versions that the files of each member hold. */
  readonly #written = new Map<Member, Handover["versions"]>();
  readonly #alarm: Alarm;
  #startedMs: number | undefined;
  #closed = false;

  constructor(parts: UnitsParts) {
    this.#parts = parts;
    this.#alarm = new Alarm(parts, () => this.review());
  }

  /** Resolves when the files are written and the reaction has succeeded. Throws the reason of `superseded` before that. */
  async deliver(member: Member, plan: Plan, handover: Handover): Promise<void> {
    handover.superseded.throwIfAborted();
    const hasNewFiles = distinctOutputs(plan.files).some(({ path, bytes }) => readOutput(path)?.equals(bytes) !== true);
    const staged: Staged = { ...handover, member, plan, hasNewFiles, phase: "waiting", done: Promise.withResolvers() };
    try {
      if (!hasNewFiles && !plan.isOwed()) {
        this.#write([staged]);
        return await plan.react();
      }
      this.#staged.set(member, staged);
      handover.superseded.addEventListener("abort", () => this.#withdraw(staged));
      this.review();
      this.#parts.onChange();
      await staged.done.promise;
    } finally {
      this.#staged.delete(member);
      this.review();
    }
  }

  phaseOf(member: Member): Staged["phase"] | undefined {
    return this.#staged.get(member)?.phase;
  }

  /** True if another rendering will follow the member's running change. */
  isSuperseded(member: Member): boolean {
    return this.#staged.get(member)?.superseded.aborted === true;
  }

  /** The members without whose new rendering this one cannot be written. */
  awaitedBy(member: Member): readonly Member[] {
    const staged = this.#staged.get(member);
    return staged === undefined || staged.change !== undefined ? [] : this.#unitOf(staged).missing;
  }

  /** Starts the change of each unit that is complete and due. */
  review(): void {
    if (this.#closed) return;
    const nowMs = this.#parts.clock.monotonicMs();
    this.#startedMs ??= nowMs;
    const isStarting = this.#parts.members().some((member) => member.isStarting);
    const earliestMs = isStarting ? this.#startedMs + STARTING_MS_MAX : nowMs;
    const examined = new Set<Staged>();
    let nextMs: number | undefined;
    // A rendering that holds a new version back needs no turn, so it must not be drawn into a unit that waits for one.
    const rank = ({ difference }: Staged): number => Number(!difference.holdsBack);
    for (const staged of nowMs < earliestMs ? [] : [...this.#staged.values()].sort((a, b) => rank(a) - rank(b))) {
      if (staged.change !== undefined || examined.has(staged)) continue;
      const { unit, missing } = this.#unitOf(staged);
      for (const one of unit) examined.add(one);
      if (missing.length > 0) continue;
      const dueMs = Math.max(...unit.map(({ plan }) => plan.dueMs ?? nowMs));
      if (dueMs <= nowMs) void this.#switch(unit);
      else nextMs = Math.min(nextMs ?? dueMs, dueMs);
    }
    this.#alarm.set(nowMs < earliestMs ? earliestMs : nextMs);
  }

  close(): void {
    this.#closed = true;
    this.#alarm.set(undefined);
  }

  #withdraw(staged: Staged): void {
    if (staged.phase !== "waiting" || this.#staged.get(staged.member) !== staged) return;
    this.#staged.delete(staged.member);
    staged.change?.abort(staged.superseded.reason);
    staged.done.reject(staged.superseded.reason);
  }

  /** Collects the members that must get a new version together with `first`, in the order of the configuration. */
  #unitOf(first: Staged): { readonly unit: readonly Staged[]; readonly missing: readonly Member[] } {
    const members = this.#parts.members();
    const unit = new Set([first]);
    const missing = new Set<Member>();
    const seen = new Set<Origin>();
    for (const { member, versions } of unit) {
      for (const [origin, version] of versions) {
        if (seen.has(origin) || this.#holds(member, origin, version)) continue;
        seen.add(origin);
        for (const other of members) {
          if (other === member || this.#holds(other, origin, version) || !other.follows(origin)) continue;
          const staged = this.#staged.get(other);
          if (staged === undefined || staged.change !== undefined) missing.add(other);
          else unit.add(staged);
        }
      }
    }
    const place = ({ member }: Staged): number => members.indexOf(member);
    return { unit: [...unit].sort((a, b) => place(a) - place(b)), missing: [...missing] };
  }

  #holds(member: Member, origin: Origin, version: unknown): boolean {
    return this.#written.get(member)?.get(origin) === version;
  }

  async #switch(unit: readonly Staged[]): Promise<void> {
    const { gate } = this.#parts;
    const controller = new AbortController();
    const { signal } = controller;
    for (const staged of unit) staged.change = controller;
    const isRepeated = ({ member, versions, hasNewFiles }: Staged): boolean =>
      !hasNewFiles && [...versions].every(([origin, version]) => this.#holds(member, origin, version));
    const change: Change = {
      names: unit.map(({ member }) => member.name),
      isFirst: unit.every(({ member }) => !this.#written.has(member)),
      isRepair: unit.every(isRepeated),
      signal,
      validForMs: () => Math.min(...unit.map(({ member }) => member.validForMs)),
      differences: unit.map(({ difference }) => difference),
    };
    const failures = new Map<Staged, Error>();
    const apply = async (): Promise<void> => {
      signal.throwIfAborted();
      this.#write(unit);
      for (const staged of unit) staged.phase = "updating";
      const react = async (staged: Staged): Promise<void> => {
        try {
          await staged.plan.react();
          staged.phase = "current";
        } catch (error) {
          failures.set(staged, asError(error));
        }
      };
      await Promise.all(unit.filter(({ plan }) => !plan.isLast).map(react));
      await Promise.all(unit.filter(({ plan }) => plan.isLast).map(react));
      for (const error of failures.values()) throw error;
    };
    const thrown = await gate(change, apply).then(() => undefined, asError);
    if (signal.aborted) {
      for (const staged of unit) staged.change = undefined;
      return this.review();
    }
    // The failure of one command is not that of the other members.
    const common = [...failures.values()].some((error) => error === thrown) ? undefined : thrown;
    for (const staged of unit) {
      const error = failures.get(staged) ?? common;
      if (error === undefined) staged.done.resolve();
      else staged.done.reject(error);
    }
  }

  #write(unit: readonly Staged[]): void {
    const { kept, metrics, logger } = this.#parts;
    const plans = new Map(unit.map(({ member, plan }) => [member.key, plan]));
    const files = new Map([...plans].map(([key, plan]) => [key, plan.files]));
    for (const { path } of kept.write(files, (file) => plans.get(file.owner)?.beforeChange?.(file.path))) {
      metrics.writes.add();
      logger.info("rendered", { path });
    }
    for (const { member, versions } of unit) this.#written.set(member, versions);
  }
}
