/**
 * The mount table: every request reads it, few change it. Its rows (`mount-rows.ts`) are stored under the system's own
 * mount id. Each change raises the epochs of its mounts, and each write guards the epoch of its own mount, so that no
 * write reaches a mount that was disabled meanwhile.
 */
import type { Barrier, BarrierView, DecodedRow, ViewCaches } from "@strongroom/barrier";
import type { IssuedCredential, LoginRole, WalkedStorage } from "@strongroom/logical";
import {
  type BackendFactory,
  type FindPlugin,
  invalid,
  type LogicalStorage,
  type MountInfo,
  type MountWith,
  type RequestContext,
  type Revoker,
} from "@strongroom/logical";
import { assert, fromUtf8, present, utf8 } from "@strongroom/runtime";
import { type Invalidation, KEY_KIND, type Row, type Transaction } from "@strongroom/storage";
import {
  CLUSTER_EPOCH,
  changesEpoch,
  Epochs,
  MOUNTS_EPOCH,
  mountEpoch,
  mountTableEpoch,
  raiseEpochs,
} from "../common/epochs.ts";
import { inNamespace, type Namespace, namespaceOf, ownedBy, ownerId, ROOT_NAMESPACE } from "../common/namespace.ts";
import { findPlugin } from "../common/plugin-rows.ts";
import { StateCache } from "../common/state-cache.ts";
import { type BarrierViews, scopesOf } from "../common/system-scope.ts";
import { Recordings } from "../feed/recordings.ts";
import type { JobPlanner } from "../jobs/job-planner.ts";
import {
  CUBBYHOLE_MOUNT,
  EMPTY_MOUNT_TABLE,
  type MountEntry,
  type MountedPlugin,
  type MountTableState,
  tokenMountOf,
} from "./mount-entry.ts";
import { DEFAULT_TTLS, type LockoutDefaults, mountInfoOf, type SystemTtls } from "./mount-info.ts";
import { MountLists } from "./mount-lists.ts";
import { changeBetween, entriesOf, type MountChange } from "./mount-parts.ts";
import { createMountRows, MountRows } from "./mount-rows.ts";
import { ClusterMounts, type Mount, type MountTable } from "./mount-table.ts";
import { RunningMounts } from "./running-mounts.ts";

const MOVES_PATH = "core/mount-moves";
const MOVES_KEPT = 100;
const CACHE_KEY = "mounts";
/** Each of at most `MAX_DECODED_BYTES`. */
const DECODED_ROWS = 8192;
const STORED_ROWS_BYTES = 8 * 1024 * 1024;
/** Namespaces share the rows of the table, so one of them must not fill a row with a few entries. */
const MAX_ENTRY_BYTES = 8192;

/** A completed move. */
export interface MountMove {
  readonly id: string;
  readonly from: string;
  readonly to: string;
}

interface RevokingMount {
  readonly revoker: Revoker;
  readonly mount: Mount;
}

/** A closing mount without leases. */
export interface SweptMount {
  readonly entry: MountEntry;
  /** True if its rows stay for the trash. */
  readonly isKept: boolean;
}

interface PluginSource {
  factoryOf(entry: MountEntry, plugin: MountedPlugin): BackendFactory;
  /** Returns the reason why a database plugin may not run in a namespace, as `LogicalStorage.pluginObstacle` does. */
  obstacleIn(tx: Transaction, namespace: Namespace, move: string | undefined): string | undefined;
}

type LogSource = (tx: Transaction, mount: Mount) => LogicalStorage["log"];

export class Mounts {
  /** The mounts whose changes enter the feed. */
  readonly recordings: Recordings;
  readonly #barrier: BarrierViews;
  readonly #planner: JobPlanner | undefined;
  readonly #logOf: LogSource | undefined;
  readonly #plugins: PluginSource | undefined;
  readonly #systemTtls: SystemTtls;
  readonly #lockouts: LockoutDefaults;
  /** By `CATEGORY/TYPE`: an auth method and a secrets engine may have the same type. */
  readonly #factories = new Map<string, BackendFactory>();
  readonly #aliases = new Map<string, { readonly type: string; readonly options: ReadonlyMap<string, string> }>();
  readonly #cache = new StateCache<ClusterMounts>("epoch", 1);
  readonly #lists = new MountLists();
  readonly #revokers = new WeakMap<MountTable, readonly RevokingMount[]>();
  readonly #epochs = new Epochs();
  /** Rows that engines read for their decisions: metadata, settings, roles. */
  readonly #decodedRows = new StateCache<DecodedRow>("row", DECODED_ROWS);
  readonly #storedRows = new StateCache<Row>("row", STORED_ROWS_BYTES);
  readonly #caches: ViewCaches;
  readonly #tableRows: MountRows;
  /** The table that was last loaded, for hints. */
  #latest: ClusterMounts | undefined;
  readonly #running = new RunningMounts({
    factoryOf: (entry) => this.factoryOf(entry),
    infoOf: (entry) => this.infoOf(entry),
  });

  /** `lockouts`, by mount type, apply to auth mounts without settings of their own. `views` opens the rows of mounts. */
  constructor(
    barrier: Barrier,
    factories: readonly BackendFactory[],
    systemTtls: SystemTtls = DEFAULT_TTLS,
    lockouts: LockoutDefaults = {},
    views: BarrierViews = barrier,
    planner?: JobPlanner,
    logOf?: LogSource,
    plugins?: PluginSource,
  ) {
    this.#plugins = plugins;
    this.#planner = planner;
    this.#logOf = logOf;
    this.#lockouts = lockouts;
    this.#barrier = views;
    this.recordings = new Recordings(barrier);
    this.#tableRows = new MountRows(barrier);
    this.#caches = { decodedRows: this.#decodedRows, storedRows: this.#storedRows, listings: barrier.listings };
    this.#systemTtls = systemTtls;
    for (const factory of factories) {
      this.#factories.set(`${factory.category}/${factory.type}`, factory);
      for (const [type, options] of factory.aliases ?? []) this.#aliases.set(type, { type: factory.type, options });
    }
  }

  /**
   * The table of the transaction's namespace. With `write`, the commit fails if any of its mounts has changed; a
   * transaction that depends on a single one uses `read` and `guard`.
   */
  table(tx: Transaction, mode: "read" | "write"): MountTable {
    const { id } = namespaceOf(tx);
    if (mode === "write") this.#epochs.guard(tx, mountTableEpoch(id));
    return this.all(tx, "read").of(id);
  }

  /** Works like `table`, with the transaction's own changes, which its cache lacks. */
  changedTable(tx: Transaction): MountTable {
    if (!this.#tableRows.isWritten(tx)) return this.table(tx, "read");
    return new ClusterMounts(this.#tableRows.load(tx), this.#running).of(namespaceOf(tx).id);
  }

  /** Works like `table`, for all namespaces. */
  all(tx: Transaction, mode: "read" | "write"): ClusterMounts {
    let cached = this.#cache.get(tx, CACHE_KEY);
    if (cached === undefined) {
      cached = new ClusterMounts(this.#tableRows.load(tx), this.#running);
      if (!this.#tableRows.isWritten(tx)) {
        this.#running.follow(cached.entries, tx.appliedIndex);
        this.#latest = cached;
        this.#cache.fill(CACHE_KEY, tx, cached);
      }
    }
    if (mode === "write") this.#epochs.guard(tx, MOUNTS_EPOCH);
    return cached;
  }

  /** Makes the commit fail if the mount was disabled, moved or tuned since the snapshot. */
  guard(tx: Transaction, uuid: string): void {
    if (!tx.readOnly) this.#epochs.guard(tx, mountEpoch(uuid));
  }

  /** True if a mount of any namespace has this UUID and is not disabled. Guarded. */
  isEnabled(tx: Transaction, uuid: string): boolean {
    this.guard(tx, uuid);
    return this.all(tx, "read").entries.enabled(uuid) !== undefined;
  }

  /** True if the auth method behind a token is enabled, and has not been in the trash since the token's issue. Guarded. */
  keepsLogin(tx: Transaction, token: { readonly loginMountUuid: string; readonly issuedAt: number }): boolean {
    this.guard(tx, token.loginMountUuid);
    const entry = this.all(tx, "read").entries.enabled(token.loginMountUuid);
    return entry !== undefined && token.issuedAt >= (entry.restoredAt ?? 0);
  }

  /** The mount at `path` in the newest table that this worker has read. A hint: it may have changed since. */
  likelyAt({ id }: Namespace, path: string): Mount | undefined {
    return this.#latest && findMount(this.#latest.of(id), path);
  }

  /** Replaces the table of the transaction's namespace with the result of `change`. */
  change(tx: Transaction, change: (state: MountTableState) => MountTableState): void {
    const { id } = namespaceOf(tx);
    this.#epochs.guard(tx, mountTableEpoch(id));
    const before = this.#tableRows.load(tx).of(id);
    const changed = changeBetween(before, change(before));
    for (const entry of entriesOf(changed.added)) {
      assert(ownerId(entry) === id, "a namespace changes only its own mounts");
      if (id !== ROOT_NAMESPACE.id && Buffer.byteLength(JSON.stringify(entry)) > MAX_ENTRY_BYTES) {
        throw invalid(`the settings of a mount may take ${MAX_ENTRY_BYTES} bytes`);
      }
    }
    this.#change(tx, changed);
  }

  /**
   * Disables all mounts of namespaces that this transaction marks as closing. Only root tokens have no lease, so
   * disabling `auth/token/` and the auth methods revokes all their tokens.
   */
  disableAll(tx: Transaction, namespaces: readonly Namespace[]): void {
    const open = namespaces.filter(({ closing }) => !closing);
    for (const { id } of open) this.#epochs.guard(tx, mountTableEpoch(id));
    const table = this.#tableRows.load(tx);
    const states = open.map(({ id }) => table.of(id));
    const mounts = states.flatMap((state) => state.mounts);
    this.#change(tx, {
      removed: { ...EMPTY_MOUNT_TABLE, mounts, tuned: states.flatMap(({ tuned }) => tuned) },
      added: { ...EMPTY_MOUNT_TABLE, closing: [...mounts, ...open.map(ownedBy).map(tokenMountOf)] },
    });
  }

  /** Ends the closing of swept mounts of any namespace, unless the trash has restored or purged one since its sweep began. */
  remove(tx: Transaction, swept: readonly SweptMount[]): void {
    for (const { entry } of swept) this.guard(tx, entry.uuid);
    const table = this.#tableRows.load(tx);
    const isSwept = ({ uuid, restoredAt }: MountEntry): boolean => {
      const found = swept.find(({ entry }) => entry.uuid === uuid && entry.restoredAt === restoredAt);
      return found?.isKept === (table.trashed(uuid) !== undefined);
    };
    const closing = table.closing.filter(isSwept);
    if (closing.length > 0) this.#change(tx, { removed: { ...EMPTY_MOUNT_TABLE, closing }, added: EMPTY_MOUNT_TABLE });
  }

  /** Forgets what the table has kept of a namespace whose rows are being erased. */
  forgetNamespace(tx: Transaction, namespaceId: string): void {
    this.#epochs.guard(tx, mountTableEpoch(namespaceId));
    const { trashed, tuned } = this.#tableRows.load(tx).of(namespaceId);
    if (trashed.length + tuned.length === 0) return;
    this.#change(tx, { removed: { ...EMPTY_MOUNT_TABLE, trashed, tuned }, added: EMPTY_MOUNT_TABLE });
  }

  #change(tx: Transaction, change: MountChange): void {
    this.#tableRows.save(tx, change);
    const changed = entriesOf(change.removed, change.added);
    const epochs = changed.flatMap((entry) => [mountEpoch(entry.uuid), mountTableEpoch(ownerId(entry))]);
    raiseEpochs(tx, [MOUNTS_EPOCH, ...new Set(epochs)]);
  }

  /** True if the table has parts. */
  isSplit(tx: Transaction): boolean {
    return this.#tableRows.isSplit(tx);
  }

  /** Splits the table into parts. */
  split(tx: Transaction): void {
    if (this.#tableRows.isSplit(tx)) return;
    this.#epochs.guard(tx, MOUNTS_EPOCH);
    this.#tableRows.split(tx);
    raiseEpochs(tx, [MOUNTS_EPOCH]);
  }

  /**
   * The backend type that `type` names in its category, and the mount's options together with those that the name
   * implies. Throws `LogicalError` for an unknown type and for options that the type does not support.
   */
  resolveType(
    category: BackendFactory["category"],
    type: string,
    options: ReadonlyMap<string, string>,
  ): { type: string; options: Map<string, string> } {
    const alias = this.#aliases.get(type);
    const resolved = { type: alias?.type ?? type, options: new Map([...options, ...(alias?.options ?? [])]) };
    const factory = this.#factories.get(`${category}/${resolved.type}`);
    const available = this.#mountable(category);
    if (factory === undefined || !available.includes(factory.type)) {
      const message = `plugin not found in the catalog: ${type}; available: ${available.join(", ")}`;
      throw invalid(message);
    }
    factory.create(resolved);
    return resolved;
  }

  /** True if `type` names a built-in backend of the category. */
  isBuiltIn(category: BackendFactory["category"], type: string): boolean {
    return this.#factories.has(`${category}/${this.#aliases.get(type)?.type ?? type}`);
  }

  infoOf(entry: MountEntry): MountInfo {
    return mountInfoOf(entry, this.#systemTtls, this.#lockouts);
  }

  /** Undefined for a type that this version does not know. */
  factoryOf(entry: MountEntry): BackendFactory | undefined {
    const { path, type, plugin } = entry;
    if (plugin !== undefined) return this.#plugins?.factoryOf(entry, plugin);
    return this.#factories.get(`${path.startsWith("auth/") ? "auth" : "secret"}/${type}`);
  }

  #mountable(category: BackendFactory["category"]): readonly string[] {
    return [...this.#factories.values()]
      .filter((factory) => factory.category === category)
      .map(({ type }) => type)
      .filter((type) => type !== CUBBYHOLE_MOUNT.type) // Each token has one, and it is mounted.
      .sort();
  }

  /** The mount's options after a change to `options`. Throws `LogicalError` if the mount cannot have them. */
  retuned(entry: MountEntry, options: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    const factory = this.factoryOf(entry);
    const settled = factory?.retune?.(new Map(Object.entries(entry.options)), options) ?? options;
    factory?.create({ type: entry.type, options: settled });
    return settled;
  }

  /** Returns the backend that a changed entry would have. It serves no request. */
  backendOf(entry: MountEntry): Mount["backend"] | undefined {
    return this.factoryOf(entry)?.create({ type: entry.type, options: new Map(Object.entries(entry.options)) });
  }

  /** See `RunningMounts.borrower`. Such a mount serves only reads that use nothing but its rows. */
  borrower(): (entry: MountEntry) => Mount | undefined {
    return this.#running.borrower();
  }

  /** The name that a mount has if a client asks for `type`: an alias stays, unless it stands for options. */
  keptType(type: string): string {
    const alias = this.#aliases.get(type);
    return alias === undefined || alias.options.size === 0 ? type : alias.type;
  }

  /**
   * The mount with the type that its client has written, which the accessor records. Terraform's provider replaces a
   * mount, with all its data, if it reads another type.
   */
  asWritten(entry: MountEntry): MountEntry {
    const written = entry.accessor.slice(0, entry.accessor.lastIndexOf("_"));
    return this.#aliases.get(written)?.type === entry.type ? { ...entry, type: written } : entry;
  }

  /** The mount as clients see it: without its engine's internal options. */
  shown(entry: MountEntry): MountEntry {
    const own = this.factoryOf(entry)?.ownOptions;
    if (own === undefined) return entry;
    return { ...entry, options: Object.fromEntries(Object.entries(entry.options).filter(([name]) => !own.has(name))) };
  }

  /** The last moves of mounts, newest first. */
  moves(tx: Transaction): readonly MountMove[] {
    const bytes = this.#rows(tx).get(MOVES_PATH);
    return bytes === undefined ? [] : (JSON.parse(fromUtf8(bytes)) as MountMove[]);
  }

  recordMove(tx: Transaction, move: MountMove): void {
    const moves = [move, ...this.moves(tx)].slice(0, MOVES_KEPT);
    this.#rows(tx).put(MOVES_PATH, utf8(JSON.stringify(moves)));
  }

  /** Creates a mount's backend and lets it write its first rows in `tx`. */
  async initialize(
    tx: Transaction,
    entry: MountEntry,
    world: Pick<RequestContext, "nowMs" | "presentMs" | "entropy">,
  ): Promise<void> {
    const mount = present(this.#running.mountOf(entry), "the type was resolved before the entry was made");
    await mount.backend.initialize?.({ ...world, storage: this.storage(tx, mount), mount: mount.info });
  }

  /** The rows of a mount, which is guarded. A cubbyhole has none of its own: `cubbyholeOf` returns a token's. */
  storage(tx: Transaction, mount: Mount): BarrierView {
    this.guard(tx, mount.entry.uuid);
    const { jobs } = mount.backend;
    const onWrite = jobs === undefined || tx.readOnly ? undefined : this.#planner?.watcher(tx, mount.scope, jobs);
    const view = this.#barrier.view(
      tx,
      mount.scope,
      onWrite === undefined ? this.#caches : { ...this.#caches, onWrite },
    );
    if (mount.backend.pluginsInUse !== undefined) {
      const find: FindPlugin = (type, name, version) => findPlugin(this.#barrier, tx, type, name, version);
      const namespace = namespaceOf(tx);
      const pluginObstacle = (move: string | undefined) => this.#plugins?.obstacleIn(tx, namespace, move);
      Object.assign(view, { findPlugin: find, pluginObstacle });
    }
    if (mount.backend.watchable === undefined) return view;
    const announce: LogicalStorage["announce"] = (changes, nowMs) =>
      this.recordings.record(tx, mount.entry.uuid, changes, nowMs);
    const log = mount.backend.changeLog && !tx.readOnly ? this.#logOf?.(tx, mount) : undefined;
    return Object.assign(view, { announce, log });
  }

  /** Works like `storage`, for an engine's walks over many rows. */
  walked(tx: Transaction, mount: Mount): BarrierView & WalkedStorage {
    return this.#lists.walked(tx, this.storage(tx, mount));
  }

  /** Yields the login roles of a mount of the transaction's namespace. They are cached until the mount's next write. */
  loginRoles(tx: Transaction, mount: Mount): AsyncGenerator<readonly LoginRole[]> {
    return this.#lists.loginRoles({ tx, backend: mount.backend, storage: this.storage(tx, mount) });
  }

  /** Works like `loginRoles` for the valid credentials that tokens have made. */
  credentials(tx: Transaction, mount: Mount, nowMs: number): AsyncGenerator<readonly IssuedCredential[]> {
    return this.#lists.credentials({ tx, backend: mount.backend, storage: this.storage(tx, mount) }, nowMs);
  }

  /** Returns the mounts of a namespace whose engines revoke certificates, also deleted ones whose rows are not yet erased. */
  revokers(tx: Transaction, { id }: Namespace): readonly RevokingMount[] {
    return this.#revokers.getOrInsertComputed(this.all(tx, "read").of(id), ({ state }) =>
      [...state.mounts, ...state.trashed, ...state.closing].flatMap((entry) => {
        const revoker = this.factoryOf(entry)?.revoker;
        const mount = revoker && this.#running.mountOf(entry);
        return revoker && mount ? { revoker, mount } : [];
      }),
    );
  }

  /** Returns undefined unless the secrets engine of this type issues certificates. */
  revokerOf(type: string): Revoker | undefined {
    return this.#factories.get(`secret/${type}`)?.revoker;
  }

  /** Finds the mounts of a namespace by their UUIDs, whichever namespace the transaction is in by then. */
  finder(tx: Transaction, namespace: Namespace = namespaceOf(tx)): MountWith {
    return (uuid) =>
      inNamespace(tx, namespace, () => {
        const { uuids, byUuid } = this.table(tx, "read");
        const mount = uuids.has(uuid) ? byUuid.get(uuid) : undefined;
        return mount && { mount: mount.info, storage: this.storage(tx, mount) };
      });
  }

  onInvalidation(event: Invalidation): void {
    this.#barrier.listings.onInvalidation(event);
    this.#epochs.onInvalidation(event);
    this.recordings.onInvalidation(event);
    this.#lists.onInvalidation(event);
    if (changesEpoch(event, MOUNTS_EPOCH)) {
      this.#cache.clear(event.index);
      this.#tableRows.onEpochChange(event);
    }
    for (const cache of [this.#decodedRows, this.#storedRows]) {
      if (event.type === "all") cache.clear(event.index);
      else for (const key of event.keys) if (key[0] === KEY_KIND.barrier) cache.invalidate(key, event.index);
    }
  }

  /** Closes the engines' connections to other systems. They are opened again when they are needed. */
  release(selects: (entry: MountEntry) => boolean = () => true): void {
    this.#running.release(selects);
  }

  #rows(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, scopesOf(namespaceOf(tx)).system);
  }
}

/** Writes core's first rows: an empty table and the first epoch. */
export function createMountTable(tx: Transaction, barrier: Barrier): void {
  createMountRows(tx, barrier);
  raiseEpochs(tx, [CLUSTER_EPOCH]);
}

/**
 * The mount that serves `path`, which may be the mount's own path without the slash. Mounts cannot be nested, so at
 * most one prefix of a path is a mount, and the first match is the longest.
 */
export function findMount(table: MountTable, path: string): Mount | undefined {
  for (let slash = path.indexOf("/"); slash >= 0; slash = path.indexOf("/", slash + 1)) {
    const mount = table.byPath.get(path.slice(0, slash + 1));
    if (mount !== undefined) return mount;
  }
  return path.endsWith("/") ? undefined : table.byPath.get(`${path}/`);
}

/** The stored entry of the mount that serves `path`, including those that core serves itself. */
export function mountEntryAt(table: MountTable, path: string): MountEntry | undefined {
  const builtIn = [table.system, table.token].find(({ entry }) => path.startsWith(entry.path));
  return builtIn === undefined ? findMount(table, path)?.entry : builtIn.entry;
}
