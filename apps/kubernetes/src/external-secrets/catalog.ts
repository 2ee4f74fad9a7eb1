/** The stores and generators of the cluster: which of them this controller serves, and which namespace may use them. */
import { isRecord, matchesLabels } from "@strongroom/cloud/kubernetes";
import { parseDurationMs } from "@strongroom/runtime";
import { Pattern } from "@strongroom/template/regexp";
import { SetupError } from "../cluster/errors.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeObject, keyOf } from "../cluster/objects.ts";
import type { Term } from "../cluster/reconciler.ts";
import { conform, type Definition } from "../cluster/schema.ts";
import { CLUSTER_SECRET_STORES, GENERATORS, SECRET_STORES } from "./definitions.ts";
import { at, newBudget } from "./limits.ts";
import type { Custom, GeneratorSpec, Provider, SourceReference, StoreSpec } from "./specs.ts";

/** A store or a generator whose spec has been checked. */
export interface Source {
  readonly object: Custom;
  readonly provider: Provider;
  /** The time between checks of the login. */
  readonly checkIntervalMs: number;
  readonly store?: StoreSpec;
  readonly generator?: GeneratorSpec;
}

/** The source is gone, or the namespace may not use it. Credentials that came from it are no longer renewed. */
export class NoAccessError extends SetupError {}

const CHECK_MS = 60_000;
const NAMESPACES = { apiVersion: "v1", kind: "Namespace", plural: "namespaces" };

export class Catalog {
  /** The informers of the sources, by their kinds. */
  readonly informers: ReadonlyMap<string, Informer<Custom>>;
  /** Undefined if only one namespace is served. */
  readonly namespaces: Informer<KubeObject> | undefined;
  readonly #controllerClass: string;
  readonly #checked = new WeakMap<Custom, Source>();

  constructor(term: Term, controllerClass: string) {
    const { watchNamespace: namespace } = term;
    const kinds = [SECRET_STORES, GENERATORS, ...(namespace === undefined ? [CLUSTER_SECRET_STORES] : [])];
    const informerOf = (definition: Definition) => new Informer<Custom>(term, { ...definition, namespace });
    this.informers = new Map(kinds.map((definition) => [definition.resource.kind, informerOf(definition)]));
    this.namespaces =
      namespace === undefined ? new Informer(term, { resource: NAMESPACES, metadataOnly: true }) : undefined;
    this.#controllerClass = controllerClass;
  }

  async start(signal: AbortSignal): Promise<void> {
    await Promise.all([...this.informers.values(), this.namespaces].map(async (informer) => informer?.start(signal)));
  }

  /** True for an object with the vault provider and this controller's class. */
  serves({ kind, spec }: Custom): boolean {
    const { controller = "", provider } = isRecord(spec) ? spec : {};
    const isVault = kind === GENERATORS.resource.kind || (isRecord(provider) && isRecord(provider["vault"]));
    return isVault && controller === this.#controllerClass;
  }

  /** Says whose source a reference names. That of a source that does not exist is unknown. */
  ownerOf(reference: SourceReference, namespace: string): "ours" | "other" | "unknown" {
    if (!this.informers.has(reference.kind || "SecretStore")) return "other";
    const object = this.#find(reference, namespace);
    return object === undefined ? "unknown" : this.serves(object) ? "ours" : "other";
  }

  /** Returns the source for an ExternalSecret in `namespace`. Throws `NoAccessError`, or `SetupError` if it is invalid. */
  resolve(reference: SourceReference, namespace: string): Source {
    const title = `the ${reference.kind || "SecretStore"} "${reference.name}"`;
    const object = this.#find(reference, namespace);
    if (this.ownerOf(reference, namespace) === "other") {
      throw new NoAccessError(`${title} is not supported: this controller does not serve its kind, provider or class`);
    }
    if (object === undefined) throw new NoAccessError(`${title} does not exist`);
    const source = at(title, () => this.check(object));
    if (!this.#admits(source, namespace)) {
      throw new NoAccessError(`the conditions of ${title} do not admit the namespace "${namespace}"`);
    }
    return source;
  }

  /** Throws `SetupError`. */
  check(object: Custom): Source {
    const source = this.#checked.get(object) ?? sourceOf(object);
    this.#checked.set(object, source);
    return source;
  }

  #find({ kind, name = "" }: SourceReference, namespace: string): Custom | undefined {
    const key = keyOf(kind === CLUSTER_SECRET_STORES.resource.kind ? { name } : { namespace, name });
    return this.informers.get(kind || "SecretStore")?.get(key);
  }

  #admits({ store }: Source, name: string): boolean {
    const conditions = store?.conditions ?? [];
    if (conditions.length === 0) return true;
    const labels = this.namespaces?.get(keyOf({ name }))?.metadata.labels;
    return conditions.some(
      ({ namespaces = [], namespaceRegexes = [], namespaceSelector }) =>
        namespaces.includes(name) ||
        namespaceRegexes.some((source) => new Pattern(source, newBudget()).test(name)) ||
        // Until the namespace is known, a selector such as DoesNotExist must not match it.
        (namespaceSelector !== undefined && labels !== undefined && matchesLabels(namespaceSelector, labels)),
    );
  }
}

function sourceOf(object: Custom): Source {
  if (object.kind === GENERATORS.resource.kind) {
    const generator = conform<GeneratorSpec>(GENERATORS.spec, object.spec, "spec");
    return { object, provider: generator.provider, checkIntervalMs: CHECK_MS, generator };
  }
  const store = conform<StoreSpec>(SECRET_STORES.spec, object.spec, "spec");
  const { conditions = [] } = store;
  if (conditions.length > 0 && object.metadata.namespace !== undefined) {
    throw new SetupError("spec.conditions is supported only in a ClusterSecretStore");
  }
  const budget = newBudget();
  for (const [i, { namespaceRegexes = [] }] of conditions.entries()) {
    for (const source of namespaceRegexes) at(`spec.conditions[${i}]`, () => new Pattern(source, budget));
  }
  const { refreshInterval: interval = 0 } = store;
  const intervalMs = typeof interval === "number" ? 1000 * interval : parseDurationMs(interval || "0");
  if (intervalMs === undefined) throw new SetupError("spec.refreshInterval must be seconds, or a duration such as 5m");
  return { object, provider: store.provider.vault, checkIntervalMs: intervalMs > 0 ? intervalMs : CHECK_MS, store };
}
