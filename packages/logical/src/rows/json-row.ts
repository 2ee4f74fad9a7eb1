/**
 * The codec of one kind of row that is stored as JSON, with the version of its format as the first member. The bytes come
 * from the barrier, so some release of this program wrote them.
 */
import { assert, fromUtf8, utf8 } from "@strongroom/runtime";
import type { LogicalStorage } from "../storage.ts";

/** The newest version, under the name that it has in the row: secrets engines store `format`, all others `version`. */
export type RowFormat<T> = ({ readonly version: number } | { readonly format: number }) & {
  /** Converts the rows of earlier versions. */
  readonly older?: Readonly<Record<number, (stored: object) => T>>;
  /** The values of members that a stored row lacks. */
  readonly defaults?: Partial<T>;
};

export class JsonRow<T extends object> {
  readonly #what: string;
  readonly #format: RowFormat<T>;
  readonly #member: string;
  readonly #newest: number;
  /** The start of a row of the newest version. */
  readonly #head: string;

  /** `what` names the row in errors. */
  constructor(what: string, format: RowFormat<T>) {
    this.#what = what;
    this.#format = format;
    [this.#member, this.#newest] = "format" in format ? ["format", format.format] : ["version", format.version];
    this.#head = `{"${this.#member}":${this.#newest},`;
  }

  encode(row: T): Uint8Array {
    return utf8(JSON.stringify({ [this.#member]: this.#newest, ...row }));
  }

  readonly decode = (bytes: Uint8Array): T => {
    const { version, stored } = this.#parse(fromUtf8(bytes));
    const { older, defaults } = this.#format;
    const convert = older?.[version as number];
    if (convert !== undefined) return convert(stored);
    assert(
      version === this.#newest,
      `${this.#what} has version ${String(version)}, this program knows ${this.#newest}`,
    );
    return (defaults === undefined ? stored : { ...defaults, ...stored }) as T;
  };

  /** Reads past the cache of decoded rows: for secrets, and for rows that few requests need. */
  read(storage: Pick<LogicalStorage, "get">, path: string): T | undefined {
    const bytes = storage.get(path);
    return bytes && this.decode(bytes);
  }

  /** Reads through the cache of decoded rows. The result must not be changed. */
  readCached(storage: Pick<LogicalStorage, "decoded">, path: string): T | undefined {
    return storage.decoded(path, this.decode);
  }

  write(storage: Pick<LogicalStorage, "put">, path: string, row: T): void {
    storage.put(path, this.encode(row));
  }

  /** Cuts the version from the text where it can, because copying an object without one member costs more than parsing it. */
  #parse(text: string): { readonly version: unknown; readonly stored: object } {
    if (text.startsWith(this.#head))
      return { version: this.#newest, stored: JSON.parse(`{${text.slice(this.#head.length)}`) as object };
    const { [this.#member]: version, ...stored } = JSON.parse(text) as Record<string, unknown>;
    return { version, stored };
  }
}
