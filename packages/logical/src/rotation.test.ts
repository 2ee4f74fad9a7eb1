import { nodeTimers } from "@strongroom/runtime/node";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { OutsideChange } from "./outside-change.ts";
import { type Rotatable, type RotationContext, type RotationState, rotatePassword } from "./rotation.ts";
import { MemoryLogicalStorage } from "./testing/index.ts";

interface Row extends RotationState {
  readonly password: string;
  readonly isServed?: boolean;
}

/** `late`: the answer is lost, and the system takes the password only after the node has stopped waiting. */
type Outcome = "set" | "refused" | "unsent" | "unanswered" | "late" | "dies";

/** Shorter than a claim, and longer than the time after which one can be taken over. */
const LATE_MS = 30_000;

/** One stored password and the system that checks it, on virtual time. */
function world(takeoverMs: number | undefined) {
  const state = {
    row: { password: "first", pending: undefined, busyUntilMs: 0 } as Row,
    system: "first",
    nowMs: 0,
    late: [] as { readonly password: string; readonly atMs: number }[],
  };
  const pass = (ms: number): void => {
    state.nowMs += ms;
    while (state.late[0] !== undefined && state.late[0].atMs <= state.nowMs)
      state.system = state.late.shift()?.password ?? "";
  };
  const rotate = (password: string, outcome: Outcome): Promise<void> => {
    let isDead = false;
    const context: RotationContext = {
      signal: undefined,
      nowMs: () => state.nowMs,
      write: async (body) => (isDead ? Promise.reject(new Error("died")) : body(new MemoryLogicalStorage())),
      timers: {
        after: (delayMs, callback) => {
          pass(delayMs);
          callback();
          return () => undefined;
        },
      },
    };
    const target: Rotatable<Row> = {
      read: () => state.row,
      stateOf: (row) => row,
      hold: (_storage, row, { pending, busyUntilMs }) => {
        state.row = { ...row, pending, busyUntilMs };
      },
      confirm: (_storage, _row, done) => {
        state.row = { password: done.password, pending: undefined, busyUntilMs: takeoverMs ? done.busyUntilMs : 0 };
      },
      set: (_row, sent) =>
        new OutsideChange(
          async () => {
            if (["set", "unanswered", "dies"].includes(outcome)) state.system = sent;
            if (outcome === "late") state.late.push({ password: sent, atMs: state.nowMs + LATE_MS });
            isDead = outcome === "dies";
            if (outcome !== "set" && !isDead) throw new Error(outcome);
          },
          () => outcome !== "unanswered" && outcome !== "late",
        ),
      meanwhile: {
        isInForce: async (_row, pending) => pending === state.system,
        serve: (_storage, row, { isPending }) => {
          state.row = { ...row, isServed: isPending };
        },
      },
      ...(takeoverMs === undefined
        ? {
            accepts: async (_row, tried) =>
              outcome === "unsent" ? Promise.reject(new Error(outcome)) : tried === state.system,
          }
        : { takeoverMs }),
    };
    return rotatePassword(context, target, { password, isWanted: () => true });
  };
  return { state, pass, rotate };
}

describe.each([undefined, 10_000])("rotatePassword with the takeover time %s", (takeoverMs) => {
  it("always has the password of the other system stored, whatever fails", async () => {
    const outcomes = fc.constantFrom<Outcome>("set", "refused", "unsent", "unanswered", "late", "dies");
    const steps = fc.array(fc.tuple(outcomes, fc.constantFrom(0, 5000, 15_000, 45_000)), { maxLength: 8 });
    await fc.assert(
      fc.asyncProperty(steps, async (tried) => {
        const { state, pass, rotate } = world(takeoverMs);
        for (const [i, [outcome, pauseMs]] of tried.entries()) {
          await rotate(`password-${i}`, outcome).catch(() => undefined);
          pass(pauseMs);
          expect([state.row.password, state.row.pending]).toContain(state.system);
        }
        pass(60_000);
        await rotate("last", "set");
        expect(state.row).toMatchObject({ password: state.system, pending: undefined });
      }),
      { numRuns: 500 },
    );
  });

  it("keeps the old password if the new one is refused", async () => {
    const { state, rotate } = world(takeoverMs);
    await expect(rotate("next", "refused")).rejects.toThrow("refused");
    expect(state.row).toEqual({ password: "first", pending: undefined, busyUntilMs: 0 });
  });

  it.each([
    ["unanswered", true],
    ["late", false],
  ] as const)("keeps both passwords if the change is %s, and serves the one that works", async (outcome, isServed) => {
    const { state, rotate } = world(takeoverMs);
    await expect(rotate("next", outcome)).rejects.toThrow(outcome);
    expect(state.row).toMatchObject({ password: "first", pending: "next", isServed });
  });

  it("sends no other password while an earlier one may still arrive", async () => {
    const { state, rotate } = world(takeoverMs);
    await rotate("next", "late").catch(() => undefined);
    await rotate("other", "set").catch(() => undefined);
    await expect(rotate("third", "set")).rejects.toThrow("is being rotated");
    expect(state.system).toBe(takeoverMs === undefined ? "first" : "next");
  });
});

describe("a password that the other system has confirmed", () => {
  it.each([
    ["never works", () => Promise.resolve(true), ["warned", "confirmed"]],
    ["cannot be tried", () => Promise.reject(new Error("away")), ["confirmed"]],
  ])("is stored although it %s", async (_title, isLate, expected) => {
    const events: string[] = [];
    const row: RotationState = { pending: undefined, busyUntilMs: 0 };
    const context: RotationContext = {
      write: async (body) => body(undefined as never),
      nowMs: () => 0,
      timers: { after: (_delayMs, callback) => nodeTimers.after(0, callback) },
      signal: undefined,
      warn: () => events.push("warned"),
    };
    const target: Rotatable<RotationState> = {
      read: () => ({ ...row }),
      stateOf: (state) => state,
      hold: (_storage, _row, state) => Object.assign(row, state),
      confirm: () => events.push("confirmed"),
      set: () => new OutsideChange(() => Promise.resolve()),
      isLate,
      meanwhile: "current",
    };
    await rotatePassword(context, target, { password: "new", isWanted: () => true });
    expect(events).toEqual(expected);
  });
});
