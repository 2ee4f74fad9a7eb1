/** Reads and writes many secrets with few requests. */
import type { JsonObject } from "../../api/json.ts";
import { write } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import { apiPath, bodyFor, type Entry, isConflict, isSame, readSecret, type Snapshot, snapshotOf } from "./store.ts";

const MAX_READS = 1000;
export const MAX_WRITES = 500;

export interface Found {
  readonly entry: Entry;
  readonly snapshot: Snapshot;
}

export interface PlannedWrite extends Found {
  readonly data: JsonObject;
}

interface ReadResult {
  readonly path: string;
  readonly data?: JsonObject | null;
  readonly error?: { readonly code: string; readonly message: string };
}

/**
 * Returns the `data` of each path: null if there is none, and no entry if the token may not read it. That of a deleted
 * version has its metadata, and null in place of its values. `depth` is for paths below `subkeys/`.
 */
export async function readPaths(
  paths: readonly string[],
  { may }: Rules,
  depth?: number,
): Promise<Map<string, JsonObject | null>> {
  const found = new Map<string, JsonObject | null>();
  const waiting = paths.filter((path) => may(path, "read"));
  while (waiting.length > 0) {
    const body = { paths: waiting.splice(0, MAX_READS), ...(depth !== undefined && { depth }) };
    const { results } = await write<{ results: ReadResult[] }>("sys/batch-read", body, { exact: true });
    // The paths beyond the size of one response fit into the next one.
    const hasProgress = results.some(({ error }) => error === undefined);
    for (const { path, data = null, error } of results) {
      if (error === undefined) found.set(path, data);
      else if (error.code === "value_too_large" && hasProgress) waiting.push(path);
      else if (error.code !== "permission_denied") throw new Error(`Cannot read ${path}: ${error.message}`);
    }
  }
  return found;
}

/** Reads the newest versions. Only a status tells a deleted version from a stored null, so those are read singly. */
export async function readSecrets(entries: readonly Entry[], rules: Rules): Promise<Found[]> {
  const bodies = await readPaths(
    entries.map((entry) => apiPath(entry, "data")),
    rules,
  );
  return Promise.all(
    entries.map(async (entry) => {
      const body = bodies.get(apiPath(entry, "data"));
      const hasValues = body && !(entry.hasVersions && body["data"] === null);
      return { entry, snapshot: hasValues ? snapshotOf(entry, body) : await readSecret(entry, rules) };
    }),
  );
}

/**
 * Writes all secrets in one transaction and returns the warnings. Writes none, and returns undefined, if one of them is no
 * longer as in its snapshot. Secrets without versions can only be compared just before.
 */
export async function writeAll(
  planned: readonly PlannedWrite[],
  rules: Rules,
  copied?: { readonly source: Entry; readonly target: Entry },
): Promise<string[] | undefined> {
  const plain = planned.filter(({ entry }) => !entry.hasVersions);
  const now = await readSecrets(
    plain.map(({ entry }) => entry),
    rules,
  );
  if (plain.some(({ snapshot }, index) => !isSame(snapshot, now[index]?.snapshot ?? snapshot))) return undefined;
  const writes = planned.map(({ entry, snapshot, data }) => [apiPath(entry, "data"), bodyFor(entry, snapshot, data)]);
  try {
    const copy = copied && { copied_from: apiPath(copied.source, "data"), copied_to: apiPath(copied.target, "data") };
    const body = { writes: Object.fromEntries(writes), ...copy };
    const { results } = await write<{ results: { warnings?: string[] }[] }>("sys/batch-write", body);
    return results.flatMap(({ warnings = [] }, index) =>
      warnings.map((text) => `${planned[index]?.entry.path}: ${text}`),
    );
  } catch (error) {
    if (isConflict(error)) return undefined;
    throw error;
  }
}
