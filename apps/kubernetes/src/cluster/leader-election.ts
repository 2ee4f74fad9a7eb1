/**
 * Chooses one of several replicas by a Lease. A candidate measures the holder's silence on its own monotonic clock, so
 * the clocks of the machines need not agree.
 *
 * A leader that cannot reach the API server stops writing but keeps its term, until it sees another holder. It thus goes
 * on renewing credentials while the control plane is away.
 */
import { asError, type RuntimeParts, sleep } from "@strongroom/runtime";
import { statusOf } from "./errors.ts";
import type { KubeApi } from "./kube-api.ts";
import { type KubeObject, type ObjectName, resourceOf } from "./objects.ts";

export interface ElectionOptions extends RuntimeParts {
  readonly api: KubeApi;
  readonly lease: ObjectName;
  /** Differs for each process. */
  readonly identity: string;
  readonly durationSeconds: number;
  /** Receives the outcome of each round. */
  readonly onRound?: (outcome: Outcome) => void;
}

type Outcome = "leads" | "follows" | "unknown";

interface Lease extends KubeObject {
  readonly spec: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    readonly leaseTransitions?: number;
  };
}

const LEASES = resourceOf("coordination.k8s.io/v1", "Lease");
const ROUNDS_PER_DURATION = 7;
/** The leader stops writing this far into the Lease, which leaves time for the writes on their way. */
const SAFE_FRACTION = 2 / 3;

export class LeaderElection {
  readonly #options: ElectionOptions;
  #seen = { resourceVersion: "", atMs: 0 };
  #heldUntilMs = Number.NEGATIVE_INFINITY;
  #reported = "";

  constructor(options: ElectionOptions) {
    this.#options = options;
  }

  /** True while no other replica can have taken the Lease. */
  get isHeld(): boolean {
    return this.#options.clock.monotonicMs() < this.#heldUntilMs;
  }

  /**
   * Campaigns until `stop` is aborted, and calls `lead` for each term. `lead` must resolve soon after its signal is
   * aborted. If it rejects, so does this method.
   */
  async run(lead: (term: AbortSignal) => Promise<void>, stop: AbortSignal): Promise<void> {
    const { timers, logger, durationSeconds, onRound } = this.#options;
    const failed = new AbortController();
    const signal = AbortSignal.any([stop, failed.signal]);
    let term: { readonly end: AbortController; readonly ended: Promise<void> } | undefined;
    while (!signal.aborted) {
      const outcome = await this.#round();
      onRound?.(outcome);
      if (outcome === "leads" && term === undefined) {
        logger.info("this replica leads");
        const end = new AbortController();
        term = { end, ended: lead(end.signal).catch((error: unknown) => failed.abort(error)) };
      } else if (outcome === "follows" && term !== undefined) {
        logger.warn("another replica has taken the lead");
        this.#heldUntilMs = Number.NEGATIVE_INFINITY;
        term.end.abort();
        await term.ended;
        term = undefined;
      }
      await sleep(timers, (durationSeconds * 1000) / ROUNDS_PER_DURATION, signal);
    }
    if (term !== undefined) {
      term.end.abort();
      await term.ended;
      await this.#release().catch((error: unknown) =>
        logger.warn("cannot release the Lease", { error: asError(error) }),
      );
    }
    failed.signal.throwIfAborted();
  }

  async #round(): Promise<Outcome> {
    try {
      const outcome = await this.#acquire();
      this.#reported = "";
      return outcome;
    } catch (thrown) {
      const error = asError(thrown);
      if (statusOf(error) !== 409 && error.message !== this.#reported) {
        this.#options.logger.warn("cannot read or renew the Lease", { error });
      }
      this.#reported = error.message;
      return "unknown";
    }
  }

  async #acquire(): Promise<Outcome> {
    const { api, clock, lease: name, identity, durationSeconds } = this.#options;
    const lease = await api.get<Lease>(LEASES, name);
    const nowMs = clock.monotonicMs();
    const { holderIdentity = "", leaseDurationSeconds = 0, leaseTransitions = -1 } = lease?.spec ?? {};
    if (lease !== undefined && holderIdentity !== identity && holderIdentity !== "") {
      const { resourceVersion } = lease.metadata;
      if (resourceVersion !== this.#seen.resourceVersion) this.#seen = { resourceVersion, atMs: nowMs };
      if (nowMs - this.#seen.atMs <= leaseDurationSeconds * 1000) return "follows";
    }
    // A Lease has times in microseconds.
    const renewTime = new Date(clock.wallMs()).toISOString().replace("Z", "000Z");
    const spec = {
      ...lease?.spec,
      ...(holderIdentity !== identity && { acquireTime: renewTime, leaseTransitions: leaseTransitions + 1 }),
      holderIdentity: identity,
      leaseDurationSeconds: durationSeconds,
      renewTime,
    };
    if (lease === undefined) await api.create(LEASES, { namespace: name.namespace }, { metadata: name, spec });
    else await api.replace(LEASES, name, { ...lease, spec });
    this.#heldUntilMs = nowMs + durationSeconds * 1000 * SAFE_FRACTION;
    return "leads";
  }

  /** Lets the next replica begin without waiting for the Lease to expire. */
  async #release(): Promise<void> {
    const { api, lease: name, identity } = this.#options;
    this.#heldUntilMs = Number.NEGATIVE_INFINITY;
    const lease = await api.get<Lease>(LEASES, name);
    if (lease?.spec.holderIdentity !== identity) return;
    await api.replace(LEASES, name, { ...lease, spec: { ...lease.spec, holderIdentity: "" } });
  }
}
