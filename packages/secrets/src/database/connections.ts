/** The open connections of one worker, for one mount. */
import {
  type DatabasePlugins,
  type EngineTransactions,
  OutsideChange,
  type PrepareContext,
  type RowReader,
  type Wait,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { pluginSettingsOf, runnablePlugin } from "./connection-plugin.ts";
import {
  CONNECTIONS,
  type ConnectionRow,
  type NamedConnection,
  requireConnection,
  settingsOf,
} from "./connection-row.ts";
import { isLoginRefused } from "./database-error.ts";
import type { Database, DatabaseReader, PluginHost } from "./driver.ts";
import { driverOf } from "./drivers/index.ts";

type Context = Pick<EngineTransactions, "entropy" | "mount"> &
  (Pick<PrepareContext, "storage"> | Pick<EngineTransactions, "read">);

/** Loads the host of database plugins. */
export type LoadPlugins = () => Promise<DatabasePlugins>;

type Target = NamedConnection & { readonly isRetired?: boolean };

interface Held {
  readonly revision: string;
  readonly database: Promise<Database>;
  uses: number;
  replaced: boolean;
}

export class Connections {
  /** By the connection's name. */
  readonly #held = new Map<string, Held>();
  readonly #loadPlugins: LoadPlugins | undefined;
  #releasePlugins = (): void => {};

  constructor(loadPlugins?: LoadPlugins) {
    this.#loadPlugins = loadPlugins;
  }

  /** Runs `work`, which changes no user. Throws `DatabaseError` and what `work` throws. */
  read<T>(context: Context, target: Target, work: (database: DatabaseReader) => Promise<T>): Promise<T> {
    return this.#withEitherPassword(context, target, work);
  }

  /** As `read`, with the stored settings. Throws `LogicalError` if there are none. */
  async readNamed<T>(context: EngineTransactions, name: string, work: (db: DatabaseReader) => Promise<T>): Promise<T> {
    return this.read(context, { name, row: await context.read((storage) => requireConnection(storage, name)) }, work);
  }

  change<T>(context: Context, target: Target, work: (database: Database) => Promise<T>): OutsideChange<T> {
    return new OutsideChange(() => this.#withEitherPassword(context, target, work));
  }

  /** As `change`, and again with the current row if the connection was configured anew since `row` was read. */
  changeCurrent<T>(
    context: Context & Pick<EngineTransactions, "read">,
    { name, row }: NamedConnection,
    work: (database: Database) => Promise<T>,
  ): OutsideChange<T> {
    return new OutsideChange(async () => {
      try {
        return await this.#withEitherPassword(context, { name, row }, work);
      } catch (error) {
        if (!isLoginRefused(error)) throw error;
        const current = await context.read((storage) => CONNECTIONS.read(storage, name));
        if (current === undefined || current.revision === row.revision) throw error;
        return this.#withEitherPassword(context, { name, row: current }, work);
      }
    });
  }

  /** Logs in anew, and returns the password that works: the current or the pending one. Throws `DatabaseError`. */
  async findPassword(context: Context, { name, row }: NamedConnection, wait: Wait): Promise<string> {
    const { entropy, mount } = context;
    const host = row.forwarded && (await this.#hostOf(context, row));
    const logIn = async (password: string): Promise<string> => {
      const database = await driverOf(row).open(settingsOf({ name, row, mount }, password), entropy, host);
      await database.verify(wait).finally(() => close(database));
      return password;
    };
    return logIn(row.password).catch((error: unknown) => {
      if (row.rotation === undefined || !isLoginRefused(error)) throw error;
      return logIn(row.rotation.password);
    });
  }

  /** Closes all connections as soon as nothing uses them. The next use opens new ones. */
  release(): void {
    for (const held of this.#held.values()) replace(held);
    this.#held.clear();
    this.#releasePlugins();
  }

  /** Asks the catalog at each use, so that a reload or a pin takes effect on every worker. Throws `LogicalError`. */
  async #hostOf(context: Context, row: ConnectionRow): Promise<PluginHost> {
    const find = (storage: RowReader) => runnablePlugin(storage, row);
    const plugin = "read" in context ? await context.read(find) : find(context.storage);
    const plugins = await present(this.#loadPlugins, "a server with a catalog runs plugins")();
    const mountUuid = context.mount.uuid;
    this.#releasePlugins = () => plugins.release(mountUuid);
    // Only a login tells which password of an open rotation works.
    const logsIn = row.unverified !== true || row.rotation !== undefined;
    return { plugins, plugin, mountUuid, logsIn, ...pluginSettingsOf(row) };
  }

  /** While the password of the connection is being rotated, the database may have either one. */
  async #withEitherPassword<T>(
    context: Context,
    { name, row, isRetired = false }: Target,
    work: (database: Database) => Promise<T>,
  ): Promise<T> {
    const { entropy, mount } = context;
    const { rotation } = row;
    const host = row.forwarded && (await this.#hostOf(context, row));
    const revision = row.revision + (host?.plugin.revision ?? "");
    const key = isRetired ? `${name}/retired` : name;
    const open = (password: string) => driverOf(row).open(settingsOf({ name, row, mount }, password), entropy, host);
    try {
      return await this.#use(key, { revision, open: () => open(row.password) }, work);
    } catch (error) {
      if (rotation === undefined || !isLoginRefused(error)) throw error;
      return this.#use(`${key}/next`, { revision, open: () => open(rotation.password) }, work);
    }
  }

  async #use<T>(
    key: string,
    { revision, open }: { readonly revision: string; readonly open: () => Promise<Database> },
    work: (database: Database) => Promise<T>,
  ): Promise<T> {
    let held = this.#held.get(key);
    if (held?.revision !== revision) {
      if (held !== undefined) replace(held);
      held = { revision, database: open(), uses: 0, replaced: false };
      this.#held.set(key, held);
    }
    held.uses += 1;
    try {
      const database = await held.database.catch((error: unknown) => {
        if (this.#held.get(key) === held) this.#held.delete(key);
        throw error;
      });
      return await work(database);
    } finally {
      held.uses -= 1;
      if (held.replaced) closeUnused(held);
    }
  }
}

function replace(held: Held): void {
  held.replaced = true;
  closeUnused(held);
}

function closeUnused({ uses, database }: Held): void {
  if (uses === 0) database.then(close, ignore);
}

/** Closes in the background. An error then means that the connection has already ended. */
function close(database: Database): void {
  database.close().catch(ignore);
}

function ignore(_error: unknown): void {}
