/** A term of the controller on a copy of the objects: the same decisions, and no effect. */
import { isDeepStrictEqual } from "node:util";
import { MetricsRegistry, Slots, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { EventRecorder } from "../cluster/events.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeSecret, keyOf, memberOf, type ObjectName } from "../cluster/objects.ts";
import { OwnedSecrets } from "../cluster/owned-secrets.ts";
import type { Term } from "../cluster/reconciler.ts";
import { Catalog } from "../external-secrets/catalog.ts";
import { originsOf } from "../external-secrets/connections.ts";
import type { SyncOptions } from "../external-secrets/options.ts";
import { SavedState, STATE_LABEL } from "../external-secrets/saved-state.ts";
import { type NotSeenError, type SecretEffect, UnreadError } from "./finding.ts";
import type { Inventory } from "./inventory.ts";
import { RehearsalApi } from "./rehearsal-api.ts";
import type { Upstream } from "./upstream.ts";

/** The flags of the controller that decide what it serves. */
export interface Scope
  extends Pick<Term, "watchNamespace" | "onlyNamespaces">,
    Pick<SyncOptions, "controllerClass" | "allowedAddresses" | "passwordGenerator" | "openBaoProvider"> {
  readonly externalSecrets: boolean;
  readonly clusterExternalSecrets: boolean;
  readonly pushSecrets: boolean;
}

interface Inputs {
  readonly inventory: Inventory;
  readonly scope: Scope;
  readonly upstream: Upstream;
  readonly cluster: KubeApi | undefined;
}

const KEYS_NAMED = 5;

export class Rehearsal {
  readonly inventory: Inventory;
  readonly scope: Scope;
  readonly upstream: Upstream;
  readonly api: RehearsalApi;
  readonly term: Term;
  readonly catalog: Catalog;
  readonly state: SavedState;
  readonly allowedOrigins: readonly string[];
  readonly #ending = new AbortController();
  /** The writers of one Secret take turns. The controller would retry their conflicts, and a check does not. */
  readonly #writers = new Slots(1);
  /** The reasons why the sources of Secrets could not be read, by the Secrets' keys. */
  readonly #unread = new Map<string, string>();

  /** Throws `SetupError` for an invalid scope. */
  constructor({ inventory, scope, upstream, cluster }: Inputs) {
    const api = new RehearsalApi(inventory, cluster);
    const world = { clock: nodeClock, timers: nodeTimers, random: nodeRandom, entropy: nodeEntropy };
    const parts = { ...world, api, logger: silentLogger, metrics: new MetricsRegistry() };
    const { watchNamespace, onlyNamespaces } = scope;
    // With the key of a controller that runs, its receipts mean here what they mean to it.
    const saved = inventory.of("Secret").find(({ metadata }) => memberOf(metadata.labels, STATE_LABEL))?.metadata;
    this.term = {
      ...parts,
      events: new EventRecorder({ ...parts, api: new RehearsalApi(inventory, undefined) }),
      secrets: new OwnedSecrets(parts, watchNamespace),
      namespace: saved?.namespace ?? "strongroom",
      watchNamespace,
      onlyNamespaces,
      signal: this.#ending.signal,
    };
    this.inventory = inventory;
    this.scope = scope;
    this.upstream = upstream;
    this.api = api;
    this.catalog = new Catalog(this.term, scope.controllerClass, scope);
    this.state = new SavedState(this.term, saved?.labels?.[STATE_LABEL] ?? "check");
    this.allowedOrigins = originsOf(scope.allowedAddresses);
  }

  async start(): Promise<void> {
    const { signal, secrets } = this.term;
    await Promise.all([secrets.informer.start(signal), this.state.start(), this.catalog.start(signal)]);
  }

  end(): void {
    this.#ending.abort();
  }

  /** Lists what could not be read, in the cluster or in Strongroom. */
  get gaps(): readonly string[] {
    const [first, ...more] = [...this.#unread.keys()].sort();
    if (first === undefined) return this.inventory.gaps;
    const others = more.length > 0 ? ` and of ${more.length} more` : "";
    return [...this.inventory.gaps, `the source of the Secret ${first}${others}: ${this.#unread.get(first)}`];
  }

  /** Manifests without the Secret have nothing to compare, so they can be checked without a Strongroom. */
  notSeen(place: ObjectName, error: NotSeenError): SecretEffect {
    const isExpected = this.inventory.isCluster || this.inventory.get("Secret", place) !== undefined;
    if (error instanceof UnreadError && isExpected) this.#unread.set(keyOf(place), error.message);
    return notCompared(place, error.message);
  }

  /** Runs `write`, and compares the data of a Secret before and after it. */
  async effectOn(place: ObjectName, write: () => Promise<string | undefined>): Promise<SecretEffect> {
    const { namespace, name } = place;
    const before = this.inventory.get<KubeSecret>("Secret", place);
    this.api.targets.add(keyOf(place));
    const detail = await this.#writers.use(this.term.signal, write, keyOf(place));
    const after = this.api.current<KubeSecret>("Secret", place);
    if (before === undefined && !this.inventory.hasAll("Secret")) {
      return notCompared(
        place,
        this.inventory.isCluster ? "Secrets cannot be listed" : "it is not among the manifests",
      );
    }
    if (before === undefined) return { namespace, name, data: after === undefined ? "unchanged" : "created", detail };
    if (after === undefined) return { namespace, name, data: "deleted", detail };
    return compared(before, after.data ?? {}, detail);
  }
}

export function notCompared({ namespace, name }: ObjectName, detail: string): SecretEffect {
  return { namespace, name, data: "not compared", detail };
}

/** A template may have made the name of a new key from a value, so those are only counted. */
export function compared(secret: KubeSecret, next: NonNullable<KubeSecret["data"]>, detail?: string): SecretEffect {
  const {
    metadata: { namespace, name },
    data = {},
  } = secret;
  if (isDeepStrictEqual({ ...data }, { ...next })) return { namespace, name, data: "unchanged", detail };
  const keys = Object.keys(data);
  const changed = keys.filter((key) => Object.hasOwn(next, key) && next[key] !== data[key]);
  const removed = keys.filter((key) => !Object.hasOwn(next, key));
  const added = Object.keys(next).length - (keys.length - removed.length);
  const list = (some: readonly string[]): string =>
    some.slice(0, KEYS_NAMED).join(", ") + (some.length > KEYS_NAMED ? ` and ${some.length - KEYS_NAMED} more` : "");
  const parts = [
    changed.length > 0 && `another value for ${list(changed)}`,
    removed.length > 0 && `loses ${list(removed)}`,
    added > 0 && `gains ${added} ${added === 1 ? "key" : "keys"}`,
  ];
  return { namespace, name, data: "changed", detail: parts.filter(Boolean).join("; ") };
}
