/** The stores and generators of the cluster: which of them this controller serves, and which namespace may use them. */
import { isRecord, matchesLabels } from "@strongroom/cloud/kubernetes";
import { parseDurationMs } from "@strongroom/runtime";
import { Pattern } from "@strongroom/template/regexp";
import { orFail, SetupError } from "../cluster/errors.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeObject, keyOf, NAMESPACES } from "../cluster/objects.ts";
import { type Term, whyOutside } from "../cluster/reconciler.ts";
import { conform, type Definition } from "../cluster/schema.ts";
import { CLUSTER_SECRET_STORES, GENERATORS, PASSWORDS, SECRET_STORES } from "./definitions.ts";
import { newBudget } from "./limits.ts";
import type { OptionalSources } from "./options.ts";
import { passwordGeneratorOf } from "./password/password-source.ts";
import { referencesOf } from "./plan.ts";
import { providerOf } from "./provider.ts";
import type { Custom, GeneratorSpec, Provider, SourceReference, StoreSpec } from "./specs.ts";

/** A store or a generator whose spec has been checked. */
export interface Source {
  readonly object: Custom;
  readonly provider: Provider;
  /** The time between checks of the login. */
  readonly checkIntervalMs: number;
  readonly store?: StoreSpec;
  readonly generator?: GeneratorSpec;
  /** True for a `Password`, which has no server and no login. */
  readonly isLocal?: true;
}

/** The source is gone, or the namespace may not use it. Credentials that came from it are no longer renewed. */
export class NoAccessError extends SetupError {}

/** external-secrets has this class unless it is given another. */
const DEFAULT_CLASS = "default";
const CHECK_MS = 60_000;
export const SOURCE_KINDS: readonly string[] = [SECRET_STORES, CLUSTER_SECRET_STORES, GENERATORS, PASSWORDS].map(
  ({ resource }) => resource.kind,
);

export class Catalog {
  /** The informers of the sources, by their kinds. */
  readonly informers: ReadonlyMap<string, Informer<Custom>>;
  /** Undefined if only one namespace is served. */
  readonly namespaces: Informer<KubeObject> | undefined;
  readonly #term: Term;
  readonly #controllerClass: string;
  readonly #providers: readonly string[];
  readonly #checked = new WeakMap<Custom, Source>();

  constructor(term: Term, controllerClass: string, { passwordGenerator, openBaoProvider }: OptionalSources = {}) {
    const { watchNamespace: namespace } = term;
    const kinds = [SECRET_STORES, GENERATORS, ...(namespace === undefined ? [CLUSTER_SECRET_STORES] : [])];
    if (passwordGenerator) kinds.push(PASSWORDS);
    const informerOf = (definition: Definition) => new Informer<Custom>(term, { ...definition, namespace });
    this.informers = new Map(kinds.map((definition) => [definition.resource.kind, informerOf(definition)]));
    this.namespaces =
      namespace === undefined ? new Informer(term, { resource: NAMESPACES, metadataOnly: true }) : undefined;
    this.#term = term;
    this.#controllerClass = controllerClass;
    this.#providers = openBaoProvider ? ["vault", "openBao"] : ["vault"];
  }

  async start(signal: AbortSignal): Promise<void> {
    await Promise.all([...this.informers.values(), this.namespaces].map(async (informer) => informer?.start(signal)));
  }

  /** True for a store or generator with a provider of this controller and with this controller's class. */
  serves(source: Custom): boolean {
    return this.whyLeft(source) === undefined;
  }

  /**
   * Says why this controller leaves a store, a generator or an object that names them alone, or returns undefined if it
   * serves the object. One whose store is missing may be another controller's, so only the controller without a class
   * speaks for it, or one that `wasServed` it.
   */
  whyLeft(
    object: Custom,
    given: { readonly references?: readonly SourceReference[]; readonly wasServed?: boolean } = {},
  ): string | undefined {
    const outside = whyOutside(this.#term, object);
    if (outside !== undefined) return outside;
    if (SOURCE_KINDS.includes(object.kind)) return this.#whySourceIsLeft(object);
    const { references = referencesOf(object), wasServed = false } = given;
    const { namespace = "" } = object.metadata;
    const owners = this.ownersOf(references, namespace);
    if (owners.includes("ours")) return undefined;
    if (!owners.includes("other"))
      return this.#controllerClass === "" || wasServed ? undefined : "its store does not exist";
    const foreign = references.find((reference) => this.ownerOf(reference, namespace) === "other");
    if (foreign === undefined) return "a Password alone belongs to the controller without a class";
    const kind = foreign.kind || "SecretStore";
    const source = this.#find(foreign, namespace);
    return `the ${kind} "${foreign.name}": ${source ? this.whyLeft(source) : this.#whyKindIsLeft(kind)}`;
  }

  /** Says whose source a reference names. That of a source that does not exist is unknown. */
  ownerOf(reference: SourceReference, namespace: string): "ours" | "other" | "unknown" {
    if (!this.informers.has(reference.kind || "SecretStore")) return "other";
    const object = this.#find(reference, namespace);
    return object === undefined ? "unknown" : this.serves(object) ? "ours" : "other";
  }

  /**
   * Says whose sources the references of one ExternalSecret name. A `Password` has no class, so it follows the stores
   * beside it, and alone it belongs to the controller without a class.
   */
  ownersOf(references: readonly SourceReference[], namespace: string): ReturnType<Catalog["ownerOf"]>[] {
    const others = references.filter(({ kind }) => kind !== PASSWORDS.resource.kind);
    if (others.length === 0 && references.length > 0 && this.#controllerClass !== "") return ["other"];
    const owners = others.map((reference) => this.ownerOf(reference, namespace));
    const isDecided = owners.some((owner) => owner !== "unknown") || this.#controllerClass !== "";
    return isDecided ? owners : references.map((reference) => this.ownerOf(reference, namespace));
  }

  /** Returns the source for an ExternalSecret in `namespace`. Throws `NoAccessError`, or `SetupError` if it is invalid. */
  resolve(reference: SourceReference, namespace: string): Source {
    const title = `the ${reference.kind || "SecretStore"} "${reference.name}"`;
    const object = this.#find(reference, namespace);
    if (this.ownerOf(reference, namespace) === "other") {
      const isPassword = reference.kind === PASSWORDS.resource.kind;
      const reason = isPassword ? "runs without -password-generator" : "does not serve its kind, provider or class";
      throw new NoAccessError(`${title} is not supported: this controller ${reason}`);
    }
    if (object === undefined) throw new NoAccessError(`${title} does not exist`);
    const source = orFail(title, () => this.check(object));
    if (!this.#admits(source, namespace)) {
      throw new NoAccessError(`the conditions of ${title} do not admit the namespace "${namespace}"`);
    }
    return source;
  }

  /** Throws `SetupError`. */
  check(object: Custom): Source {
    return this.#checked.getOrInsertComputed(object, () => sourceOf(object));
  }

  #whySourceIsLeft({ kind, spec }: Custom): string | undefined {
    if (!this.informers.has(kind)) return this.#whyKindIsLeft(kind);
    if (kind === PASSWORDS.resource.kind) return undefined;
    const { controller = "", provider } = isRecord(spec) ? spec : {};
    const names = Object.keys(isRecord(provider) ? provider : {});
    const hasProvider = isRecord(provider) && this.#providers.some((name) => isRecord(provider[name]));
    if (!hasProvider && kind !== GENERATORS.resource.kind) {
      return names.includes("openBao")
        ? "its provider needs -openbao-provider"
        : `its provider "${names.join(", ")}" is not vault`;
    }
    const classes = this.#controllerClass === "" ? ["", DEFAULT_CLASS] : [this.#controllerClass];
    if (classes.some((one) => one === controller)) return undefined;
    return `its spec.controller is ${JSON.stringify(controller)}, and -controller-class is "${this.#controllerClass}"`;
  }

  #whyKindIsLeft(kind: string): string {
    if (kind === PASSWORDS.resource.kind) return "its kind needs -password-generator";
    return SOURCE_KINDS.includes(kind) ? "it is outside -watch-namespace" : "its kind is not supported";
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
  if (object.kind === PASSWORDS.resource.kind) {
    const generator = passwordGeneratorOf(object.spec);
    return { object, provider: generator.provider, checkIntervalMs: CHECK_MS, generator, isLocal: true };
  }
  if (object.kind === GENERATORS.resource.kind) {
    const generator = conform<GeneratorSpec>(GENERATORS.spec, object.spec, "spec");
    return { object, provider: generator.provider, checkIntervalMs: CHECK_MS, generator };
  }
  const spec = conform<StoreSpec>(SECRET_STORES.spec, object.spec, "spec");
  // A SecretStore serves its own namespace whatever its conditions say, as in external-secrets.
  const store = object.metadata.namespace === undefined ? spec : { ...spec, conditions: [] };
  const { conditions = [] } = store;
  const budget = newBudget();
  for (const [i, { namespaceRegexes = [] }] of conditions.entries()) {
    for (const source of namespaceRegexes) orFail(`spec.conditions[${i}]`, () => new Pattern(source, budget));
  }
  const { refreshInterval: interval = 0 } = store;
  const intervalMs = typeof interval === "number" ? 1000 * interval : parseDurationMs(interval || "0");
  if (intervalMs === undefined) throw new SetupError("spec.refreshInterval must be seconds, or a duration such as 5m");
  return { object, provider: providerOf(store), checkIntervalMs: intervalMs > 0 ? intervalMs : CHECK_MS, store };
}
