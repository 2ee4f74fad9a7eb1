/** Ceremony services connected in memory, with one virtual clock: a cluster as the ceremony sees it. */
import { createPrivateKey, createPublicKey, sign } from "node:crypto";
import {
  concatBytes,
  copyBytes,
  equalBytes,
  fromHex,
  SecretBytes,
  silentLogger,
  toHex,
  utf8,
} from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import type { CeremonyStep } from "../ceremony/ceremony-journal.ts";
import type { KeyBackup } from "../ceremony/ceremony-parts.ts";
import { CeremonyService } from "../ceremony/ceremony-service.ts";
import type { CeremonyMember } from "../ceremony/member-proof.ts";
import { createSeal } from "../create-seal.ts";
import type { KeyServices } from "../key-services/key-services.ts";
import { newAutoSealKey, testKeyServices } from "./test-key-services.ts";
import { createTestKeyWrap } from "./test-key-wrap.ts";

export interface TestNode {
  readonly service: CeremonyService;
  readonly nodeId: number;
  open: boolean;
  /** The root key of the coming rekey. */
  staged: Uint8Array | undefined;
}

export interface CallRecord {
  readonly from: number;
  readonly to: number;
  readonly payload: Uint8Array;
}

/** Nodes 1 to `size`, sealed, initialised with five shares and a threshold of three. Node 1 leads. */
export class TestCluster {
  readonly time: VirtualTime = new VirtualTime();
  readonly entropy: SeededRandom;
  readonly nodes: Map<number, TestNode> = new Map();
  /** Nodes that cannot be called. */
  readonly unreachable: Set<number> = new Set();
  /** The steps that collectors recorded, as `kind step progress/required`, with the share and its custodian. */
  readonly steps: string[] = [];
  /** The root tokens that were created. */
  readonly tokens: string[] = [];
  labels: readonly string[] = [];
  backup: KeyBackup | undefined;
  /** All requests that were sent. */
  readonly calls: CallRecord[] = [];
  rootKey: Uint8Array;
  /** Makes every commit of a rekey fail. */
  commitFails = false;
  /** The commit of a rekey waits for it. */
  beforeCommit: (() => Promise<void>) | undefined;
  leader: number | undefined = 1;
  record: Uint8Array | undefined;
  shares: readonly Uint8Array[] = [];
  readonly keyServices: KeyServices;
  /** Key services of nodes with another configuration. */
  readonly servicesOf: Map<number, KeyServices> = new Map();
  #messagesLeft = Number.POSITIVE_INFINITY;
  #members: CeremonyMember[] = [];

  private constructor(seed: number) {
    this.entropy = new SeededRandom(seed);
    this.rootKey = this.entropy.bytes(32);
    this.keyServices = testKeyServices(this.entropy, this.time);
  }

  static async start(size: number, seed = 1): Promise<TestCluster> {
    const cluster = new TestCluster(seed);
    await cluster.seal(1);
    cluster.#members = Array.from({ length: size }, (_, i) => ({
      nodeId: i + 1,
      name: `n${i + 1}`,
      identityPublicKey: new Uint8Array(createPublicKey(identityOf(i + 1)).export({ format: "der", type: "spki" })),
    }));
    for (const { nodeId } of cluster.#members) cluster.nodes.set(nodeId, cluster.startNode(nodeId, 1));
    return cluster;
  }

  /** Why a node does not unseal though the root key is right. */
  refuseToOpen: (nodeId: number) => Error | undefined = () => undefined;

  /** Creates a seal with new shares, as a rekey does; an auto seal if `sharesOpen` is given. */
  async seal(generation: number, sharesOpen?: boolean): Promise<void> {
    const parts = { keyWrap: createTestKeyWrap(this.entropy), entropy: this.entropy };
    const barrierId = new Uint8Array(16).fill(7);
    const auto =
      sharesOpen === undefined ? undefined : await newAutoSealKey(this.keyServices, this.entropy, sharesOpen);
    const options = { shares: 5, threshold: 3, barrierId, generation, rootKey: this.rootKey, auto };
    const seal = await createSeal(options, parts);
    this.record = seal.record;
    this.shares = seal.shares.map((share) => share.expose());
  }

  /** Starts a process as node `nodeId`. It is at the node's address once it is put into `nodes`. */
  startNode(nodeId: number, bootCounter: number): TestNode {
    const servicesOfNode = (): KeyServices => this.servicesOf.get(nodeId) ?? this.keyServices;
    const node: TestNode = {
      nodeId,
      open: false,
      staged: undefined,
      service: new CeremonyService({
        nodeId,
        bootCounter,
        peers: { call: (to, _method, payload) => this.#call(nodeId, to, payload) },
        collector: () => this.leader,
        members: () => this.#members,
        sealRecord: () => this.record,
        isOpen: () => node.open,
        rootKey: () => new SecretBytes(copyBytes(this.rootKey)),
        onOpened: async (rootKey) => {
          if (!equalBytes(rootKey, this.rootKey)) throw new Error("not the root key");
          const refusal = this.refuseToOpen(nodeId);
          if (refusal !== undefined) throw refusal;
          node.open = true;
        },
        stageRootKey: (rootKey) => {
          node.staged = copyBytes(rootKey);
        },
        createRootToken: async () => {
          const token = `hvs.${toHex(this.entropy.bytes(12))}`;
          this.tokens.push(token);
          return new SecretBytes(utf8(token));
        },
        custodianLabels: () => this.labels,
        recordStep: (step) => this.steps.push(stepText(step)),
        commitRekey: async ({ rootKey, record, previous, labels, backup }) => {
          await this.beforeCommit?.();
          if (this.commitFails || this.#messagesLeft <= 0) throw new Error("not committed");
          if (this.record === undefined || !equalBytes(previous, this.record)) throw new Error("another seal");
          this.record = copyBytes(record);
          this.rootKey = copyBytes(rootKey);
          this.labels = labels ?? this.labels;
          this.backup = backup;
          return "committed";
        },
        sign: (message) => new Uint8Array(sign(null, message, identityOf(nodeId))),
        keyWrap: createTestKeyWrap(this.entropy),
        get keyServices() {
          return servicesOfNode();
        },
        clock: this.time,
        timers: this.time,
        entropy: this.entropy,
        logger: silentLogger,
      }),
    };
    return node;
  }

  node(nodeId: number): TestNode {
    const node = this.nodes.get(nodeId);
    if (node === undefined) throw new Error(`there is no node ${nodeId}`);
    return node;
  }

  share(index: number): Uint8Array {
    return copyBytes(this.shares[index] ?? new Uint8Array(0));
  }

  get open(): readonly boolean[] {
    return [...this.nodes.values()].map((node) => node.open);
  }

  /** After this many more messages, no message arrives and nothing is committed. */
  dieAfter(messages: number): void {
    this.#messagesLeft = messages;
  }

  async #call(from: number, to: number, payload: Uint8Array): Promise<Uint8Array> {
    if (this.#messagesLeft-- <= 0) throw new Error(`node ${from} is dead`);
    this.calls.push({ from, to, payload: copyBytes(payload) });
    if (this.unreachable.has(to)) throw new Error(`node ${to} is unreachable`);
    return this.node(to).service.handle(payload, from);
  }
}

function stepText({ kind, step, progress, required, share, custodian }: CeremonyStep): string {
  const by = share === undefined ? "" : ` ${share}${custodian === undefined ? "" : ` ${custodian}`}`;
  return `${kind} ${step}${by} ${progress}/${required}`;
}

/** The identity key of a node: an Ed25519 key whose seed is its id. */
function identityOf(nodeId: number): ReturnType<typeof createPrivateKey> {
  const seed = new Uint8Array(32).fill(nodeId);
  const der = concatBytes([fromHex("302e020100300506032b657004220420"), seed]);
  return createPrivateKey({ key: Buffer.from(der), format: "der", type: "pkcs8" });
}
