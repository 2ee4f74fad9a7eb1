/** A row that a mount has at most once, such as its configuration. */
import { isDeepStrictEqual } from "node:util";
import { refused } from "../errors.ts";
import type { DataResponse } from "../response.ts";
import type { LogicalStorage, RowReader } from "../storage.ts";
import { JsonRow, type RowFormat } from "./json-row.ts";
import type { RowOperation } from "./named-rows.ts";

export type SingleRowKind<T> = RowFormat<T> & {
  readonly path: string;
  /** Keeps the decoded row in memory; see `LogicalStorage.decoded`. */
  readonly cached?: true;
  /** The error message of `require`. */
  readonly missing?: string;
};

export class SingleRow<T extends object> {
  readonly path: string;
  readonly #kind: SingleRowKind<T>;
  readonly #codec: JsonRow<T>;

  constructor(kind: SingleRowKind<T>) {
    this.path = kind.path;
    this.#kind = kind;
    this.#codec = new JsonRow(`the row ${kind.path}`, kind);
  }

  read(storage: RowReader): T | undefined {
    return this.#kind.cached ? this.#codec.readCached(storage, this.path) : this.#codec.read(storage, this.path);
  }

  /** Throws `LogicalError` if the row is absent. */
  require(storage: RowReader): T {
    const row = this.read(storage);
    if (row !== undefined) return row;
    throw refused(this.#kind.missing ?? `the mount is not configured: write its ${this.path} first`);
  }

  readOperation(summary: string, bodyOf: (row: T, storage: RowReader) => DataResponse["data"]): RowOperation<unknown> {
    return {
      summary,
      handler: ({ storage }) => {
        const row = this.read(storage);
        return row === undefined ? { kind: "not-found" } : { kind: "data", data: bodyOf(row, storage) };
      },
    };
  }

  /** True if the row is no longer the one that `prepare` has read. */
  differsFrom(storage: RowReader, prepared: T): boolean {
    return !isDeepStrictEqual(this.read(storage), prepared);
  }

  write(storage: LogicalStorage, row: T): void {
    this.#codec.write(storage, this.path, row);
  }
}
