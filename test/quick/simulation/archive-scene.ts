/**
 * Whole replicas on virtual time, whose leader archives its log with the product's shipper. Leaders die during uploads,
 * and the store hangs or fills. The scene records the digest of every index, as the replicas have computed it.
 */
import {
  BackupStoreError,
  backupFileName,
  type LogPosition,
  LogShipper,
  type TimelineRecord,
} from "@strongroom/backup";
import { MemoryStore, type StoreCall } from "@strongroom/backup/testing";
import { positionAfter, SnapshotSource, StateMachine, sealedAuthenticator } from "@strongroom/cluster";
import { TestCluster, type TestNode, type TestNodeOptions } from "@strongroom/cluster/testing";
import type { Entry } from "@strongroom/raft";
import { sleep, toHex, toUuid, utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { KEY_KIND, KEYRING_KEY, makeKey, SEAL_RECORD_KEY } from "@strongroom/storage";

export const OWNER = "00000000000000aa";
export const CLUSTER_ID: Uint8Array = new Uint8Array(16).fill(7);
export const RECORD: TimelineRecord = {
  id: toUuid(CLUSTER_ID),
  clusterId: toUuid(CLUSTER_ID),
  barrierId: "ab".repeat(16),
  role: "original",
  sinceMs: 0,
};

const SHIPPING = { intervalMs: 60, segmentBytes: 2048 } as const;
const SMALL_TAIL = { maxBytes: 8 * 1024, maxEntries: 24 } as const;

type Fault = "none" | "hangs" | "full" | "kills before the write" | "kills after the write";

export class ArchiveScene {
  readonly store: MemoryStore = new MemoryStore();
  readonly random: SeededRandom;
  /** The digest of the rows at each index. */
  readonly digests: Map<number, string> = new Map();
  readonly acknowledged: { readonly index: number; readonly timeMs: number }[] = [];
  /** How often the archive fell behind the log's start. */
  gaps = 0;
  killedUploads = 0;
  readonly #time = new VirtualTime();
  readonly #cluster: TestCluster;
  readonly #options: TestNodeOptions;
  readonly #shipping = new Map<TestNode, { readonly shipper: LogShipper; readonly stop: AbortController }>();
  #start: LogPosition | undefined;
  #fault: Fault = "none";
  #onUpload: (() => void) | undefined;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.#options = seed % 3 === 0 ? { tailLimits: SMALL_TAIL } : {};
    this.#cluster = new TestCluster({ clock: this.#time, timers: this.#time, random: this.random });
    this.#cluster.milestoneEvery = 1;
    this.store.state.onCall = (call, path, signal) =>
      path.startsWith("log-") ? this.#disturb(call, signal) : undefined;
  }

  /** Plays the scene, and ends once the archive has every entry. */
  async play(): Promise<void> {
    await this.#time.advanceUntil(this.#play());
    this.store.state.onCall = undefined;
  }

  async #play(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.startVoters(3, this.#options);
    await this.#put(SEAL_RECORD_KEY, utf8("first shares"));
    await this.#backUp({ restartsArchive: true });
    const stopTending = this.#time.every(10, () => this.#tend());
    const events = [
      () => this.#put(SEAL_RECORD_KEY, utf8("second shares")),
      () => this.#put(KEYRING_KEY, utf8("rotated")),
      () => this.#admitAndRemove(4),
      () => this.#backUp({ restartsArchive: false }),
      () => this.#withFault("hangs"),
      () => this.#withFault("full"),
      () => this.#killDuringUpload("kills before the write"),
      () => this.#killDuringUpload("kills after the write"),
    ];
    while (events.length > 0) {
      await this.#write(3);
      await events.splice(this.random.below(events.length), 1)[0]?.();
    }
    // The archive ends with several segments that follow each other.
    for (let round = 0; round < 4; round++) {
      await this.#write(1);
      await cluster.until(() => this.#isArchived());
    }
    stopTending();
    await this.#observe();
    for (const { stop } of this.#shipping.values()) stop.abort();
    await cluster.close();
  }

  /** Rounds of concurrent writes that overwrite a few rows. */
  async #write(rounds: number): Promise<void> {
    const { random } = this;
    for (let round = 0; round < rounds; round++) {
      const one = () => {
        const key = makeKey(KEY_KIND.barrier, utf8(`row ${random.below(12)}`));
        return this.#put(key, new Uint8Array(1 + random.below(600)).fill(random.below(256)));
      };
      await Promise.all(Array.from({ length: 1 + random.below(4) }, one));
      await sleep(this.#time, random.below(50));
    }
  }

  async #put(key: Uint8Array, value: Uint8Array): Promise<void> {
    const { nodes } = this.#cluster;
    const { store } = nodes[this.random.below(nodes.length)] as TestNode;
    const draft = { guards: [], mutations: [{ kind: "put", key, term: 0, value }] } as const;
    const verdict = await store.commit(draft, this.#cluster.within(30_000));
    if (verdict.outcome !== "applied") throw new Error(`a write was not applied: ${JSON.stringify(verdict)}`);
    this.acknowledged.push({ index: verdict.revision.index, timeMs: this.#time.wallMs() });
    await this.#observe();
  }

  async #observe(): Promise<void> {
    for (const { id } of this.#cluster.nodes) {
      const { milestones } = StateMachine.open(await this.#cluster.table(id), { authenticator: sealedAuthenticator });
      for (const { index, digest } of milestones) this.digests.set(index, toHex(digest));
    }
  }

  async #backUp({ restartsArchive }: { readonly restartsArchive: boolean }): Promise<void> {
    const { id } = await this.#cluster.leader();
    const rows = (await this.#cluster.table(id)).snapshot();
    const source = new SnapshotSource(rows, { clusterId: CLUSTER_ID, nodeId: id, signer: this.#cluster.keys });
    const { metadata, chain, logTimeMs } = source.header;
    const name = backupFileName({ filePrefix: "scene", timeMs: logTimeMs, owner: OWNER });
    await this.store.write(name, source.stream(), new AbortController().signal);
    if (restartsArchive) this.#start = { index: metadata.index, chain, logTimeMs };
  }

  async #admitAndRemove(id: number): Promise<void> {
    const cluster = this.#cluster;
    await cluster.start(id, this.#options);
    await cluster.join(id);
    await cluster.promote(id);
    await this.#write(2);
    await cluster.stop(id);
    await (await cluster.leader()).manager.removePeer(id, cluster.within(30_000));
  }

  async #withFault(fault: Fault): Promise<void> {
    this.#fault = fault;
    await this.#write(2 + this.random.below(30));
    this.#fault = "none";
  }

  async #killDuringUpload(fault: Fault): Promise<void> {
    const cluster = this.#cluster;
    const { id } = await cluster.leader();
    let isUploading = false;
    this.#onUpload = () => {
      isUploading = true;
    };
    this.#fault = fault;
    while (!isUploading) await this.#write(1);
    for (const [node, { stop }] of this.#shipping) if (node.id === id) stop.abort();
    await cluster.stop(id, { powerLoss: true });
    this.killedUploads++;
    this.#fault = "none";
    await this.#write(2);
    await cluster.start(id, this.#options);
  }

  /** A dead leader's upload that hangs before the write still arrives, after its successor has begun. */
  async #disturb(call: StoreCall, signal: AbortSignal): Promise<void> {
    const fault = this.#fault;
    if (fault === "full" && call === "write") throw new BackupStoreError("no space left");
    const kills =
      fault === (call === "write" ? "kills before the write" : call === "written" && "kills after the write");
    if (kills) this.#onUpload?.();
    while ((kills || fault === "hangs") && this.#fault === fault) await sleep(this.#time, 10);
    if (kills) await sleep(this.#time, this.random.below(3_000));
    else if (call !== "written") signal.throwIfAborted();
  }

  /** Does what the workers of a server do: publishes the keys, and runs a shipper on the leader. */
  #tend(): void {
    for (const node of this.#cluster.nodes) {
      node.client.keysPublished(Number.MAX_SAFE_INTEGER).catch(() => {});
      const shipping = this.#shipping.get(node);
      node.client.keepCommitted(shipping?.shipper.position?.index ?? 0).catch(() => {});
      if (!node.store.isLeaderNode()) shipping?.stop.abort();
      else if (shipping === undefined && this.#start !== undefined) void this.#ship(node, this.#start);
    }
  }

  async #ship(node: TestNode, start: LogPosition): Promise<void> {
    const log = {
      read: (index: number, maxBytes: number) => node.client.committed(index, maxBytes),
      positionAfter: (position: LogPosition, entries: readonly object[]) =>
        positionAfter(position, entries as readonly Entry[]),
      sign: (message: Uint8Array) => this.#cluster.keys.sign(message),
      verify: () => true,
    };
    const clock = () => {
      const [logMs, wallMs] = [node.store.logTimeMs(), node.store.presentMs()];
      return { logMs, wallMs, monotonicMs: this.#time.monotonicMs() };
    };
    const confirm = async (): Promise<void> => {
      (await node.store.linearizableSnapshot(this.#cluster.within(1_000))).release();
      if (!node.store.isLeaderNode()) throw new Error("another node leads");
    };
    const shipper = new LogShipper(
      { ...SHIPPING, record: RECORD, owner: OWNER, start, embedsMarks: true },
      { store: this.store, log, timers: this.#time, clock, confirm },
    );
    const stop = new AbortController();
    this.#shipping.set(node, { shipper, stop });
    const unsubscribe = node.store.onInvalidation(() => shipper.notify());
    const end = await shipper.run(stop.signal);
    if (end.kind === "diverged") throw new Error("a leader has taken its own archive for another history");
    if (end.kind === "lost") {
      this.gaps++;
      await this.#backUp({ restartsArchive: true });
    }
    unsubscribe();
    this.#shipping.delete(node);
  }

  #isArchived(): boolean {
    const last = Math.max(...this.acknowledged.map(({ index }) => index));
    return [...this.#shipping.values()].some(({ shipper }) => (shipper.position?.index ?? 0) >= last);
  }
}
