/** The sources of a delivery by their request, and the watches that they share. */
import type { JsonObject } from "@strongroom/client/http";
import { Slots } from "@strongroom/runtime";
import type { Credentials } from "./credentials.ts";
import { MountWatch } from "./mount-watch.ts";
import { Mounts, type Wanted } from "./mounts.ts";
import type { SavedState } from "./saved-state.ts";
import { type Dependent, Source } from "./source.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Certificate } from "./types.ts";

export interface Want extends Wanted {
  readonly scope: string | undefined;
  /** Set for a certificate, which may exist already. Such a source may have no response. */
  readonly certificate?: { readonly existing: Certificate | undefined };
}

const REQUESTS_AT_ONCE = 16;

export class Sources {
  readonly mounts: Mounts;
  readonly credentials: Credentials;
  readonly #around: Surroundings;
  readonly #saved: SavedState;
  readonly #byKey = new Map<string, Source>();
  readonly #places = new Map<Source, { readonly key: string; readonly mount: string | undefined }>();
  readonly #watches = new Map<string, MountWatch>();
  /** The requests of sources that have lost their last dependent. They may yet issue a credential. */
  readonly #closing = new Set<Promise<unknown>>();
  readonly #slots = new Slots(REQUESTS_AT_ONCE);

  constructor(around: Surroundings, credentials: Credentials, saved: SavedState) {
    this.#around = around;
    this.#saved = saved;
    this.credentials = credentials;
    this.mounts = new Mounts(around);
  }

  get connectedWatches(): number {
    return [...this.#watches.values()].filter(({ isConnected }) => isConnected).length;
  }

  /** The source of a request. It lives until its last dependent has left. */
  join(want: Want, dependent: Dependent): Source {
    const key = keyOf(want);
    const source = this.#byKey.get(key) ?? this.#create(key, want);
    source.dependents.add(dependent);
    return source;
  }

  leave(source: Source, dependent: Dependent, overlapMs: number): void {
    const place = this.#places.get(source);
    source.dependents.delete(dependent);
    if (place === undefined || source.dependents.size > 0) return;
    this.#byKey.delete(place.key);
    this.#places.delete(source);
    const closing: Promise<unknown> = source.close(overlapMs).then(() => this.#closing.delete(closing));
    this.#closing.add(closing);
    if (place.mount === undefined || this.#watches.get(place.mount)?.isIdle !== true) return;
    this.#watches.get(place.mount)?.close();
    this.#watches.delete(place.mount);
    // Without a watch, a change of the mount would go unnoticed.
    this.mounts.forget(place.mount);
  }

  /** Resolves when no request is running. */
  async close(): Promise<void> {
    const sources = [...this.#places.keys()];
    this.#places.clear();
    this.#watches.clear();
    await Promise.all([...this.#closing, ...sources.map((source) => source.close(0))]);
  }

  #create(key: string, wanted: Want): Source {
    const around = this.#around;
    const mount = wanted.watched?.mount;
    const onLost = (): void => (mount === undefined ? undefined : this.mounts.forget(mount));
    let watch: MountWatch | undefined;
    if (mount !== undefined && around.follows) {
      watch = this.#watches.get(mount) ?? new MountWatch(around, mount, onLost);
      this.#watches.set(mount, watch);
    }
    const shared = { around, credentials: this.credentials, saved: this.#saved, slots: this.#slots };
    const source = new Source({ ...shared, key, wanted, watch, onLost, existing: wanted.certificate?.existing });
    this.#byKey.set(key, source);
    this.#places.set(source, { key, mount });
    return source;
  }
}

/** Equal for equal requests, whatever the order of their parameters. Scopes do not separate what a watch covers. */
function keyOf({
  request: { method, path, query = {}, data = {} },
  scope = "",
  watched,
  certificate,
  once,
  folder,
}: Want): string {
  const sorted = (object: JsonObject): unknown => Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1));
  const read = folder === undefined ? "read" : "folder";
  const plain = method === "GET" ? read : "write";
  const kind = certificate !== undefined ? "certificate" : once ? "once" : plain;
  return JSON.stringify([watched?.mount ?? `scope ${scope}`, kind, path, sorted(query), sorted(data)]);
}
