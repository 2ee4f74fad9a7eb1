/** The contents of an entry of the trash, as its engine sees them. */
import type { LogicalStorage } from "./storage.ts";

/** The captures of the path that was deleted. */
export type Captures = Readonly<Record<string, string>>;

/** Reads the mount as it was before the deletion, as far as that has touched it. All other rows are the current ones. */
export interface DeletedRows extends Pick<LogicalStorage, "get" | "decoded"> {
  /** The paths of the rows that the deletion has removed. */
  readonly paths: readonly string[];
  /** Tells whether the entry has a row of its own at the path. */
  holds(path: string): boolean;
  /** Writes the removed rows again. Throws `LogicalError` if one of them exists. */
  putBack(only?: (path: string) => boolean): void;
}
