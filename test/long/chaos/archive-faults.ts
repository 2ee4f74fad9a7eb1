/** What happens to a cluster and its store in `chaos:archive`. After each event it notes the state of a moment. */
import { readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { peekSnapshot } from "@strongroom/cluster";
import { present, type Random, toHex } from "@strongroom/runtime";
import type { StoreFault, StoreProxy } from "../../support/store-proxy.ts";

/** The state that the cluster had after an event. */
export interface Moment {
  readonly after: string;
  readonly index: number;
  readonly logTimeMs: number;
  readonly digest: string;
}

export interface Gap {
  readonly inside: Moment;
  readonly afterwards: Moment;
  /** The schedule's status at the end. */
  readonly status: Json;
}

type Json = Record<string, unknown>;

const AUTO = "sys/storage/raft/snapshot-auto";
const PATIENCE_MS = 150_000;
/** A write is archived within this time. */
const ARCHIVED_MS = 5_000;
/** Together they are more than a node keeps for the archive. */
const LARGE = { count: 200, bytes: 500_000 } as const;

export class ArchivingCluster {
  writes = 0;
  readonly #cluster: LocalCluster;
  readonly #proxy: StoreProxy;
  readonly #random: Random;
  #shares: readonly string[];

  constructor(cluster: LocalCluster, proxy: StoreProxy, random: Random) {
    this.#cluster = cluster;
    this.#proxy = proxy;
    this.#random = random;
    this.#shares = cluster.unsealKeys;
  }

  async schedule(folder: string): Promise<void> {
    await this.#call(`${AUTO}/config/main`, { ...this.#proxy.location(folder), interval: "1h", log_window: "24h" });
    await this.#untilStatus("a first backup", (status) => status["restorable_from"] !== "");
  }

  /** Each round has every event once, in a random order. */
  async suffer(rounds: number, print: (line: string) => void): Promise<Moment[]> {
    const events: Record<string, () => Promise<unknown>> = {
      "the leader dies before a segment is stored": () => this.#killDuringUpload("hang"),
      "the leader dies after a segment is stored": () => this.#killDuringUpload("unanswered"),
      "the store hangs": () => this.#outage("hang"),
      "the store is full": () => this.#outage("full"),
      "the keyring rotates": () => this.#call("sys/rotate", {}),
      "the shares change": () => this.#rekey(),
      "a member is replaced": () => this.#replaceMember(),
      "all nodes die": () => this.#restart([0, 1, 2]),
    };
    await this.#whileWriting(() => sleep(2 * ARCHIVED_MS));
    const moments = [await this.#moment("writes without a fault")];
    for (let round = 0; round < rounds; round++) {
      for (const left = Object.entries(events); left.length > 0; ) {
        const [name, event] = present(left.splice(this.#random.below(left.length), 1)[0], "an event is left");
        print(name);
        await this.#whileWriting(event);
        moments.push(await this.#moment(name));
      }
    }
    await this.#caughtUp();
    return moments;
  }

  /** Writes so much while the store is full that the archive gets a gap. */
  async outrun(): Promise<Gap> {
    this.#fail("full");
    // The leader's next backup may begin before the last of the large writes.
    const inside = await this.#moment("the gap");
    const value = "v".repeat(LARGE.bytes);
    for (let n = 0; n < LARGE.count; n++) await this.#call("secret/data/large", { data: { value, n } });
    this.#proxy.repair();
    await this.#untilStatus(
      "the backup after the gap",
      (status) => Date.parse(String(status["restorable_from"])) >= Date.parse(String(status["archive_gap_to"])),
    );
    await this.#whileWriting(() => sleep(2000));
    const afterwards = await this.#moment("the backup that ends the gap");
    await this.#caughtUp();
    return { inside, afterwards, status: await this.#call(`${AUTO}/status/main`) };
  }

  async #killDuringUpload(fault: StoreFault): Promise<void> {
    const leader = await this.#cluster.leader();
    let isUploading = false;
    this.#proxy.fault = ({ method, url }) => {
      if (isUploading || method !== "PUT" || !url?.endsWith(".seg")) return undefined;
      isUploading = true;
      return fault;
    };
    await until("an upload", async () => isUploading);
    await this.#restart([leader]);
    this.#proxy.repair();
  }

  async #outage(fault: StoreFault): Promise<void> {
    this.#fail(fault);
    await this.#untilStatus("the report of the outage", (status) => status["archive_behind_since"] !== "");
    const { writes } = this;
    await until("writes during the outage", async () => this.writes > writes + 20);
    if (this.#random.below(2) === 0) await this.#call("sys/step-down", {}, await this.#cluster.leader());
    this.#proxy.repair();
    await this.#untilStatus("the end of the outage", (status) => status["archive_behind_since"] === "");
  }

  #fail(fault: StoreFault): void {
    this.#proxy.fault = ({ method }) => (fault === "hang" || method !== "GET" ? fault : undefined);
  }

  async #rekey(): Promise<void> {
    const { threshold } = this.#cluster;
    const leader = await this.#cluster.leader();
    const split = { secret_shares: this.#shares.length, secret_threshold: threshold };
    const { nonce } = await this.#call("sys/rekey/init", split, leader);
    let last: Json = {};
    for (const key of this.#shares.slice(0, threshold))
      last = await this.#call("sys/rekey/update", { key, nonce }, leader);
    this.#shares = last["keys_base64"] as string[];
  }

  /** The first node stays, because it creates the join tokens. */
  async #replaceMember(): Promise<void> {
    const cluster = this.#cluster;
    const { index, id, dataDir } = present(cluster.nodes[1 + this.#random.below(2)], "the cluster has three nodes");
    await cluster.kill(index);
    rmSync(dataDir, { recursive: true });
    await this.#call("sys/storage/raft/remove-peer", { server_id: id });
    await cluster.startNode(index, { joinToken: await cluster.joinToken() });
    await this.#open(index);
    await cluster.waitForVoters(3);
  }

  async #restart(indices: readonly number[]): Promise<void> {
    await Promise.all(indices.map((index) => this.#cluster.kill(index)));
    await Promise.all(indices.map((index) => this.#cluster.restart(index)));
    await Promise.all(indices.map((index) => this.#open(index)));
  }

  async #open(index: number): Promise<void> {
    await until(`the unsealing of node ${index}`, async () => {
      for (const share of this.#shares) {
        if ((await this.#cluster.unseal(share, index).catch(() => undefined))?.sealed === false) return true;
      }
      return false;
    });
    await this.#cluster.waitUntilServing(index);
  }

  async #whileWriting(event: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const writers = this.#cluster.nodes.map(async ({ index }) => {
      for (let n = 0; !isOver; n++) {
        const body = JSON.stringify({ data: { n } });
        const request = { method: "PUT", path: `secret/data/${index}-${n % 50}`, body } as const;
        if ((await this.#cluster.request(index, request).catch(() => undefined))?.status === 200) this.writes++;
        await sleep(20);
      }
    });
    try {
      await event();
    } finally {
      isOver = true;
      await Promise.all(writers);
    }
  }

  /** A restore stops at a time, and the empty entry of an election has none. So a write comes before and after the moment. */
  async #moment(after: string): Promise<Moment> {
    const { nodes, caCertificateFile, rootToken } = this.#cluster;
    const { apiAddress, dataDir } = present(nodes[0], "the cluster has a node");
    const file = join(dirname(dataDir), "moment.snap");
    await this.#call("secret/data/moment", { data: { after } });
    const environment = { VAULT_ADDR: apiAddress, VAULT_CACERT: caCertificateFile, VAULT_TOKEN: rootToken };
    const { code, err } = await run(["operator", "raft", "snapshot", "save", file], { environment });
    if (code !== 0) throw new Error(err);
    await this.#call("secret/data/moment", { data: { after } });
    const { header } = await peekSnapshot(Readable.from([readFileSync(file)]));
    return { after, index: header.metadata.index, logTimeMs: header.logTimeMs, digest: toHex(header.digest) };
  }

  async #caughtUp(): Promise<void> {
    await sleep(ARCHIVED_MS);
    await this.#untilStatus("the archive", (status) => status["archive_behind_since"] === "");
  }

  #untilStatus(what: string, holds: (status: Json) => boolean): Promise<void> {
    return until(what, async () => holds(await this.#call(`${AUTO}/status/main`)));
  }

  /** Repeats the request while the cluster has no leader. */
  async #call(path: string, body?: object, index = 0): Promise<Json> {
    const request =
      body === undefined ? { method: "GET" as const } : { method: "PUT" as const, body: JSON.stringify(body) };
    let answer: Json = {};
    await until(path, async () => {
      const { status, text, json } = await this.#cluster.request(index, { ...request, path });
      if (status >= 300 && status < 500) throw new Error(`${path}: ${status} ${text}`);
      answer = json?.data ?? json ?? {};
      return status < 300;
    });
    return answer;
  }
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; !(await holds()); await sleep(100)) {
    if (performance.now() > endMs) throw new Error(`timed out waiting for ${what}`);
  }
}
