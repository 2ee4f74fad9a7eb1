/** A cluster of Strongroom or OpenBao whose nodes reach each other through delaying proxies, and the load on it. */
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@strongroom/runtime/testing";
import { ProxyNetwork } from "@strongroom/test/proxy-network";
import { HttpsPool } from "../https-pool.ts";
import { inParallel } from "../in-parallel.ts";
import { openLoop } from "../open-loop.ts";
import type { ClusterOptions, Subject } from "../subject.ts";

export interface Load {
  readonly writesPerSecond: number;
  readonly readsPerSecond: number;
  readonly seconds: number;
}

export interface Sample {
  /** A request that failed counts as infinitely slow. */
  readonly writesMs: readonly number[];
  readonly readsMs: readonly number[];
  /** The mean time for which the proxies held data. */
  readonly heldMs: number;
}

export interface Probe {
  readonly leaderWriteMs: number;
  readonly followerWriteMs: number;
  /** The share of reads on a follower that lacked a write which the leader had acknowledged. */
  readonly staleShare: number;
}

const KEYS = 1000;
const BODY = JSON.stringify({ data: { value: "v".repeat(480) } });
const PROBES = 8;
const ELECTION_MS = 20_000;
/** The beginning of a load opens connections, and is not measured. */
const LEAD_IN_SECONDS = 0.5;

export class DistantCluster {
  readonly name: string;
  readonly network: ProxyNetwork;
  readonly subject: Subject;
  readonly #pool: HttpsPool;
  readonly #random = new SeededRandom(1);
  #requests = 0;

  private constructor(subject: Subject, network: ProxyNetwork) {
    this.name = subject.name;
    this.network = network;
    this.subject = subject;
    this.#pool = new HttpsPool(subject);
  }

  static async start(
    start: (options: ClusterOptions) => Promise<Subject>,
    options: ClusterOptions & { readonly nodes: number },
  ): Promise<DistantCluster> {
    // All links get the same delay, so the proxies need not identify the dialling node.
    const network = await ProxyNetwork.open(options, () => undefined, new SeededRandom(1));
    try {
      return new DistantCluster(await start({ ...options, network }), network);
    } catch (error) {
      await network.close();
      throw error;
    }
  }

  /** Creates the secrets that the load reads. */
  async fill(): Promise<void> {
    const { target } = await this.leader();
    await inParallel(KEYS, (key) => this.#pool.send(target, `secret/data/bench/${key}`, BODY));
  }

  /** Sends as much as the cluster accepts. A fixed rate would overload code that is not compiled yet. */
  async warmUp(seconds: number): Promise<void> {
    const { targets } = this.subject;
    const endMs = performance.now() + seconds * 1000;
    while (performance.now() < endMs) {
      await inParallel(KEYS, async (key) => {
        const target = String(targets[this.#random.below(targets.length)]);
        // Failures count only in the measured rounds.
        await this.#pool.send(target, `secret/data/bench/${key}`, key % 3 === 0 ? undefined : BODY).catch(() => "");
      });
    }
  }

  nodes(): readonly { readonly target: string; readonly pid: number }[] {
    const pids = this.subject.pids();
    return this.subject.targets.map((target, node) => ({ target, pid: Number(pids[node]) }));
  }

  /** Sends one request, as `HttpsPool.send` does. */
  send(target: string, path: string, body?: string): Promise<string> {
    return this.#pool.send(target, path, body);
  }

  async setReadLeases(enabled: boolean): Promise<void> {
    await this.subject.asRoot("POST", "sys/storage/raft/read-leases", { enabled });
  }

  async leader(): Promise<{ readonly target: string; readonly pid: number }> {
    for (const endMs = performance.now() + ELECTION_MS; performance.now() < endMs; await sleep(100)) {
      for (const { target, pid } of this.nodes()) {
        const { is_self: leads } = JSON.parse(await this.#pool.send(target, "sys/leader")) as { is_self?: boolean };
        if (leads === true) return { target, pid };
      }
    }
    throw new Error(`${this.name} has no leader`);
  }

  /** Requests arrive like those of independent clients (a Poisson process), each at a random node. */
  async run({ writesPerSecond, readsPerSecond, seconds }: Load): Promise<Sample> {
    const { targets } = this.subject;
    const perSecond = writesPerSecond + readsPerSecond;
    const share = (): number => (this.#random.below(2 ** 30) + 1) / 2 ** 30;
    const gapMs = (): number => (-Math.log(share()) * 1000) / perSecond;
    const [writesMs, readsMs]: [number[], number[]] = [[], []];
    const causes = new Set<string>();
    const measuredFromMs = performance.now() + LEAD_IN_SECONDS * 1000;
    this.network.takeMeanDelayMs();
    await openLoop({ gapMs, seconds: LEAD_IN_SECONDS + seconds }, async (dueMs) => {
      const writes = share() * perSecond <= writesPerSecond;
      const target = String(targets[this.#random.below(targets.length)]);
      const path = `secret/data/bench/${this.#requests++ % KEYS}`;
      const endMs = await this.#pool.send(target, path, writes ? BODY : undefined).then(
        () => performance.now(),
        (error: Error) => {
          causes.add(error.message);
          return Number.POSITIVE_INFINITY;
        },
      );
      if (dueMs >= measuredFromMs) (writes ? writesMs : readsMs).push(endMs - dueMs);
    });
    if (causes.size > 0) process.stdout.write(`Requests to ${this.name} failed: ${[...causes].join(", ")}\n`);
    return { writesMs, readsMs, heldMs: this.network.takeMeanDelayMs() };
  }

  /** Sends single requests: the fastest writes show how often they cross the network, and the reads what they see. */
  async probe(): Promise<Probe> {
    const path = "secret/data/bench/0";
    const { target: leader } = await this.leader();
    const follower = String(this.subject.targets.find((target) => target !== leader));
    const write = async (target: string): Promise<{ readonly version: number; readonly tookMs: number }> => {
      const startMs = performance.now();
      const { data } = JSON.parse(await this.#pool.send(target, path, BODY)) as { data: { version: number } };
      return { version: data.version, tookMs: performance.now() - startMs };
    };
    const [leaderMs, followerMs]: [number[], number[]] = [[], []];
    let stale = 0;
    for (let i = 0; i < PROBES; i++) {
      followerMs.push((await write(follower)).tookMs);
      const { version, tookMs } = await write(leader);
      leaderMs.push(tookMs);
      const read = JSON.parse(await this.#pool.send(follower, path)) as { data: { metadata: { version: number } } };
      if (read.data.metadata.version < version) stale += 1;
    }
    return {
      leaderWriteMs: Math.min(...leaderMs),
      followerWriteMs: Math.min(...followerMs),
      staleShare: stale / PROBES,
    };
  }

  async close(): Promise<void> {
    this.#pool.close();
    await this.subject.close();
    await this.network.close();
  }
}
