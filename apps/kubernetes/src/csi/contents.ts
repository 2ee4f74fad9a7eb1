/** Turns the responses for a volume's objects into the bytes of its files. */
import { CallError, type KeepingReader, keptKeysOf, type Named, type Secret, withValues } from "@strongroom/delivery";
import { asError, Budget } from "@strongroom/runtime";
import { bytesOf, parseJson, toJson, type Value } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import { callErrorAbout } from "../upstream/failure.ts";
import type { SecretObject } from "./objects.ts";

export interface VolumeFile {
  readonly object: SecretObject;
  readonly contents: Uint8Array;
}

/** The driver accepts a response of 4 MiB. */
const MAX_BYTES = 4 * 1024 * 1024;
/** Room for a file's mode and version. */
const FILE_OVERHEAD_BYTES = 64;
/** The one GET that makes a new lasting value each time. Others read a state, or a code that expires. */
const PASSWORD = /(?:^|\/)sys\/policies\/password\/[^/]{1,512}\/generate(?:\?|$)/;

/** A file whose secret or key has vanished keeps its last contents. Errors name the object and contain no value. */
export async function readFiles(reader: KeepingReader, objects: readonly SecretObject[]): Promise<VolumeFile[]> {
  const files: VolumeFile[] = [];
  let size = 0;
  for (const object of objects) {
    const { name, path, method, args } = object;
    try {
      const once = method === "PUT" || PASSWORD.test(path);
      const secret = await reader.secret(path, args, { method, exact: true, once });
      const contents = decode(textOrLast(reader, object, secret), object);
      size += contents.length + 2 * Buffer.byteLength(name) + FILE_OVERHEAD_BYTES;
      if (size > MAX_BYTES) throw new SetupError("the files are larger than the driver's limit of 4 MiB");
      files.push({ object, contents });
    } catch (cause) {
      const subject = `object "${name}" at ${path.split("?")[0]}`;
      if (cause instanceof CallError) throw callErrorAbout(subject, cause);
      throw new SetupError(`${subject}: ${asError(cause).message}`, { cause });
    }
  }
  return files;
}

function textOrLast({ keep }: KeepingReader, object: SecretObject, secret: Secret | undefined): string {
  const { key } = object;
  const [name, path = ""] = [key || "the whole secret", object.path.split("?")[0]];
  const removed = key === "" && secret?.kvVersion !== undefined ? keptKeysOf(keep, object.path, secret) : [];
  const json = secret && removed.length > 0 ? withValues(secret, Object.fromEntries(removed)) : secret?.json;
  const value = json === undefined ? undefined : textOf(json, key);
  const fresh = new Map<string, Named<string>>();
  if (value !== undefined) fresh.set(name, { value, secret: { path, report: secret?.report } });
  const text = keep(`file ${object.name}`, fresh).get(name)?.value;
  if (text !== undefined) return text;
  throw new SetupError(secret === undefined ? "there is no secret" : `the secret has no key "${key}"`);
}

/** As in Vault's provider, `data.data` takes the place of `data`, and a value that is no string becomes JSON. */
function textOf(json: string, key: string): string | undefined {
  if (key === "") return json;
  const data = member(parseJson(json), "data");
  const inner = member(data, "data");
  const value = member(inner instanceof Map ? inner : data, key);
  if (value === undefined || typeof value === "string") return value;
  return toJson(value, new Budget({ steps: MAX_BYTES, bytes: 8 * MAX_BYTES }, (reason) => new SetupError(reason)));
}

function member(value: Value | undefined, name: string): Value | undefined {
  return value instanceof Map ? (value as ReadonlyMap<string, Value>).get(name) : undefined;
}

function decode(text: string, { encoding }: SecretObject): Uint8Array {
  if (encoding === "utf-8") return bytesOf(text);
  // Node skips what it cannot decode, so the result is encoded again and compared.
  const expected = encoding === "hex" ? text.toLowerCase() : text.replaceAll(/[\r\n]/g, "");
  const bytes = Buffer.from(expected, encoding);
  if (bytes.toString(encoding) !== expected) throw new SetupError(`the value is not in ${encoding}`);
  return bytes;
}
