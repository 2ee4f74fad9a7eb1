/**
 * Has a new static key encrypt the unseal key as soon as every member is configured with it, and not before: a member
 * without it could not unseal itself any more. Also tells the node's workers how far that change has come.
 */
import type { Barrier } from "@strongroom/barrier";
import type { WorkerStore } from "@strongroom/cluster";
import type { StaticKeyStatus } from "@strongroom/core";
import { type Clock, type Logger, PeriodicDuty, sleep, type Timers, utf8 } from "@strongroom/runtime";
import { isStaticSeal, type SealFilter, type SealRecord } from "@strongroom/seal";
import { StaticKeySurvey, type StaticKeySurveyParts } from "./static-key-survey.ts";
import { storedSealRecord } from "./stored-seal-record.ts";

export interface StaticKeyDutyParts extends Omit<StaticKeySurveyParts, "nodeId"> {
  readonly store: Pick<WorkerStore, "nodeId" | "localSnapshot" | "isLeaderNode">;
  readonly barrier: Pick<Barrier, "sealed">;
  readonly renewSeal: (isDue: SealFilter) => Promise<void>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Methods that only the node's own workers can call. */
export const STATIC_KEY_METHOD = { status: "own.static-key-status", settle: "own.static-key-settle" } as const;

const LOOK_MS = 1_000;
/** Clients without a token can request the status, so their requests share one survey for this long. */
const STATUS_AGE_MS = 250;
const RETRY_MS = 5_000;
const SETTLE_PAUSE_MS = 50;
const SETTLE_MS = 3_000;

export class StaticKeyDuty extends PeriodicDuty {
  readonly #parts: StaticKeyDutyParts;
  readonly #survey: StaticKeySurvey;
  #status: { untilMs: number; readonly keys: Promise<readonly StaticKeyStatus[]> } | undefined;
  /** The members that the log last named as lacking the key, by the seal's name. */
  readonly #logged = new Map<string, string>();
  #retryAtMs = 0;

  constructor(parts: StaticKeyDutyParts) {
    super({ intervalMs: LOOK_MS, timers: parts.timers });
    const { cluster, store } = parts;
    this.#parts = parts;
    this.#survey = new StaticKeySurvey({ ...parts, nodeId: store.nodeId });
    const own = (method: string, handler: () => Promise<unknown>): void =>
      cluster.serve(method, async (_payload, { nodeId }) =>
        utf8(JSON.stringify((nodeId === store.nodeId ? await handler() : undefined) ?? [])),
      );
    own(STATIC_KEY_METHOD.status, () => this.status());
    own(STATIC_KEY_METHOD.settle, () => this.settle());
  }

  /** The key in use of each static seal, and the members that lack its next key. */
  async status(): Promise<readonly StaticKeyStatus[]> {
    const { store, clock } = this.#parts;
    const record = storedSealRecord(store);
    if (record === undefined) return [];
    if (this.#status !== undefined && clock.monotonicMs() < this.#status.untilMs) return this.#status.keys;
    const status = { untilMs: Number.POSITIVE_INFINITY, keys: this.#survey.take(record) };
    this.#status = status;
    return status.keys.finally(() => {
      status.untilMs = clock.monotonicMs() + STATUS_AGE_MS;
    });
  }

  /** On a cluster's only member, resolves when its new key is in use, or after a few seconds. Never rejects. */
  async settle(): Promise<void> {
    const { nodes, clock, timers } = this.#parts;
    const deadlineMs = clock.monotonicMs() + SETTLE_MS;
    while (nodes.nodes.length === 1 && clock.monotonicMs() < deadlineMs && (await this.#outdated()) !== undefined) {
      await this.look();
      // The node may not have been elected yet.
      await sleep(timers, SETTLE_PAUSE_MS);
    }
  }

  protected async pass(): Promise<void> {
    const { store, renewSeal, clock } = this.#parts;
    if (!store.isLeaderNode() || clock.monotonicMs() < this.#retryAtMs) return;
    const record = await this.#outdated();
    if (record === undefined) return;
    const keys = await this.#survey.take(record);
    for (const key of keys) this.#logWaiting(key);
    const due = keys.filter(({ next }) => next?.lacking.length === 0).map(({ name }) => name);
    if (due.length === 0) return;
    await renewSeal((seal) => isStaticSeal(seal) && due.includes(seal.name));
    this.#status = undefined;
  }

  protected failed(error: Error): void {
    const { clock, logger } = this.#parts;
    this.#retryAtMs = clock.monotonicMs() + RETRY_MS;
    logger.warn("the new static key is not in use yet; keep the previous one", { error });
  }

  /** The seal record, if this node is unsealed and has a newer static key than the record. */
  async #outdated(): Promise<SealRecord | undefined> {
    const { store, barrier, keyServices } = this.#parts;
    const own = await keyServices.staticKeys();
    const record = own.size === 0 || barrier.sealed ? undefined : storedSealRecord(store);
    if (record?.type !== "auto") return undefined;
    for (const sealed of record.sealedKeys.filter(isStaticSeal)) {
      const differs = (own.get(sealed.name)?.keyId ?? sealed.keyId) !== sealed.keyId;
      if (differs && !(await keyServices.replacesKeyOf(sealed).catch(() => true))) return record;
    }
    return undefined;
  }

  #logWaiting({ name, keyId, next }: StaticKeyStatus): void {
    const lacking = next?.lacking.join(" ") ?? "";
    if (lacking !== "" && lacking !== this.#logged.get(name))
      this.#parts.logger.info("the new static key waits for members that lack it or do not answer", {
        seal: name,
        inUse: keyId,
        next: next?.keyId,
        lacking,
      });
    this.#logged.set(name, lacking);
  }
}
