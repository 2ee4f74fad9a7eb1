/**
 * A review: a long computation over one state of the policies and their holders. It pauses for other requests and ends at
 * its request's deadline.
 */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { Share } from "@strongroom/core/shares";
import { LogicalError, type Pacer, refused } from "@strongroom/logical";
import { Budget } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

/** A review reads everything that holds or grants access. */
export type ReviewServices = Pick<
  CoreServices,
  | "budgets"
  | "dependencies"
  | "identities"
  | "leases"
  | "mounts"
  | "namespaceKeys"
  | "namespaces"
  | "policies"
  | "roles"
  | "shares"
  | "standing"
  | "tokens"
  | "trash"
  | "trashedPlaces"
>;

export interface Review {
  readonly services: Omit<ReviewServices, "budgets">;
  readonly tx: Transaction;
  readonly nowMs: number;
  readonly pacer: Pacer;
  /** The review judges as if these shares had ended. */
  readonly endedShares?: readonly Share[];
}

type Context = Pick<SystemContext, "transaction" | "namespace" | "token" | "nowMs">;

/** A few seconds of work. */
const STEPS_OF_AN_ACL_MAX = 30_000_000;
const REVIEWS_OF_A_TENANT_MAX = 64;

/** The reviews of each tenant that run or wait, by worker. */
const queues = new WeakMap<CoreServices["budgets"], Map<string, { last: Promise<unknown>; length: number }>>();

export function reviewOf(
  services: ReviewServices,
  { transaction: tx, nowMs }: Pick<Context, "transaction" | "nowMs">,
): Review {
  return { services, tx, nowMs, pacer: tx.pacer };
}

/**
 * Runs a review after the earlier ones of its tenant. Together they would get no more CPU time, and each would keep its
 * policies in memory. Throws `LogicalError` if too many wait.
 */
export async function queuedReview<T>(
  services: ReviewServices,
  context: Context,
  run: (review: Review) => Promise<T>,
): Promise<T> {
  const byTenant = queues.getOrInsertComputed(services.budgets, () => new Map());
  const tenant = context.token.namespaceId === undefined ? "" : (context.namespace.path.split("/")[0] ?? "");
  const queue = byTenant.get(tenant) ?? { last: Promise.resolve(), length: 0 };
  if (queue.length >= REVIEWS_OF_A_TENANT_MAX)
    throw new LogicalError(
      "overloaded",
      `this namespace has ${REVIEWS_OF_A_TENANT_MAX} reviews of access in progress; try again later`,
    );
  const result: Promise<T> = queue.last.then(async () => {
    const review = reviewOf(services, context);
    await review.pacer.step();
    return await run(review);
  });
  byTenant.set(tenant, queue);
  queue.last = result.catch(() => undefined);
  queue.length++;
  try {
    return await result;
  } finally {
    if (--queue.length === 0) byTenant.delete(tenant);
  }
}

/** Returns a pacer for the work on one ACL, which also throws `LogicalError` if that is too much. */
export function pacerOfAcl({ pacer }: Review, advice: string): Pacer {
  const budget = new Budget({ steps: STEPS_OF_AN_ACL_MAX, bytes: 0 }, (reason) =>
    refused(`the rules of one holder cannot be compared, because ${reason}: ${advice}`),
  );
  return {
    step(count = 1) {
      budget.spend(count);
      return pacer.step(count);
    },
  };
}
