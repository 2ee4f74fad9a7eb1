/** Finds a live token by its accessor, or by a name that the audit trail has for it. */

import { NO_NAMES, tokenIdOf } from "@strongroom/audit";
import { accessorRowKey } from "@strongroom/barrier";
import { isWithin, type Namespace } from "@strongroom/core/common";
import { ACCESSOR_RANGE } from "@strongroom/core/token";
import { utf8 } from "@strongroom/runtime";
import { auditIdOf, type Client } from "./client.ts";
import type { Review } from "./review.ts";

export type TokenClient = Extract<Client, { kind: "token" }>;
type TokenMoment = Pick<Review, "tx" | "nowMs"> & {
  readonly services: Pick<Review["services"], "dependencies" | "tokens">;
};

/** Returns the tokens of `within` and of the namespaces below it. Only two tokens with the same id make it more than one. */
export async function tokensNamed(review: Review, within: Namespace, name: string): Promise<TokenClient[]> {
  const { services, tx, nowMs } = review;
  const { store } = services.tokens;
  const id = tokenIdOf(name);
  const hashes = id === undefined ? hashOfAccessor(review, name) : await hashesOfId(review, id, name);
  return hashes.flatMap((hash) => {
    const entry = store.live(tx, hash, "read", nowMs);
    const namespace = entry && services.namespaces.tree(tx, "read").ownerOf(entry);
    if (entry === undefined || namespace === undefined || !isWithin(namespace, within)) return [];
    const names = { ...NO_NAMES, tokens: [auditIdOf(services, entry.accessor), entry.accessor] };
    return [{ kind: "token", name: entry.accessor, namespace, names, hash, entry }];
  });
}

function hashOfAccessor({ services: { tokens }, tx }: Review, accessor: string): Uint8Array[] {
  const key = accessorRowKey(tokens.store.hash(utf8(accessor)));
  const row = tx.peek(key);
  return row === undefined ? [] : [tokens.store.openAccessor(key, row).hash];
}

/** Returns those of the ids that no live service token has. It knows of none if the cluster has more than `tokensMax` tokens. */
export async function endedTokens(
  moment: TokenMoment,
  ids: readonly string[],
  tokensMax: number,
): Promise<ReadonlySet<string>> {
  const { services, tx, nowMs } = moment;
  const ended = new Set(ids.filter((id) => tokenIdOf(id) === id));
  if (ended.size === 0) return ended;
  let count = 0;
  for await (const { hash, hmac } of accessorHmacs(moment)) {
    const id = tokenIdOf(hmac) ?? "";
    if (ended.has(id) && services.tokens.store.live(tx, hash, "read", nowMs) !== undefined) ended.delete(id);
    if (++count > tokensMax) ended.clear();
    if (ended.size === 0) break;
  }
  return ended;
}

/** `name` is the id, or the whole HMAC. */
async function hashesOfId(review: Review, id: string, name: string): Promise<Uint8Array[]> {
  const found = [];
  for await (const { hash, hmac } of accessorHmacs(review))
    if (tokenIdOf(hmac) === id && hmac.includes(name)) found.push(hash);
  return found;
}

/** An HMAC cannot be reversed, so this computes that of each accessor. */
async function* accessorHmacs({
  services,
  tx,
}: TokenMoment): AsyncGenerator<{ readonly hash: Uint8Array; readonly hmac: string }> {
  const { store } = services.tokens;
  for await (const { key, row } of tx.rows(ACCESSOR_RANGE)) {
    const { hash, accessor } = store.openAccessor(key, row);
    yield {
      hash,
      hmac: services.dependencies.audit.hash(accessor || (store.lookup(tx, hash, "read")?.accessor ?? "")),
    };
  }
}
