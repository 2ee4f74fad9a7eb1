/** The namespaces of one state, prepared for routing. Immutable. */
import { assert } from "@strongroom/runtime";
import {
  isSealable,
  isWithin,
  type Namespace,
  type Owned,
  ownerId,
  ROOT_NAMESPACE,
  type SealableNamespace,
} from "../common/namespace.ts";
import { ShardedMap } from "../common/sharded-map.ts";
import type { CoreRequest } from "../request/request.ts";

/** A namespace as it is stored. Its parent follows from its path. */
export type NamespaceEntry = Omit<Namespace, "parent">;

/** A path within a namespace. */
export interface NamespacedPath {
  readonly namespace: Namespace;
  readonly path: string;
}

interface Indexes {
  readonly byPath: ShardedMap<Namespace>;
  readonly byId: ShardedMap<Namespace>;
  /** The few namespaces that background work looks at. */
  readonly watched: readonly Namespace[];
}

const ONLY_ROOT: Indexes = {
  byPath: new ShardedMap<Namespace>().with(new Map([[ROOT_NAMESPACE.path, ROOT_NAMESPACE]])),
  byId: new ShardedMap<Namespace>().with(new Map([[ROOT_NAMESPACE.id, ROOT_NAMESPACE]])),
  watched: [],
};

/** Its lists leave out the root, and are ordered by path: a parent comes before its children. */
export class NamespaceTree {
  readonly sealable: readonly SealableNamespace[];
  readonly closing: readonly Namespace[];
  readonly #byPath: ShardedMap<Namespace>;
  readonly #byId: ShardedMap<Namespace>;
  readonly #watched: readonly Namespace[];

  constructor({ byPath, byId, watched }: Indexes = ONLY_ROOT) {
    this.#byPath = byPath;
    this.#byId = byId;
    this.#watched = watched;
    this.sealable = watched.filter(isSealable);
    this.closing = watched.filter(({ closing }) => closing);
  }

  get size(): number {
    return this.#byId.size - 1;
  }

  get all(): readonly Namespace[] {
    return this.descendants(ROOT_NAMESPACE);
  }

  /**
   * The tree with the entries `after` in place of `before`. A namespace stays the same object unless it or one above it has
   * changed, so what is cached for it stays valid.
   */
  with(before: readonly NamespaceEntry[], after: readonly NamespaceEntry[]): NamespaceTree {
    const paths = new Map(after.map(({ id, path }) => [id, path]));
    const gone = before.filter(({ id, path }) => paths.get(id) !== path);
    const changed = new Map(
      after.filter((entry) => !isSame(entry, this.#byId.get(entry.id))).map((entry) => [entry.id, entry]),
    );
    const byPath = new Map<string, Namespace | undefined>(gone.map(({ path }) => [path, undefined]));
    const byId = new Map<string, Namespace | undefined>(gone.map(({ id }) => [id, undefined]));
    const replaced = new Set([...byId.keys(), ...changed.keys()].filter((id) => this.#byId.get(id) !== undefined));
    const isBelow = ({ parent }: Namespace): boolean =>
      parent !== undefined && (replaced.has(parent.id) || isBelow(parent));
    const below =
      replaced.size === 0
        ? []
        : this.#byId.values().filter((each) => isBelow(each) && !changed.has(each.id) && !byId.has(each.id));
    const made = inOrder([...changed.values(), ...below]).map((entry) => {
      const { id, path, lockHash, closing, discarded, restoredAt, seal } = entry;
      const parentPath = path.slice(0, path.lastIndexOf("/", path.length - 2) + 1);
      const parent = byPath.has(parentPath) ? byPath.get(parentPath) : this.at(parentPath);
      assert(parent !== undefined, "a namespace is deleted only after its children");
      const namespace = { id, path, parent, lockHash, closing, discarded, restoredAt, seal };
      byPath.set(path, namespace);
      byId.set(id, namespace);
      return namespace;
    });
    const watched = [
      ...this.#watched.filter(({ id }) => !byId.has(id)),
      ...made.filter((each) => each.closing || isSealable(each)),
    ];
    return new NamespaceTree({
      byPath: this.#byPath.with(byPath),
      byId: this.#byId.with(byId),
      watched: inOrder(watched),
    });
  }

  /** `path` begins at the root and has a trailing slash. */
  at(path: string): Namespace | undefined {
    return this.#byPath.get(path);
  }

  /** The namespace that an entry belongs to; undefined once it is deleted. */
  ownerOf(entry: Owned): Namespace | undefined {
    return this.#byId.get(ownerId(entry));
  }

  children({ id }: Namespace): readonly Namespace[] {
    return inOrder(this.#byId.values().filter(({ parent }) => parent?.id === id));
  }

  descendants(namespace: Namespace): readonly Namespace[] {
    return inOrder(this.#byId.values().filter((other) => other.id !== namespace.id && isWithin(other, namespace)));
  }

  /** Follows the leading segments of `path` from `start`, as far as they name namespaces. */
  resolve(start: Namespace, path: string): NamespacedPath {
    const end = this.size === 0 ? 0 : path.indexOf("/") + 1;
    const child = end === 0 ? undefined : this.at(start.path + path.slice(0, end));
    return child === undefined ? { namespace: start, path } : this.resolve(child, path.slice(end));
  }

  /** Combines a request's namespace with the prefix of its path; undefined if there is no such namespace. */
  locate({ namespace, path }: Pick<CoreRequest, "namespace" | "path">): NamespacedPath | undefined {
    const start = namespace === "" ? ROOT_NAMESPACE : this.at(`${namespace}/`);
    return start && this.resolve(start, path);
  }
}

function inOrder<T extends NamespaceEntry>(namespaces: readonly T[]): readonly T[] {
  return namespaces.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

function isSame(a: NamespaceEntry, b: NamespaceEntry | undefined): boolean {
  return (
    a.path === b?.path &&
    a.lockHash === b.lockHash &&
    a.closing === b.closing &&
    a.restoredAt === b.restoredAt &&
    a.discarded === b.discarded &&
    a.seal?.keyId === b.seal?.keyId &&
    a.seal?.sharesUntilMs === b.seal?.sharesUntilMs
  );
}
