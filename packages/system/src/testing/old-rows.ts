/** Lets a test store rows as the formats had them that lacked some of today's members. */
import { JsonRow } from "@strongroom/logical";
import { fromUtf8, utf8 } from "@strongroom/runtime";

/**
 * Runs `write`, and leaves these members out of every JSON row that it stores, at any depth. Nothing else may write meanwhile.
 *
 * @example
 * const { token } = await storedWithout(["lineage"], () => cluster.createToken({}));
 */
export async function storedWithout<T>(members: readonly string[], write: () => Promise<T>): Promise<T> {
  const encode = Reflect.get(JsonRow.prototype, "encode") as JsonRow<object>["encode"];
  const omit = (name: string, value: unknown): unknown => (members.includes(name) ? undefined : value);
  JsonRow.prototype.encode = function (this: JsonRow<object>, row: object): Uint8Array {
    return utf8(JSON.stringify(JSON.parse(fromUtf8(encode.call(this, row))), omit));
  };
  try {
    return await write();
  } finally {
    JsonRow.prototype.encode = encode;
  }
}
