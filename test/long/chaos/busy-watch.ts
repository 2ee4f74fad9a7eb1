/** Watches the secrets that many clients write at once. One watcher starts on each node, and moves on when its node fails. */
import { BUSY_FOLDER } from "./clients.ts";
import type { ChaosCluster } from "./cluster.ts";
import { LAST, violationsOfWatchers, Watcher } from "./watched-writes.ts";

/** A revision begins with the log index and the command's position in its entry. */
const COMMAND_DIGITS = 16;

export class BusyWatch {
  readonly #cluster: ChaosCluster;
  readonly #watchers: readonly Watcher[];
  readonly #failures: string[] = [];
  #ended = 0;

  /** Starts at once. */
  constructor(cluster: ChaosCluster) {
    this.#cluster = cluster;
    const addresses = cluster.places.map(({ api }) => api.address);
    this.#watchers = addresses.map((address) => {
      const connection = {
        address,
        fallbacks: addresses.filter((other) => other !== address),
        token: cluster.rootToken,
        caCertificates: [],
        caFingerprint: undefined,
        serverName: undefined,
        skipVerify: false,
        namespace: undefined,
        wrapTtl: undefined,
      };
      return new Watcher(connection, `secret/${BUSY_FOLDER}`);
    });
    for (const { ended } of this.#watchers)
      void ended.catch((error) => this.#failures.push(`a watch failed: ${error}`)).then(() => this.#ended++);
  }

  /** The number of writes in each commit that the first watcher has seen. */
  get commits(): readonly number[] {
    const commits = Map.groupBy(this.#watchers[0]?.changes ?? [], ({ revision }) => revision.slice(0, COMMAND_DIGITS));
    return [...commits.values()].map(({ length }) => length);
  }

  untilOpen(timeoutMs: number): Promise<void> {
    const areOpen = () => this.#watchers.every(({ connections }) => connections > 0);
    return this.#cluster.until("every watch is open", timeoutMs, areOpen);
  }

  untilShared(timeoutMs: number): Promise<void> {
    return this.#cluster.until("writes share a commit", timeoutMs, () => this.commits.some((writes) => writes > 1));
  }

  /** Lets the watchers catch up, and compares what they saw with `stored`: the values of each key's versions. */
  async violations(stored: ReadonlyMap<string, readonly string[]>, timeoutMs: number): Promise<readonly string[]> {
    const cluster = this.#cluster;
    const last = { method: "PUT", path: `secret/data/${BUSY_FOLDER}${LAST}`, body: { data: {} } } as const;
    await cluster.until("every watcher has seen the last write", timeoutMs, async () => {
      await cluster.call(await cluster.someLeader(timeoutMs), last);
      return this.#ended === this.#watchers.length;
    });
    const busy = [...stored].filter(([key, { length }]) => key.startsWith(BUSY_FOLDER) && length > 0);
    const versions = new Map(busy.map(([key, { length }]) => [key, length]));
    const values = new Map(busy.flatMap(([key, all]) => all.map((value, i) => [`${key}@${i + 1}`, value] as const)));
    return [...this.#failures, ...violationsOfWatchers(this.#watchers, versions, values)];
  }

  stop(): void {
    for (const watcher of this.#watchers) watcher.stop();
  }
}
