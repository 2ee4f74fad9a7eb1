/** The configuration of a method that calls another system between reading it and granting a token. */
import { isDeepStrictEqual } from "node:util";
import { type LogicalStorage, PreparedStaleError } from "@strongroom/logical";
import { refused } from "./refused.ts";
import { readRow, writeRow } from "./rows.ts";

type Reading = Pick<LogicalStorage, "get">;

export class ConfigRow<T extends object> {
  /** Of both the row and its endpoint. */
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  read(storage: Reading): T | undefined {
    return readRow<T>(storage, this.path);
  }

  /** Throws `LogicalError` if there is none. */
  require(storage: Reading): T {
    const config = this.read(storage);
    if (config !== undefined) return config;
    const message = `the auth method is not configured: write its ${this.path} first`;
    throw refused(message);
  }

  /** Throws `PreparedStaleError` if the configuration has changed since `prepared` was read. */
  checkUnchanged(storage: Reading, prepared: T): void {
    if (!isDeepStrictEqual(this.read(storage), prepared)) throw new PreparedStaleError();
  }

  write(storage: LogicalStorage, config: T): void {
    writeRow(storage, this.path, config);
  }
}
