/** Operations that Vault has and Strongroom lacks. They are no routes: a backend lists them, so that the error can name them. */
import type { Operation } from "./operation.ts";

export interface MissingOperations {
  /** Paths below the mount, in which `+` is any segment. Each includes the paths below it, unless `only` is set. */
  readonly paths: readonly string[];
  /** The operations that these paths lack, if they have others. */
  readonly only?: readonly Operation[];
  /** Names the feature, as the object of "Strongroom lacks". */
  readonly feature: string;
  /** Sentences on what to use here. */
  readonly instead: string;
}

/** Returns the first entry that covers an operation on a path below the mount. */
export function missingOperation(
  { missing = [] }: { readonly missing?: readonly MissingOperations[] },
  operation: Operation,
  path: string,
): MissingOperations | undefined {
  const segments = path.replace(/\/$/, "").split("/");
  return missing.find(({ paths, only }) =>
    paths.some((pattern) => {
      const steps = pattern.split("/");
      const fits =
        only === undefined
          ? segments.length >= steps.length
          : segments.length === steps.length && only.includes(operation);
      return fits && steps.every((step, i) => step === "+" || step === segments[i]);
    }),
  );
}
