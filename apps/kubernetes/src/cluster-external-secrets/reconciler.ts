/** Keeps the ExternalSecrets of each ClusterExternalSecret. Their Secrets are the business of whichever controller serves them. */
import { isDeepStrictEqual } from "node:util";
import { asError, present } from "@strongroom/runtime";
import { type Condition, writeStatus } from "../cluster/conditions.ts";
import { SetupError } from "../cluster/errors.ts";
import { removeFinalizer } from "../cluster/finalizers.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeObject, keyOf, versionOf } from "../cluster/objects.ts";
import { aborted } from "../cluster/program.ts";
import { WorkQueue } from "../cluster/work-queue.ts";
import type { Job, Shared } from "../external-secrets/job.ts";
import { FORCE_ANNOTATION } from "../external-secrets/plan.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { clusterExternalSecretsGauge } from "./cluster-external-secrets-metrics.ts";
import { CLUSTER_EXTERNAL_SECRETS } from "./definition.ts";
import { parentOf, type WantedObject, wantedOf } from "./plan.ts";

/** external-secrets puts the first on each ClusterExternalSecret, and one with the prefix on each of its namespaces. */
const FINALIZER = "externalsecrets.external-secrets.io/clusterexternalsecret-cleanup";
const NAMESPACE_FINALIZER_PREFIX = "externalsecrets.external-secrets.io/ces-";

/** The versions of a ClusterExternalSecret and of its ExternalSecret when they last agreed. */
type Agreed = Map<string, { readonly parent: string; readonly child: string }>;

export class ClusterExternalSecrets implements Job {
  readonly #shared: Shared;
  readonly #informer: Informer<Custom>;
  readonly #namespaces: Informer<KubeObject>;
  readonly #queue: WorkQueue;
  readonly #agreed = new Map<string, Agreed>();
  readonly #failing = new Set<string>();

  constructor(shared: Shared) {
    const { term, catalog } = shared;
    this.#shared = shared;
    this.#namespaces = present(catalog.namespaces, "all namespaces are watched");
    this.#informer = new Informer(term, CLUSTER_EXTERNAL_SECRETS);
    this.#queue = new WorkQueue({
      ...term,
      // A key is `/NAME`, or `NAMESPACE/` for a namespace that is being deleted.
      work: (key) => (key.endsWith("/") ? this.#release(key.slice(0, -1)) : this.#reconcile(key)),
      onError: (key, error) => term.logger.debug("a ClusterExternalSecret will be tried again", { key, error }),
    });
  }

  async run(): Promise<void> {
    const { term, externalSecrets } = this.#shared;
    const add = ({ metadata }: KubeObject): void => this.#queue.add(keyOf(metadata));
    const addNamespace = ({ metadata }: KubeObject): void => {
      if (metadata.deletionTimestamp !== undefined) this.#queue.add(`${metadata.name}/`);
      for (const object of this.#informer.values()) add(object);
    };
    for (const namespace of this.#namespaces.values()) addNamespace(namespace);
    this.#namespaces.onEdit(addNamespace);
    this.#informer.onEdit(add);
    externalSecrets.onEdit((child) => {
      const name = parentOf(child);
      if (name !== undefined) this.#queue.add(keyOf({ name }));
    });
    await this.#informer.start(term.signal);
    this.#queue.start();
    await aborted(term.signal);
    await this.#queue.close();
    this.#agreed.clear();
    this.#failing.clear();
    this.#count();
  }

  async #release(name: string): Promise<void> {
    const namespace = this.#namespaces.get(keyOf({ name }));
    if (namespace?.metadata.deletionTimestamp === undefined) return;
    const theirs = namespace.metadata.finalizers?.filter((one) => one.startsWith(NAMESPACE_FINALIZER_PREFIX)) ?? [];
    await removeFinalizer(this.#shared.term, this.#namespaces.resource, namespace, ...theirs);
  }

  async #reconcile(key: string): Promise<void> {
    const object = this.#informer.get(key);
    if (object === undefined || object.metadata.deletionTimestamp !== undefined) {
      // Kubernetes deletes the ExternalSecrets by their owner references.
      this.#agreed.delete(key);
      this.#failing.delete(key);
      this.#count();
      if (object !== undefined) await removeFinalizer(this.#shared.term, this.#informer.resource, object, FINALIZER);
      return;
    }
    const agreed = this.#agreed.getOrInsertComputed(key, () => new Map());
    let wanted: WantedObject[];
    try {
      wanted = wantedOf(object, this.#namespaces.values());
    } catch (error) {
      return this.#report(object, asError(error).message);
    }
    const failures = new Map<string, string>();
    const attempt = (namespace: string, work: Promise<void>): Promise<unknown> =>
      work.catch((error: unknown) => failures.set(namespace, asError(error).message));
    for (const one of wanted) await attempt(one.metadata.namespace, this.#write(object, one, agreed));
    const keys = new Set(wanted.map(({ metadata }) => keyOf(metadata)));
    for (const child of this.#unwanted(object, keys)) {
      const { namespace = "" } = child.metadata;
      // Under a new name the old object stays until its successor exists.
      if (failures.has(namespace)) continue;
      await attempt(namespace, this.#shared.term.api.delete(this.#shared.externalSecrets.resource, child.metadata));
    }
    for (const known of agreed.keys()) if (!keys.has(known)) agreed.delete(known);

    const namespaces = wanted.map(({ metadata }) => metadata.namespace);
    const failedNamespaces = [...failures.keys()]
      .sort()
      .map((namespace) => ({ namespace, reason: failures.get(namespace) }));
    const [first] = failedNamespaces;
    const fault = first && `${failures.size} of the namespaces fail, such as "${first.namespace}": ${first.reason}`;
    await this.#report(object, fault, {
      ...(wanted[0] && { externalSecretName: wanted[0].metadata.name }),
      provisionedNamespaces: namespaces.filter((namespace) => !failures.has(namespace)).sort(),
      failedNamespaces,
    });
    if (fault !== undefined) throw new SetupError(fault);
  }

  /** An ExternalSecret is deleted only if its namespace has been seen and is not selected. */
  #unwanted({ metadata: parent }: Custom, wanted: ReadonlySet<string>): Custom[] {
    return [...this.#shared.externalSecrets.values()].filter((child) => {
      const { namespace = "", deletionTimestamp } = child.metadata;
      if (parentOf(child) !== parent.name || wanted.has(keyOf(child.metadata))) return false;
      return deletionTimestamp === undefined && this.#namespaces.get(keyOf({ name: namespace })) !== undefined;
    });
  }

  async #write(object: Custom, wanted: WantedObject, agreed: Agreed): Promise<void> {
    const { term, externalSecrets } = this.#shared;
    const { resource } = externalSecrets;
    const { name, namespace, ownerReferences } = wanted.metadata;
    const key = keyOf(wanted.metadata);
    const existing = externalSecrets.get(key);
    if (existing !== undefined && parentOf(existing) !== object.metadata.name) {
      throw new SetupError(`the ExternalSecret "${name}" exists and is not ours`);
    }
    if (existing?.metadata.deletionTimestamp !== undefined) throw new SetupError(`"${name}" is being deleted`);
    const stamp = (one: Custom | undefined): string => (one ? `${one.metadata.uid} ${versionOf(one)}` : "");
    const last = agreed.get(key);
    if (last?.parent === stamp(object) && last.child === stamp(existing)) return;

    // Taking a tenant's force-sync away again would replace the generated values a second time.
    const force = existing?.metadata.annotations?.[FORCE_ANNOTATION];
    const annotations = { ...(force && { [FORCE_ANNOTATION]: force }), ...wanted.metadata.annotations };
    const isOwned = existing?.metadata.ownerReferences?.some(({ uid }) => uid === object.metadata.uid) === true;
    const references = isOwned ? existing?.metadata.ownerReferences : ownerReferences;
    const metadata = { ...existing?.metadata, ...wanted.metadata, annotations, ownerReferences: references };
    const essence = ({ metadata: { labels = {}, annotations: all = {} }, spec }: Custom | WantedObject) => [
      labels,
      all,
      spec,
    ];
    const body = { ...wanted, apiVersion: resource.apiVersion, metadata };
    let written = existing;
    if (existing === undefined || !isOwned || !isDeepStrictEqual(essence(existing), essence(body as WantedObject))) {
      const id = `ExternalSecret ${key}`;
      const isRepair = last?.parent === stamp(object);
      const retry = (): void => this.#queue.add(keyOf(object.metadata));
      if (isRepair) term.secrets.repairs.admit(id, `the ExternalSecret "${name}"`, retry);
      written = await (existing === undefined
        ? term.api.create<Custom>(resource, { namespace }, body)
        : term.api.replace<Custom>(resource, { namespace, name }, body));
      // The API server adds defaults, so a write may have changed nothing.
      if (isRepair && stamp(written) !== stamp(existing)) term.secrets.repairs.count(id);
      externalSecrets.remember(written);
    }
    agreed.set(key, { parent: stamp(object), child: stamp(written) });
  }

  async #report(object: Custom, fault: string | undefined, fields = {}): Promise<void> {
    const { term } = this.#shared;
    const key = keyOf(object.metadata);
    const condition: Condition =
      fault === undefined
        ? { type: "Ready", status: "True", reason: "Provisioned", message: "each namespace has its ExternalSecret" }
        : { type: "Ready", status: "False", reason: "ProvisionFailed", message: fault };
    if (fault === undefined) this.#failing.delete(key);
    else this.#failing.add(key);
    this.#count();
    // The definition of external-secrets drops the reason, so the message shows what is new.
    const isKnown = object.status?.conditions?.some(({ message }) => message === fault);
    await writeStatus({ ...term, informer: this.#informer }, object, { condition, fields });
    if (fault !== undefined && !isKnown) term.events.record(object, { ...condition, type: "Warning" });
  }

  #count(): void {
    const { metrics } = this.#shared.term;
    clusterExternalSecretsGauge(metrics, "true").set(this.#agreed.size - this.#failing.size);
    clusterExternalSecretsGauge(metrics, "false").set(this.#failing.size);
  }
}
