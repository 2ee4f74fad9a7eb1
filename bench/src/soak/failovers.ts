/** Changes the leader again and again. A restart would hide a leak, so one node is never killed and only steps down. */
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { callOf } from "../strongroom.ts";
import type { Tally } from "./tally.ts";

export const SURVIVOR = 0;
const DOWN_MS = 5000;

export class Failovers {
  readonly #cluster: LocalCluster;
  readonly #tally: Tally;
  readonly #away = new Set<number>();
  #busy = false;

  constructor(cluster: LocalCluster, tally: Tally) {
    this.#cluster = cluster;
    this.#tally = tally;
  }

  /** The HTTPS addresses that a load balancer would use. */
  get targets(): readonly string[] {
    return this.#cluster.nodes.filter(({ index }) => !this.#away.has(index)).map(({ apiAddress }) => apiAddress);
  }

  /** Never rejects. Does nothing while the previous failover still runs. */
  async next(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    await this.#tally.attempt("failover", async () => {
      // A restart may have timed out on a busy machine.
      await this.#restoreAll();
      const leader = await this.#cluster.leader();
      if (leader === SURVIVOR) await callOf(this.#cluster, leader)("POST", "sys/step-down", {});
      else await this.#tally.attempt("kill", () => this.#kill(leader));
    });
    this.#busy = false;
  }

  async #kill(node: number): Promise<void> {
    await this.#cluster.kill(node);
    this.#away.add(node);
    await sleep(DOWN_MS);
    await this.#restoreAll();
  }

  async #restoreAll(): Promise<void> {
    for (const node of this.#away) {
      if (this.#cluster.nodes[node]?.pid === undefined) await this.#cluster.restart(node);
      await this.#cluster.openNode(node);
      this.#away.delete(node);
    }
  }
}
