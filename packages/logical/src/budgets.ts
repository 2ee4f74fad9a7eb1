/** The budgets of a worker, as jobs see them. */

/** The memory of one run of a job, on the account of its namespace. All of it is returned when the run ends. */
export interface JobMemory {
  /** Counts bytes before the run keeps them. Throws a `LogicalError` that names the limit if there is no room. */
  draw(bytes: number): void;
  /** Returns bytes that the run no longer keeps. */
  give(bytes: number): void;
}
