/**
 * Tries each member, and this node too, as a client would. Only an answer that comes from the member itself can raise the
 * condition, so a set-up that keeps the members from each other's API raises none.
 */
import { type Metrics, type NodeCondition, PeriodicDuty, type RuntimeParts } from "@strongroom/runtime";
import type { KnownNode } from "../wiring/node-directory.ts";
import { type TrialResult, tryAsClient } from "./client-trial.ts";
import { MEMBER_UNUSABLE } from "./client-trial-conditions.ts";

export type TriedMember = Pick<KnownNode, "nodeId" | "name" | "apiAddress">;

interface MemberTrialsParts extends RuntimeParts {
  readonly members: () => readonly TriedMember[];
  /** Asks a member for the certificates of its listeners. Undefined if it does not answer. */
  readonly chainsOf: (nodeId: number) => Promise<readonly string[] | undefined>;
  /** A node whose own clock is wrong would refuse every certificate. */
  readonly isClockWrong: () => Promise<boolean>;
  readonly metrics: Metrics;
}

const INTERVAL_MS = 30_000;
/** The delay of the first trials, and of the next ones after a failure. */
const SOON_MS = 5_000;
const TIMEOUT_MS = 10_000;

export class MemberTrials extends PeriodicDuty {
  readonly #parts: MemberTrialsParts;
  readonly #condition: NodeCondition;
  /** The ids of the members that have failed the last trial. */
  #failing: ReadonlySet<number> = new Set();

  constructor(parts: MemberTrialsParts) {
    super({ intervalMs: INTERVAL_MS, timers: parts.timers });
    this.#parts = parts;
    this.#condition = parts.metrics.condition(MEMBER_UNUSABLE, parts.clock);
    // Some set-ups never allow a trial, so a member that was not tried is no doubt.
    this.#condition.set([]);
  }

  override start(): void {
    super.start();
    this.lookIn(SOON_MS);
  }

  protected override async pass(): Promise<void> {
    const { members, isClockWrong } = this.#parts;
    const trials = await Promise.all(members().map(async (member) => ({ member, result: await this.#try(member) })));
    if (this.signal.aborted) return;
    const found = trials.flatMap(({ member, result }) =>
      result.type === "failed" ? [{ ...member, detail: `at ${member.apiAddress}, ${result.cause}` }] : [],
    );
    const failures = found.length > 0 && (await isClockWrong()) ? [] : found;
    // A member that is starting or renewing its certificate may fail once.
    const confirmed = failures.filter(({ nodeId }) => this.#failing.has(nodeId));
    this.#condition.set(confirmed.map(({ nodeId, name, detail }) => ({ name: name || String(nodeId), detail })));
    this.#failing = new Set(failures.map(({ nodeId }) => nodeId));
    if (failures.length > 0) this.lookIn(SOON_MS);
  }

  protected override failed(error: Error): void {
    this.#parts.logger.warn("the trial of the members' listeners is incomplete", { error });
  }

  /** Without TLS, nothing tells a member from a proxy at its address. */
  async #try({ nodeId, apiAddress }: TriedMember): Promise<TrialResult> {
    const address = URL.parse(apiAddress);
    const chains = address?.protocol === "https:" ? await this.#parts.chainsOf(nodeId) : undefined;
    if (address === null || !chains?.length) return { type: "not-reached" };
    const timeout = new AbortController();
    const cancel = this.#parts.timers.after(TIMEOUT_MS, () => timeout.abort());
    return tryAsClient(address, chains, AbortSignal.any([this.signal, timeout.signal])).finally(cancel);
  }
}
