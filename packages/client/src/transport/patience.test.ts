import { describe, expect, it } from "vitest";
import { virtualContext } from "../testing/virtual-context.ts";
import { whileAlive } from "./patience.ts";

type Answer = "alive" | "no" | "silence";

/** Returns when the wait was given up, and how many questions are still open. The last answer repeats. */
async function wait(answers: Answer[], { limitMs = 10_000, cancelsAtMs = 0 } = {}) {
  const { context, pass } = virtualContext();
  const startMs = context.clock.monotonicMs();
  const outcome = { givenUpMs: [] as number[], openQuestions: 0 };
  const isAlive = async (signal: AbortSignal): Promise<boolean> => {
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    if (answer !== "silence") return answer === "alive";
    outcome.openQuestions++;
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    outcome.openQuestions--;
    return true;
  };
  const giveUp = (): void => void outcome.givenUpMs.push(context.clock.monotonicMs() - startMs);
  const cancel = whileAlive(context.timers, { limitMs, longestMs: 60_000, isAlive }, giveUp);
  if (cancelsAtMs > 0) context.timers.after(cancelsAtMs, cancel);
  await pass(90_000);
  return outcome;
}

describe("whileAlive", () => {
  it.each<[string, Answer[], number]>([
    ["that hangs at the limit", ["silence"], 10_000],
    ["without a sign of life no sooner", ["no"], 10_000],
    ["that hangs later, at the limit after its last sign", ["alive", "alive", "alive", "silence"], 25_000],
    ["that stays busy after the longest wait", ["alive"], 60_000],
  ])("leaves a node %s", async (_, answers, givenUpMs) => {
    expect(await wait(answers)).toEqual({ givenUpMs: [givenUpMs], openQuestions: 0 });
  });

  it("extends a short limit by five seconds", async () => {
    expect((await wait(["alive", "silence"], { limitMs: 2000 })).givenUpMs).toEqual([6000]);
  });

  it("ends its question when it is cancelled", async () => {
    expect(await wait(["silence"], { cancelsAtMs: 7000 })).toEqual({ givenUpMs: [], openQuestions: 0 });
  });
});
