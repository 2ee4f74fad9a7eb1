/**
 * The latest tidy operation of a mount. Each step commits its deletions together with its position, so any node can report the
 * progress, and the next leader continues where the last one stopped.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type EngineTransactions,
  type JobKind,
  type LogicalStorage,
  type RowReader,
  SingleRow,
  timesOf,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { WriteContext } from "../settings.ts";
import { AUTO_TIDY, effectiveOptions, pauseMs, type TidyOptions } from "./options.ts";
import { NO_COUNTS, PHASES } from "./phases.ts";

export interface TidyOperation {
  readonly state: "Running" | "Finished" | "Cancelled";
  readonly options: TidyOptions;
  readonly startedMs: number;
  readonly finishedMs?: number;
  /** The names of the phases that remain, beginning with the current one. */
  readonly phases: readonly string[];
  /** The last name that the current phase has handled. */
  readonly after: string;
  /** The end of the pause after the last step. */
  readonly resumeMs: number;
  readonly counts: typeof NO_COUNTS;
}

const MAX_PAGE = 256;
/** A run ends well before the deadline of a job; the next one continues. */
const RUN_BUDGET_MS = 4000;

const ROW = new SingleRow<TidyOperation>({ path: "tidy", format: 1, cached: true });

export function readOperation(storage: RowReader): TidyOperation | undefined {
  return ROW.read(storage);
}

export function startTidy(context: Pick<WriteContext, "storage" | "nowMs">, options: TidyOptions): void {
  const phases = PHASES.filter((phase) => phase.isWanted(options)).map(({ name }) => name);
  save(context, {
    state: "Running",
    options,
    startedMs: context.nowMs,
    phases,
    after: "",
    resumeMs: 0,
    counts: NO_COUNTS,
  });
}

export function cancelTidy(context: WriteContext, operation: TidyOperation): void {
  save(context, { ...operation, state: "Cancelled", finishedMs: context.nowMs });
}

/** Starts automatic operations, and continues any that is running. */
export const TIDY: JobKind = {
  rows: ROW.path,
  dependsOn: (path) => path === AUTO_TIDY.path,
  plan(storage) {
    const last = readOperation(storage);
    const dueMs = last?.state === "Running" ? last.resumeMs : nextStartMs(storage);
    return dueMs === undefined ? undefined : { dueMs, lane: "tidy" };
  },
  isLocal: true,
  async run(work) {
    await work.write((storage) => {
      const nowMs = work.nowMs();
      if (nowMs < (nextStartMs(storage) ?? Infinity)) return;
      startTidy({ storage, nowMs }, effectiveOptions(AUTO_TIDY.read(storage)));
    });
    await continueTidy(work, RUN_BUDGET_MS);
  },
};

/** Undefined while an operation is running, and without automatic ones. */
function nextStartMs(storage: RowReader): number | undefined {
  const { enabled, interval_duration } = AUTO_TIDY.read(storage);
  const last = readOperation(storage);
  return enabled && last?.state !== "Running" ? (last?.finishedMs ?? 0) + interval_duration * 1000 : undefined;
}

/** Takes steps until the operation ends or pauses, or `budgetMs` have passed. */
export async function continueTidy(work: EngineTransactions, budgetMs: number): Promise<void> {
  const untilMs = work.nowMs() + budgetMs;
  while (work.nowMs() < untilMs && !work.signal.aborted) {
    const step = await work.read((storage) => planStep(storage, work.nowMs()));
    if (step === undefined) return;
    await work.write((storage) => step({ storage, ...timesOf(work) }));
  }
}

/** Lists the next page and returns the transaction that tidies it: a transaction that lists must not write. */
async function planStep(
  storage: LogicalStorage,
  nowMs: number,
): Promise<((context: WriteContext) => void) | undefined> {
  const operation = readOperation(storage);
  if (operation?.state !== "Running" || nowMs < operation.resumeMs) return undefined;
  const { options, phases, after } = operation;
  const phase = present(
    PHASES.find(({ name }) => name === phases[0]),
    "a running operation has a phase",
  );
  const limit = Math.min(options.page_size, MAX_PAGE);
  const names = await phase.list(storage, { after, limit });
  return (context) => {
    // Another node has taken this step, or an operator has cancelled the operation.
    if (!isDeepStrictEqual(readOperation(context.storage), operation)) return;
    const counts = { ...operation.counts };
    phase.tidy({ ...context, options, counts }, names);
    const position = names.length < limit ? { phases: phases.slice(1), after: "" } : { after: names.at(-1) ?? "" };
    save(context, { ...operation, ...position, counts, resumeMs: context.nowMs + names.length * pauseMs(options) });
  };
}

function save({ storage, nowMs }: Pick<WriteContext, "storage" | "nowMs">, operation: TidyOperation): void {
  ROW.write(storage, operation.phases.length > 0 ? operation : { ...operation, state: "Finished", finishedMs: nowMs });
}
