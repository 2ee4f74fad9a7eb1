/**
 * The rows of the namespace tree (docs/formats/namespaces.md). Like the mount table it has parts, and each change raises
 * the epochs of its namespaces, so no write commits in a namespace that was locked or deleted meanwhile.
 */
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { type Invalidation, mapKey, type Transaction } from "@strongroom/storage";
import {
  CLUSTER_EPOCH,
  changesEpoch,
  Epochs,
  mountTableEpoch,
  NAMESPACES_EPOCH,
  namespaceEpoch,
  raiseEpochs,
} from "../common/epochs.ts";
import { type Namespace, namespaceOf } from "../common/namespace.ts";
import { StateCache } from "../common/state-cache.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { type NamespaceEntry, NamespaceTree } from "./namespace-tree.ts";

const TREE_PATH = "core/namespaces";
const DETAILS_PATH = "core/namespace";
const PARTS = 64;
const CACHE_KEY = "tree";

/** Odd, so that multiplication modulo 2^32 gives each serial number an id of its own, and none the root's zero. */
const ID_FACTOR = 0x9e3779b1;
/** Turns an id back into its serial number. */
const ID_FACTOR_INVERSE = 0x0e8b2f51;

/** The properties of a namespace that routing does not need. */
export interface NamespaceDetails {
  readonly uuid: string;
  readonly customMetadata: Readonly<Record<string, string>>;
}

type Part = readonly NamespaceEntry[];

interface Head {
  /** The number of namespaces ever created. */
  readonly created: number;
  /** The number of those from before cluster version 9. Missing: all. */
  readonly createdBefore9?: number | undefined;
}

const HEAD_ROW = new JsonRow<Head>("the namespace tree", { version: 1 });
const PART_ROW = new JsonRow<{ readonly namespaces: Part }>("a part of the namespace tree", { version: 1 });
const DETAILS_ROW = new JsonRow<NamespaceDetails>("a namespace's row", { version: 1 });

export class NamespaceStore {
  readonly #barrier: Barrier;
  readonly #cache = new StateCache<NamespaceTree>("epoch", 1);
  readonly #epochs = new Epochs();
  /** By the `mapKey` of the part's row. */
  readonly #parts = new StateCache<Part>("row", 2 * PARTS);
  #latest: { readonly tree: NamespaceTree; readonly parts: readonly Part[] } = {
    tree: new NamespaceTree(),
    parts: [],
  };

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** The tree that was last loaded. A hint: it may have changed since. */
  get latest(): NamespaceTree {
    return this.#latest.tree;
  }

  /**
   * The tree in the transaction's snapshot. With `write`, the commit fails if any namespace has changed; a transaction
   * that depends on a single one uses `read` and `guard`.
   */
  tree(tx: Transaction, mode: "read" | "write"): NamespaceTree {
    let tree = this.#cache.get(tx, CACHE_KEY);
    if (tree === undefined) {
      tree = tx.unguarded(() => this.#load(tx));
      this.#cache.fill(CACHE_KEY, tx, tree);
    }
    if (mode === "write") this.#epochs.guard(tx, NAMESPACES_EPOCH);
    return tree;
  }

  /** Makes the commit fail if `namespace` or one above it was locked, sealed or deleted since the snapshot. */
  guard(tx: Transaction, namespace: Namespace): void {
    if (tx.readOnly) return;
    if (namespace.parent === undefined) this.#epochs.guard(tx, CLUSTER_EPOCH);
    for (let at = namespace; at.parent !== undefined; at = at.parent) this.#epochs.guard(tx, namespaceEpoch(at.id));
  }

  /** Creates a child of the transaction's namespace. The caller has checked that the name is free. */
  create(tx: Transaction, name: string): Namespace {
    const head = this.#head(tx);
    const created = head.created + 1;
    const createdBefore9 = head.createdBefore9 ?? head.created;
    HEAD_ROW.write(this.#view(tx), TREE_PATH, { created, createdBefore9 });
    const id = (Math.imul(created, ID_FACTOR) >>> 0).toString(16).padStart(8, "0");
    const parent = namespaceOf(tx);
    const namespace = { id, path: `${parent.path}${name}/`, parent, lockHash: "", closing: false };
    this.attach(tx, namespace);
    return namespace;
  }

  /** Adds a child of the transaction's namespace to the tree. */
  attach(tx: Transaction, namespace: NamespaceEntry): void {
    this.put(tx, namespace);
    raiseEpochs(tx, [mountTableEpoch(namespaceOf(tx).id)]);
  }

  /** True for a namespace that was created with cluster version 9 or later. */
  isSinceVersion9(tx: Transaction, { id, parent }: Namespace): boolean {
    if (parent === undefined) return false;
    const { created, createdBefore9 = created } = this.#head(tx);
    return Math.imul(Number.parseInt(id, 16), ID_FACTOR_INVERSE) >>> 0 > createdBefore9;
  }

  put(tx: Transaction, ...namespaces: readonly NamespaceEntry[]): void {
    const entries = namespaces.map(({ id, path, lockHash, closing, discarded, restoredAt, seal }) => ({
      id,
      path,
      lockHash,
      closing,
      discarded,
      restoredAt,
      seal,
    }));
    for (const [part, changed] of Map.groupBy(entries, ({ id }) => partOf(id))) {
      this.#replace(tx, part, new Set(changed.map(({ id }) => id)), changed);
    }
    if (entries.length > 0) raiseEpochs(tx, [NAMESPACES_EPOCH, ...entries.map(({ id }) => namespaceEpoch(id))]);
  }

  /** Takes a closing namespace out of the tree, which frees its name. Its details stay until `forget`. */
  remove(tx: Transaction, { id }: Namespace): void {
    this.#replace(tx, partOf(id), new Set([id]), []);
    raiseEpochs(tx, [NAMESPACES_EPOCH, namespaceEpoch(id)]);
  }

  /** Deletes the details of a namespace whose contents are erased. */
  forget(tx: Transaction, id: string): void {
    this.#view(tx).delete(`${DETAILS_PATH}/${id}`);
  }

  details(tx: Transaction, { id }: Namespace): NamespaceDetails {
    return DETAILS_ROW.decode(present(this.#view(tx).get(`${DETAILS_PATH}/${id}`), "a namespace has its details"));
  }

  putDetails(tx: Transaction, { id }: Namespace, details: NamespaceDetails): void {
    DETAILS_ROW.write(this.#view(tx), `${DETAILS_PATH}/${id}`, details);
  }

  onInvalidation(event: Invalidation): void {
    this.#epochs.onInvalidation(event);
    if (!changesEpoch(event, NAMESPACES_EPOCH)) return;
    this.#cache.clear(event.index);
    if (event.type === "all") this.#parts.clear(event.index);
    else for (const key of event.keys) this.#parts.invalidate(key, event.index);
  }

  #head(tx: Transaction): Head {
    return HEAD_ROW.read(this.#view(tx), TREE_PATH) ?? { created: 0 };
  }

  #replace(tx: Transaction, part: number, ids: ReadonlySet<string>, entries: Part): void {
    const view = this.#view(tx);
    const path = partPath(part);
    const namespaces = [...readPart(view, path).filter(({ id }) => !ids.has(id)), ...entries];
    if (namespaces.length === 0) view.delete(path);
    else view.put(path, PART_ROW.encode({ namespaces }));
  }

  /** Applies the parts that differ to the tree that was last loaded. */
  #load(tx: Transaction): NamespaceTree {
    const view = this.#view(tx);
    const length = view.exists(TREE_PATH) ? PARTS : 0;
    const parts = Array.from({ length }, (_, part) => this.#part(tx, view, partPath(part)));
    const { tree, parts: known } = this.#latest;
    const before = known.filter((part, at) => part !== parts[at]);
    const after = parts.filter((part, at) => part !== known[at]);
    if (before.length + after.length > 0) this.#latest = { tree: tree.with(before.flat(), after.flat()), parts };
    return this.#latest.tree;
  }

  #part(tx: Transaction, view: BarrierView, path: string): Part {
    const key = mapKey(view.storageKey(path));
    let part = this.#parts.get(tx, key);
    if (part === undefined) {
      part = readPart(view, path);
      this.#parts.fill(key, tx, part);
    }
    return part;
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, SYSTEM_SCOPE);
  }
}

function partOf(id: string): number {
  return Number.parseInt(id.slice(0, 2), 16) % PARTS;
}

function partPath(part: number): string {
  return `${TREE_PATH}/${part}`;
}

function readPart(view: BarrierView, path: string): Part {
  return PART_ROW.read(view, path)?.namespaces ?? [];
}
