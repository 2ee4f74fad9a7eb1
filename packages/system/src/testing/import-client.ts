/** The requests with which `strongroom import -complete` fills a cluster. */
import { createHash } from "node:crypto";
import type { BackendFactory } from "@strongroom/logical";
import type { MemoryCluster } from "./memory-cluster.ts";
import { tokenScene } from "./scenes/tokens.ts";
import type { CallOptions } from "./test-node.ts";

type Body = Readonly<Record<string, unknown>>;

interface ImportAnswer {
  readonly ended: readonly string[];
  readonly refused: Readonly<Record<string, string>>;
}

const HOUR_MS = 3_600_000;
const TASKS = ["move-settle", "lease-tasks", "mount-sweep", "lease-expiry", "token-sweep"];

/** Returns the ID under which Vault would store the token of this name. */
export function oldId(name: string): string {
  return `hvs.${name.padEnd(24, "0")}`;
}

/** Returns the form in which Vault hands a token out. `counters` are further fields beside the ID. */
export function longForm(id: string, counters: readonly number[] = []): string {
  const token = Buffer.concat([Buffer.of(0x0a, id.length), Buffer.from(id), Buffer.from(counters)]);
  const mac = createHash("sha256").update(token).digest();
  return `hvs.${Buffer.concat([Buffer.of(0x08, 1, 0x12, 32), mac, Buffer.of(0x1a, token.length), token]).toString("base64url")}`;
}

export class ImportClient {
  readonly world: MemoryCluster;
  /** The index of the snapshot that the requests name. */
  snapshotIndex = 100;

  private constructor(world: MemoryCluster) {
    this.world = world;
  }

  /** Opens a move in a new cluster. Its requests go to a node that follows. */
  static async open(backends: readonly BackendFactory[]): Promise<ImportClient> {
    const move = new ImportClient(await tokenScene({ backends, role: "follower" }));
    await move.begin();
    return move;
  }

  get nowMs(): number {
    return Math.floor(this.world.store.logTimeMs());
  }

  async begin(source = "old/", namespace = ""): Promise<void> {
    await this.write("sys/move", { source, namespace, addresses: ["http://127.0.0.1:1"] });
  }

  async cutOver(): Promise<void> {
    await this.write("sys/move/proof", { snapshot_time: new Date(this.nowMs).toISOString() });
    await this.write("sys/move/cut-over");
  }

  write<T = Body>(path: string, body: Body = {}, options: CallOptions = {}): Promise<T> {
    return this.world.write<T>(path, body, options);
  }

  /** Returns the item of an orphan that the token store has made, and that lasts an hour. Its accessor is its name. */
  token(name: string, more: Body = {}): Body {
    const times = { ttl: 3600, issue_time: this.nowMs, expire_time: this.nowMs + HOUR_MS, renewable: true };
    return {
      name,
      id: oldId(name),
      accessor: name,
      path: "auth/token/create",
      policies: ["default", "reader"],
      ...times,
      ...more,
    };
  }

  /** Returns the item of a lease that lasts an hour. */
  lease(id: string, data: Body, more: Body = {}): Body {
    return {
      name: id,
      id,
      issue_time: this.nowMs,
      expire_time: this.nowMs + HOUR_MS,
      renewable: true,
      internal_data: data,
      ...more,
    };
  }

  put(kind: string, items: readonly Body[], options: CallOptions = {}): Promise<ImportAnswer> {
    const digested = items.map((item) => ({ digest: "d", ...item }));
    return this.write(`sys/move/${kind}`, { snapshot_index: this.snapshotIndex, items: digested }, options);
  }

  /** Works like `put`, and throws unless all items are here afterwards. */
  async bring(kind: string, items: readonly Body[], options: CallOptions = {}): Promise<void> {
    const answer = await this.put(kind, items, options);
    if (answer.ended.length + Object.keys(answer.refused).length > 0) throw new Error(JSON.stringify(answer));
  }

  async end(kind: string, ...names: readonly string[]): Promise<void> {
    await this.write("sys/move/end", { snapshot_index: this.snapshotIndex, kind, names });
  }

  /** Returns the digests by name. */
  async ledger(kind: string): Promise<Record<string, string | null>> {
    const { entries } = await this.write<{ entries: [string, string | null][] }>("sys/move/ledger", { kind });
    return Object.fromEntries(entries);
  }

  /** Lets time pass, and has the leader do what is due. */
  async pass(ms = 0): Promise<void> {
    this.world.time.advance(ms);
    for (let round = 0; round < 3; round++) await this.world.runTasks(...TASKS);
  }
}
