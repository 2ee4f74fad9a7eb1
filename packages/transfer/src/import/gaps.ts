/** What an import leaves at the source. The destination keeps each gap as a condition until it is mended or dismissed. */

export interface Gap {
  /** The name by which an operator dismisses it: the path of the object, with its namespace and its mount. */
  readonly path: string;
  /** Says what is missing and what to do, in whole sentences and without a secret. */
  readonly reason: string;
}

/** The gaps that the steps of one import find, besides the objects that the copier leaves out. */
export class Gaps {
  /** Why the destination does not keep the gaps. */
  problem: string | undefined;
  /** The reasons of the gaps that the import has found, and that no operator has mended or dismissed. */
  readonly open: Map<string, string> = new Map();
  readonly reported: Gap[] = [];
  /** The objects that have their keys or secrets here, by their paths at the source. */
  readonly mended: Set<string> = new Set();
}
