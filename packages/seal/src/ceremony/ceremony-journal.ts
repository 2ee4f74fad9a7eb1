/**
 * The ceremonies that this node collects shares for, as others may watch them: the running ones, and for a while those
 * that have ended. Each step is also recorded for the audit.
 */
import { type Clock, type Entropy, present, type Timers, toUuid } from "@strongroom/runtime";
import {
  type CeremonyKind,
  type CeremonyResult,
  type CeremonySettings,
  type CeremonyState,
  type CeremonyView,
  isFinal,
  progressOf,
} from "./ceremony-view.ts";
import type { UnsealCeremony } from "./unseal-ceremony.ts";

/** Ended ceremonies that are kept for those who watch them. */
const ENDED_MAX = 8;
/** Requests that may wait for a change at the same time. */
const WAITING_MAX = 1024;

/** A step of a ceremony, for the audit trail. */
export interface CeremonyStep {
  readonly kind: CeremonyKind;
  readonly nonce: string;
  /** `started`, `share-given`, `shares-withdrawn` or `verification-started`, or the state in which the ceremony ended. */
  readonly step: "started" | "share-given" | "shares-withdrawn" | "verification-started" | CeremonyState;
  readonly progress: number;
  readonly required: number;
  /** Number of the share, from 1, and its custodian. */
  readonly share?: number;
  readonly custodian?: string;
}

export interface JournalParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly entropy: Entropy;
  readonly recordStep: (step: CeremonyStep) => void;
}

/** The ceremony to look at: one that has this id, or the running one of a kind. */
export type CeremonySelector = { readonly id: string } | { readonly kind: CeremonyKind };

/** Shares of a seal, and the labels of their custodians by index. */
export interface PhaseCustodians {
  readonly ceremony: UnsealCeremony;
  readonly labels: readonly string[];
}

export class CeremonyJournal {
  readonly #parts: JournalParts;
  /** Oldest first. */
  readonly #entries: JournalEntry[] = [];
  #waiting = 0;

  constructor(parts: JournalParts) {
    this.#parts = parts;
  }

  open(kind: CeremonyKind, custodians: PhaseCustodians, settings: CeremonySettings = {}): JournalEntry {
    const entry = new JournalEntry(this.#parts, kind, custodians, settings);
    const ended = this.#entries.filter(({ view }) => isFinal(view.state));
    for (const old of ended.slice(0, Math.max(0, ended.length - ENDED_MAX + 1))) {
      this.#entries.splice(this.#entries.indexOf(old), 1);
    }
    this.#entries.push(entry);
    return entry;
  }

  /** The running ceremonies, oldest first. */
  running(): readonly CeremonyView[] {
    return this.#entries.map(({ view }) => view).filter(({ state }) => !isFinal(state));
  }

  /**
   * The selected ceremony, once its revision is above `after` or `waitMs` have passed. Undefined if there is none. A
   * ceremony that has ended is returned at once.
   */
  async look(selector: CeremonySelector, after: number, waitMs: number): Promise<CeremonyView | undefined> {
    const entry = this.#entries.findLast(({ view }) =>
      "id" in selector ? view.id === selector.id : view.kind === selector.kind && !isFinal(view.state),
    );
    if (entry === undefined) return undefined;
    const waits = waitMs > 0 && entry.view.revision <= after && !isFinal(entry.view.state);
    if (waits && this.#waiting < WAITING_MAX) {
      this.#waiting++;
      await entry.changed(waitMs);
      this.#waiting--;
    }
    return entry.view;
  }
}

export class JournalEntry {
  readonly #parts: JournalParts;
  #view: CeremonyView;
  #change: PromiseWithResolvers<void> | undefined;

  constructor(parts: JournalParts, kind: CeremonyKind, custodians: PhaseCustodians, settings: CeremonySettings) {
    this.#parts = parts;
    this.#view = {
      id: toUuid(parts.entropy.bytes(16)),
      kind,
      state: "collecting",
      revision: 1,
      startedMs: parts.clock.wallMs(),
      endedMs: 0,
      settings,
      wrongShares: 0,
      wrongShareMs: 0,
      result: {},
      ...phaseOf(custodians),
    };
    this.#record("started");
  }

  get view(): CeremonyView {
    return this.#view;
  }

  /** `index`: the index of the share in the seal, from 0. */
  given(index: number): void {
    const givenMs = this.#parts.clock.wallMs();
    this.#update({ custodians: this.#view.custodians.map((one, i) => (i === index ? { ...one, givenMs } : one)) });
    const { label } = present(this.#view.custodians[index], "the share belongs to the seal");
    this.#record("share-given", { share: index + 1, ...(label === "" ? undefined : { custodian: label }) });
  }

  withdrawn(indices: readonly number[]): void {
    const custodians = this.#view.custodians.map((one, i) => (indices.includes(i) ? { ...one, givenMs: 0 } : one));
    this.#update({ custodians });
    this.#record("shares-withdrawn");
  }

  /** Requests with wrong shares have audit records of their own. */
  wrongShare(): void {
    this.#update({ wrongShares: this.#view.wrongShares + 1, wrongShareMs: this.#parts.clock.wallMs() });
  }

  /** The new shares are given back, from the beginning. */
  verifying(custodians: PhaseCustodians): void {
    this.#update({ state: "verifying", ...phaseOf(custodians) });
    this.#record("verification-started");
  }

  /** Has no effect on a ceremony that has ended. */
  end(state: CeremonyState, result: CeremonyResult = {}): void {
    if (isFinal(this.#view.state)) return;
    this.#update({ state, result, endedMs: this.#parts.clock.wallMs() });
    this.#record(state);
  }

  /** Resolves with the next change, or after `waitMs`. */
  async changed(waitMs: number): Promise<void> {
    this.#change ??= Promise.withResolvers();
    const { promise } = this.#change;
    const timeout = Promise.withResolvers<void>();
    const cancel = this.#parts.timers.after(waitMs, timeout.resolve);
    await Promise.race([promise, timeout.promise]);
    cancel();
  }

  #update(change: Partial<CeremonyView>): void {
    this.#view = { ...this.#view, ...change, revision: this.#view.revision + 1 };
    this.#change?.resolve();
    this.#change = undefined;
  }

  #record(step: CeremonyStep["step"], share: Pick<CeremonyStep, "share" | "custodian"> = {}): void {
    const { kind, nonce, required } = this.#view;
    this.#parts.recordStep({ kind, nonce, step, progress: progressOf(this.#view), required, ...share });
  }
}

function phaseOf({ ceremony, labels }: PhaseCustodians): Pick<CeremonyView, "nonce" | "required" | "custodians"> {
  const { shares, threshold: required } = ceremony.record;
  const custodians = Array.from({ length: shares }, (_, i) => ({ share: i + 1, label: labels[i] ?? "", givenMs: 0 }));
  return { nonce: toUuid(ceremony.nonce), required, custodians };
}
