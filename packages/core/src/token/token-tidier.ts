/**
 * Checks the tokens' indexes for references to missing tokens: accessors and children. Commands write rows and indexes
 * together, so it should find none; it deletes and logs those that it finds. A row requests the check, so that the
 * leader runs it, or the next leader if that one dies.
 */
import { equalBytes, type Logger } from "@strongroom/runtime";
import type { Invalidation, KeyedRow, KeyRange, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import { ACCESSOR_RANGE, CHILDREN_RANGE, childHashOf, TIDY_KEY } from "./token-keys.ts";
import type { TokenStore } from "./token-store.ts";

const ROWS_PER_PASS = 256;

export class TokenTidier implements BackgroundTask {
  readonly name = "token-tidy";
  readonly everyMs = 60_000;
  readonly #tokens: TokenStore;
  readonly #logger: Logger;

  constructor(parts: { readonly tokens: TokenStore; readonly logger: Logger }) {
    this.#tokens = parts.tokens;
    this.#logger = parts.logger;
  }

  /** Part of the requesting command. */
  static ask(tx: Transaction): void {
    tx.put(TIDY_KEY, 0, new Uint8Array(0));
  }

  wakesOn(event: Invalidation): boolean {
    return event.type === "all" || event.keys.some((key) => equalBytes(key, TIDY_KEY));
  }

  async run(store: LeaderStore): Promise<void> {
    const asked = await store.read((tx) => tx.peek(TIDY_KEY) !== undefined);
    if (!asked) return;
    const accessors = await this.#sweep(
      store,
      ACCESSOR_RANGE,
      ({ key, row }) => this.#tokens.openAccessor(key, row).hash,
    );
    const children = await this.#sweep(store, CHILDREN_RANGE, ({ key }) => childHashOf(key));
    await store.write((tx) => {
      if (tx.get(TIDY_KEY) !== undefined) tx.delete(TIDY_KEY);
    });
    this.#logger.info("checked the tokens' indexes", { accessors, children });
  }

  /** Deletes the rows of `range` that refer to no token; returns their number. */
  async #sweep(store: LeaderStore, range: KeyRange, tokenOf: (row: KeyedRow) => Uint8Array): Promise<number> {
    let deleted = 0;
    for await (const rows of rangePages(range, (rest) => store.rows(rest, ROWS_PER_PASS))) {
      deleted += await store.write((tx) => {
        const stray = rows.filter(({ key, row }) => {
          const leads = this.#tokens.lookup(tx, tokenOf({ key, row }), "write") !== undefined;
          return !leads && tx.get(key) !== undefined;
        });
        for (const { key } of stray) tx.delete(key);
        return stray.length;
      });
    }
    return deleted;
  }
}
