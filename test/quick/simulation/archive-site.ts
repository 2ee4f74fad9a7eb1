/** One cluster of whole replicas in an archive's scene. It records its history, and has its leader archive the log. */
import { SnapshotSource, StateMachine, sealedAuthenticator } from "@strongroom/cluster";
import { type Machine, TestCluster, type TestNode, type TestNodeOptions } from "@strongroom/cluster/testing";
import { present, sleep, toHex, utf8 } from "@strongroom/runtime";
import type { SeededRandom } from "@strongroom/runtime/testing";
import { CLUSTER_KEY, decodeRow, KEY_KIND, KEYRING_KEY, makeKey, SEAL_RECORD_KEY } from "@strongroom/storage";
import type { SceneClock } from "./archive-clock.ts";
import { History } from "./archive-history.ts";
import { Leader, SHIPPING } from "./archive-leader.ts";
import type { Oracle } from "./archive-oracle.ts";
import { between, pick } from "./archive-random.ts";
import type { SceneStore } from "./archive-store.ts";
import type { Tally } from "./tally.ts";
import { violated } from "./violation.ts";

/** What the clusters of a scene share. */
export interface World {
  readonly clock: SceneClock;
  readonly random: SeededRandom;
  readonly store: SceneStore;
  readonly oracle: Oracle;
  readonly tally: Tally;
  /** Those of the leaders' work that no server expects. */
  readonly errors: unknown[];
  readonly nodeOptions: TestNodeOptions;
  readonly windowMs: number;
  readonly backupEveryMs: number;
}

/** The disks of all members at one instant. */
export interface Image {
  readonly machines: ReadonlyMap<number, Machine>;
  readonly branch: { readonly parent: History; readonly index: number };
}

const TEND_MS = 100;
/** A replica keeps the digests of more indexes than this. */
const OBSERVE_EVERY = 4;
/** A shipper looks once a second whether a mark is due. */
const MARKED_WITHIN_MS = SHIPPING.markEveryMs + 1_000 + SHIPPING.intervalMs;

export class Site {
  readonly world: World;
  readonly cluster: TestCluster;
  readonly history: History;
  members: readonly number[] = [];
  wantsBackup = false;
  wasSetBack = false;
  /** A member that clients do not use. */
  avoided: number | undefined;
  /** The instant since which a backup and a log without a gap cover the history, if they do. */
  #coveredMs: number | undefined;
  readonly #leaders = new Map<TestNode, Leader>();
  #observedIndex = 0;
  #stopTending = (): void => {};

  constructor(world: World, history: History = new History()) {
    const { time } = world.clock;
    this.world = world;
    this.history = history;
    this.cluster = new TestCluster({ clock: time, timers: time, random: world.random });
    this.cluster.milestoneEvery = 1;
  }

  get leaders(): Leader[] {
    return [...this.#leaders.values()];
  }

  async initialize(voters: number, clusterId: Uint8Array): Promise<void> {
    await this.cluster.startVoters(voters, this.world.nodeOptions);
    const stopPublishing = this.world.clock.time.every(TEND_MS, () => this.#publishKeys());
    this.members = this.cluster.nodes.map(({ id }) => id);
    await this.write(SEAL_RECORD_KEY, utf8("first shares"));
    await this.write(KEYRING_KEY, utf8("first keys"));
    await this.write(CLUSTER_KEY, clusterId);
    stopPublishing();
    await this.start([]);
  }

  async startFrom(machines: Image["machines"]): Promise<void> {
    for (const [id, machine] of machines) this.cluster.install(id, machine);
    this.members = [...machines.keys()];
    await this.start(this.members);
  }

  async start(ids: readonly number[]): Promise<void> {
    this.history.endMs = Number.POSITIVE_INFINITY;
    for (const id of ids) await this.cluster.start(id, this.world.nodeOptions);
    this.#stopTending = this.world.clock.time.every(TEND_MS, () => this.#tend());
    await this.leader();
  }

  /** Cuts the power of all members. With `closes`, the only member ships its last writes first. */
  async stop({ closes = false } = {}): Promise<void> {
    this.#stopTending();
    if (closes) await Promise.all(this.leaders.map((leader) => leader.close()));
    for (const { id } of this.cluster.nodes) await this.kill(id);
    this.history.endMs = this.world.clock.nowMs;
    this.uncover();
  }

  async kill(id: number): Promise<void> {
    this.#depose(this.cluster.node(id));
    await this.cluster.stop(id, { powerLoss: true });
    await this.#observe(id);
  }

  async leader(): Promise<Leader> {
    await this.cluster.until(() => this.#leaders.size === 1);
    return present(this.leaders[0], "it was awaited");
  }

  /** Rounds of concurrent writes that overwrite a few rows. */
  async work(rounds: number): Promise<void> {
    const { random, clock } = this.world;
    for (let round = 0; round < rounds; round++) {
      const one = () => {
        const key = makeKey(KEY_KIND.barrier, utf8(`row ${random.below(12)}`));
        return this.write(key, new Uint8Array(between(random, 1, 600)).fill(random.below(256)));
      };
      await Promise.all(Array.from({ length: between(random, 1, 4) }, one));
      await sleep(clock.time, random.below(400));
    }
  }

  /** A client's write, at any member. */
  async write(key: Uint8Array, value: Uint8Array): Promise<void> {
    const { random, clock } = this.world;
    const nodes = this.cluster.nodes.filter(({ id }) => id !== this.avoided);
    const [node, beganMs] = [pick(random, nodes), clock.nowMs];
    const index = await this.put(node, key, value);
    this.history.writes.push({ index, beganMs, acknowledgedMs: clock.nowMs });
  }

  async put(node: TestNode, key: Uint8Array, value: Uint8Array): Promise<number> {
    const draft = { guards: [], mutations: [{ kind: "put", key, term: 0, value }] } as const;
    const verdict = await node.store.commit(draft, this.cluster.within(30_000));
    if (verdict.outcome !== "applied") throw new Error(`a write was not applied: ${JSON.stringify(verdict)}`);
    if (verdict.revision.index >= this.#observedIndex + OBSERVE_EVERY) await this.#observe(node.id);
    return verdict.revision.index;
  }

  /** Waits until a healthy store must have the history up to now. From then on, the oracle accepts no refusal of it. */
  async settle(): Promise<void> {
    const { clock, oracle } = this.world;
    for (;;) {
      await this.cluster.until(() => this.#coveredMs !== undefined && !this.wantsBackup);
      const [fromMs, toMs] = [this.#coveredMs, clock.nowMs];
      await this.cluster.until(() => this.leaders.some(({ shipping }) => shipping?.shipper.hasCaughtUp));
      await sleep(clock.time, MARKED_WITHIN_MS);
      if (fromMs === undefined || fromMs !== this.#coveredMs) continue;
      return oracle.owe((await this.leader()).timeline.id, { history: this.history, fromMs, toMs });
    }
  }

  /** The time since the last `settle` need not be restorable. */
  uncover(): void {
    this.#coveredMs = undefined;
  }

  noteGap(): void {
    this.world.tally.mark("gap");
    this.uncover();
  }

  noteDivergence(timeline: string): void {
    if (!this.wasSetBack) violated("own archive", "a leader has taken its own archive for another history");
    this.world.tally.mark("divergence");
    this.world.oracle.noteDivergence(this.history, timeline);
    this.uncover();
  }

  /** Reads the rows only when the store does. */
  async *snapshot(id: TestNode["id"]): AsyncGenerator<Uint8Array> {
    const rows = (await this.cluster.table(id)).snapshot();
    const clusterId = decodeRow(present(rows.getSync(CLUSTER_KEY), "the cluster is initialized")).value;
    yield* new SnapshotSource(rows, { clusterId, nodeId: id, signer: this.cluster.keys }).stream();
  }

  async image(): Promise<Image> {
    const { node } = await this.leader();
    const { applied } = await node.client.committed(0, 0);
    const copies = this.members.map(async (id) => [id, await this.cluster.image(id)] as const);
    const machines = new Map(await Promise.all(copies));
    return { machines, branch: { parent: this.history, index: applied.index } };
  }

  /** Records the digests that the running replicas have computed. */
  async observe(): Promise<void> {
    for (const { id } of this.cluster.nodes) await this.#observe(id);
  }

  async #observe(id: number): Promise<void> {
    const machine = StateMachine.open(await this.cluster.table(id), { authenticator: sealedAuthenticator });
    for (const { index, digest } of machine.milestones) this.history.digests.set(index, toHex(digest));
    this.#observedIndex = machine.appliedIndex;
  }

  /** Does what the workers of a server do: publishes the keys, keeps the entries that wait, and runs the leader's work. */
  #tend(): void {
    this.#publishKeys();
    for (const node of this.cluster.nodes) {
      const leader = this.#leaders.get(node);
      node.client.keepCommitted(leader?.shipping?.shipper.position?.index ?? 0).catch(() => {});
      if (!node.store.isLeaderNode()) this.#depose(node);
      else this.#leaders.getOrInsertComputed(node, () => new Leader(this, node)).tick();
    }
    if (this.leaders.some(({ isCovered }) => isCovered)) this.#coveredMs ??= this.world.clock.nowMs;
    else if (this.#leaders.size > 0) this.uncover();
  }

  #publishKeys(): void {
    for (const { client } of this.cluster.nodes) client.keysPublished(Number.MAX_SAFE_INTEGER).catch(() => {});
  }

  #depose(node: TestNode): void {
    this.#leaders.get(node)?.stop();
    this.#leaders.delete(node);
  }
}
