/** Reads folders, or single secrets, for a comparison. */

import { type Held, type Row, rowsOf } from "@strongroom/workflows/promote";
import { isObject, type JsonObject } from "../../api/json.ts";
import type { Rules } from "../../api/rules.ts";
import { type Found, readPaths } from "./batch.ts";
import { type Names, secretsBelow } from "./names.ts";
import { isDeleted } from "./retention.ts";
import { apiPath, dataIn, type Entry, entryAt, outlineOf, snapshotOf, type VersionRead } from "./store.ts";

/** Each read is audited, so a whole engine is not read for one click. */
const MAX_SECRETS = 2000;

export interface Comparison {
  readonly rows: readonly Row[];
  /** What each column has under a name. A promotion sends these values and versions. */
  readonly secrets: ReadonlyMap<string, readonly Found[]>;
  /** The same, as the rules of a promotion take it. */
  readonly held: ReadonlyMap<string, readonly Held[]>;
  /** The folders that may have secrets which no row shows. */
  readonly unlisted: readonly string[];
  readonly time: string;
}

/** Throws an `Error` for the user. */
export async function readComparison(columns: readonly Entry[], rules: Rules): Promise<Comparison> {
  const areFolders = columns.map(({ path }) => path.endsWith("/"));
  if (new Set(areFolders).size > 1) throw new Error("Compare folders with folders, or secrets with secrets.");
  const single: Names = { names: [""], isListed: false };
  const lists = await Promise.all(columns.map(async (each) => (areFolders[0] ? secretsBelow(each, rules) : single)));
  const names = [...new Set(lists.flatMap((list) => list.names))].sort();
  if (names.length > MAX_SECRETS)
    throw new Error(`These folders have over ${MAX_SECRETS} secrets. Compare subfolders.`);

  const listed = lists.map((list) => new Set(list.names));
  const grid = names.map((name) =>
    columns.map((column, index) => {
      const entry = entryAt(column.mount, column.name + name);
      const showsKeysOnly = entry.hasVersions && !rules.may(apiPath(entry, "data"), "read");
      const exists = lists[index]?.isListed ? listed[index]?.has(name) : undefined;
      return { entry, exists, showsKeysOnly, path: apiPath(entry, showsKeysOnly ? "subkeys" : "data") };
    }),
  );
  const wanted = grid.flat().filter(({ exists }) => exists !== false);
  const pathsOf = (keysOnly: boolean): string[] =>
    wanted.flatMap(({ path, showsKeysOnly }) => (showsKeysOnly === keysOnly ? path : []));
  const bodies = new Map([...(await readPaths(pathsOf(false), rules)), ...(await readPaths(pathsOf(true), rules, 1))]);
  const heldAt = ({ entry, exists, showsKeysOnly, path }: (typeof wanted)[number]): Held => {
    const body = bodies.get(path);
    if (exists === false) return { state: "missing" };
    if (body === undefined) return { state: "unreadable" };
    if (body === null) return { state: exists ? "deleted" : "missing" };
    if (entry.hasVersions && body[showsKeysOnly ? "subkeys" : "data"] === null) {
      // A client may also have stored null as a whole secret.
      const version = body["metadata"] as unknown as VersionRead;
      if (version.destroyed || isDeleted(version, Date.now())) return { state: "deleted" };
    }
    if (showsKeysOnly) return { state: "outline", data: isObject(body["subkeys"]) ? body["subkeys"] : {} };
    return { state: "present", data: dataIn(snapshotOf(entry, body)) };
  };
  const foundAt = (cell: (typeof wanted)[number]): Found => {
    const { entry, path } = cell;
    const { state } = heldAt(cell);
    if (state === "present") return { entry, snapshot: snapshotOf(entry, bodies.get(path) ?? {}) };
    if (state === "outline") return { entry, snapshot: { state: "unreadable", ...outlineOf(bodies.get(path) ?? {}) } };
    if (state === "unreadable") return { entry, snapshot: { state } };
    return { entry, snapshot: { state, ...(entry.hasVersions && { version: versionIn(bodies.get(path)) }) } };
  };
  const held = new Map(grid.map((cells, index) => [names[index] ?? "", cells.map(heldAt)]));
  return {
    held,
    secrets: new Map(grid.map((cells, index) => [names[index] ?? "", cells.map(foundAt)])),
    rows: [...held].flatMap(([name, cells]) => rowsOf(name, cells)),
    unlisted: columns.filter((_each, index) => areFolders[index] && !lists[index]?.isListed).map(({ path }) => path),
    time: new Date().toISOString(),
  };
}

function versionIn(body: JsonObject | null | undefined): number {
  return (body?.["metadata"] as unknown as VersionRead | undefined)?.version ?? 0;
}
