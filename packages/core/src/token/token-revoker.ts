/**
 * Revocation. A token is first marked `closing`, which makes every node reject it, and added to the list of tokens to
 * delete; the sweep deletes it. In a tree, each token is marked before its children are listed, level by level.
 * Creating a child guards the parent's row, so after the mark's commit there can be no new child that a later list does
 * not show. The node with the request marks the whole tree; if it dies meanwhile, the sweep marks the rest before it
 * deletes.
 */
import type { KeyedRow, KeyRange, Transaction } from "@strongroom/storage";
import { rangePages } from "../common/pages.ts";
import { type Closing, closingOf, putClosing } from "./token-closing.ts";
import type { TokenEntry } from "./token-entry.ts";
import { childHashOf, childKey, childrenRange } from "./token-keys.ts";
import type { TokenStore } from "./token-store.ts";

const CHILDREN_PER_COMMAND = 256;

/** Separate commands and reads: the leader's, or those of a request until its deadline. */
export interface Commands {
  write<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T>;
  /** Reads a state at least as new as the call. */
  read<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T>;
  /** The first rows of a range, from a state at least as new as the call. */
  rows(range: KeyRange, count: number): Promise<readonly KeyedRow[]>;
}

export class TokenRevoker {
  readonly #tokens: TokenStore;

  constructor(tokens: TokenStore) {
    this.#tokens = tokens;
  }

  /** The token is rejected from this transaction's commit on. `entry` is the guarded entry of `hash`. */
  mark(tx: Transaction, hash: Uint8Array, entry: TokenEntry, closing: Closing): void {
    this.#tokens.put(tx, hash, { ...entry, closing: true });
    putClosing(tx, hash, closing);
  }

  /**
   * Marks a token unless it is marked already, and returns what happens to its children. They are kept only if the token
   * is still valid, because otherwise they have already ended with it.
   */
  begin(tx: Transaction, hash: Uint8Array, entry: TokenEntry, wanted: Closing, nowMs: number): Closing {
    if (entry.closing) return closingOf(tx, hash);
    const closing = wanted === "orphan" && this.#tokens.live(tx, hash, "write", nowMs) === undefined ? "tree" : wanted;
    this.mark(tx, hash, entry, closing);
    return closing;
  }

  /** Marks all descendants of tokens that are already marked. Resolves when the last one is marked. */
  async markDescendants(commands: Commands, hashes: readonly Uint8Array[]): Promise<void> {
    let level = hashes;
    while (level.length > 0) {
      const next: (readonly Uint8Array[])[] = [];
      for (const hash of level) next.push(await this.#eachChild(commands, hash, (tx, child) => this.#mark(tx, child)));
      level = next.flat();
    }
  }

  /** Turns the children of a marked token into orphans. */
  async orphanChildren(commands: Commands, parentHash: Uint8Array): Promise<void> {
    await this.#eachChild(commands, parentHash, (tx, hash) => {
      tx.delete(childKey(parentHash, hash));
      const entry = this.#tokens.lookup(tx, hash, "write");
      if (entry === undefined) return false;
      this.#tokens.put(tx, hash, { ...entry, orphan: true, parentHash: undefined });
      return true;
    });
  }

  /** True if the child can have descendants. */
  #mark(tx: Transaction, hash: Uint8Array): boolean {
    const entry = this.#tokens.lookup(tx, hash, "write");
    if (entry === undefined) return false;
    if (!entry.closing) this.mark(tx, hash, entry, "tree");
    return true;
  }

  /** Runs `act` for each child, many per command; returns the children for which it was true. */
  async #eachChild(
    commands: Commands,
    parentHash: Uint8Array,
    act: (tx: Transaction, hash: Uint8Array) => boolean,
  ): Promise<readonly Uint8Array[]> {
    const taken: Uint8Array[] = [];
    const range = childrenRange(parentHash);
    for await (const rows of rangePages(range, (rest) => commands.rows(rest, CHILDREN_PER_COMMAND))) {
      const hashes = rows.map(({ key }) => childHashOf(key));
      taken.push(...(await commands.write((tx) => hashes.filter((hash) => act(tx, hash)))));
    }
    return taken;
  }
}
