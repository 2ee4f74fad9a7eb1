/**
 * The operations and responses of clients, as intervals of one clock. An operation without a response (time-out, broken
 * connection) has an unknown outcome: it may take effect at any time after its call, or never.
 */

export interface Operation<Input, Output> {
  /** The client, which runs one operation at a time. For reports. */
  readonly client: string;
  readonly input: Input;
  /** Undefined if the outcome is unknown. */
  readonly output: Output | undefined;
  readonly callAt: number;
  /** Not before `callAt`. `Infinity` for an unknown outcome. */
  readonly returnAt: number;
}

/** The behaviour of one object. `State` is immutable. */
export interface Model<State, Input, Output> {
  readonly initial: State;
  /**
   * The state after the operation, or undefined if it cannot have that output here. An unknown output is always
   * possible.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Equal for equal states only. */
  keyOf(state: State): string;
  /** True if the operation changes no state. It spares the search the orders of concurrent reads. */
  isRead?(input: Input): boolean;
  describe(input: Input, output: Output | undefined): string;
}

export type Verdict = "linearizable" | "illegal" | "unknown";

/** A history over independent objects is linearizable if that of each object is, so they are checked separately. */
export function byKey<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  keyOf: (input: Input) => string,
): ReadonlyMap<string, readonly Operation<Input, Output>[]> {
  const parts = new Map<string, Operation<Input, Output>[]>();
  for (const operation of operations) {
    const key = keyOf(operation.input);
    const part = parts.get(key);
    if (part === undefined) parts.set(key, [operation]);
    else part.push(operation);
  }
  return parts;
}
