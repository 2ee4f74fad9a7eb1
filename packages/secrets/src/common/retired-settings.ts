/**
 * Keeps the settings of a connection that was deleted or pointed at another server, as long as leases need them. Otherwise
 * their revocation would fail for ever, or succeed on a server that never had the user. The rows are
 * `retired/CONNECTION/SERVER`, and no endpoint shows them.
 */
import { createHash } from "node:crypto";
import {
  flatMapPaced,
  type HeldLease,
  type JobKind,
  JsonRow,
  type LogicalStorage,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  scanNames,
} from "@strongroom/logical";

interface ConnectionKind<T> {
  /** Returns the settings in force, if there are any. */
  read(storage: RowReader, connection: string): T | undefined;
  /** Returns a text that is equal for settings that lead to the same users. */
  serverOf(settings: T): string;
}

interface RetiredRow<T> {
  readonly retiredMs: number;
  readonly settings: T;
}

const FOLDER = "retired/";
/** The name of the connection in an engine that has only one. */
const ONLY = "config";
/** A lease that was committed before a change can have a later time than the change. */
const OVERLAP_MS = 120_000;
const LOOK_EVERY_MS = 60_000;

export class RetiredSettings<T extends object> {
  readonly #kind: ConnectionKind<T>;
  readonly #rows = new JsonRow<RetiredRow<T>>("a row of retired settings", { format: 1 });

  constructor(kind: ConnectionKind<T>) {
    this.#kind = kind;
  }

  /** Returns the member of a new lease's `internal` that names its server. */
  markOf(settings: T): { readonly server: string } {
    return { server: this.#idOf(settings) };
  }

  /** Runs `change`, which writes or deletes a connection, and keeps what it replaces. */
  replace(context: RequestContext, change: () => void, connection: string = ONLY): void {
    const { storage, nowMs } = context;
    const settings = this.#kind.read(storage, connection);
    change();
    if (settings === undefined || this.#idOf(settings) === this.#currentId(storage, connection)) return;
    this.#rows.write(storage, `${FOLDER}${connection}/${this.#idOf(settings)}`, { retiredMs: nowMs, settings });
  }

  /**
   * Calls `revoke` until it returns true, which says that it has found the user. The current settings are first, because a
   * new address mostly leads to the same server. Returns false if there are no settings at all. Throws the first error of
   * `revoke` unless a later call finds the user, or the lease's own server does not have it.
   */
  async revoke(
    storage: PrepareContext["storage"],
    lease: HeldLease,
    revoke: (settings: T, isCurrent: boolean) => Promise<boolean>,
  ): Promise<boolean> {
    const connection = connectionOf(lease);
    const current = this.#kind.read(storage, connection);
    const candidates = [...(current === undefined ? [] : [current]), ...(await this.#retiredFor(storage, lease))];
    const failures: unknown[] = [];
    for (const settings of candidates) {
      try {
        if ((await revoke(settings, settings === current)) || this.#idOf(settings) === lease.internal["server"])
          return true;
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
    return candidates.length > 0;
  }

  /** Lists the rows, for `update`. */
  async names(storage: Pick<LogicalStorage, "list">): Promise<readonly string[]> {
    return scanNames((folder) => storage.list(FOLDER + folder));
  }

  /** Returns all retired settings, each with the name of its connection. */
  async all(storage: LogicalStorage): Promise<readonly (readonly [connection: string, settings: T])[]> {
    return flatMapPaced(storage.pacer, await this.names(storage), (name) => {
      const row = this.#rows.read(storage, FOLDER + name);
      return row === undefined ? [] : [[name.slice(0, name.indexOf("/")), row.settings] as const];
    });
  }

  /** Changes retired settings, unless `change` returns undefined. */
  update(storage: LogicalStorage, name: string, change: (settings: T) => T | undefined): void {
    const row = this.#rows.read(storage, FOLDER + name);
    const settings = row && change(row.settings);
    if (row !== undefined && settings !== undefined) this.#rows.write(storage, FOLDER + name, { ...row, settings });
  }

  /** Deletes retired settings after their last lease. */
  readonly job: JobKind = {
    rows: FOLDER,
    plan: (storage, name) => {
      const row = this.#rows.read(storage, FOLDER + name);
      return row && { dueMs: row.retiredMs };
    },
    isLocal: true,
    run: async (context, name) => {
      const [connection = "", id] = name.split("/");
      const read = (storage: RowReader) => this.#rows.read(storage, FOLDER + name);
      const [row, currentId] = await context.read(
        (storage) => [read(storage), this.#currentId(storage, connection)] as const,
      );
      if (row === undefined) return undefined;
      const needsIt = (lease: HeldLease): boolean => {
        const { server = "" } = lease.internal;
        if (connectionOf(lease) !== connection) return false;
        // New settings for the same server may have a password that was rotated away.
        if (id === currentId) return server === id && isOlder(lease, row);
        return server === id || (server !== currentId && isOlder(lease, row));
      };
      if (await context.someLease(needsIt)) return context.nowMs() + LOOK_EVERY_MS;
      await context.write((storage) => {
        if (read(storage)?.retiredMs === row.retiredMs) storage.delete(FOLDER + name);
      });
      return undefined;
    },
  };

  /** Returns the settings of the lease's server. If it names none that is known, all that it may have come from. */
  async #retiredFor(storage: PrepareContext["storage"], lease: HeldLease): Promise<readonly T[]> {
    const folder = `${FOLDER}${connectionOf(lease)}/`;
    const { server } = lease.internal;
    const own = typeof server === "string" ? this.#rows.read(storage, folder + server) : undefined;
    if (own !== undefined) return [own.settings];
    const currentId = this.#currentId(storage, connectionOf(lease));
    if (currentId !== undefined && server === currentId) return [];
    const ids = (await storage.list(folder)).filter((id) => id !== currentId);
    const rows = await flatMapPaced(storage.pacer, ids, (id) => this.#rows.read(storage, folder + id) ?? []);
    return rows.filter((row) => isOlder(lease, row)).map(({ settings }) => settings);
  }

  #currentId(storage: RowReader, connection: string): string | undefined {
    const settings = this.#kind.read(storage, connection);
    return settings && this.#idOf(settings);
  }

  #idOf(settings: T): string {
    return createHash("sha256").update(this.#kind.serverOf(settings)).digest("hex").slice(0, 16);
  }
}

function connectionOf({ internal: { connection } }: HeldLease): string {
  return typeof connection === "string" ? connection : ONLY;
}

function isOlder({ issueTimeMs }: HeldLease, { retiredMs }: RetiredRow<unknown>): boolean {
  return issueTimeMs <= retiredMs + OVERLAP_MS;
}
