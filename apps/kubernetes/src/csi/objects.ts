/** The parameter `objects`: the files of a volume, and the requests that they come from. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import type { JsonObject } from "@strongroom/delivery";
import { parse, YAMLParseError } from "yaml";
import { SetupError } from "../cluster/errors.ts";

export interface SecretObject {
  /** The path of the file in the volume. */
  readonly name: string;
  readonly path: string;
  readonly method: "GET" | "PUT";
  readonly args: JsonObject | undefined;
  /** Empty for the whole response. */
  readonly key: string;
  /** Undefined for the driver's default. */
  readonly mode: number | undefined;
  readonly encoding: "utf-8" | "base64" | "hex";
}

const TEXT_FIELDS = ["objectName", "secretPath", "secretKey", "method", "filePermission", "encoding"] as const;
const MAX_LENGTH = 64 * 1024;

/** Throws `SetupError`, which names the field. */
export function parseObjects(yaml: string): SecretObject[] {
  if (yaml.length > MAX_LENGTH) throw new SetupError("objects is longer than 64 KiB");
  // Go reads a scalar into a string as it was written, and 0600 as octal. Only secretArgs has types.
  const [texts, typed] = [parseYaml(yaml, "failsafe"), parseYaml(yaml, "core")];
  if (!Array.isArray(texts) || !Array.isArray(typed) || texts.length === 0) {
    throw new SetupError("objects must be a list in YAML with at least one entry");
  }
  const objects = texts.map((entry, i) => objectOf(entry, typed[i], `objects[${i}]`));
  const names = new Set<string>();
  for (const { name } of objects) {
    if (names.has(name)) throw new SetupError(`the objectName "${name}" occurs twice`);
    names.add(name);
  }
  // A key and its certificate must come from one response, although only one of the objects may have the arguments.
  const argsOf = ({ path, method }: SecretObject): JsonObject | undefined =>
    objects.find((other) => other.path === path && other.method === method && other.args !== undefined)?.args;
  return objects.map((object) => ({ ...object, args: object.args ?? argsOf(object) }));
}

function parseYaml(yaml: string, schema: "failsafe" | "core"): unknown {
  try {
    return parse(yaml, { schema, merge: true, logLevel: "error" });
  } catch (error) {
    // The parser's message quotes the text, and secretArgs may contain a secret.
    const line = error instanceof YAMLParseError ? error.linePos?.[0].line : undefined;
    throw new SetupError(`objects is not valid YAML${line === undefined ? "" : ` at line ${line}`}`);
  }
}

function objectOf(entry: unknown, typed: unknown, field: string): SecretObject {
  if (!isRecord(entry) || !isRecord(typed)) throw new SetupError(`${field} must be a map`);
  const refuse = (name: string, reason: string): SetupError => new SetupError(`${field}.${name} ${reason}`);
  const unknown = Object.keys(entry).find((name) => name !== "secretArgs" && !TEXT_FIELDS.some((one) => one === name));
  if (unknown !== undefined) throw refuse(unknown, "is not supported");
  const text = (name: (typeof TEXT_FIELDS)[number]): string => {
    const value = (typed[name] ?? null) === null ? "" : entry[name];
    if (typeof value !== "string") throw refuse(name, "must be a string");
    return value;
  };
  const name = text("objectName");
  if (name.startsWith("..") || name.includes("\0") || name.split("/").some((part) => /^\.{0,2}$/.test(part))) {
    throw refuse("objectName", 'must be a relative path without "." and ".."');
  }
  const path = text("secretPath").replace(/^\/?(?:v1\/)?/, "");
  if (path === "") throw refuse("secretPath", "is required");
  const method = text("method").toUpperCase().replace("POST", "PUT") || "GET";
  if (method !== "GET" && method !== "PUT") throw refuse("method", "must be GET, PUT or POST");
  const encoding = text("encoding").toLowerCase() || "utf-8";
  if (encoding !== "utf-8" && encoding !== "base64" && encoding !== "hex") {
    throw refuse("encoding", "must be utf-8, base64 or hex");
  }
  const mode = modeOf(text("filePermission") || "0");
  if (!(mode <= 0o777)) throw refuse("filePermission", "must be a mode up to 0777, such as 0600");
  const args = typed["secretArgs"] ?? undefined;
  if (args !== undefined && !isRecord(args)) throw refuse("secretArgs", "must be a map");
  const key = text("secretKey");
  return { name, path, method, args: args as JsonObject | undefined, key, mode: mode || undefined, encoding };
}

function modeOf(text: string): number {
  if (/^0o?[0-7]{1,4}$/.test(text)) return Number.parseInt(text.replace("o", ""), 8);
  return /^(?:0|[1-9]\d{0,2})$/.test(text) ? Number(text) : Number.NaN;
}
