/** Remembers which auth methods have had a path, so that a later one there refuses the names that they have refused. */
import { hash } from "node:crypto";
import type { Transaction } from "@strongroom/storage";
import { type IdentityRows, readJson, writeJson } from "./identity-rows.ts";

interface Row {
  /** The latest first. */
  readonly accessors: readonly string[];
}

export class Predecessors {
  readonly #rows: IdentityRows;

  constructor(rows: IdentityRows) {
    this.#rows = rows;
  }

  /** Returns the accessors of the methods that were at one of this method's paths before it, the latest first. */
  of(tx: Transaction, accessor: string): readonly string[] {
    return this.#read(tx, methodRow(accessor));
  }

  /** Call it when a method gets a path: it is enabled, moved or restored. */
  arrive(tx: Transaction, { accessor, path }: { readonly accessor: string; readonly path: string }): void {
    const former = this.#read(tx, pathRow(path)).filter((each) => each !== accessor);
    if (former.length > 0) this.#write(tx, methodRow(accessor), [...former, ...this.of(tx, accessor)]);
  }

  /** Call it when a method gives up its path: it is disabled or moved. */
  leave(tx: Transaction, { accessor, path }: { readonly accessor: string; readonly path: string }): void {
    this.#write(tx, pathRow(path), [accessor, ...this.of(tx, accessor), ...this.#read(tx, pathRow(path))]);
  }

  #read(tx: Transaction, path: string): readonly string[] {
    return readJson<Row>(this.#rows.view(tx), path)?.accessors ?? [];
  }

  #write(tx: Transaction, path: string, accessors: readonly string[]): void {
    writeJson(this.#rows.view(tx), path, { accessors: [...new Set(accessors)] } satisfies Row);
  }
}

function methodRow(accessor: string): string {
  return `predecessors/${accessor}`;
}

/** A path may have more segments than a row's name. */
function pathRow(path: string): string {
  return `former-methods/${hash("sha256", path, "base64url")}`;
}
