/** The budgets of a worker, as long computations and jobs see them. */

/** Divides a long computation into slices, so that the worker serves other requests in between. */
export interface Pacer {
  /**
   * Counts `count` steps, each of which is about one comparison. Await the result at least once a millisecond of work: it
   * is a promise when the computation must pause. Throws `LogicalError` after the request's deadline, and the reason of
   * the request's signal.
   */
  step(count?: number): Promise<void> | undefined;
}

/** The memory of one run of a job, on the account of its namespace. All of it is returned when the run ends. */
export interface JobMemory {
  /** Counts bytes before the run keeps them. Throws a `LogicalError` that names the limit if there is no room. */
  draw(bytes: number): void;
  /** Returns bytes that the run no longer keeps. */
  give(bytes: number): void;
}
