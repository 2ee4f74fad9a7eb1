/** Says how long the source's batch tokens can last. They have no rows, and only its keyring opens them, so none moves. */
import { formatDuration } from "@strongroom/logical";
import type { Item } from "../import/kind.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { mountItems } from "./arrivals.ts";
import type { RowContext } from "./row-importer.ts";

const PLACES_NAMED = 5;

export function noteBatchTokens({ snapshot, run, hasArrived, tally }: RowContext): void {
  const mounts = mountItems(run.from);
  const logins = Map.groupBy(
    [...run.from.items.values()].filter(({ kind }) => kind.stage === "login"),
    ({ mount }) => mount,
  );
  const methods = snapshot.mounts.filter((mount) => mount.type.startsWith("auth/") && hasArrived(mount));
  const sources = methods.flatMap((mount) => {
    const item = mounts.get(mount.path);
    return item === undefined ? [] : lifetimesOf(mount, item, logins.get(mount.path) ?? []);
  });
  const [first] = methods;
  if (first === undefined || sources.length === 0) return;
  const longest = sources.toSorted((a, b) => b.seconds - a.seconds);
  const named = longest.slice(0, PLACES_NAMED).map(({ path, seconds }) => `${formatDuration(seconds)} from ${path}`);
  const more = longest.length > PLACES_NAMED ? `, and no longer from ${longest.length - PLACES_NAMED} more paths` : "";
  tally(first).notes.add(
    `Batch tokens do not move, and the source has no record of them. Their clients must log in again. One can last ${named.join(", ")}${more}.`,
  );
}

function lifetimesOf(
  mount: SnapshotMount,
  { body: tuning }: Item,
  logins: readonly Item[],
): { path: string; seconds: number }[] {
  const [usual, most] = [Number(tuning["default_lease_ttl"]), Number(tuning["max_lease_ttl"])];
  // The client chooses the type and the lifetime.
  if (mount.type === "auth/token") return [{ path: `${mount.path}create`, seconds: most }];
  const mounted = String(tuning["token_type"]);
  return logins.flatMap(({ path, body }) => {
    if (!Object.hasOwn(body, "token_type")) return [];
    const own = String(body["token_type"]);
    const type = mounted === "service" || mounted === "batch" || !/^(?:service|batch)$/.test(own) ? mounted : own;
    const limits = [Number(body["token_ttl"]) || usual, Number(body["token_max_ttl"]) || most, most];
    return type.endsWith("batch") ? [{ path, seconds: Math.min(...limits) }] : [];
  });
}
