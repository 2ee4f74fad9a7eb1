import type { TestModule } from "vitest/node";

export interface Times {
  readonly seconds: number;
  /** The longest time in which no test ended. */
  readonly longestSeconds: number;
}

export function timesOf(module: TestModule): Times {
  const { collectDuration, duration } = module.diagnostic();
  const times = Array.from(module.children.allTests(), (test) => test.diagnostic()?.duration ?? 0);
  // Loading, and the hooks of suites, also pass without a result.
  const otherMs = collectDuration + duration - times.reduce((sum, ms) => sum + ms, 0);
  return { seconds: (collectDuration + duration) / 1000, longestSeconds: Math.max(otherMs, ...times) / 1000 };
}
