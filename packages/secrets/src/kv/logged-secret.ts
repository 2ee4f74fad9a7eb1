/** Describes the changes of a secret for the log, with the names of keys and without values. */
import { canonicalText, membersOf } from "@strongroom/json";
import {
  type ChangedKeys,
  type JsonNode,
  type LoggedSecret,
  parseJson,
  type RequestContext,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { readableVersion } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";

/** A secret's metadata around an operation; undefined where the secret does not exist. */
export interface Transition {
  readonly name: string;
  readonly operation: string;
  readonly before: KeyMetadata | undefined;
  readonly after: KeyMetadata | undefined;
}

/** Writing the earlier values again would not undo these. */
const FINAL = ["destroy", "move-in"];

export function loggedSecret({ name, operation, before, after }: Transition, nowMs: number): LoggedSecret {
  const record = after?.versions.get(after.currentVersion);
  if (after === undefined || record === undefined) return { name, operation };
  const [old = 0, now = 0] = [readableVersion(before, nowMs), readableVersion(after, nowMs)];
  const versions = { current: after.currentVersion, createdMs: Math.floor(record.createdMs) };
  return {
    name,
    operation,
    versions: old === now || FINAL.includes(operation) ? versions : { ...versions, before: old },
  };
}

/** Compares the JSON of two versions, as if the second had been sent whole. `before` is undefined for a new secret. */
export function keysBetween(before: Uint8Array | undefined, after: Uint8Array): Required<ChangedKeys> {
  const [old, now] = [valuesOf(before), valuesOf(after)];
  const differing = [...new Set([...now.keys(), ...old.keys()])].filter((key) => !isSame(old.get(key), now.get(key)));
  return { sent: [...now.keys()], differing };
}

/** Logs a change in a mount without versions. `describe` runs only if the log takes it. */
export function logPlain(
  context: Pick<RequestContext, "storage" | "nowMs" | "client">,
  name: string,
  describe: () => Omit<LoggedSecret, "name">,
): void {
  const { log } = context.storage;
  if (log?.wants(name)) log.add([{ name, ...describe() }], context);
}

function valuesOf(json: Uint8Array | undefined): ReadonlyMap<string, JsonNode> {
  return membersOf(json && parseJson(json, STORED_JSON_LIMITS).root);
}

function isSame(a: JsonNode | undefined, b: JsonNode | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return equalBytes(a.bytes(), b.bytes()) || canonicalText(a) === canonicalText(b);
}
