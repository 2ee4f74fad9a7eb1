/**
 * Deletes tokens that are marked `closing`, with everything that belongs to them: leases, cubbyhole, index entries of
 * children, rows. Runs as background work, in commands of limited size. An entry stays on the list until nothing else
 * is left, so if a sweep dies half-way, the next leader continues it. Tokens without any belongings are deleted many
 * per command.
 */
import { scopeKey } from "@strongroom/barrier";
import { equalBytes } from "@strongroom/runtime";
import { type Invalidation, KEY_KIND, prefixRange } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { eachAtMost } from "../background/each-at-most.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { tokenRange } from "../lease/lease-keys.ts";
import type { TokenExpiry } from "../lease/lease-store.ts";
import { type Closing, decodeClosing } from "./token-closing.ts";
import type { TokenEntry } from "./token-entry.ts";
import { CLOSING_RANGE, childrenRange, closingHashOf, closingKey, cubbyholeScope } from "./token-keys.ts";
import type { TokenServices } from "./token-services.ts";
import { hasExpired } from "./token-store.ts";

const TOKENS_PER_COMMAND = 64;
const TOKENS_AT_A_TIME = 16;

interface ClosingToken {
  readonly hash: Uint8Array;
  readonly closing: Closing;
}

export class TokenSweeper implements BackgroundTask, TokenExpiry {
  readonly name = "token-sweep";
  readonly everyMs = 60_000;
  readonly #tokens: Pick<TokenServices, "store" | "revoker" | "leases">;

  constructor(tokens: Pick<TokenServices, "store" | "revoker" | "leases">) {
    this.#tokens = tokens;
  }

  wakesOn(event: Invalidation): boolean {
    return event.type === "all" || event.keys.some(isClosingKey);
  }

  async run(store: LeaderStore): Promise<void> {
    for (;;) {
      const rows = await store.rows(CLOSING_RANGE, TOKENS_PER_COMMAND);
      if (rows.length === 0) return;
      const closing = rows.map(({ key, row }) => ({ hash: closingHashOf(key), closing: decodeClosing(row.value) }));
      await this.#emptyAll(store, closing);
      await this.#remove(store, closing);
    }
  }

  expire(store: LeaderStore, tokenHashes: readonly Uint8Array[]): Promise<void> {
    return this.#markAll(store, tokenHashes, (entry) => hasExpired(entry, store.nowMs()));
  }

  revoke(store: LeaderStore, tokenHashes: readonly Uint8Array[]): Promise<void> {
    return this.#markAll(store, tokenHashes, () => true);
  }

  #markAll(
    store: LeaderStore,
    tokenHashes: readonly Uint8Array[],
    isOver: (entry: TokenEntry) => boolean,
  ): Promise<void> {
    return store.write((tx) => {
      for (const hash of tokenHashes) {
        const entry = this.#tokens.store.lookup(tx, hash, "write");
        if (entry !== undefined && !entry.closing && isOver(entry)) this.#tokens.revoker.mark(tx, hash, entry, "tree");
      }
    });
  }

  /** Deletes everything that belongs to the tokens except their own rows. Nothing can be added to a closing token. */
  async #emptyAll(store: LeaderStore, closing: readonly ClosingToken[]): Promise<void> {
    const owned = closing.map((token) => ({
      token,
      children: childrenRange(token.hash),
      leases: tokenRange(token.hash),
      cubbyhole: prefixRange(scopeKey(cubbyholeScope(token.hash))),
    }));
    // One read for each kind: most tokens own nothing.
    const children = await store.filled(owned.map((each) => each.children));
    const leases = await store.filled(owned.map((each) => each.leases));
    const cubbyholes = await store.filled(owned.map((each) => each.cubbyhole));
    await eachAtMost(TOKENS_AT_A_TIME, owned, async (each) => {
      const { hash, closing: mode } = each.token;
      if (children.has(each.children)) {
        if (mode === "orphan") await this.#tokens.revoker.orphanChildren(store, hash);
        else await this.#tokens.revoker.markDescendants(store, [hash]);
      }
      if (leases.has(each.leases)) await this.#tokens.leases.revokeOf(store, hash);
      if (cubbyholes.has(each.cubbyhole)) await store.deleteRange(each.cubbyhole);
      if (children.has(each.children)) await store.deleteRange(each.children);
    });
  }

  async #remove(store: LeaderStore, closing: readonly ClosingToken[]): Promise<void> {
    await store.write((tx) => {
      for (const { hash } of closing) {
        tx.delete(closingKey(hash));
        const entry = this.#tokens.store.lookup(tx, hash, "write");
        if (entry === undefined) continue;
        if (entry.leaseHandle !== "") this.#tokens.leases.release(tx, entry.leaseHandle);
        this.#tokens.store.remove(tx, hash, entry);
      }
    });
  }
}

const CLOSING_PREFIX = CLOSING_RANGE.gte;

function isClosingKey(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.index && equalBytes(key.subarray(0, CLOSING_PREFIX.length), CLOSING_PREFIX);
}
