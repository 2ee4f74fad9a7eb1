/**
 * The verdict on a change that happens once and for good, such as a revocation. Its history is linearizable if one moment
 * between the first request and the acknowledgement separates the reads of the old state from those of the new one.
 */

interface Interval {
  readonly callAt: number;
  readonly returnAt: number;
}

export interface ChangeRead extends Interval {
  readonly node: number;
  readonly saw: "old" | "new" | "neither";
}

/** `returnAt` is infinity if the change was never acknowledged. */
interface ChangeHistory extends Interval {
  readonly reads: readonly ChangeRead[];
}

/** Describes each read that no such moment explains. */
export function judgeChange({ callAt, returnAt, reads }: ChangeHistory): string[] {
  const knownAt = Math.min(returnAt, ...reads.filter(({ saw }) => saw === "new").map((read) => read.returnAt));
  const witness = knownAt === returnAt ? "the change was acknowledged" : "another read had shown it";
  return reads.flatMap((read) => {
    if (read.saw === "neither") return [`node ${read.node} showed neither the old state nor the new one`];
    if (read.saw === "new")
      return read.returnAt < callAt ? [`node ${read.node} showed the change before it was requested`] : [];
    const lateMs = read.callAt - knownAt;
    return lateMs > 0 ? [`node ${read.node} showed the old state ${lateMs.toFixed(1)} ms after ${witness}`] : [];
  });
}
