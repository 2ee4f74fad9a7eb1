/** An API server in memory that begins with an inventory. The controller's code writes to it, and never to the cluster. */
import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { AssertionError } from "@strongroom/runtime";
import { statusOf } from "../cluster/errors.ts";
import { KubeApi, type Page, type Selection, type Target, type WatchEvent } from "../cluster/kube-api.ts";
import { type KubeObject, keyOf, memberOf, type ObjectName, type Resource } from "../cluster/objects.ts";
import { aborted } from "../cluster/program.ts";
import { NotSeenError } from "./finding.ts";
import type { Inventory } from "./inventory.ts";

/** The first write of every Secret that is not ours yet ends with this. */
const EXISTS = new KubernetesError(409, "the object exists");

export class RehearsalApi extends KubeApi {
  /** The keys of the Secrets that objects write. One of these that the inventory lacks counts as absent. */
  readonly targets: Set<string> = new Set();
  readonly #inventory: Inventory;
  readonly #cluster: Pick<KubeApi, "get"> | undefined;
  /** The objects that were written, or undefined for deleted ones, by `KIND NAMESPACE/NAME`. */
  readonly #written = new Map<string, KubeObject | undefined>();
  readonly #fetched = new Map<string, Promise<unknown>>();

  /** `cluster` is asked for the objects that the inventory lacks, such as the ConfigMaps of templates. */
  constructor(inventory: Inventory, cluster: Pick<KubeApi, "get"> | undefined) {
    const server = (): Promise<never> => Promise.reject(new AssertionError("a rehearsal sends no request"));
    super({ namespace: "", server, forget: () => {} });
    this.#inventory = inventory;
    this.#cluster = cluster;
  }

  /** Returns an object as the rehearsal has left it. */
  current<Item = KubeObject>(kind: string, name: ObjectName): Item | undefined {
    const id = `${kind} ${keyOf(name)}`;
    return (this.#written.has(id) ? this.#written.get(id) : this.#inventory.get(kind, name)) as Item | undefined;
  }

  /** A rehearsal has no account. */
  override async isOwnToken(): Promise<boolean> {
    return false;
  }

  /** Throws `NotSeenError` unless the object is found or known to be absent. */
  override async get<Item = KubeObject>(resource: Resource, target: Target): Promise<Item | undefined> {
    const { kind } = resource;
    const found = this.current<Item>(kind, target);
    const isWorkload = resource.apiVersion === "apps/v1";
    if (found !== undefined || isWorkload || (kind === "Secret" && this.targets.has(keyOf(target)))) return found;
    const title = `the ${kind} "${target.name}"`;
    const cluster = this.#cluster;
    if (cluster === undefined) throw new NotSeenError(`${title} is not among the manifests`);
    const id = `${kind} ${keyOf(target)}`;
    const fetched = this.#fetched.getOrInsertComputed(id, () => cluster.get(resource, target));
    return (fetched as Promise<Item | undefined>).catch((cause: unknown) => {
      throw new NotSeenError(`${title} cannot be read (status ${statusOf(cause) ?? "none"})`);
    });
  }

  override async create<Item = KubeObject>(resource: Resource, place: Partial<Target>, body: object): Promise<Item> {
    const target = { namespace: place.namespace, name: (body as KubeObject).metadata.name };
    if (this.current(resource.kind, target) !== undefined) throw EXISTS;
    return this.replace(resource, target, body);
  }

  /** Like the API server, this refuses a write that rests on an older version, so two writers of a Secret meet. */
  override async replace<Item = KubeObject>(
    { apiVersion, kind }: Resource,
    target: Target,
    body: object,
  ): Promise<Item> {
    const { metadata } = body as KubeObject;
    const version = this.current(kind, target)?.metadata.resourceVersion ?? "0";
    if ((metadata.resourceVersion ?? version) !== version) throw new KubernetesError(409, "the object has changed");
    const resourceVersion = String(BigInt(version) + 1n);
    const stored = { ...body, apiVersion, kind, metadata: { ...metadata, ...target, resourceVersion } } as KubeObject;
    this.#written.set(`${kind} ${keyOf(target)}`, stored);
    return stored as Item;
  }

  /** Patches change a status or restart a workload, and no data. Like the API server, this refuses a missing object. */
  override async patch<Item = KubeObject>({ kind }: Resource, target: Target): Promise<Item> {
    const found = this.current<Item>(kind, target);
    if (found === undefined) throw new KubernetesError(404, "the object does not exist");
    return found;
  }

  override async delete({ kind }: Resource, target: Target): Promise<void> {
    this.#written.set(`${kind} ${keyOf(target)}`, undefined);
  }

  override async *pages<Item = KubeObject>({ kind }: Resource, selection: Selection = {}): AsyncGenerator<Page<Item>> {
    const { namespace, labelSelector = "" } = selection;
    const [label = "", value] = labelSelector.split("=");
    const items = this.#inventory
      .of(kind)
      .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
      .filter(({ metadata }) => label === "" || memberOf(metadata.labels, label) === value);
    yield { items: items as Item[], resourceVersion: "0" };
  }

  override async *watch<Item>(_kind: unknown, _from: unknown, stop: AbortSignal): AsyncGenerator<WatchEvent<Item>> {
    await aborted(stop);
    yield* [];
  }
}
