/** A ceremony as a sequence of its states, for the listeners that stream it. */
import { type Core, type CoreRequest, type JsonMembers, randomUuid } from "@strongroom/core";
import { type Clock, type Entropy, StrongroomError, sleep, type Timers } from "@strongroom/runtime";

export interface CeremonyViewsParts {
  readonly core: Pick<Core, "handle">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly entropy: Entropy;
}

const WAIT_SECONDS = 30;
const DEADLINE_MS = 60_000;
const RETRY_MS = 500;
/** While the cluster elects a leader. Afterwards the ceremony no longer exists. */
const RETRIES = 60;

/**
 * Yields the body of `sys/ceremony/:id` at once and after each change, up to the ceremony's end. A slow reader misses
 * states in between, never the last one. Yields nothing if there is no such ceremony. Throws the errors of the first
 * request.
 */
export async function* ceremonyViews(
  parts: CeremonyViewsParts,
  client: Pick<CoreRequest, "remoteAddress" | "namespace" | "header">,
  { id, signal }: { readonly id: string; readonly signal: AbortSignal },
): AsyncGenerator<JsonMembers, void> {
  const { core, clock, timers, entropy } = parts;
  let last: JsonMembers | undefined;
  let revision = 0;
  let failures = 0;
  while (!signal.aborted) {
    const query = new Map([
      ["after", [String(revision)]],
      ["wait", [String(WAIT_SECONDS)]],
    ]);
    const deadlineMs = clock.monotonicMs() + DEADLINE_MS;
    const request = { ...client, id: randomUuid(entropy), query, deadlineMs, signal };
    try {
      const result = await core.handle({ ...request, operation: "read", path: `sys/ceremony/${id}` });
      failures = 0;
      if (result.kind !== "plain") {
        if (last !== undefined) yield { ...last, state: "interrupted" };
        return;
      }
      if (result.body["revision"] === revision) continue;
      last = result.body;
      revision = Number(last["revision"]);
      yield last;
      if (last["ended_at"] !== "") return;
    } catch (error) {
      if (last === undefined || !(error instanceof StrongroomError) || ++failures > RETRIES) throw error;
      await sleep(timers, RETRY_MS);
    }
  }
}
