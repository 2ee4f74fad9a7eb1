/** The rows of one kind in one folder, such as roles, and the operations that show, delete and list them. */

import type { PathDefinition } from "../backend.ts";
import { refused } from "../errors.ts";
import { flatMapPaced } from "../paced.ts";
import type { PrepareContext } from "../prepare.ts";
import type { LogicalRequest, RequestContext } from "../request.ts";
import type { DataResponse, LogicalResponse } from "../response.ts";
import type { LogicalStorage, RowReader } from "../storage.ts";
import { JsonRow, type RowFormat } from "./json-row.ts";
import { type ListStyle, listPath } from "./list-path.ts";

export type NamedRowKind<T> = RowFormat<T> & {
  /** The storage folder, ending in a slash. */
  readonly folder: string;
  /** Names one row in errors and help, such as "static role". */
  readonly noun: string;
  /** Keeps decoded rows in memory; see `LogicalStorage.decoded`. */
  readonly cached?: true;
  /** Tests a name that the caller has not checked. `read` finds no row for a name that fails. */
  readonly isName?: (name: string) => boolean;
};

/** Returns the checked name of the row that a request addresses. `F` is the part of the path's fields that it reads. */
type NameOf<F> = (fields: F) => string;

type Hook<F, Result> = (context: RequestContext, request: LogicalRequest, fields: F) => Result;

export interface RowOperation<F> {
  readonly summary: string;
  readonly handler: Hook<F, LogicalResponse>;
}

export class NamedRows<T extends object> {
  readonly folder: string;
  readonly #kind: NamedRowKind<T>;
  readonly #codec: JsonRow<T>;

  constructor(kind: NamedRowKind<T>) {
    this.folder = kind.folder;
    this.#kind = kind;
    this.#codec = new JsonRow(`a row in ${kind.folder}`, kind);
  }

  path(name: string): string {
    return this.folder + name;
  }

  read(storage: RowReader, name: string): T | undefined {
    if (this.#kind.isName?.(name) === false) return undefined;
    const path = this.path(name);
    return this.#kind.cached ? this.#codec.readCached(storage, path) : this.#codec.read(storage, path);
  }

  /** Throws `LogicalError` if there is no such row. */
  require(storage: RowReader, name: string): T {
    const row = this.read(storage, name);
    if (row === undefined) throw refused(`unknown ${this.#kind.noun}: ${name}`);
    return row;
  }

  write(storage: LogicalStorage, name: string, row: T): void {
    this.#codec.write(storage, this.path(name), row);
  }

  delete(storage: LogicalStorage, name: string): void {
    storage.delete(this.path(name));
  }

  /** Returns all rows with their names. Like every listing it guards nothing, so a write calls it in `prepare`. */
  async all(storage: PrepareContext["storage"]): Promise<readonly (readonly [name: string, row: T])[]> {
    return await flatMapPaced(storage.pacer, await storage.list(this.folder), (name) => {
      const row = this.read(storage, name);
      return row === undefined ? [] : [[name, row] as const];
    });
  }

  readOperation<F>(
    summary: string,
    nameOf: NameOf<F>,
    bodyOf: (row: T, name: string, storage: LogicalStorage) => DataResponse["data"],
  ): RowOperation<F> {
    return {
      summary,
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const row = this.read(storage, name);
        return row === undefined ? { kind: "not-found" } : { kind: "data", data: bodyOf(row, name, storage) };
      },
    };
  }

  deleteOperation<F>(summary: string, nameOf: NameOf<F>): RowOperation<F> {
    return {
      summary,
      handler: ({ storage }, _request, fields) => {
        this.delete(storage, nameOf(fields));
        return { kind: "empty" };
      },
    };
  }

  existence<F>(nameOf: NameOf<F>): Hook<F, boolean> {
    return ({ storage }, _request, fields) => this.read(storage, nameOf(fields)) !== undefined;
  }

  listPath(pattern: string, style: ListStyle = {}): PathDefinition {
    return listPath({ pattern, folder: this.folder, what: `${this.#kind.noun}s`, ...style });
  }
}
