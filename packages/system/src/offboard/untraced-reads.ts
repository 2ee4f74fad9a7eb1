/** Each read that the audit trail cannot follow is a doubt until the operator accepts it. */
import type { FoundRequest } from "@strongroom/audit";
import { isOpen } from "@strongroom/core/common";
import { targetOf } from "@strongroom/core/endpoint";
import { effectOf, type Operation } from "@strongroom/logical";
import type { Review } from "../policies/review.ts";
import type { History } from "./history.ts";
import type { Offboarding } from "./offboarding.ts";
import { accepts, pathsToday, type SetUpWish, someOf } from "./set-up-access.ts";
import { searchTransfers, untracedReads } from "./transfers.ts";

const DOUBTS = {
  move: (names: string) =>
    `the client may have read ${names} before a move: replace the values at the new paths, and repeat with -accept=OLD_PATH`,
  copy: (names: string) =>
    `the client has read ${names}, which kv copy may have made or copied: replace the values at the other paths, and repeat with -accept=PATH`,
  reference: (names: string) =>
    `ended or failing references may have left values that the client has read in ${names}: replace those, also after a move, and repeat with -accept=PATH`,
  unmount: (names: string) =>
    `secrets may have been moved, copied or referenced from or to the disabled ${names}: replace what the client knows of them, and repeat with -accept=PATH`,
  key: (names: string) =>
    `the client has seen the keys at ${names}: rotate or replace each, and repeat with -accept=PATH`,
  import: () =>
    "secrets were imported, and the reads at their source are unknown: replace what the client could read there, and repeat with -accept=imports",
};

export async function reportUntraced(run: Offboarding, history: History, wish: SetUpWish): Promise<void> {
  const recorded = await searchTransfers(history);
  const writes = await history.writes();
  const found = await run.review(async (review) => [
    ...(await untracedReads(review, run.within, recorded, history.reads)),
    ...(await keysSeen(review, history, writes, wish)).map((name) => ({ kind: "key", name }) as const),
  ]);
  for (const { kind, name } of found)
    run.report.grant({ kind: "reads", name, state: accepts(wish, name) ? "accepted" : "untraced", detail: kind });
  const open = found.filter(({ name }) => !accepts(wish, name));
  for (const [kind, some] of Map.groupBy(open, (each) => each.kind))
    run.report.doubts.add(DOUBTS[kind](someOf([...new Set(some.map(({ name }) => name))])));
}

/** Returns the recorded paths of the requests that have revealed keys, such as exports. */
async function keysSeen(
  { services, tx, pacer }: Review,
  { reads, within }: History,
  writes: readonly FoundRequest[],
  { systems }: SetUpWish,
): Promise<string[]> {
  const found = new Set<string>();
  for (const seen of [...reads.map(({ path }) => ({ path, operation: "read" })), ...writes]) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, seen.path);
    if (!isOpen(namespace)) continue;
    const operation = seen.operation as Operation;
    const table = services.mounts.all(tx, "read").of(namespace.id);
    for (const each of pathsToday(table, path)) {
      const match = targetOf(systems, table, each)?.match;
      if (match && effectOf(match.route, operation).revealsKey?.(match.captures, operation)) found.add(seen.path);
    }
  }
  return [...found];
}
