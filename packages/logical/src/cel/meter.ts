/** Makes CEL programs spend a budget, in slices. The library has no limit of its own, so every function is wrapped. */
import { type CelFunc, type CelList, celFunc, celList, celMethod, isCelError, isCelList } from "@bufbuild/cel";
import { asError, Budget, Slots } from "@strongroom/runtime";
import { BYTES_A_STEP, type Pacer } from "@strongroom/storage";
import { payForCall } from "./cost.ts";

const LIMITS = { steps: 500_000, bytes: 8 * 1024 * 1024 };
const SLICE_STEPS = 1000;
/** A slice ends only between two operations, so this limits a single one. */
const SLICE_LIMITS = { ...LIMITS, steps: 100_000 };
/** A paused program keeps its values, so only two at a time may pass this many steps, and one of each tenant. */
const LONG_STEPS = 20_000;
/** A program may ignore any number of errors. */
const ERROR_STEPS = 20;

export class Meter {
  /** The budgets of the running program and of its slice. */
  #budgets: readonly Budget[] = [];
  #sliceSteps = 0;
  readonly #longRuns = new Slots(2);
  readonly #longRunsOfTenant = new Slots(1);
  /** The items of the lists that `+` has made. The library would nest them, one level for each turn of a `map`. */
  readonly #items = new WeakMap<CelList, readonly unknown[]>();

  get isSliceSpent(): boolean {
    return this.#sliceSteps >= SLICE_STEPS;
  }

  spend(steps: number, bytes = 0): void {
    this.#sliceSteps += steps + bytes / BYTES_A_STEP;
    for (const budget of this.#budgets) budget.spend(steps, bytes);
  }

  /** Runs a program on a new budget. Returns an error if that is exceeded, even one that the program ignores. */
  run<T>(program: Generator<void, T>): T | Error {
    const budget = new Budget(LIMITS, (reason) => new RangeError(reason));
    for (;;) {
      const { done, value } = this.#slice(program, budget);
      if (done === true) return value;
    }
  }

  /** Works like `run`, and pauses between the slices. Throws as the pacer. */
  async runPaced<T>(program: Generator<void, T>, pacer: Pacer): Promise<T | Error> {
    const budget = new Budget(LIMITS, (reason) => new RangeError(reason));
    const releases: ((() => void) | undefined)[] = [];
    try {
      for (let steps = 0; ; ) {
        const { done, value } = this.#slice(program, budget);
        steps += this.#sliceSteps;
        await pacer.step(this.#sliceSteps);
        if (done === true) return value;
        if (steps <= LONG_STEPS || releases.length > 0) continue;
        releases.push(await pacer.take?.(this.#longRunsOfTenant));
        releases.push(await pacer.take?.(this.#longRuns, "all tenants"));
      }
    } finally {
      for (const release of releases) release?.();
    }
  }

  /** The functions with their costs. */
  functions(plain: Iterable<CelFunc>): CelFunc[] {
    return Array.from(plain, (func) => this.#metered(func));
  }

  #slice<T>(program: Generator<void, T>, budget: Budget): IteratorResult<void, T | Error> {
    this.#budgets = [budget, new Budget(SLICE_LIMITS, (reason) => new RangeError(`${reason} in one operation`))];
    this.#sliceSteps = 0;
    // The library makes an error for each unknown name, key or overload, and a stack would cost ten times the step.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      const next = program.next();
      this.spend(0);
      return next;
    } catch (error) {
      return { done: true, value: asError(error) };
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  }

  #metered(func: CelFunc): CelFunc {
    const call = (target: Parameters<CelFunc["call"]>[1], given: Parameters<CelFunc["call"]>[2]): never => {
      payForCall(this, func.name, target === undefined ? given : [target, ...given]);
      const [left, right] = given;
      const joinsLists = func.name === "_+_" && isCelList(left) && isCelList(right);
      const result = joinsLists ? this.#joined(left, right) : func.call(0, target, given);
      if (!isCelError(result)) return result as never;
      this.spend(ERROR_STEPS);
      throw result;
    };
    if (func.target === undefined) {
      return celFunc(func.name, func.arguments, func.result, (...given) => call(undefined, given));
    }
    return celMethod(func.name, func.target, func.arguments, func.result, function (...given) {
      return call(this, given);
    });
  }

  #joined(left: CelList, right: CelList): CelList {
    const itemsOf = (list: CelList): readonly unknown[] => {
      if (!this.#items.has(list)) this.spend(list.size);
      return this.#items.get(list) ?? [...list];
    };
    const items = itemsOf(left).concat(itemsOf(right));
    const list = celList(items as never[]);
    this.#items.set(list, items);
    return list;
  }
}
