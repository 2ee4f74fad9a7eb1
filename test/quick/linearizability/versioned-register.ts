/**
 * One secret of the KV engine, version 2, as a client sees it: a value and the number of its writes. A write may
 * require the number that it replaces, and returns the new one; a read returns both. Values are unique, so lost,
 * repeated or reordered writes are visible.
 */
import type { Model } from "./history.ts";

export type RegisterInput =
  | { readonly type: "read" }
  /** `cas`: the required current version; 0 for none, undefined for any. */
  | { readonly type: "write"; readonly value: string; readonly cas: number | undefined };

export type RegisterOutput =
  /** Version 0 has no value. */
  | { readonly type: "read"; readonly version: number; readonly value: string | undefined }
  | { readonly type: "written"; readonly version: number }
  | { readonly type: "mismatch" };

export interface Register {
  readonly version: number;
  readonly value: string | undefined;
}

export const versionedRegister: Model<Register, RegisterInput, RegisterOutput> = {
  initial: { version: 0, value: undefined },
  step(state, input, output) {
    if (input.type === "read") {
      if (output === undefined) return state;
      const agrees = output.type === "read" && output.version === state.version && output.value === state.value;
      return agrees ? state : undefined;
    }
    if (input.cas !== undefined && input.cas !== state.version)
      return output === undefined || output.type === "mismatch" ? state : undefined;
    const after = { version: state.version + 1, value: input.value };
    if (output === undefined) return after;
    return output.type === "written" && output.version === after.version ? after : undefined;
  },
  keyOf: ({ version, value }) => `${version} ${value ?? ""}`,
  describe(input, output) {
    const call =
      input.type === "read" ? "read" : `write ${input.value}${input.cas === undefined ? "" : ` cas=${input.cas}`}`;
    if (output === undefined) return `${call} -> unknown`;
    if (output.type === "mismatch") return `${call} -> cas mismatch`;
    return `${call} -> version ${output.version}${output.type === "read" ? ` ${output.value ?? "(none)"}` : ""}`;
  },
};
