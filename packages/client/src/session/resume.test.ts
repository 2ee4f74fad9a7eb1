import { sleep } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { UnavailableError } from "../errors.ts";
import { virtualContext } from "../testing/virtual-context.ts";
import { resume } from "./resume.ts";
import type { TokenSession } from "./token-session.ts";

/** Returns the pauses between the attempts of a stream in ten minutes, if each fails after `failMs`. */
async function pausesMs(failMs: number): Promise<number[]> {
  const { context, pass } = virtualContext();
  const session = { context, recover: (error: Error) => Promise.reject(error) } as unknown as TokenSession;
  const startsMs: number[] = [];
  const fail = async (): Promise<never> => {
    startsMs.push(context.clock.monotonicMs());
    await sleep(context.timers, failMs);
    throw new UnavailableError("no response", { code: "unavailable", address: "", grpcStatus: 14 });
  };
  void resume(session, () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }), {}).next();
  await pass(600_000);
  return startsMs.slice(1).map((startMs, i) => startMs - Number(startsMs[i]) - failMs);
}

describe("a stream that cannot connect", () => {
  it("tries again within two seconds while its attempts fail at once", async () => {
    expect(Math.max(...(await pausesMs(250)))).toBeLessThanOrEqual(2250);
  });

  it("leaves a node that hangs at once, and pauses for up to 30 s if others hang too", async () => {
    const pauses = await pausesMs(10_000);
    expect(pauses[0]).toBeLessThanOrEqual(250);
    expect(Math.max(...pauses)).toBeGreaterThan(15_000);
    expect(Math.max(...pauses)).toBeLessThanOrEqual(30_250);
  });
});
