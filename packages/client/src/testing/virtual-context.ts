/** A context on virtual time, for tests of the client's background work. */
import { setImmediate as turn } from "node:timers/promises";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { PermissionDeniedError, UnavailableError } from "../errors.ts";
import type { Context } from "../session/context.ts";

export const UNAVAILABLE: Error = new UnavailableError("down", { code: "unavailable", address: "", grpcStatus: 14 });
export const DENIED: Error = new PermissionDeniedError("denied", {
  code: "permission_denied",
  address: "",
  grpcStatus: 7,
});

interface VirtualContext {
  readonly context: Context;
  readonly reported: readonly Error[];
  /** Advances the time in small steps, and lets promises settle after each. */
  readonly pass: (ms: number) => Promise<void>;
}

export function virtualContext(seed = 1): VirtualContext {
  const time = new VirtualTime();
  const random = new SeededRandom(seed);
  const reported: Error[] = [];
  return {
    reported,
    context: {
      clock: time,
      timers: time,
      backgroundTimers: time,
      random,
      entropy: random,
      deadlineMs: 10_000,
      closed: new AbortController().signal,
      report: (error) => reported.push(error),
    },
    pass: async (ms) => {
      await turn();
      for (let leftMs = ms; leftMs > 0; leftMs -= 250) {
        time.advance(Math.min(leftMs, 250));
        await turn();
      }
    },
  };
}
