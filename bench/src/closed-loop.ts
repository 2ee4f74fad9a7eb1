import { quantile } from "./quantile.ts";
import type { LoadResult } from "./wrk.ts";

/**
 * Has each client repeat its work while `goesOn` holds. The rate is that of the successes until the last client has
 * finished. So work in flight counts with all its time, however short the round is, and none is left for the next round.
 */
export async function closedLoop<Client>(
  clients: readonly Client[],
  { goesOn, work }: { readonly goesOn: () => boolean; readonly work: (client: Client) => Promise<unknown> },
): Promise<LoadResult> {
  const latenciesMs: number[] = [];
  const errors: unknown[] = [];
  const fromMs = performance.now();
  const repeat = async (client: Client): Promise<void> => {
    while (goesOn()) {
      const startMs = performance.now();
      try {
        await work(client);
        latenciesMs.push(performance.now() - startMs);
      } catch (error) {
        errors.push(error);
      }
    }
  };
  await Promise.all(clients.map(repeat));
  return {
    perSecond: (1000 * latenciesMs.length) / (performance.now() - fromMs),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
    requests: latenciesMs.length,
    failures: errors.length,
    ...(errors.length > 0 && { firstError: String(errors[0]) }),
  };
}

/** Returns a condition that holds for so long from now. */
export function forSeconds(seconds: number): () => boolean {
  const untilMs = performance.now() + 1000 * seconds;
  return () => performance.now() < untilMs;
}
