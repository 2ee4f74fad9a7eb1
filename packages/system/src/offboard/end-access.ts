/** Ends the logins, tokens, links and webhooks of a client. Each step can be repeated. */
import { enterNamespace, inNamespace, isBehindSeal, type Namespace, noteOffboarding } from "@strongroom/core/common";
import { requireRankFor } from "@strongroom/core/identity";
import { PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import { recordSubject } from "@strongroom/core/token";
import { asOffboarded, isOffboarded } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";
import type { Client } from "../access/client.ts";
import type { Findings } from "./findings.ts";
import { type HeldLease, ownLeases } from "./held-leases.ts";
import { batchTokensIn, type HeldToken, type Holdings, holdingsOf, ownerTest } from "./holdings.ts";
import type { Offboarding } from "./offboarding.ts";
import type { Target } from "./target.ts";

export const STOPPED = "its owner was offboarded";
const PER_COMMAND = 128;
/** Only tokens from before cluster version 9 can still create others during a round. */
const ROUNDS = 5;

interface Held {
  readonly holdings: Holdings;
  readonly leases: readonly HeldLease[];
}

/**
 * From the first commit on, the entity is refused and none of the client's tokens can create another. A role is deleted
 * by a request of the caller.
 */
export async function endLogins(run: Offboarding, target: Target): Promise<void> {
  const { tokens } = run.services;
  const { client, entity, role, subjects } = target;
  // Only a token can be named there.
  if (isBehindSeal(client.namespace)) return;
  // No later look finds the batch tokens that the cutoff ends.
  await run.review(async (review) => {
    const isOwn = ownerTest(review, client);
    for await (const token of batchTokensIn(review, client.namespace, isOwn)) run.report.token(token, "revoked");
  });
  await run.commands.write((tx) => {
    enterNamespace(tx, client.namespace);
    if (entity !== undefined) disableEntity(run, tx, entity.id);
    // All that was issued in a namespace has ended with its deletion.
    if (!client.namespace.isTrashed) tokens.cutoffs.set(tx, subjects, run.nowMs());
    noteOffboarding(run.services.identities.rows, tx, subjects);
  });
  if (role !== undefined) await run.request("delete", run.report.pathOf(client.namespace, role));
}

/** For a plan: reports as problems what would keep `endLogins` from its work. */
export async function foreseeLogins(run: Offboarding, { client, entity, role }: Target): Promise<void> {
  const { report, services, context } = run;
  try {
    if (entity !== undefined)
      await run.review(({ tx }) =>
        inNamespace(tx, client.namespace, () => requireRankFor(services.identities, tx, context.bearer, entity)),
      );
  } catch (error) {
    if (!(error instanceof PermissionDeniedError)) throw error;
    report.problems.add(plainMessage(error));
  }
  if (role === undefined) return;
  const path = report.pathOf(client.namespace, role);
  await run.foresee([{ operation: "delete", path }]);
  const failure = run.failures.get(path);
  if (failure !== undefined)
    report.problems.add(`${path} would still accept logins. Its deletion would fail: ${failure}`);
}

/** Marks an entity of the transaction's namespace as offboarded, if it exists. Only an administrator offboards another. */
export function disableEntity(run: Offboarding, tx: Transaction, id: string): void {
  const { entities } = run.services.identities;
  const before = entities.surviving(tx, id);
  if (before) requireRankFor(run.services.identities, tx, run.context.bearer, before);
  if (before && !isOffboarded(before))
    entities.save(tx, before, { ...asOffboarded(before), lastUpdateTimeMs: Math.floor(run.nowMs()) });
}

/** Revokes and stops what the client holds, until a look finds nothing. Returns its tokens, and the leases that must end. */
export async function endHoldings(
  run: Offboarding,
  target: Target,
  client: Client,
): Promise<Pick<Findings, "tokens" | "leases">> {
  const looks: Held[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const held = await heldBy(run, target, client);
    looks.push(held);
    if (!(await endLive(run, held.holdings))) break;
  }
  return { tokens: looks.flatMap(({ holdings }) => holdings.tokens), leases: looks.flatMap(({ leases }) => leases) };
}

/** Revokes the valid tokens, and stops the standing access. Returns false if there was nothing to end. */
export async function endLive(run: Offboarding, holdings: Holdings): Promise<boolean> {
  const live = holdings.tokens.filter(({ isLive }) => isLive);
  // One that has stopped for another reason would run again when that reason ends.
  const standing = holdings.standing.filter(({ reason }) => reason !== STOPPED);
  await revoke(run, live);
  await inCommands(run, standing, (tx, each) => run.services.standing.stopListed(tx, each, STOPPED));
  for (const token of live) run.report.token(token, "revoked");
  return live.length + standing.length > 0;
}

export function heldBy(run: Offboarding, { subjects }: Target, client: Client): Promise<Held> {
  return run.review(async (review) => {
    const holdings = await holdingsOf(review, run.within, client);
    return { holdings, leases: await ownLeases(review, holdings, subjects) };
  });
}

async function revoke(run: Offboarding, tokens: readonly HeldToken[]): Promise<void> {
  const { store, revoker } = run.services.tokens;
  const hashes = tokens.flatMap(({ hash }) => (hash === undefined ? [] : [hash]));
  await inCommands(run, hashes, (tx, hash) => {
    const entry = store.lookup(tx, hash, "write");
    if (entry !== undefined && !entry.closing) revoker.mark(tx, hash, entry, "tree");
  });
  const records = tokens.filter(({ hash }) => hash === undefined);
  await cutOff(run, records, ({ entry }) => recordSubject(entry.record?.id ?? ""));
}

/** Ends the batch tokens and delegations of the items' subjects, and keeps their service tokens from creating others. */
export async function cutOff<T extends { readonly namespace: Namespace }>(
  run: Offboarding,
  items: readonly T[],
  subjectOf: (item: T) => string,
): Promise<void> {
  for (const [namespace, some] of Map.groupBy(items, (each) => each.namespace)) {
    const subjects = isBehindSeal(namespace) ? [] : [...new Set(some.map(subjectOf))];
    for (let at = 0; at < subjects.length; at += PER_COMMAND) {
      const page = subjects.slice(at, at + PER_COMMAND);
      await run.commands.write((tx) =>
        run.services.tokens.cutoffs.set(enterNamespace(tx, namespace), page, run.nowMs()),
      );
    }
  }
}

export async function inCommands<T>(
  run: Offboarding,
  items: readonly T[],
  change: (tx: Transaction, item: T) => unknown,
  perCommand: number = PER_COMMAND,
): Promise<void> {
  for (let at = 0; at < items.length; at += perCommand) {
    await run.commands.write(async (tx) => {
      for (const item of items.slice(at, at + perCommand)) {
        await change(tx, item);
        await tx.pacer.step();
      }
    });
  }
}
