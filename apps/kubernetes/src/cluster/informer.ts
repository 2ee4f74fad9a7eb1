/** A copy of the objects of one kind, which a list and then a watch keep current. */
import { asError, backoffMs, type Logger, type Random, sleep, type Timers } from "@strongroom/runtime";
import { statusOf } from "./errors.ts";
import type { KubeApi, Selection } from "./kube-api.ts";
import { type KubeObject, keyOf, type Resource } from "./objects.ts";

export interface InformerParts {
  readonly api: KubeApi;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

export interface InformerOptions extends Selection {
  readonly resource: Resource;
  /** Versions to use if the API server does not serve that of `resource`. */
  readonly olderApiVersions?: readonly string[];
}

/** `current` is undefined after a deletion, and `previous` for a new object. A listener must not throw. */
export type Listener<Item> = (key: string, current: Item | undefined, previous: Item | undefined) => void;

const LONGEST_PAUSE_MS = 5000;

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
    const { timers, logger } = this.#parts;
    let failures = 0;
    let reported = "";
    while (!signal.aborted) {
      try {
        this.#position ??= await this.#list();
        this.#listed.resolve();
        await this.#watch(this.#position, signal, () => {
          failures = 0;
          reported = "";
        });
      } catch (thrown) {
        if (signal.aborted) return;
        const status = statusOf(thrown);
        const error = asError(thrown);
        // After a broken connection the watch resumes. After an answer, such as 410, the position may be useless.
        if (status !== undefined && status !== 429) this.#position = undefined;
        if (status === 404) this.#listed.resolve();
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
  const { managedFields: _, ...metadata } = item.metadata as Item["metadata"] & { managedFields?: unknown };
  return { ...item, apiVersion, kind, metadata };
}

/** Compares resource versions, which are decimal numbers of any length. */
function isAfter(later: string, earlier: string): boolean {
  return later.length === earlier.length ? later > earlier : later.length > earlier.length;
}
