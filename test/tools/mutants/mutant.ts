/**
 * A mutant is one wrong line in an otherwise correct program, such as a tired author might write. It is data, a text to
 * find and its replacement, and reaches the code only while a mutation run loads it.
 */

/** Names the mutant that a process must load. */
export const MUTANT_VARIABLE = "STRONGROOM_MUTANT";

/** Holds the active faults as JSON, a list of `[file, probe]`. If it is set, the sources get their probes. */
export const FAULTS_VARIABLE = "STRONGROOM_DRAWN_FAULTS";

interface Edit {
  /** Relative to the repository's root. */
  readonly file: string;
  /** Occurs in the file exactly once. */
  readonly find: string;
  readonly replace: string;
}

export interface Mutant extends Edit {
  /** In kebab case and unique. */
  readonly name: string;
  /** The rule that it breaks. */
  readonly breaks: string;
  /** A second wrong line in another file, for a rule that two checks keep independently. */
  readonly and?: Edit;
  /**
   * The tests that should notice it: a name that ends in `.test.ts` is relative to the repository's root, any other is a
   * filter below the sources of its file's package. Default: all tests of that package.
   */
  readonly tests?: readonly string[];
  /** A simulation that must notice it without any other detector. */
  readonly simulation?: SimulationName;
}

type NamedEdit = Edit & Pick<Mutant, "name">;

/** A wrong line: the mutant's name, the rule that it breaks, the text to find, and its replacement (default: none). */
type WrongLine = readonly [name: string, breaks: string, find: string, replace?: string];

/** Returns mutants of one file, all of which the test file `test` must notice. */
export function mutantsOf(
  where: Pick<Mutant, "file" | "simulation"> & { readonly test: string },
  lines: readonly WrongLine[],
): Mutant[] {
  const { test, ...shared } = where;
  return lines.map(([name, breaks, find, replace = ""]) => ({ ...shared, name, breaks, find, replace, tests: [test] }));
}

/** Raft groups, complete replicas, or the model test of access. */
export type SimulationName = "raft" | "replica" | "model";

/** The mutant's text does not occur in its file exactly once: the code has changed, and the mutant must follow. */
export class MutantMismatch extends Error {
  override readonly name = "MutantMismatch";
}

/** Returns the mutant's edits, each under the mutant's name. */
export function editsOf(mutant: Mutant | undefined): readonly NamedEdit[] {
  if (mutant === undefined) return [];
  return mutant.and === undefined ? [mutant] : [mutant, { ...mutant.and, name: mutant.name }];
}

/** Applies an edit to `source`. Throws `MutantMismatch`. */
export function mutate(source: string, { name, file, find, replace }: NamedEdit): string {
  const parts = source.split(find);
  if (parts.length !== 2) {
    throw new MutantMismatch(`the text of mutant ${name} is ${parts.length - 1} times in ${file}, not once`);
  }
  return parts.join(replace);
}
