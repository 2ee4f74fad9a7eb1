/**
 * Keeps a client's members current. `sys/health` needs no token and has a digest of the list, so the audited list is read
 * only when it has changed, and never from a server that lacks it.
 */
import { backoffMs, type Random, sleep, type Timers } from "@strongroom/runtime";
import { type Endpoint, type Members, serves } from "./members.ts";
import { linkedController } from "./signals.ts";

export interface DiscoveryParts {
  /** Returns the client's current token. */
  readonly token: () => string | undefined;
  readonly backgroundTimers: Pick<Timers, "after">;
  readonly random: Random;
  readonly closed: AbortSignal;
  /** Receives each reason why members cannot be used, once. */
  readonly report: (problem: Error) => void;
}

/** `complete`: there is nothing more to learn. `failed`: a node has not answered. `unserved`: no node in use serves. */
type Listing = "complete" | "failed" | "unserved";

const REFRESH_MS = 60_000;
const RETRY_MS_MIN = 2000;
/** Failing calls cause a round in this time at most, so that clients add little to an overload. */
const PAUSE_MS_MAX = 10_000;

/** Resolves after the first attempt to read the list, and goes on until the client closes. Never rejects. */
export async function discover<Channel extends Endpoint>(
  members: Members<Channel>,
  parts: DiscoveryParts,
): Promise<void> {
  const { backgroundTimers, closed } = parts;
  members.onProblem = parts.report;
  let digest: unknown;
  let isBehindProxy = false;

  async function list(): Promise<Listing> {
    // A node with a stream needs no new connection. If it is slow, a fleet must not connect to the others as well.
    for (const member of members.usable.toSorted((a, b) => b.streams - a.streams)) {
      const [health, token] = [await members.probe(member, { isRoutine: true }), parts.token()];
      if (health === undefined && member.streams > 0) return "failed";
      if (!serves(health) || members.needsProof(member)) continue;
      const current = health["members_digest"];
      if (current === undefined || current === digest) return "complete";
      const isMember = token === undefined ? undefined : await members.learnFrom(member, token).catch(() => undefined);
      if (isMember === undefined) return "failed";
      [digest, isBehindProxy] = [current, !isMember];
      return "complete";
    }
    return "unserved";
  }

  /** The first round measures the distances, which a program that ends at once does not need. */
  async function follow(): Promise<void> {
    for (let rounds = 0, isSettled = false; !isBehindProxy; rounds++) {
      const woken = linkedController(closed);
      members.onFailure = () => woken.abort();
      const pauseMs = (maxMs: number): number => backoffMs(parts, { failures: rounds, minMs: RETRY_MS_MIN, maxMs });
      await sleep(backgroundTimers, pauseMs(PAUSE_MS_MAX), closed);
      if (rounds > 0) await sleep(backgroundTimers, isSettled ? REFRESH_MS : pauseMs(REFRESH_MS), woken.signal);
      if (isSettled && !woken.signal.aborted) rounds = 0;
      woken.abort();
      if (closed.aborted) return;
      if (isSettled && members.rests()) continue;
      const listing = await list();
      // Trials would add to the load of a node that is too busy to answer.
      const isBusy = listing === "failed" && members.hasStream;
      isSettled = !isBusy && (await members.measure()) && listing === "complete";
    }
  }

  await list();
  void follow();
}
