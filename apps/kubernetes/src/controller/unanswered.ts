/** Warns about objects that this controller leaves alone and no other answers. Their Secrets would go stale in silence. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { parseDurationMs, sleep } from "@strongroom/runtime";
import { Informer } from "../cluster/informer.ts";
import { versionOf } from "../cluster/objects.ts";
import { whyOutside } from "../cluster/reconciler.ts";
import { CLUSTER_EXTERNAL_SECRETS } from "../cluster-external-secrets/definition.ts";
import { CLUSTER_SECRET_STORES, SECRET_STORES } from "../external-secrets/definitions.ts";
import type { Job, Shared } from "../external-secrets/job.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { isReportedHere } from "../external-secrets/target.ts";
import { PUSH_SECRETS } from "../push-secrets/definition.ts";
import { whyPushIsLeft } from "../push-secrets/plan.ts";
import { SEALED_SECRET_DEFINITION } from "../sealed-secrets/definition.ts";
import { unansweredGauge } from "./controller-metrics.ts";

export interface ServedKinds {
  readonly clusterExternalSecrets?: boolean | undefined;
  readonly pushSecrets?: boolean | undefined;
  readonly sealedSecrets?: boolean | undefined;
}

interface Watched {
  readonly informer: Informer<Custom> | undefined;
  /** Returns undefined for an object that this controller serves. */
  readonly whyLeft: (object: Custom) => string | undefined;
}

const MISSING_STORE = /^the \w{1,63} "[^"]{1,253}" does not exist$/;
const SWEEP_MS = 10_000;
/** Another controller has this long to answer. */
const PATIENCE_MS = 30_000;
/** The API server drops an event after an hour. */
const REPEAT_MS = 3_000_000;
const MAX_EVENTS_A_SWEEP = 200;

export class Unanswered implements Job {
  readonly #shared: Shared;
  readonly #kinds: ServedKinds;
  /** The time of the next warning, by the uid and version of each object that lacks an answer. */
  #dueMs = new Map<string, { readonly sinceMs: number; nextMs: number }>();

  constructor(shared: Shared, kinds: ServedKinds) {
    this.#shared = shared;
    this.#kinds = kinds;
  }

  async run(): Promise<void> {
    const { term, catalog, externalSecrets } = this.#shared;
    const { clusterExternalSecrets, pushSecrets, sealedSecrets } = this.#kinds;
    const { watchNamespace: namespace, signal } = term;
    const informerOf = (definition: typeof PUSH_SECRETS, isNeeded: boolean): Informer<Custom> | undefined =>
      isNeeded ? new Informer(term, { ...definition, namespace, optional: true }) : undefined;
    const own: Watched[] = [
      {
        informer: informerOf(CLUSTER_EXTERNAL_SECRETS, !clusterExternalSecrets && namespace === undefined),
        whyLeft: () => "it runs without -cluster-external-secrets",
      },
      {
        informer: informerOf(PUSH_SECRETS, true),
        whyLeft: (object) => (pushSecrets ? whyPushIsLeft(object, catalog) : "it runs without -push-secrets"),
      },
      {
        informer: informerOf(SEALED_SECRET_DEFINITION, !sealedSecrets || Boolean(term.onlyNamespaces?.length)),
        whyLeft: (object) => (sealedSecrets ? whyOutside(term, object) : "it runs without -sealing-key"),
      },
    ];
    const stores = [SECRET_STORES, CLUSTER_SECRET_STORES].map(({ resource }) => catalog.informers.get(resource.kind));
    const shared = [externalSecrets, ...stores].map((informer) => ({
      informer,
      whyLeft: (one: Custom) => catalog.whyLeft(one),
    }));
    await Promise.all(own.map(async ({ informer }) => informer?.start(signal)));
    while (!signal.aborted) {
      this.#sweep([...shared, ...own]);
      await sleep(term.timers, SWEEP_MS, signal);
    }
    unansweredGauge(term.metrics).set(0);
  }

  #sweep(all: readonly Watched[]): void {
    const { term } = this.#shared;
    const nowMs = term.clock.wallMs();
    const earlier = this.#dueMs;
    this.#dueMs = new Map();
    let [count, events] = [0, 0];
    for (const { informer, whyLeft } of all) {
      for (const object of informer?.values() ?? []) {
        const why = this.#isAnswered(object, nowMs) ? undefined : whyLeft(object);
        if (why === undefined) continue;
        const id = `${object.metadata.uid} ${versionOf(object)}`;
        const due = earlier.get(id) ?? { sinceMs: nowMs, nextMs: nowMs + PATIENCE_MS };
        this.#dueMs.set(id, due);
        if (nowMs >= due.sinceMs + PATIENCE_MS) count++;
        if (nowMs < due.nextMs || events++ >= MAX_EVENTS_A_SWEEP) continue;
        due.nextMs = nowMs + REPEAT_MS;
        const message = `no controller answers this object, and that of Strongroom leaves it alone: ${why}`;
        term.events.record(object, { type: "Warning", reason: "Unanswered", message });
      }
    }
    unansweredGauge(term.metrics).set(count);
  }

  /** A controller that was removed leaves its last status behind, so that must also be recent. */
  #isAnswered(object: Custom, nowMs: number): boolean {
    const { metadata, status, spec } = object;
    const [condition] = status?.conditions ?? [];
    if (metadata.deletionTimestamp !== undefined || condition === undefined) return false;
    // A controller that fails writes its status only once. This one may have done so before the store appeared.
    if (condition.status !== "True") return !MISSING_STORE.test(condition.message);
    const { syncedResourceVersion, observedGeneration, refreshTime } = status ?? {};
    const { refreshPolicy = "Periodic", refreshInterval = "1h", target } = isRecord(spec) ? spec : {};
    const intervalMs = (typeof refreshInterval === "string" && parseDurationMs(refreshInterval)) || 0;
    const isPeriodic = refreshPolicy === "Periodic" && intervalMs > 0 && !(isRecord(target) && target["immutable"]);
    const seen =
      typeof syncedResourceVersion === "string" ? Number.parseInt(syncedResourceVersion, 10) : observedGeneration;
    const followsEdits = isPeriodic || refreshPolicy === "OnChange";
    if (followsEdits && seen !== undefined && seen !== metadata.generation) return false;
    // Another controller of Strongroom writes the time only when the Secret changes.
    if (!isPeriodic || syncedResourceVersion === versionOf(object) || isReportedHere(object)) return true;
    return !(Date.parse(String(refreshTime)) + intervalMs < nowMs);
  }
}
