/** Calls that change a cloud, whose objects become visible only some time after their creation. */
import { boundedWait, type EffectResult, type EngineTransactions, LogicalError } from "@strongroom/logical";
import type { Json, ProviderAnswer, ProviderApi, ProviderCall } from "@strongroom/network/provider";
import { asError, backoffMs, type Entropy, randomUuid, sleep } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";

/** An object that is not visible this long after the call that may have created it does not exist. */
const SETTLE_MS = 120_000;
/** The limit for all calls of one request or job. It is below the default duration of a request. */
export const WORK_MS = 80_000;
/** After this time the node that began a change makes no more calls, and their results are visible. */
export const CLAIM_MS: number = WORK_MS + SETTLE_MS;

const LOOKS = 3;
/** Some clients wait only 15 seconds for a response. */
const LEASED_WAIT_MS = 12_000;

export type Work = Pick<EngineTransactions, "mount" | "signal" | "timers">;

interface Call extends ProviderCall {
  /** Returns true for a refusal that passes, such as one of a new object. The call is then repeated. */
  readonly waitsOn?: ((answer: ProviderAnswer) => boolean) | undefined;
}

export function boundedWork({
  mount,
  timers,
  signal,
}: Omit<Work, "signal"> & { signal: AbortSignal | undefined }): Work {
  return { mount, timers, ...boundedWait(signal, WORK_MS) };
}

/** Returns a name for an object. It is stored before the object is created, and finds the object after a crash. */
export function newMark(entropy: Entropy): string {
  return `vault-${randomUuid(entropy)}`;
}

/** Tells a mark from an ID that a provider has chosen. */
export function isMark(selector: string): boolean {
  return selector.startsWith("vault-");
}

/** Repeats `attempt` while its result is too early. Returns the last result when the work's time is over. */
export async function settled<T>(work: Work, attempt: () => Promise<T>, isEarly: (result: T) => boolean): Promise<T> {
  for (let failures = 0; ; failures++) {
    const result = await attempt();
    if (!isEarly(result)) return result;
    await sleep(work.timers, backoffMs({ random: nodeRandom }, { failures, minMs: 20, maxMs: 2000 }), work.signal);
    if (work.signal.aborted) return result;
  }
}

/** Repeats `attempt` while it fails with a message that matches `early`. */
export async function accepted<T>(work: Work, attempt: () => Promise<T>, early: RegExp): Promise<T> {
  const [outcome] = await settled(
    work,
    () => Promise.allSettled([attempt()]),
    ([last]) => last.status === "rejected" && early.test(String(last.reason)),
  );
  if (outcome.status === "rejected") throw outcome.reason;
  return outcome.value;
}

/** Returns the response with a leased credential when `tryOut` has succeeded with it, or else with a warning. */
export function whenAccepted(
  { mount, timers, signal }: Work,
  data: Readonly<Record<string, string | null>>,
  tryOut: (work: Work) => Promise<unknown>,
): Promise<EffectResult> {
  return tryOut({ mount, timers, ...boundedWait(signal, LEASED_WAIT_MS) }).then(
    () => ({ kind: "data", data }),
    (error) => ({ kind: "data", data, warnings: [`The credential may not work yet: ${asError(error).message}`] }),
  );
}

/** Searches for an object whose ID is not stored. One empty answer may be stale, so it asks several times. */
export function searched<T>(work: Work, search: () => Promise<readonly T[]>): Promise<readonly T[]> {
  let looks = 0;
  return settled(work, search, (found) => found.length === 0 && ++looks < LOOKS).then((found) => {
    if (found.length === 0 && looks < LOOKS)
      throw new LogicalError("external_error", "the provider did not answer in time");
    return found;
  });
}

/** The calls of one request or job to one API. `action` completes "cannot …" in an error. Each throws `LogicalError`. */
export class ProviderCalls {
  readonly #api: ProviderApi;
  readonly #work: Work;

  constructor(api: ProviderApi, work: Work) {
    this.#api = api;
    this.#work = work;
  }

  /** Returns the body of a success. */
  async require(action: string, call: Call): Promise<Json> {
    return this.bodyOf(action, await this.send(call));
  }

  /** Works like `require`, but returns undefined if the object does not exist. */
  async find(action: string, call: Call): Promise<Json | undefined> {
    const answer = await this.send(call);
    return answer.status === 404 ? undefined : this.bodyOf(action, answer);
  }

  /** Returns a success or the last refusal. */
  send({ waitsOn = () => false, ...call }: Call): Promise<ProviderAnswer> {
    return settled(this.#work, () => this.#api.send(call, boundedWait(this.#work.signal).signal), waitsOn);
  }

  bodyOf(action: string, answer: ProviderAnswer): Json {
    if (answer.status < 300) return answer.json;
    throw this.#api.failure(answer).about(`cannot ${action}`);
  }
}

/** Returns a text of a successful answer. Throws `LogicalError` if the server has left it out. */
export function requiredText(json: Json, member: string): string {
  const value = json[member];
  if (typeof value === "string" && value !== "") return value;
  throw new LogicalError("external_error", `the provider's answer has no ${member}: check the configured addresses`);
}
