/**
 * Writes secrets while leaders are killed. One watcher starts on each node and moves on when its node dies. All must see
 * every stored version once, in the same order, with the value that was acknowledged.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type ChangeMessage, type LocalCluster, ServerApi, watchSecrets } from "@strongroom/cli";

export interface WatchedWrites {
  /** Versions that the cluster has: the acknowledged writes, and those whose response was lost. */
  readonly stored: number;
  readonly reconnects: number;
  readonly violations: readonly string[];
}

type Connection = Parameters<typeof watchSecrets>[0];

const WRITERS = 16;
const MOUNT = "watched";
/** A change of a secret with this name ends a watcher. */
export const LAST = "last";
const RETRY_MS = 50;
/** For one write, and for the watchers to catch up after the last one. */
const LIMIT_MS = 240_000;

export async function watchWrites(
  cluster: LocalCluster,
  { writes, kills }: { readonly writes: number; readonly kills: number },
): Promise<WatchedWrites> {
  const client = new RetryingClient(cluster);
  await client.call(`sys/mounts/${MOUNT}`, { type: "kv-v2" });
  await client.call(`${MOUNT}/config`, { max_versions: 4000 });
  const watchers = cluster.nodes.map((_, node) => {
    const fallbacks = cluster.nodes.filter((_, i) => i !== node).map(({ apiAddress }) => new URL(apiAddress));
    return new Watcher({ ...cluster.connection(node), fallbacks }, MOUNT);
  });
  await Promise.all(watchers.map(({ started, ended }) => Promise.race([started, ended])));
  const names = Array.from({ length: Math.ceil(writes / 50) }, (_, i) => `key-${i}`);
  /** Values by `name@version`. */
  const acknowledged = new Map<string, number>();
  let next = 0;
  const writeUntil = async (end: number): Promise<void> => {
    while (next < end) {
      const value = next++;
      const name = names[value % names.length];
      const { version } = await client.call(`${MOUNT}/data/${name}`, { data: { value } });
      acknowledged.set(`${name}@${Number(version)}`, value);
    }
  };
  try {
    for (let round = 1; round <= kills; round++) {
      const leader = await cluster.leader();
      const writing = Promise.all(Array.from({ length: WRITERS }, () => writeUntil((writes * round) / kills)));
      await writeUntil((writes * (round - 0.5)) / kills);
      await cluster.kill(leader);
      await Promise.all([writing, cluster.restart(leader).then(() => cluster.openNode(leader))]);
      await cluster.waitUntilServing(leader);
    }
    await client.call(`${MOUNT}/data/${LAST}`, { data: {} });
    await Promise.race([Promise.all(watchers.map(({ ended }) => ended)), sleep(LIMIT_MS, undefined, { ref: false })]);
  } finally {
    for (const watcher of watchers) watcher.stop();
  }
  const versions = new Map<string, number>();
  for (const name of names)
    versions.set(name, Number((await client.call(`${MOUNT}/metadata/${name}`))["current_version"]));
  return {
    stored: [...versions.values()].reduce((sum, count) => sum + count, 0),
    reconnects: watchers.reduce((sum, { connections }) => sum + connections - 1, 0),
    violations: violationsOfWatchers(watchers, versions, acknowledged),
  };
}

/** `versions` has the newest version of each secret, and `values` the known values by `name@version`. */
export function violationsOfWatchers(
  watchers: readonly Watcher[],
  versions: ReadonlyMap<string, number>,
  values: ReadonlyMap<string, unknown>,
): readonly string[] {
  const violations = watchers.flatMap((watcher) => [...watcher.violations(versions, values)]);
  const orders = new Set(watchers.map(({ changes }) => changes.map(({ revision, path }) => revision + path).join()));
  if (orders.size > 1) violations.push("the watchers saw different orders");
  return violations;
}

export class Watcher {
  readonly changes: ChangeMessage[] = [];
  readonly started: Promise<void>;
  readonly ended: Promise<void>;
  connections = 0;
  #resyncs = 0;
  readonly #abort = new AbortController();

  constructor(connection: Connection, path: string) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.started = promise;
    this.ended = this.#watch(connection, path, resolve);
  }

  stop(): void {
    this.#abort.abort();
  }

  *violations(stored: ReadonlyMap<string, number>, acknowledged: ReadonlyMap<string, unknown>): Generator<string> {
    if (this.#resyncs > 0) yield `a watcher got ${this.#resyncs} resyncs`;
    const seen = new Map<string, number>();
    for (const [i, { revision, path, version, data }] of this.changes.entries()) {
      const [before = 0, value] = [seen.get(path), acknowledged.get(`${path}@${version}`)];
      if (revision <= (this.changes[i - 1]?.revision ?? "")) yield `revision ${revision} came out of order`;
      if (version !== before + 1) yield `version ${version} of ${path} followed version ${before}`;
      if (value !== undefined && JSON.stringify(data) !== JSON.stringify({ value }))
        yield `${path}@${version} had another value`;
      seen.set(path, version);
    }
    for (const [name, version] of stored)
      if (seen.get(name) !== version) yield `version ${version} of ${name} is missing`;
  }

  async #watch(connection: Connection, path: string, onMessage: () => void): Promise<void> {
    const options = {
      path,
      values: true,
      signal: this.#abort.signal,
      onOpen: () => void this.connections++,
    };
    for await (const message of watchSecrets(connection, options)) {
      onMessage();
      if (message.type === "resync") this.#resyncs++;
      if (message.type !== "change") continue;
      if (message.path.split("/").at(-1) === LAST) return;
      this.changes.push(message);
    }
  }
}

/** Sends each request to one node after another until one serves it. */
class RetryingClient {
  readonly #nodes: readonly ServerApi[];
  #turn = 0;

  constructor(cluster: LocalCluster) {
    this.#nodes = cluster.nodes.map((_, node) => new ServerApi({ ...cluster.connection(node), keepAlive: true }));
  }

  async call(path: string, body?: object): Promise<Readonly<Record<string, unknown>>> {
    const request =
      body === undefined
        ? ({ method: "GET", path } as const)
        : ({ method: "POST", path, body: JSON.stringify(body) } as const);
    const signal = AbortSignal.timeout(LIMIT_MS);
    for (;;) {
      const response = await this.#nodes[this.#turn++ % this.#nodes.length]?.send(request).catch(() => undefined);
      if (response !== undefined && response.status < 300) return response.json?.data ?? {};
      await sleep(RETRY_MS, undefined, { signal });
    }
  }
}
