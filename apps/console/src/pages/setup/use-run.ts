/** The state of a recipe's run. */
import { type ReactNode, useEffect, useRef, useState } from "react";
import { queries } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import type { Outcome, Step, Test } from "./recipe.ts";
import { Writes } from "./writes.ts";

export type Progress = "waiting" | "running" | "done" | "kept" | "failed";

interface State {
  /** The progress of each step, and then of the test. */
  readonly progress: readonly Progress[];
  readonly isRunning: boolean;
  readonly shown?: ReactNode;
  readonly error?: Error;
  readonly outcome?: Outcome;
}

export interface Run extends State {
  readonly writes: Writes;
  readonly start: (steps: readonly Step[], test: Test) => void;
  readonly stop: () => void;
  /** Forgets the progress, but not what has been written. */
  readonly reset: () => void;
}

const IDLE: State = { progress: [], isRunning: false };

export function useRun(): Run {
  const rules = useRules();
  const [writes] = useState(() => new Writes());
  const [state, setState] = useState(IDLE);
  const controller = useRef<AbortController>(undefined);
  useEffect(() => () => controller.current?.abort(), []);

  const run = async (steps: readonly Step[], test: Test, signal: AbortSignal): Promise<void> => {
    const progress = Array.from({ length: steps.length + 1 }, (): Progress => "waiting");
    let current = 0;
    const mark = (next: Progress, rest: Partial<State> = {}): void => {
      progress[current] = next;
      setState({ progress: [...progress], isRunning: true, ...rest });
    };
    try {
      mark("waiting");
      // All steps are checked first, so that a name that is taken leaves nothing half done.
      for (const [index, step] of steps.entries()) {
        current = index;
        await writes.check(step, rules);
      }
      for (const [index, step] of steps.entries()) {
        current = index;
        signal.throwIfAborted();
        mark("running");
        if (await writes.check(step, rules)) await writes.write(step);
        mark(writes.has(step) ? "done" : "kept");
      }
      current = steps.length;
      mark("running");
      const outcome = await test.run({ signal, show: (shown) => mark("running", { shown }) });
      mark("done", { isRunning: false, outcome });
    } catch (error) {
      mark("failed", { isRunning: false, error: signal.aborted ? new Error("Stopped.") : (error as Error) });
    }
    await queries.invalidateQueries();
  };

  return {
    ...state,
    writes,
    start(steps, test) {
      controller.current = new AbortController();
      void run(steps, test, controller.current.signal);
    },
    stop: () => controller.current?.abort(),
    reset: () => setState(IDLE),
  };
}
