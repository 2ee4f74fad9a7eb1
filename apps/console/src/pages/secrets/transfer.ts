/** Copies and moves a secret or a folder. No secret is replaced. */
import { type Envelope, orMissing, request } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import { MAX_WRITES, type PlannedWrite, readSecrets, writeAll } from "./batch.ts";
import { secretsBelow } from "./names.ts";
import { counted } from "./retention.ts";
import { apiPath, dataIn, type Entry, entryAt, isCubbyhole, type Snapshot } from "./store.ts";

export type TransferKind = "copy" | "move";

export interface Transfer {
  readonly kind: TransferKind;
  readonly source: Entry;
  readonly target: Entry;
  readonly skipsExisting: boolean;
  /** The user has chosen what becomes of the shares, so the node does not move them. */
  readonly leavesShares?: boolean;
  /** The user has agreed to a move although a program or a link uses the old path. */
  readonly isForced?: boolean;
  /** True if the node does it, with all versions. Otherwise only the newest values go along. */
  readonly isWhole: boolean;
}

interface Transferred {
  readonly count: number;
  /** Some secrets are still at the source. */
  readonly isPartial: boolean;
  readonly warnings: readonly string[];
}

/** True if the token has the capability on an aspect of the secret, or of some secrets in the folder. */
export function mayWithin(rules: Rules, entry: Entry, aspect: string, capability: string): boolean {
  return (entry.path.endsWith("/") ? rules.mayBelow : rules.may)(apiPath(entry, aspect), capability);
}

/** True if the node can do the transfer, with all versions and in one step. */
export function keepsVersions(
  { kind, source, target }: Pick<Transfer, "kind" | "source" | "target">,
  rules: Rules,
): boolean {
  return (
    source.hasVersions &&
    target.hasVersions &&
    rules.may(endpointOf(source, kind), "update") &&
    mayWithin(rules, target, "metadata", "create") &&
    (kind === "copy" || mayWithin(rules, source, "metadata", "delete"))
  );
}

/** Only the node moves a secret, since a copy of its newest values would leave all else behind. */
export function whyImmovable({ kind, source, target, isWhole }: Transfer): string | undefined {
  if (kind === "copy" || isWhole) return undefined;
  const reason = target.hasVersions
    ? `That needs update on ${endpointOf(source, kind)}, and delete and create on metadata/.`
    : "An engine without versions cannot keep them.";
  return `A move takes all versions along. ${reason} You can copy the newest values.`;
}

/** Throws an `Error` for the user if nothing was changed. */
export async function transfer(asked: Transfer, rules: Rules): Promise<Transferred> {
  const { kind, source, target, skipsExisting, isWhole } = asked;
  const recursive = source.path.endsWith("/");
  if (recursive ? target.path.startsWith(source.path) : target.path === source.path) {
    throw new Error(recursive ? "The destination is inside of the folder." : "The destination is the secret itself.");
  }
  const obstacle = whyImmovable(asked);
  if (obstacle !== undefined) throw new Error(obstacle);
  if (!isWhole) return copyNewest(asked, rules);
  const body = {
    destination: target.path,
    recursive,
    skip_existing: skipsExisting,
    ...(asked.leavesShares && { leave_shares: true }),
    ...(asked.isForced && { force: true }),
  };
  const call = { operation: "update", path: endpointOf(source, kind), body } as const;
  const response = await orMissing(request<Envelope<{ secrets: number; skipped: number }>>(call));
  if (response === null) throw new Error(`There is no secret at ${source.path}.`);
  const { secrets: count, skipped } = response.data;
  return { count, isPartial: skipped > 0, warnings: [...(response.warnings ?? []), ...leftOut(skipped)] };
}

/** Does the steps that a user would do by hand: read the newest values, and write them as new secrets. */
async function copyNewest({ source, target, skipsExisting }: Transfer, rules: Rules): Promise<Transferred> {
  const { names, isListed } = source.path.endsWith("/")
    ? await secretsBelow(source, rules)
    : { names: [""], isListed: true };
  if (!isListed) throw new Error(`Your token may not list all of ${source.path}, so nothing was changed.`);
  if (names.length > MAX_WRITES) throw new Error(`This way takes at most ${MAX_WRITES} secrets. Choose a subfolder.`);
  const readBelow = ({ mount, name }: Entry) =>
    readSecrets(
      names.map((each) => entryAt(mount, name + each)),
      rules,
    );
  const [originals, copies] = await Promise.all([readBelow(source), readBelow(target)]);
  const writes: PlannedWrite[] = [];
  let [skipped, deleted] = [0, 0];
  for (const [index, original] of originals.entries()) {
    const { entry, snapshot } = copies[index] ?? original;
    // With versions, check-and-set proves that an unreadable name is free.
    const isTaken = snapshot.state === "unreadable" ? Boolean(snapshot.version) : snapshot.state !== "missing";
    if (original.snapshot.state === "unreadable") throw new Error(`Your token may not read ${original.entry.path}.`);
    if (snapshot.state === "unreadable" && !entry.hasVersions) {
      throw new Error(`Your token may not read ${entry.path}, so it cannot tell whether a secret would be replaced.`);
    }
    if (original.snapshot.state !== "present") deleted++;
    else if (isTaken && skipsExisting) skipped++;
    else if (isTaken) throw takenName(entry, snapshot);
    else {
      const free = { ...snapshot, ...(entry.hasVersions && { version: 0 }) };
      writes.push({ entry, snapshot: free, data: dataIn(original.snapshot) });
    }
  }
  if (writes.length + skipped === 0) throw new Error(`There is no secret with values at ${source.path}.`);
  const warnings =
    writes.length === 0
      ? []
      : await writeAll(writes, rules, isCubbyhole(source.mount) ? undefined : { source, target });
  if (warnings === undefined) throw new Error("A secret exists at the destination, so nothing was changed.");
  if (deleted > 0) warnings.push(`Left out ${counted(deleted, "secret")} whose newest version is deleted.`);
  return { count: writes.length, isPartial: true, warnings: [...warnings, ...leftOut(skipped)] };
}

function takenName({ path }: Entry, { state }: Snapshot): Error {
  const advice = " Only its newest version is deleted. To free the name, delete it with all its versions.";
  const isSoftDeleted = state === "deleted" || state === "destroyed";
  return new Error(`${path} exists already, so nothing was changed.${isSoftDeleted ? advice : ""}`);
}

function endpointOf(source: Entry, kind: TransferKind): string {
  return apiPath(source, kind).replace(/\/$/, "");
}

function leftOut(count: number): string[] {
  return count === 0 ? [] : [`Left out ${counted(count, "secret")} that the destination already had.`];
}
