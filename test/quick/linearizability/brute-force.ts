/**
 * The definition of linearizability as code: some order of the operations is valid. For small histories, to test the
 * checker.
 */
import type { Model, Operation } from "./history.ts";

export function isLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
): boolean {
  const extend = (state: State, left: readonly Operation<Input, Output>[]): boolean => {
    if (left.every(({ output }) => output === undefined)) return true;
    return left.some((next) => {
      const rest = left.filter((other) => other !== next);
      // An operation cannot come before one that had returned when it was called.
      if (rest.some(({ returnAt, output }) => output !== undefined && returnAt < next.callAt)) return false;
      const after = model.step(state, next.input, next.output);
      if (after !== undefined && extend(after, rest)) return true;
      // An operation with an unknown outcome may never have taken effect.
      return next.output === undefined && extend(state, rest);
    });
  };
  return extend(model.initial, operations);
}
