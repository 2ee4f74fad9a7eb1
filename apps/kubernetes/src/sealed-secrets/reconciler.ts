/** Keeps a Secret for each SealedSecret. A failure is tried again without end, and leaves the Secret as it is. */
import { CallError, ResponseError } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { type Condition, writeStatus } from "../cluster/conditions.ts";
import { SetupError } from "../cluster/errors.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeSecret, SECRETS } from "../cluster/objects.ts";
import { aborted } from "../cluster/program.ts";
import { type Term, whyOutside } from "../cluster/reconciler.ts";
import { WorkQueue } from "../cluster/work-queue.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { SEALED_SECRETS, scopeOf, specOf } from "./definition.ts";
import { sealedSecretsGauge } from "./sealed-secrets-metrics.ts";
import type { SealingKeys } from "./sealing-keys.ts";
import { UnsealError, Unsealer } from "./unsealer.ts";
import { wantedSecret } from "./wanted-secret.ts";

const SYNCED: Condition = { type: "Synced", status: "True", reason: "Unsealed", message: "" };

export class SealedSecretReconciler {
  readonly #term: Term;
  readonly #keys: SealingKeys;
  readonly #informer: Informer<Custom>;
  readonly #queue: WorkQueue;
  readonly #unsealers = new Map<string, Unsealer>();
  readonly #failing = new Set<string>();

  constructor(term: Term, keys: SealingKeys) {
    this.#term = term;
    this.#keys = keys;
    this.#informer = new Informer(term, { resource: SEALED_SECRETS, namespace: term.watchNamespace });
    this.#queue = new WorkQueue({
      ...term,
      work: (key) => this.#reconcile(key).finally(() => this.#count()),
      onError: (key, error) => term.logger.debug("a SealedSecret will be tried again", { object: key, error }),
    });
  }

  /** Works until the term ends. */
  async run(): Promise<void> {
    const { secrets, signal } = this.#term;
    this.#informer.onChange((key, current, previous) => {
      // Our own write of the status must not cut short the pause after a failure.
      if (inputsOf(current) !== inputsOf(previous)) this.#queue.add(key);
    });
    secrets.onChange(SEALED_SECRETS.kind, (key) => this.#queue.add(key));
    await this.#informer.start(signal);
    this.#queue.start();
    await aborted(signal);
    await this.#queue.close();
    this.#unsealers.clear();
    this.#failing.clear();
    this.#count();
  }

  async #reconcile(key: string): Promise<void> {
    const object = this.#informer.get(key);
    if (object === undefined || object.metadata.deletionTimestamp !== undefined || whyOutside(this.#term, object)) {
      // Kubernetes deletes the Secret by its owner reference.
      this.#term.secrets.forget(SEALED_SECRETS.kind, key);
      this.#unsealers.delete(key);
      this.#failing.delete(key);
      return;
    }
    const unsealer = this.#unsealers.getOrInsertComputed(key, () => new Unsealer(this.#keys));
    try {
      await this.#write(key, object, unsealer);
      this.#failing.delete(key);
    } catch (thrown) {
      const error = asError(thrown);
      this.#failing.add(key);
      const isOutage = error instanceof CallError && error.retryable;
      if (!isOutage || !this.#isSynced(object)) await this.#report(object, failureOf(error));
      throw error;
    }
    await this.#report(object, SYNCED);
  }

  async #write(key: string, object: Custom, unsealer: Unsealer): Promise<void> {
    const { api, secrets, events } = this.#term;
    const { name, namespace } = object.metadata;
    const spec = specOf(object);
    const unsealed = await unsealer.unseal(spec.encryptedData ?? {}, scopeOf(object.metadata));
    const existing = secrets.informer.get(key) ?? (await api.get<KubeSecret>(SECRETS, { namespace, name }));
    const { outcome } = await secrets.write(object, wantedSecret({ object, spec, unsealed, existing }, this.#term));
    if (outcome === "missing") throw new SetupError(`the Secret "${name}" was deleted while it was patched`);
    if (outcome === "unchanged") return;
    events.record(object, { type: "Normal", reason: "Unsealed", message: `the Secret was ${outcome}` });
  }

  /** True if an earlier process has written the Secret for this generation. An outage does not make that untrue. */
  #isSynced(object: Custom): boolean {
    const { status, metadata } = object;
    const isTrue = status?.conditions?.some((one) => one.type === SYNCED.type && one.status === "True") === true;
    return isTrue && status?.["observedGeneration"] === metadata.generation && this.#term.secrets.of(object).length > 0;
  }

  async #report(object: Custom, condition: Condition): Promise<void> {
    const { events, logger } = this.#term;
    const { name, namespace, generation } = object.metadata;
    const change = { condition, fields: { observedGeneration: generation } };
    const isNew = await writeStatus({ ...this.#term, informer: this.#informer }, object, change);
    if (!isNew || condition.status === "True") return;
    const { reason, message } = condition;
    events.record(object, { type: "Warning", reason, message });
    logger.warn("a SealedSecret is not synced", { namespace, name, reason: message });
  }

  #count(): void {
    const { metrics } = this.#term;
    sealedSecretsGauge(metrics, "true").set(this.#unsealers.size - this.#failing.size);
    sealedSecretsGauge(metrics, "false").set(this.#failing.size);
  }
}

function inputsOf(object: Custom | undefined): string {
  const { uid, generation, annotations, deletionTimestamp } = object?.metadata ?? {};
  return JSON.stringify([uid, generation, annotations, deletionTimestamp]);
}

/** The reasons are those of the Sealed Secrets controller's events. */
function failureOf(error: Error): Condition {
  const isUnsealing = error instanceof UnsealError || error instanceof CallError || error instanceof ResponseError;
  return {
    ...SYNCED,
    status: "False",
    reason: isUnsealing ? "ErrUnsealFailed" : "ErrUpdateFailed",
    message: error.message,
  };
}
