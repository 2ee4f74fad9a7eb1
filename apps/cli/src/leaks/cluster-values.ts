/** Reads the values that `leaks scan -match` searches for: all versions of all secrets that the token may read. */

import { BATCH_READS, type ReadResult, SecretReader, scan } from "@strongroom/client/commands";
import { StoredValues } from "@strongroom/leaks";
import { RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { endpoint, type KvPath, kvPath } from "../http/kv-path.ts";
import { kvSelection } from "../http/kv-selection.ts";
import { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { ProgressBar } from "../output/progress-bar.ts";

/** Each has a connection of its own, so several of the server's workers read while the client takes in a result. */
const BATCHES_AT_ONCE = 4;
/** A mount keeps ten versions by default. */
const VERSIONS_AT_ONCE = 10;
const RETRIES = 5;

export interface ClusterValues {
  readonly values: StoredValues;
  readonly secrets: number;
  /** The secrets and folders that the token may not read. */
  readonly denied: readonly string[];
}

/** Throws `RemoteError`, also if a path has no value to match that the token may read: a scan for nothing would be clean. */
export async function clusterValues(
  connection: Connection,
  paths: readonly string[],
  terminal: Terminal,
): Promise<ClusterValues> {
  const api = new ServerApi({
    ...connection,
    retries: connection.retries ?? RETRIES,
    isBulk: true,
    wrapTtl: undefined,
  });
  const collector = new Collector(new SecretReader(api));
  for (const path of paths) {
    const selection = kvSelection(path);
    const root = await kvPath(api, selection.root, undefined);
    const [before, valuesBefore] = [collector.secrets, collector.values.added];
    const folder = root.name === "" || root.name.endsWith("/") ? root.name : `${root.name}/`;
    // The path may also be that of one secret, which needs no right to list.
    if (folder !== root.name) await collector.add([root]);
    const isSecret = collector.secrets > before;
    // A token that may read only below a folder is denied the folder's own name.
    if (collector.denied.at(-1) === root.mount + root.name) collector.denied.pop();
    const listed = await scan(api, endpoint({ ...root, name: folder }, "metadata"), { skipDenied: true });
    for (const name of listed.denied) if (name !== "" || !isSecret) collector.denied.push(root.mount + folder + name);
    const all = (listed.body.data?.["keys"] ?? []) as readonly string[];
    const names = all.filter((name) => selection.selects(root.mount + folder + name));
    const bar = new ProgressBar(terminal, "Reading secrets", names.length);
    const pending = batchesOf(names.map((name) => ({ ...root, name: folder + name })));
    const work = async (): Promise<void> => {
      for (const secrets of pending) {
        await collector.add(secrets);
        bar.add(secrets.length);
      }
    };
    await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, work)).finally(() => bar.end());
    if (collector.values.added > valuesBefore) continue;
    if (collector.secrets > before) {
      throw new RemoteError(`There is no value to match at ${path}: all are deleted, short, common or public.`, 404);
    }
    const hint = root.versioned && root.name.startsWith("data/") ? " Give the path as for kv get, without data/." : "";
    throw new RemoteError(`There is no secret at ${path} that this token may list and read.${hint}`, 404);
  }
  return collector;
}

interface Version {
  readonly secret: KvPath;
  /** 0 stands for the newest. */
  readonly version: number;
  /** True if the versions before this one are yet to be requested. */
  readonly continues: boolean;
}

class Collector implements ClusterValues {
  readonly values = new StoredValues();
  readonly denied: string[] = [];
  secrets = 0;
  readonly #reader: SecretReader;

  constructor(reader: SecretReader) {
    this.#reader = reader;
  }

  /** Reads the newest versions, and then the earlier ones until the mount has no more. */
  async add(secrets: readonly KvPath[]): Promise<void> {
    let wanted: readonly Version[] = secrets.map((secret) => ({ secret, version: 0, continues: true }));
    while (wanted.length > 0) {
      const earlier: Version[] = [];
      for (const batch of batchesOf(wanted)) {
        const results = await this.#reader.read(
          batch.map(({ secret, version }) => ({ path: endpoint(secret, "data"), version })),
        );
        for (const [index, version] of batch.entries()) earlier.push(...this.#take(version, results[index]));
      }
      wanted = earlier;
    }
  }

  /** Returns the versions to read next. */
  #take({ secret, version, continues }: Version, result: ReadResult): readonly Version[] {
    const path = secret.mount + secret.name;
    if (result === "denied" && continues) this.denied.push(version === 0 ? path : `${path} (old versions)`);
    if (result === "denied" || result === undefined) return [];
    if (version === 0) this.secrets++;
    // The response for a deleted version has its metadata too.
    const number = secret.versioned ? Number((result["metadata"] as { readonly version: number }).version) : 0;
    this.values.add({ path, version: number, current: version === 0 }, secret.versioned ? result["data"] : result);
    const length = continues ? Math.min(VERSIONS_AT_ONCE, number - 1) : 0;
    return Array.from({ length }, (_, i) => ({ secret, version: number - 1 - i, continues: i === length - 1 }));
  }
}

function* batchesOf<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let start = 0; start < items.length; start += BATCH_READS) yield items.slice(start, start + BATCH_READS);
}
