/** A copy of the objects of one kind, which a list and then a watch keep current. */
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import { statusOf } from "./errors.ts";
import type { KubeApi, Selection } from "./kube-api.ts";
import { type KubeObject, keyOf, type Resource, versionOf } from "./objects.ts";
import type { Program } from "./program.ts";

export interface InformerParts extends Pick<Program, "timers" | "random" | "logger"> {
  readonly api: KubeApi;
  /** Is told whether an informer lacks its objects: it has yet to list them after a failure, or it is refused. */
  readonly onBlind?: (informer: object, isBlind: boolean) => void;
}

export interface InformerOptions extends Selection {
  readonly resource: Resource;
  /** Versions to use if the API server does not serve that of `resource`. */
  readonly olderApiVersions?: readonly string[];
  /** A kind that is not installed, or that the account may not list, counts as empty without a warning. */
  readonly optional?: boolean;
}

/** `current` is undefined after a deletion, and `previous` for a new object. A listener must not throw. */
export type Listener<Item> = (key: string, current: Item | undefined, previous: Item | undefined) => void;

const LONGEST_PAUSE_MS = 5000;
const OPTIONAL_PAUSE_MS = 300_000;

export class Informer<Item extends KubeObject> {
  readonly #parts: InformerParts;
  readonly #options: InformerOptions;
  readonly #items = new Map<string, Item>();
  readonly #listeners: Listener<Item>[] = [];
  readonly #listed = Promise.withResolvers<void>();
  #resource: Resource;
  /** The resource version up to which all changes are known. Undefined if a list is needed. */
  #position: string | undefined;

  constructor(parts: InformerParts, options: InformerOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#resource = options.resource;
  }

  /** The resource in the version that the API server serves. */
  get resource(): Resource {
    return this.#resource;
  }

  get(key: string): Item | undefined {
    return this.#items.get(key);
  }

  values(): MapIterator<Item> {
    return this.#items.values();
  }

  onChange(listener: Listener<Item>): void {
    this.#listeners.push(listener);
  }

  /** Calls `listener` for every change of an object but those of its status. */
  onEdit(listener: (object: Item) => void): void {
    const editOf = (object: Item | undefined): string | undefined =>
      object && `${object.metadata.uid} ${object.metadata.deletionTimestamp} ${versionOf(object)}`;
    this.onChange((_key, current, previous) => {
      const object = current ?? previous;
      if (object !== undefined && editOf(current) !== editOf(previous)) listener(object);
    });
  }

  /** Takes the result of a write before the watch reports it, so that the next reader does not see the old object. */
  remember(item: Item): void {
    if (this.#position !== undefined && isAfter(item.metadata.resourceVersion, this.#position)) this.#advance(item);
  }

  /**
   * Follows the objects until `signal` is aborted. Resolves after the first list or the abort. A kind whose definition
   * is not installed counts as empty until it is.
   */
  start(signal: AbortSignal): Promise<void> {
    return Promise.race([this.#listed.promise, this.#follow(signal)]);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { timers, logger, onBlind } = this.#parts;
    const { optional = false } = this.#options;
    let hasListed = false;
    let mayNotWatch = false;
    let failures = 0;
    let reported = "";
    while (!signal.aborted) {
      let isListing = true;
      try {
        this.#position ??= await this.#list();
        this.#listed.resolve();
        hasListed = true;
        isListing = false;
        // An account that may list but not watch stays blind.
        if (!mayNotWatch) onBlind?.(this, false);
        await this.#watch(this.#position, signal, () => {
          if (mayNotWatch) onBlind?.(this, false);
          mayNotWatch = false;
          failures = 0;
          reported = "";
        });
      } catch (thrown) {
        if (signal.aborted) return;
        const status = statusOf(thrown);
        const error = asError(thrown);
        // After a broken connection the watch resumes. After an answer, such as 410, the position may be useless.
        if (status !== undefined && status !== 429) this.#position = undefined;
        if (status === 404 || optional) this.#listed.resolve();
        if (optional && (status === 403 || status === 404)) {
          await sleep(timers, OPTIONAL_PAUSE_MS, signal);
          continue;
        }
        mayNotWatch = status === 403 && !isListing;
        if (!optional) onBlind?.(this, status === 403 || (!hasListed && status !== 404));
        if (status !== 410 && error.message !== reported) {
          const message = status === 404 ? "the kind is not installed: see strongroom kubernetes crds" : "cannot watch";
          logger.warn(message, { kind: this.#resource.kind, error });
        }
        reported = error.message;
        failures += 1;
      }
      await sleep(timers, backoffMs(this.#parts, { failures, maxMs: LONGEST_PAUSE_MS }), signal);
    }
  }

  async #list(): Promise<string> {
    const { resource, olderApiVersions = [] } = this.#options;
    let failure: unknown;
    for (const apiVersion of [resource.apiVersion, ...olderApiVersions]) {
      try {
        return await this.#replaceAll({ ...resource, apiVersion });
      } catch (error) {
        if (statusOf(error) !== 404) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  async #replaceAll(resource: Resource): Promise<string> {
    const listed = new Map<string, Item>();
    let position = "";
    for await (const page of this.#parts.api.pages<Item>(resource, this.#options)) {
      for (const item of page.items) listed.set(keyOf(item.metadata), item);
      position = page.resourceVersion;
    }
    this.#resource = resource;
    for (const key of this.#items.keys()) if (!listed.has(key)) this.#set(key, undefined);
    // Versions are not compared for order here: they go back when etcd is restored.
    for (const [key, item] of listed) {
      const known = this.#items.get(key)?.metadata;
      if (known?.resourceVersion !== item.metadata.resourceVersion || known.uid !== item.metadata.uid) {
        this.#set(key, item);
      }
    }
    return position;
  }

  async #watch(resourceVersion: string, signal: AbortSignal, onEvent: () => void): Promise<void> {
    const events = this.#parts.api.watch<Item>(this.#resource, { ...this.#options, resourceVersion }, signal);
    for await (const { type, object } of events) {
      onEvent();
      this.#position = object.metadata.resourceVersion;
      if (type !== "BOOKMARK") this.#advance(object, { isDeleted: type === "DELETED" });
    }
  }

  #advance(item: Item, { isDeleted = false } = {}): void {
    const key = keyOf(item.metadata);
    const known = this.#items.get(key)?.metadata.resourceVersion;
    const { resourceVersion } = item.metadata;
    if (known !== undefined && isAfter(known, resourceVersion)) return;
    if (isDeleted || known !== resourceVersion) this.#set(key, isDeleted ? undefined : item);
  }

  #set(key: string, item: Item | undefined): void {
    const previous = this.#items.get(key);
    const current = item && compact(item, this.#resource);
    if (current === undefined) this.#items.delete(key);
    else this.#items.set(key, current);
    for (const listener of this.#listeners) listener(key, current, previous);
  }
}

/** Drops the largest part of the metadata, and adds the kind, which the items of a list may lack. */
function compact<Item extends KubeObject>(item: Item, { apiVersion, kind }: Resource): Item {
  const { managedFields: _, ...metadata } = item.metadata;
  return { ...item, apiVersion, kind, metadata };
}

/** Compares resource versions, which are decimal numbers of any length. */
function isAfter(later: string, earlier: string): boolean {
  return later.length === earlier.length ? later > earlier : later.length > earlier.length;
}
