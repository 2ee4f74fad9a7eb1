/** Reads what a promotion must know beside the values: the destination's other secrets, its trash, and references. */
import { type Api, hasStatus, list, orDenied, read } from "../api.ts";
import { type Folder, listPath, valuesPath } from "../shares/folder.ts";
import { folderEntries } from "../trash/folder-deletion.ts";
import type { Held } from "./comparison.ts";

/** One side of a promotion, as it was compared. */
export interface Column {
  readonly api: Api;
  /** The compared folder, or the folder of the compared secret. */
  readonly folder: Folder;
  /** The name of the compared secret in `folder`. Empty if the folder is compared. */
  readonly secret: string;
  /** By their names below the folder. A single secret has the empty name. Other secrets of the folder may be left out. */
  readonly secrets: ReadonlyMap<string, Held>;
}

/** Maps the names in a column to the keys that follow a reference, and those to what they follow. */
type Follows = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** `keys` and `trashed` have the names of `secretNameOf`. */
export interface Surroundings {
  /** The keys of the destination's secrets, in each folder that may gain a key. */
  readonly keys: ReadonlyMap<string, readonly string[]>;
  /** The secrets that are only in the trash. */
  readonly trashed: ReadonlySet<string>;
  readonly exists: boolean;
  readonly unseen: readonly string[];
  readonly follows: Follows;
  readonly sourceFollows: Follows;
  readonly knowsReferences: boolean;
}

interface Difference {
  readonly name: string;
  readonly added: readonly string[];
}

type Data = Readonly<Record<string, unknown>>;

const REQUESTS_AT_ONCE = 16;

/** Returns the name of a column's secret below its `folder`. */
export function secretNameOf({ secret }: Column, name: string): string {
  return secret + name;
}

export async function readSurroundings(
  from: Column,
  to: Column,
  differences: readonly Difference[],
): Promise<Surroundings> {
  const names = differences.map(({ name }) => name);
  const gaining = differences.filter(({ added }) => added.length > 0).map(({ name }) => name);
  const [neighbours, trashed, follows, sourceFollows] = await Promise.all([
    readNeighbours(to, gaining),
    readTrashed(to, gaining),
    readFollows(to, names),
    readFollows(from, names),
  ]);
  const isFound = [...to.secrets.values()].some(({ state }) => state !== "missing");
  return {
    ...neighbours,
    trashed,
    exists: isFound || trashed.size > 0 || (to.secret === "" && (await namesIn(to, ""))?.[0] !== undefined),
    follows: follows ?? new Map(),
    sourceFollows: sourceFollows ?? new Map(),
    knowsReferences: follows !== undefined,
  };
}

async function readNeighbours(to: Column, gaining: readonly string[]): Promise<Pick<Surroundings, "keys" | "unseen">> {
  const keys = new Map<string, readonly string[]>();
  const unseen: string[] = [];
  const known = new Map([...to.secrets].map(([name, held]) => [secretNameOf(to, name), held]));
  for (const [secret, held] of known) if ("data" in held) keys.set(secret, Object.keys(held.data));
  const others: string[][] = [];
  await inTurns(foldersOf(to, gaining), async (folder) => {
    const names = await namesIn(to, folder);
    if (names === undefined) unseen.push(to.folder.path + folder);
    const secrets = (names ?? []).filter((name) => !name.endsWith("/")).map((name) => folder + name);
    others.push(secrets.filter((secret) => !keys.has(secret) && known.get(secret)?.state !== "deleted"));
  });
  await inTurns(others.flat(), async (secret) => {
    const found = await readKeys(to, secret).catch(orDenied);
    if (found === undefined) unseen.push(to.folder.path + secret);
    else keys.set(secret, found);
  });
  return { keys: new Map([...keys].sort(([a], [b]) => (a < b ? -1 : 1))), unseen: unseen.sort() };
}

/** A read of the values would count this client as one that knows them, so it is the second choice. */
async function readKeys({ api, folder }: Column, secret: string): Promise<readonly string[]> {
  const values = valuesPath(folder) + secret;
  if (!folder.hasVersions) return Object.keys((await read<Data>(api, values)) ?? {});
  try {
    const outline = await read<{ subkeys: Data | null }>(api, sectionOf(folder, "subkeys") + secret, { depth: "1" });
    return Object.keys(outline?.subkeys ?? {});
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    return Object.keys((await read<{ data: Data | null }>(api, values))?.data ?? {});
  }
}

/** The trash shows a token each secret that it may create, and a promotion can create no other. */
async function readTrashed(to: Column, gaining: readonly string[]): Promise<ReadonlySet<string>> {
  const absent = gaining.filter((name) => (to.secrets.get(name)?.state ?? "missing") === "missing");
  if (absent.length === 0) return new Set();
  const entries = (await folderEntries(to.api, to.folder).catch(orDenied)) ?? [];
  const paths = new Set(entries.map(({ path }) => path));
  const start = listPath(to.folder);
  return new Set(absent.map((name) => secretNameOf(to, name)).filter((secret) => paths.has(start + secret)));
}

/** Returns undefined if the token may not read the references of one of the secrets. */
async function readFollows(column: Column, names: readonly string[]): Promise<Follows | undefined> {
  const { api, folder } = column;
  const follows = new Map<string, ReadonlyMap<string, string>>();
  if (!folder.hasVersions) return follows;
  const start = sectionOf(folder, "references");
  const present = names.filter((name) => "data" in (column.secrets.get(name) ?? {}));
  // A list saves a request for each secret without a reference. A token that may not list asks for all.
  const listed = new Map<string, ReadonlyMap<string, unknown> | undefined>();
  await inTurns(foldersOf(column, present), async (each) => {
    listed.set(each, await list(api, start + each).catch(orDenied));
  });
  let isKnown = true;
  await inTurns(present, async (name) => {
    const secret = secretNameOf(column, name);
    const parent = parentOf(secret);
    if (listed.get(parent)?.has(secret.slice(parent.length)) === false) return;
    try {
      const found = await read<{ keys: readonly { key: string; follows: string }[] }>(api, start + secret);
      follows.set(name, new Map(found?.keys.map((each) => [each.key, each.follows])));
    } catch (error) {
      if (!hasStatus(error, 403)) throw error;
      isKnown = false;
    }
  });
  return isKnown ? follows : undefined;
}

/** Returns undefined if the token may not list the subfolder. */
async function namesIn({ api, folder }: Column, subfolder: string): Promise<readonly string[] | undefined> {
  const names = await list(api, listPath(folder) + subfolder).catch(orDenied);
  return names && [...names.keys()];
}

function foldersOf(column: Column, names: readonly string[]): readonly string[] {
  return [...new Set(names.map((name) => parentOf(secretNameOf(column, name))))];
}

/** Returns the folder of a name with its last slash, or an empty text. */
export function parentOf(secret: string): string {
  return secret.slice(0, secret.lastIndexOf("/") + 1);
}

function sectionOf({ mount, path }: Folder, section: string): string {
  return `${mount}${section}/${path.slice(mount.length)}`;
}

async function inTurns<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const pending = items.values();
  const worker = async (): Promise<void> => {
    for (const item of pending) await work(item);
  };
  await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, worker));
}
