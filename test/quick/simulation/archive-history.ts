/** What one cluster has really done, as its clients and replicas saw it. It knows nothing of the archive's files. */

export interface Write {
  readonly index: number;
  /** Both are instants. */
  readonly beganMs: number;
  readonly acknowledgedMs: number;
}

export interface State {
  readonly index: number;
  readonly digest: string;
}

export class History {
  /** Those that it has inherited come first. */
  readonly writes: Write[];
  /** The digest of the rows at each index. */
  readonly digests: Map<number, string>;
  /** The instant at which the cluster has stopped, unless it runs. It has no state after that. */
  endMs: number = Number.POSITIVE_INFINITY;

  constructor(branch?: { readonly parent: History; readonly index: number }) {
    const { parent, index: last = 0 } = branch ?? {};
    this.writes = parent?.writes.filter(({ index }) => index <= last) ?? [];
    this.digests = new Map([...(parent?.digests ?? [])].filter(([index]) => index <= last));
  }

  has({ index, digest }: State): boolean {
    return this.digests.get(index) === digest;
  }

  /** The index of the last write that was acknowledged before the instant. */
  acknowledgedBefore(instantMs: number): number {
    return Math.max(0, ...this.writes.filter((write) => write.acknowledgedMs < instantMs).map(({ index }) => index));
  }

  /** The index of the first write that was begun after the instant. */
  begunAfter(instantMs: number): number {
    return Math.min(...this.writes.filter((write) => write.beganMs > instantMs).map(({ index }) => index));
  }
}
