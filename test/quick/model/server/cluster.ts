/** Two whole cores on one store and on virtual time. Background work runs on the leader, when a step says so. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import type { Operation } from "@strongroom/logical";
import type { Cancel } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import {
  type CallOptions,
  leaseEngine,
  OutsideWorld,
  PLAIN_KDF,
  setClusterVersion,
  TestNode,
  TestWorkerCalls,
} from "@strongroom/system/testing";
import { Violation } from "../violation.ts";
import { type Answer, answerTo } from "./answer.ts";
import { AuditReader } from "./audit-reader.ts";
import { memoryBackups } from "./memory-backups.ts";

/** The tasks that end tokens, in the order in which they wait for each other. */
const SWEEPS = ["lease-tasks", "mount-sweep", "lease-unpark", "lease-expiry", "token-sweep"];
const TURNS_TO_SETTLE = 4;

/** Code that yields between its steps goes on while time stands still. */
class Time extends VirtualTime {
  override immediate(callback: () => void): Cancel {
    const handle = setImmediate(callback);
    return () => clearImmediate(handle);
  }
}

export class Cluster {
  readonly time: VirtualTime = new Time();
  readonly #store = new MemoryStore({ clock: this.time, timers: this.time });
  readonly #shared = { store: this.#store, workers: new TestWorkerCalls(), backups: memoryBackups(this.#store) };
  /** The system in which leases have their credentials. */
  readonly outside = new OutsideWorld();
  readonly nodes: readonly [TestNode, TestNode] = [this.#node(1), this.#node(2)];
  readonly audit = new AuditReader(this.nodes);
  #leader = this.nodes[0];
  #serving = this.nodes[0];

  static async start(): Promise<Cluster> {
    const cluster = new Cluster();
    const [first, second] = cluster.nodes;
    await first.initialize();
    second.rootToken = first.rootToken;
    second.unsealKeys = first.unsealKeys;
    await second.unseal();
    for (const node of cluster.nodes) await setClusterVersion(node, SUPPORTED_VERSION);
    return cluster;
  }

  /** Sends a request, by default with the root token and for a client that does not wait at a gate. Throws `Violation` for an internal error. */
  async send(operation: Operation, path: string, options: CallOptions = {}): Promise<Answer> {
    const answer = await answerTo(
      this.#serving.call(operation, path, { headers: { "strongroom-gate": ["refuse"] }, ...options }),
    );
    if (answer.code === "internal") throw new Violation(`${operation} ${path} failed in the server: ${answer.text}`);
    return answer;
  }

  /** Sends further requests to the other node, whose caches have missed the earlier ones. */
  switchNode(): void {
    this.#serving = this.#otherThan(this.#serving);
  }

  /** The other node leads a new term. The commits of work that the last leader began fail from now on. */
  elect(): void {
    this.#leader = this.#otherThan(this.#leader);
    this.#store.setLeadership({ leader: true, raftTerm: this.#store.raftTerm() + 1 });
  }

  async sweep(): Promise<void> {
    for (const task of SWEEPS) await this.#leader.core.background.run(task);
  }

  /** Sweeps until a request that waits for the leader's sweeps is answered. */
  async sweepDuring<T>(request: Promise<T>): Promise<T> {
    const waiting = Symbol("waiting");
    while ((await Promise.race([request, nextTurn(waiting)])) === waiting) {
      await this.sweep();
      this.time.advance(1);
    }
    await this.sweep();
    return request;
  }

  /** Resumes the jobs that have waited for a namespace, and runs those that are due. */
  async runJobs(): Promise<void> {
    for (const task of ["job-keeper", "scheduler"]) await this.#leader.core.background.run(task);
  }

  /** Resolves when the nodes have written no audit record for several turns of the event loop. */
  async settle(): Promise<void> {
    let count: number;
    do {
      count = this.audit.read().length;
      for (let turn = 0; turn < TURNS_TO_SETTLE; turn++) await nextTurn();
    } while (this.audit.read().length > count);
  }

  /** Returns the HMAC that stands for `text` in audit records. */
  hash(text: string): string {
    return this.#serving.dependencies.audit.hash(text);
  }

  async close(): Promise<void> {
    for (const node of this.nodes) await this.time.advanceUntil(node.core.close());
  }

  #otherThan(node: TestNode): TestNode {
    return this.nodes[node === this.nodes[0] ? 1 : 0];
  }

  #node(seed: number): TestNode {
    const options = { ...this.#shared, seed, kdf: PLAIN_KDF, background: false, members: () => this.nodes };
    return new TestNode([...BACKENDS, leaseEngine(this.outside)], options);
  }
}
