/** The controller's jobs between an API server in memory and a model or a node of Strongroom, on virtual time. */
import type { ModelCluster } from "@strongroom/delivery/testing";
import { MetricsRegistry, metricsText, silentLogger } from "@strongroom/runtime";
import { EventRecorder } from "../cluster/events.ts";
import type { KubeObject } from "../cluster/objects.ts";
import { OwnedSecrets } from "../cluster/owned-secrets.ts";
import type { Reconciler } from "../cluster/reconciler.ts";
import { type JobOptions, storeJobs } from "../controller/jobs.ts";
import { MemoryApi } from "./memory-api.ts";
import { Tenant } from "./tenant.ts";

const OPTIONS = { name: "controller", controllerClass: "", allowedAddresses: [], overlapMs: 5000 };

export class ModelController<Cluster extends Pick<ModelCluster, "time" | "parts" | "pass"> = ModelCluster> {
  readonly api: MemoryApi = new MemoryApi();
  readonly cluster: Cluster;
  /** The informers that lack their objects. */
  readonly blind: Set<object> = new Set();
  readonly #metrics = new MetricsRegistry();
  #stop: (() => Promise<unknown>) | undefined;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.api.now = () => this.cluster.time.wallMs();
  }

  /** The metrics in the text format of Prometheus. */
  get metrics(): string {
    return metricsText([this.#metrics.snapshot()]);
  }

  /** Adds a namespace whose store `main` reads the mount `kv`. */
  async tenant(namespace: string): Promise<Tenant> {
    const tenant = await Tenant.create(this, { address: "http://n1", caCert: "" }, namespace);
    await tenant.patch("SecretStore", "main", { spec: { provider: { vault: { path: "kv" } } } });
    return tenant;
  }

  async start(
    options: Partial<JobOptions> & { readonly onlyNamespaces?: readonly string[] } = {},
    reconciler: Reconciler = storeJobs({ ...OPTIONS, ...options }),
  ): Promise<void> {
    const stopping = new AbortController();
    const { signal } = stopping;
    const onBlind = (informer: object, isBlind: boolean) =>
      isBlind ? this.blind.add(informer) : this.blind.delete(informer);
    const parts = {
      ...this.cluster.parts,
      api: this.api,
      logger: silentLogger,
      metrics: this.#metrics,
      onBlind,
    };
    const secrets = new OwnedSecrets(parts, undefined);
    const place = { namespace: "strongroom", watchNamespace: undefined, onlyNamespaces: options.onlyNamespaces };
    const term = { ...parts, ...place, events: new EventRecorder(parts), secrets, signal };
    const running = secrets.informer.start(signal).then(() => reconciler(term));
    this.#stop = () => {
      stopping.abort();
      secrets.repairs.close();
      return Promise.all([running, this.cluster.pass(1)]);
    };
    await this.cluster.pass(1);
  }

  async stop(): Promise<void> {
    await this.#stop?.();
    this.#stop = undefined;
  }

  /** Deletes the controller's own Secrets, as a restore of the tenants' namespaces into a new cluster does. */
  loseState(): void {
    this.api.objects = this.api.objects.filter(({ metadata }) => metadata.namespace !== "strongroom");
  }

  /** Lists `NAME: MESSAGE` of the events with a reason. */
  events(reason: string): string[] {
    const all = this.api.objects as (KubeObject & {
      reason?: string;
      message: string;
      involvedObject: { name: string };
    })[];
    return all.filter((one) => one.reason === reason).map((one) => `${one.involvedObject.name}: ${one.message}`);
  }
}
