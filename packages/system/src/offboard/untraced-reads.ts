/** Each read that the audit trail cannot follow is a doubt until the operator accepts it. */
import type { History } from "./history.ts";
import type { Offboarding } from "./offboarding.ts";
import { keysSeen } from "./seen-keys.ts";
import { accepts, type SetUpWish, someOf } from "./set-up-access.ts";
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
  const requests = [...history.reads, ...(await history.writes())];
  const found = await run.review(async (review) => [
    ...(await untracedReads(review, run.within, recorded, history.reads)),
    ...(await keysSeen(review, run.within, requests, wish)).map((name) => ({ kind: "key", name }) as const),
  ]);
  for (const { kind, name } of found)
    run.report.grant({ kind: "reads", name, state: accepts(wish, name) ? "accepted" : "untraced", detail: kind });
  const open = found.filter(({ name }) => !accepts(wish, name));
  for (const [kind, some] of Map.groupBy(open, (each) => each.kind))
    run.report.doubts.add(DOUBTS[kind](someOf([...new Set(some.map(({ name }) => name))])));
}
