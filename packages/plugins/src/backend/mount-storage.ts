/** Serves the rows of one mount to one setup of a plugin. */
import type { PluginRows } from "@strongroom/logical";
import type { Storage } from "@strongroom/proto/plugins";
import { asError, compareBytes, type Logger, LogicalError, NO_BYTES, utf8 } from "@strongroom/runtime";
import type { Handlers } from "../process/callback-server.ts";

const CLOSED = "the mount no longer runs here";

export class MountStorage {
  /** True once a call has failed for a reason that lies with the server. */
  hasFailed = false;
  readonly #rows: PluginRows;
  readonly #logger: Logger;
  readonly #onUnknownOutcome: () => void;
  readonly #writes = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(rows: PluginRows, logger: Logger, onUnknownOutcome: () => void) {
    this.#rows = rows;
    this.#logger = logger;
    this.#onUnknownOutcome = onUnknownOutcome;
  }

  readonly handlers: Handlers<typeof Storage> = {
    get: ({ key }) =>
      this.#read(async () => {
        const value = await this.#rows.get(key);
        return value === undefined ? {} : { entry: { key, value } };
      }),
    list: ({ prefix }) => this.#read(async () => ({ keys: await this.#list(prefix, "", 0) })),
    listPage: ({ prefix, after, limit }) => this.#read(async () => ({ keys: await this.#list(prefix, after, limit) })),
    put: ({ entry }) => this.#write(() => this.#rows.put(entry?.key ?? "", entry?.value ?? NO_BYTES)),
    delete: ({ key }) => this.#write(() => this.#rows.delete(key)),
    isTransactional: () => ({ value: false }),
  };

  /** Refuses all further calls at once, and resolves when no write is under way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#writes);
  }

  async #read<T>(read: () => Promise<T>): Promise<T | { err: string }> {
    if (this.#isClosed) return { err: CLOSED };
    try {
      return await read();
    } catch (error) {
      if (error instanceof LogicalError) return { err: error.message };
      this.hasFailed = true;
      this.#logger.debug("a plugin could not read its rows", { error: asError(error) });
      return { err: "the storage cannot be read now" };
    }
  }

  async #write(write: () => Promise<void>): Promise<{ err?: string }> {
    if (this.#isClosed) return { err: CLOSED };
    const writing = Promise.try(write);
    this.#writes.add(writing);
    try {
      await writing;
      return {};
    } catch (error) {
      if (error instanceof LogicalError) return { err: error.message };
      // The plugin would take an error to mean that the row is unchanged, and go on from what it has in memory.
      this.#isClosed = true;
      this.#logger.warn("the outcome of a plugin's write is unknown", { error: asError(error) });
      this.#onUnknownOutcome();
      throw error;
    } finally {
      this.#writes.delete(writing);
    }
  }

  /** As in Vault, a prefix may end inside a name: `role/a` lists `da` for the key `role/ada`. */
  async #list(prefix: string, after: string, limit: number): Promise<string[]> {
    const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    const start = prefix.slice(folder.length);
    if (start === "") {
      return [...(await this.#rows.list(folder, { ...(after !== "" && { after }), ...(limit > 0 && { limit }) }))];
    }
    const rests = (await this.#rows.list(folder))
      .filter((name) => name.startsWith(start))
      .map((name) => name.slice(start.length))
      .filter((rest) => after === "" || compareBytes(utf8(rest), utf8(after)) > 0);
    return limit > 0 ? rests.slice(0, limit) : rests;
  }
}
