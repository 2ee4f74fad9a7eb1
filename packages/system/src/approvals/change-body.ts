/** The secrets of a change, parsed from the body of `sys/change`. */
import {
  DEFAULT_JSON_LIMITS,
  encodeJson,
  invalid,
  type JsonNode,
  type JsonObject,
  type JsonValue,
  parseJson,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { checkWritePath, MAX_WRITES } from "../batch/batch-write.ts";

export interface SecretEdit {
  /** The path of the secret's values, as the author has sent it. */
  readonly path: string;
  /** The version that the author saw; 0 if she saw no secret. */
  readonly version: number;
  /** Tells that version from one of the same number in a later secret of the same name. */
  readonly createdTime: string;
  /** The new value of each key; undefined removes it. */
  readonly keys: ReadonlyMap<string, JsonNode | undefined>;
  /** Set for a revert, which names no keys: the version whose values come back. */
  readonly revertTo?: number;
  /** Set for a promotion: the secret and the version that have the new values. */
  readonly source?: { readonly path: string; readonly version: number };
}

const MEMBERS = ["path", "version", "created_time", "set", "remove", "revert_to"];

/** Throws `LogicalError`. */
export function editsOf(secrets: JsonNode | undefined, sources?: JsonNode): readonly SecretEdit[] {
  const entries = secrets?.kind === "array" ? secrets.elements() : [];
  if (entries.length === 0 || entries.length > MAX_WRITES)
    throw invalid(`secrets must be a list of 1 to ${MAX_WRITES} secrets`);
  const paths = new Set<string>();
  const sourceOf = sourcesOf(sources);
  const edits = entries.map((entry, index) => {
    const edit = editOf(entry, (problem) => invalid(`${problem} (write ${index + 1})`));
    checkWritePath(edit.path, index);
    if (paths.has(edit.path)) throw invalid(`a change names each secret once (write ${index + 1}: ${edit.path})`);
    paths.add(edit.path);
    const source = sourceOf.get(edit.path);
    if (source && edit.revertTo !== undefined) throw invalid(`a revert has no source (write ${index + 1})`);
    if (source !== undefined) checkWritePath(source.path, index);
    return source ? { ...edit, source } : edit;
  });
  if (!paths.isSupersetOf(sourceOf)) throw invalid("sources names a path that is not among the secrets");
  return edits;
}

function sourcesOf(sources: JsonNode | undefined): ReadonlyMap<string, NonNullable<SecretEdit["source"]>> {
  const malformed = () => invalid("sources must map paths of secrets to objects with a path and a version");
  if (sources !== undefined && (!sources.isObject() || sources.members().length > MAX_WRITES)) throw malformed();
  return new Map(
    sources?.members().map(({ key, value }) => {
      if (!value.isObject()) throw malformed();
      const [path = "", version = -1] = [value.get("path")?.asString(), value.get("version")?.asInteger()];
      if (path === "" || version < 0) throw malformed();
      return [key, { path, version }];
    }),
  );
}

function editOf(entry: JsonNode, malformed: (problem: string) => Error): SecretEdit {
  if (!entry.isObject() || entry.members().some(({ key }) => !MEMBERS.includes(key)))
    throw malformed(`a secret must be an object with the members ${MEMBERS.join(", ")}`);
  const path = entry.get("path")?.asString() ?? "";
  if (path === "" || path.endsWith("/")) throw malformed("path must be that of a secret, such as secret/data/app");
  const version = entry.get("version")?.asInteger() ?? -1;
  if (version < 0) throw malformed("version must be the version that you have read, or 0 if there was no secret");
  const createdTime = entry.get("created_time")?.asString() ?? "";
  if (version > 0 && createdTime === "") throw malformed("created_time must be that of the version that you have read");
  const revert = entry.get("revert_to");
  if (revert === undefined) return { path, version, createdTime, keys: keysOf(entry, malformed) };
  const revertTo = revert.asInteger() ?? -1;
  if (revertTo < 0 || revertTo > version || version === 0) throw malformed("revert_to must be from 0 to the version");
  if (entry.get("set") ?? entry.get("remove")) throw malformed("revert_to excludes set and remove");
  return { path, version, createdTime, keys: new Map(), revertTo };
}

function keysOf(entry: JsonNode, malformed: (problem: string) => Error): SecretEdit["keys"] {
  const [set, remove] = [entry.get("set"), entry.get("remove")];
  if (set !== undefined && !set.isObject()) throw malformed("set must be an object that maps keys to their values");
  if (remove !== undefined && remove.kind !== "array") throw malformed("remove must be a list of keys");
  const keys = new Map<string, JsonNode | undefined>(set?.members().map(({ key, value }) => [key, value]));
  for (const element of remove?.elements() ?? []) {
    const key = element.asString();
    if (key === undefined) throw malformed("remove must be a list of keys");
    if (keys.get(key) !== undefined) throw malformed("a key cannot be both set and removed");
    keys.set(key, undefined);
  }
  return keys;
}

/** Returns the body of a write with check-and-set. */
export function writeBody(data: JsonValue, cas: number): JsonObject {
  return present(
    parseJson(encodeJson({ data, options: { cas } }), DEFAULT_JSON_LIMITS).object(),
    "a body is an object",
  );
}
