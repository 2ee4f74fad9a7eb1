/**
 * Checks on an unsealed node that each key service decrypts and encrypts: every ten minutes, and every minute while one cannot.
 * So a lost key is an alert before the next start makes it an outage. On the leader, it also has new versions of keys
 * encrypt the unseal key. `StaticKeyDuty` does that for static keys. Another key than the seal's waits for custodians.
 */
import type { Barrier } from "@strongroom/barrier";
import type { WorkerStore } from "@strongroom/cluster";
import {
  asError,
  type ConditionSubject,
  type Metrics,
  type NodeCondition,
  PeriodicDuty,
  type RuntimeParts,
  toHex,
} from "@strongroom/runtime";
import type { KeyServices, SealedUnsealKey, SealRecord } from "@strongroom/seal";
import { KEY_SERVICE_FAILING } from "./seal-conditions.ts";
import { sealHealthy } from "./seal-metrics.ts";
import { storedSealRecord } from "./stored-seal-record.ts";

export interface KeyServiceDutyParts extends RuntimeParts {
  readonly store: Pick<WorkerStore, "localSnapshot" | "isLeaderNode">;
  readonly barrier: Pick<Barrier, "sealed">;
  readonly keyServices: KeyServices;
  readonly renewSeal: () => Promise<void>;
  readonly metrics: Metrics;
}

/** A method that only the node's own workers can call. It answers with `KeyServiceDuty.isKeyChanging` as a text. */
export const KEY_CHANGE_METHOD = "own.key-change";

const LOOK_MS = 10_000;
const CHECK_MS = 600_000;
const CHECK_AGAIN_MS = 60_000;

export class KeyServiceDuty extends PeriodicDuty {
  readonly #parts: KeyServiceDutyParts;
  /** By name. */
  readonly #healthy = new Map<string, boolean>();
  readonly #failing: NodeCondition;
  #nextCheckMs = 0;
  /** The last comparison of the configured keys with a seal's. Clients without a token share it. */
  #compared: { readonly seal: string; readonly isChanging: Promise<boolean | undefined> } | undefined;

  constructor(parts: KeyServiceDutyParts) {
    super({ intervalMs: LOOK_MS, timers: parts.timers });
    this.#parts = parts;
    this.#failing = parts.metrics.condition(KEY_SERVICE_FAILING, parts.clock);
    if (parts.keyServices.enabled.length === 0) this.#failing.set([]);
  }

  /** True if this node is configured for another key under the name of a seal. Undefined if that is unknown. */
  async isKeyChanging(): Promise<boolean | undefined> {
    const { barrier, store } = this.#parts;
    const record = storedSealRecord(store);
    // A sealed node does not decrypt the unseal key for a client.
    if (barrier.sealed || record?.type !== "auto") return undefined;
    const seal = identityOf(record.sealedKeys);
    if (this.#compared?.seal !== seal) this.#compared = { seal, isChanging: this.#compare(record.sealedKeys) };
    return this.#compared.isChanging;
  }

  protected async pass(): Promise<void> {
    const { barrier, clock, store, renewSeal } = this.#parts;
    const record = storedSealRecord(store);
    if (record !== undefined && record.type !== "auto") this.#failing.set([]);
    if (barrier.sealed || record?.type !== "auto" || clock.monotonicMs() < this.#nextCheckMs) return;
    this.#nextCheckMs = clock.monotonicMs() + CHECK_AGAIN_MS;
    const [checks] = await Promise.all([
      Promise.all(record.sealedKeys.map((sealed) => this.#check(record, sealed))),
      this.#compareAgain(record.sealedKeys),
    ]);
    const failures = checks.flat();
    this.#failing.set(failures);
    // To renew the seal, every key service must encrypt.
    if (failures.length > 0) return;
    if (store.isLeaderNode()) await renewSeal();
    this.#nextCheckMs = clock.monotonicMs() + CHECK_MS;
  }

  protected failed(error: Error): void {
    this.#parts.logger.warn("new versions of the key services' keys are not in use yet; trying again", { error });
  }

  async #compareAgain(sealedKeys: readonly SealedUnsealKey[]): Promise<void> {
    const isChanging = await this.#compare(sealedKeys);
    if (isChanging === undefined) return;
    this.#compared = { seal: identityOf(sealedKeys), isChanging: Promise.resolve(isChanging) };
    if (isChanging)
      this.#parts.logger.warn(
        "this node is configured for another key than the cluster's seal has; keep the present key until custodians have run operator unseal -migrate",
      );
  }

  async #compare(sealedKeys: readonly SealedUnsealKey[]): Promise<boolean | undefined> {
    const { keyServices } = this.#parts;
    const answers = await Promise.all(
      sealedKeys.map((sealed) => keyServices.replacesKeyOf(sealed).catch(() => undefined)),
    );
    return answers.includes(true) || (answers.includes(undefined) ? undefined : false);
  }

  /** Returns the key service as a subject if it fails. */
  async #check(record: SealRecord, sealed: SealedUnsealKey): Promise<readonly ConditionSubject[]> {
    const { keyServices, logger, metrics } = this.#parts;
    const { name } = sealed;
    const error = await keyServices
      .check(record, sealed)
      .then(() => keyServices.checkEncryption(sealed))
      .then(() => undefined, asError);
    sealHealthy(metrics, name).set(error === undefined ? 1 : 0);
    if (error !== undefined)
      logger.error(
        "a key service could not unseal this node, or does not encrypt; repair it before the node restarts",
        {
          seal: name,
          reason: error.message,
        },
      );
    else if (this.#healthy.get(name) === false) logger.info("a key service works again", { seal: name });
    this.#healthy.set(name, error === undefined);
    return error === undefined ? [] : [{ name, detail: error.message }];
  }
}

function identityOf(sealedKeys: readonly SealedUnsealKey[]): string {
  return sealedKeys.map(({ ciphertext }) => toHex(ciphertext)).join(" ");
}
