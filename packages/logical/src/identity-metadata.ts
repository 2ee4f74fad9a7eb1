/** The limits of the metadata of entities, aliases and groups. */
import { invalidField } from "./errors.ts";

const METADATA = { pairs: 64, keyBytes: 128, valueBytes: 512 } as const;

/** Returns the pairs as they are stored. Throws `LogicalError` if they exceed the limits. */
export function metadataOf(given: ReadonlyMap<string, string>): Readonly<Record<string, string>> {
  const fits = [...given].every(
    ([key, value]) =>
      key !== "" && Buffer.byteLength(key) <= METADATA.keyBytes && Buffer.byteLength(value) <= METADATA.valueBytes,
  );
  if (given.size > METADATA.pairs || !fits) {
    throw invalidField(
      `metadata has at most ${METADATA.pairs} pairs, with keys of 1 to ${METADATA.keyBytes} bytes and values of at most ${METADATA.valueBytes}`,
    );
  }
  return Object.fromEntries(given);
}
