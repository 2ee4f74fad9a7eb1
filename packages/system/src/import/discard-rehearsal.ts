/** Ends what was issued in the rehearsal of a move: tokens, leases, secret IDs and certificates. It can be repeated. */
import { enterNamespace, type Namespace, type Rehearsal } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { nameOfToken, takesPart } from "@strongroom/core/import";
import type { Mount } from "@strongroom/core/mounts";
import { type Commands, recordSubject, type TokenEntry } from "@strongroom/core/token";
import type { Transaction } from "@strongroom/storage";
import { eachNamespace } from "./dependence.ts";

export type DiscardServices = Pick<CoreServices, "leases" | "mounts" | "namespaces" | "tokens">;

export interface Discarding {
  readonly services: DiscardServices;
  readonly commands: Commands;
  readonly context: Pick<SystemContext, "nowMs" | "presentMs" | "token">;
  readonly rehearsal: Rehearsal;
}

export interface RehearsedMount {
  readonly namespace: Namespace;
  readonly mount: Mount;
}

const PER_COMMAND = 128;

/** Returns the numbers of what it has ended, by their nouns. The caller's token and its creators stay. */
export async function discardRehearsal(run: Discarding): Promise<Readonly<Record<string, number>>> {
  const counts: Record<string, number> = {};
  const add = (noun: string, count: number): void => {
    if (count > 0) counts[noun] = (counts[noun] ?? 0) + count;
  };
  // Tokens go first, so that they issue nothing behind the search.
  add("tokens", await revokeServiceTokens(run));
  add("kinds of batch tokens", await cutOffBatchTokens(run));
  for (const place of await rehearsedMounts(run)) {
    add("leases", await revokeLeases(run, place));
    add(place.mount.backend.rehearsal?.issued?.noun ?? "", await discardIssued(run, place));
  }
  return counts;
}

/** Leaves out sealed namespaces, in which no import runs either. */
export async function rehearsedMounts(run: Discarding): Promise<readonly RehearsedMount[]> {
  const { mounts } = run.services;
  return await collect<RehearsedMount>(run, async (tx, namespace) =>
    [...mounts.table(tx, "read").byUuid.values()]
      .filter(({ entry }) => mounts.isEnabled(tx, entry.uuid))
      .map((mount) => ({ namespace, mount })),
  );
}

/** Returns what `search` finds in each open namespace of the move. */
export function collect<T>(
  { services, commands, rehearsal }: Discarding,
  search: (tx: Transaction, namespace: Namespace) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  return commands.read(async (tx) => {
    const home = services.namespaces.tree(tx, "read").at(rehearsal.namespace);
    const found: (readonly T[])[] = [];
    if (home === undefined) return [];
    await eachNamespace(services, enterNamespace(tx, home), async (_prefix, namespace) => {
      found.push(await search(tx, namespace));
    });
    return found.flat();
  });
}

function mustEnd(
  { services, rehearsal, context: { token: own } }: Discarding,
  tx: Transaction,
  token: TokenEntry,
): boolean {
  if (token.move !== undefined || token.closing) return false;
  const name = nameOfToken(token);
  if (name === nameOfToken(own) || own.origin?.creator?.accessors.includes(name)) return false;
  return takesPart({ services, tx, rehearsal }, token);
}

async function revokeServiceTokens(run: Discarding): Promise<number> {
  const { store, revoker } = run.services.tokens;
  const hashes = await run.commands.read(async (tx) => {
    const found: Uint8Array[] = [];
    for await (const page of store.pages(tx)) {
      for (const { hash, entry } of page) if (mustEnd(run, tx, entry)) found.push(hash);
      await tx.pacer.step();
    }
    return found;
  });
  await inCommands(run, hashes, (tx, hash) => {
    const entry = store.lookup(tx, hash, "write");
    if (entry !== undefined && !entry.closing) revoker.mark(tx, hash, entry, "tree");
  });
  return hashes.length;
}

async function cutOffBatchTokens(run: Discarding): Promise<number> {
  const { batchLogins, cutoffs } = run.services.tokens;
  const { nowMs } = run.context;
  const records = await collect(run, async (tx, namespace) => {
    const live = await Array.fromAsync(batchLogins.unrevoked(tx, nowMs));
    return live.filter((token) => mustEnd(run, tx, token)).map((token) => ({ namespace, id: nameOfToken(token) }));
  });
  for (const [namespace, all] of Map.groupBy(records, (record) => record.namespace)) {
    for (let at = 0; at < all.length; at += PER_COMMAND) {
      const subjects = all.slice(at, at + PER_COMMAND).map(({ id }) => recordSubject(id));
      await run.commands.write((tx) => cutoffs.set(enterNamespace(tx, namespace), subjects, nowMs));
    }
  }
  return records.length;
}

/** An administrator's leases end too, and so do those that a moved token has taken here. */
async function revokeLeases(run: Discarding, { namespace, mount }: RehearsedMount): Promise<number> {
  const { rows, manager } = run.services.leases;
  const mountUuid = mount.entry.uuid;
  if (mount.entry.path.startsWith("auth/")) return 0;
  let count = 0;
  for (let after: Uint8Array | undefined; ; ) {
    const page = await run.commands.read((tx) => rows.view(tx, mountUuid).walk("", { after, limit: PER_COMMAND }));
    if (page.length === 0) return count;
    count += await run.commands.write((tx) => {
      enterNamespace(tx, namespace);
      return page.filter(({ path }) => {
        const ref = { mountUuid, path };
        const entry = rows.get(tx, ref);
        if (entry?.kind !== "secret" || entry.state !== "live" || entry.move !== undefined) return false;
        return entry.issueTimeMs > run.rehearsal.sinceMs && manager.queue(tx, { ref, entry }, { force: false });
      }).length;
    });
    after = page.at(-1)?.storageKey;
  }
}

async function discardIssued(run: Discarding, { namespace, mount }: RehearsedMount): Promise<number> {
  const { mounts } = run.services;
  const { nowMs, presentMs } = run.context;
  const issued = mount.backend.rehearsal?.issued;
  if (issued === undefined) return 0;
  const storageOf = (tx: Transaction) => mounts.storage(enterNamespace(tx, namespace), mount);
  const handles = await run.commands.read((tx) => Array.fromAsync(issued.list(storageOf(tx), run.rehearsal.sinceMs)));
  await inCommands(run, handles, (tx, handle) => {
    if (mounts.isEnabled(tx, mount.entry.uuid)) issued.discard({ storage: storageOf(tx), nowMs, presentMs }, handle);
  });
  return handles.length;
}

async function inCommands<T>(
  { commands }: Discarding,
  items: readonly T[],
  change: (tx: Transaction, item: T) => void,
): Promise<void> {
  for (let at = 0; at < items.length; at += PER_COMMAND) {
    await commands.write(async (tx) => {
      for (const item of items.slice(at, at + PER_COMMAND)) {
        change(tx, item);
        await tx.pacer.step();
      }
    });
  }
}
