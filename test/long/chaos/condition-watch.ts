/** Writes through each node during a run, and reads its conditions: they must explain each outage, and end with it. */
import { setTimeout as sleep } from "node:timers/promises";
import { type ChaosCluster, Violation } from "./cluster.ts";
import type { NodePlace } from "./node-process.ts";
import { Outages, UNEXPLAINED_MAX_MS } from "./outages.ts";

type Condition = Readonly<Record<"kind" | "severity" | "state", string>> & { readonly member?: string };

const EVERY_MS = 500;

export class ConditionWatch {
  readonly violations: string[] = [];
  readonly #cluster: ChaosCluster;
  readonly #outages: Outages[] = [];
  readonly #running: readonly Promise<void>[];
  #isStopped = false;

  /** Starts at once. */
  constructor(cluster: ChaosCluster) {
    this.#cluster = cluster;
    this.#running = cluster.places.map((place) => this.#watch(place));
  }

  /** Names the causes of each long outage. */
  get longOutages(): readonly string[] {
    return this.#outages.flatMap(({ long }) => long.map((causes) => [...causes].join("+")));
  }

  /** Waits until no node has a condition, open or unknown. Throws `Violation` when the time is up. */
  async untilClear(timeoutMs: number): Promise<void> {
    const endMs = performance.now() + timeoutMs;
    for (const place of this.#cluster.places) {
      for (let left = await this.#conditions(place); left?.length !== 0; left = await this.#conditions(place)) {
        if (performance.now() > endMs)
          throw new Violation(
            `${place.name} has conditions ${timeoutMs / 1000} s after the healing: ${JSON.stringify(left)}`,
          );
        await sleep(EVERY_MS);
      }
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  /** A write can hang for seconds, so the conditions are read meanwhile. */
  async #watch(place: NodePlace): Promise<void> {
    const outages = new Outages();
    this.#outages.push(outages);
    const write = { method: "PUT", path: `bulk/data/watch-${place.place}`, body: { data: {} } } as const;
    const look = async (failure: string): Promise<void> => {
      const causes = (await this.#conditions(place))?.flatMap(({ kind, severity, state, member }) =>
        state === "open" && severity === "critical" && member === undefined ? kind : [],
      );
      if (outages.observe({ atMs: performance.now(), isServed: false, causes })) return;
      const seconds = UNEXPLAINED_MAX_MS / 1000;
      this.violations.push(
        `writes through ${place.name} failed for ${seconds} s, and no condition says why: ${failure}`,
      );
    };
    while (!this.#isStopped) {
      const writing = this.#cluster.call(place, write);
      while ((await Promise.race([writing, sleep(EVERY_MS)])) === undefined) await look("no response");
      const { status, text } = await writing;
      if (status === 200) outages.observe({ atMs: performance.now(), isServed: true, causes: [] });
      else await look(`${status} ${text}`);
      await sleep(EVERY_MS);
    }
  }

  /** Returns undefined if the node does not respond. A node that responds with an error explains nothing. */
  async #conditions(place: NodePlace): Promise<readonly Condition[] | undefined> {
    const { status, text, json } = await this.#cluster.call(place, { method: "GET", path: "sys/conditions" });
    if (status === 0) return undefined;
    const listed = json.data?.["conditions"] as readonly Condition[] | undefined;
    // The run takes no backups.
    return (
      listed?.filter(({ kind }) => kind !== "backup_unscheduled") ?? [
        { kind: `${status} ${text}`, severity: "warning", state: "unknown" },
      ]
    );
  }
}
