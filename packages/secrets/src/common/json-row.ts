/** Rows in JSON with the version of their format. */
import type { LogicalStorage } from "@strongroom/logical";
import { assert, fromUtf8, utf8 } from "@strongroom/runtime";

const FORMAT = 1;

export function encodeRow(row: object): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, ...row }));
}

/** The row without its version. `T` is what `encodeRow` was given. */
export function decodeRow<T extends object>(bytes: Uint8Array): T {
  const { format, ...row } = JSON.parse(fromUtf8(bytes)) as T & { readonly format: number };
  assert(format === FORMAT, "a row of an engine has an unknown format");
  return row as unknown as T;
}

/** Reads past the cache of decoded rows: for secrets, and for rows that few requests need. */
export function readRow<T extends object>(storage: Pick<LogicalStorage, "get">, path: string): T | undefined {
  const bytes = storage.get(path);
  return bytes && decodeRow<T>(bytes);
}
