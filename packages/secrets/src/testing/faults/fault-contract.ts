/**
 * The contract of everything that calls another system. Each operation runs once while a proxy records its calls, and then
 * again with each fault at each call. The suites run a seeded sample of these cases, and `npm run long -- faults` all of them.
 */

import assert from "node:assert/strict";
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { FastTime } from "./fast-time.ts";
import type { Fault, FaultKind, FaultProxy, Plan } from "./fault-proxy.ts";

/** One run of an operation, whose preparation is done. */
interface Trial {
  /** Rejects with the reason that a client or an operator gets. */
  run(): Promise<unknown>;
  /** The request of another client while a new credential does not work yet. It must succeed. */
  meanwhile?(): Promise<unknown>;
  /** Lets the leader do its work without a fault. Then it asserts what works, what is dead, and that nothing is left over. */
  check(outcome: { readonly hasSucceeded: boolean; readonly fault: Fault | undefined }): Promise<void>;
}

export type Operations = Readonly<Record<string, () => Promise<Trial>>>;

interface Subject {
  /** The code that makes the calls, as `test/quick/repository/fault-contracts.test.ts` names it. */
  readonly covers: string;
  readonly proxy: FaultProxy;
  readonly operations: Operations;
  /** The cases of each operation in a sample (default 3). */
  readonly sample?: number;
  /** The words for any fault, if the errors must say nothing of the answer. */
  readonly reason?: RegExp;
}

/** True if `npm run long -- faults` runs the tests. */
export const RUNS_ALL_FAULTS: boolean = process.env["STRONGROOM_FAULTS"] === "all";
const SEED = Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1);
const HOUR_MS = 3_600_000;
const FAILURES_SHOWN = 4;

/** Each sample has these faults, at the first call that can meet them. */
const ONCE: readonly FaultKind[] = ["late credential", "unknown credential", "only decrypts"];

const UNKNOWN =
  /401|InvalidClientTokenId|invalidCredentials|rejects binddn|28P01|refused the|does not accept the (?:reviewer|token)/;
const CLOSED = /closed|reset/i;
const REASONS: Readonly<Record<FaultKind, RegExp>> = {
  throttling: /429|throttl/i,
  "server error": /503|ServiceUnavailable/,
  "late server error": /503|ServiceUnavailable/,
  cut: CLOSED,
  "lost answer": CLOSED,
  // The engine cannot know that an answer is stale, so it says what it has missed.
  "stale read": /\bno\b|\bnot\b|NoSuch|NotFound|NOT_FOUND|Conflict|Exists|EXISTS|LimitExceeded/,
  "late credential": UNKNOWN,
  "unknown credential": UNKNOWN,
  "only decrypts": /403|AccessDenied/,
  hang: /in time|timed out|timeout/i,
};

export function faultContract(subject: Subject): void {
  const { covers, proxy, operations, sample = 3 } = subject;
  describe(`a fault at any call of ${covers}`, { timeout: RUNS_ALL_FAULTS ? HOUR_MS : 180_000 }, () => {
    it.each(Object.entries(operations))("does no harm when it %s", async (name, prepare) => {
      const calls = await attempt(subject, prepare, undefined);
      const all = calls.flatMap(({ faults }, at) => faults.map((fault) => ({ at, fault })));
      const others = all.filter(({ fault }) => !ONCE.includes(fault.kind));
      const once = ONCE.flatMap((kind) => all.find(({ fault }) => fault.kind === kind) ?? []).map(({ at, fault }) => ({
        at: fault.isLasting ? 0 : at,
        fault,
      }));
      const cases = [...once, ...(RUNS_ALL_FAULTS ? others : sampleOf(others, sample, covers + name))];
      const failures: string[] = [];
      let hits = 0;
      for (const { at, fault } of cases) {
        await attempt(subject, prepare, { at, fault }).catch((error: unknown) => {
          const kind = fault.isLasting ? `lasting ${fault.kind}` : fault.kind;
          failures.push(`${kind} at call ${at} (${calls[at]?.name}): ${asError(error).message}`);
        });
        hits += Number(proxy.isHit);
        if (failures.length === FAILURES_SHOWN) break;
      }
      if (RUNS_ALL_FAULTS)
        process.stdout.write(`${covers} ${name}: ${calls.length} calls, ${hits} of ${cases.length} faults\n`);
      expect(failures).toEqual([]);
      // A driver's own checks of its connections make the number of calls vary a little.
      expect(hits).toBeGreaterThan(0);
    });
  });
}

/** Runs the operation, with a fault if one is planned, and returns its calls. */
async function attempt(
  { proxy, reason }: Subject,
  prepare: () => Promise<Trial>,
  plan: Plan | undefined,
): Promise<FaultProxy["calls"]> {
  const time = new FastTime();
  try {
    proxy.reset();
    const trial = await time.run(prepare);
    proxy.arm(plan);
    const harm: unknown[] = [];
    proxy.whileLate = () => time.run(async () => trial.meanwhile?.()).catch((error: unknown) => harm.push(error));
    const running = time
      .run(() => trial.run())
      .then(
        () => undefined,
        (error: unknown) => asError(error),
      );
    await time.through(running, () => proxy.hanging.size > 0);
    const [error, calls] = [await running, [...proxy.calls]];
    if (plan?.fault.kind === "late credential") assert.ifError(error ?? harm[0]);
    assert.ok(nodeClock.monotonicMs() >= proxy.lateUntilMs, "the operation has ended before its credential works");
    await proxy.disarm();
    // A client remembers the pause that a provider has asked for.
    time.advance(5000);
    await time.run(() => trial.check({ hasSucceeded: error === undefined, fault: plan?.fault }));
    if (error === undefined) return calls;
    if (plan === undefined || !proxy.isHit) throw error;
    // A repeated deletion finds nothing if the first one has worked.
    if (error.message.includes("has not confirmed that")) return calls;
    assert.match(error.message, reason ?? REASONS[plan.fault.kind], `the reason is missing from: ${error.message}`);
    return calls;
  } finally {
    await proxy.disarm();
    time.restore();
  }
}

/** Prefers the later calls, which make the changes. The first ones mostly log in. */
function sampleOf(all: readonly Plan[], count: number, name: string): readonly Plan[] {
  const random = new SeededRandom(Buffer.from(name).reduce((sum, byte) => sum + byte, SEED));
  const left = [...all];
  const pick = (): Plan[] => left.splice(Math.max(random.below(left.length), random.below(left.length)), 1);
  return Array.from({ length: Math.min(count, all.length) }, pick).flat();
}
