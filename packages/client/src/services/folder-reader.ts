/** Reads all secrets of some folders as they were at one moment. */
import { parseExactly } from "@strongroom/json/exact";
import { asError, fromUtf8 } from "@strongroom/runtime";
import type { NamedValues } from "@strongroom/variables";
import { SettingsError } from "../errors.ts";
import { isRetryable, unavailable } from "../transport/failure.ts";
import { status } from "../transport/grpc-status.ts";
import type { CallOptions, SecretResult, SecretVersion } from "../types.ts";

export interface FolderSource {
  readonly mount: string;
  list(folder: string, options: CallOptions): Promise<readonly string[]>;
  getMany(paths: readonly string[], options: CallOptions): Promise<readonly SecretResult[]>;
}

export interface FolderSecret extends NamedValues {
  /** The path below the mount. */
  readonly name: string;
  readonly version: SecretVersion;
}

/** The secrets of each folder, or the error with which the cluster has refused it. */
export type Reading = ReadonlyMap<string, readonly FolderSecret[] | Error>;

/** The limit of one `getMany`. */
const SECRETS_MAX = 1000;
const TRIES_MAX = 10;

/**
 * A list is not part of the state that `getMany` reads. So the folders are listed again afterwards, and a name that is new
 * repeats the read. Throws if the cluster is unavailable.
 */
export async function readFolders(
  source: FolderSource,
  folders: readonly string[],
  options: CallOptions,
): Promise<Reading> {
  let listed = await listFolders(source, folders, options);
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const paths = new Set(listed.paths);
    if (paths.size > SECRETS_MAX) {
      throw new SettingsError(`The folders have over ${SECRETS_MAX} secrets, which cannot be read as one state.`);
    }
    const results = await source.getMany([...paths], options);
    const passing = results.find(({ error }) => isRetryable(error));
    if (passing?.error !== undefined) throw passing.error;
    listed = await listFolders(source, folders, options);
    if (!listed.paths.every((path) => paths.has(path))) continue;
    const byFolder = Map.groupBy(results, ({ path }) => folderOf(path));
    const { refusals } = listed;
    return new Map(folders.map((each) => [each, refusals.get(each) ?? secretsIn(source, byFolder.get(each) ?? [])]));
  }
  throw unavailable("the folders gained secrets during each read", { address: "", grpcStatus: status.UNAVAILABLE });
}

/** Returns the folder of a path below the mount, with its slash. That of the mount itself is empty. */
export function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/") + 1);
}

/** Subfolders are left out: they are often alternatives, such as dev and prod. */
async function listFolders(source: FolderSource, folders: readonly string[], options: CallOptions) {
  const refusals = new Map<string, Error>();
  const lists = folders.map(async (folder) => {
    const names = await source.list(folder, options).catch((error: unknown) => {
      if (isRetryable(error)) throw error;
      refusals.set(folder, asError(error));
      return [];
    });
    return names.filter((name) => !name.endsWith("/")).map((name) => folder + name);
  });
  return { paths: (await Promise.all(lists)).flat().sort(), refusals };
}

function secretsIn({ mount }: FolderSource, results: readonly SecretResult[]): readonly FolderSecret[] | Error {
  const refusal = results.find(({ error }) => error !== undefined)?.error;
  if (refusal !== undefined) return refusal;
  return results.flatMap(({ path: name, secret }) => {
    // A deleted secret is still listed.
    if (secret?.bytes === undefined) return [];
    const data = parseExactly(fromUtf8(secret.bytes)) as NamedValues["data"];
    return { path: `${mount}/${name}`, name, data, version: secret.version };
  });
}
