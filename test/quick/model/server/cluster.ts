/** Two whole cores on one store and on virtual time. Background work runs on the leader, when a step says so. */

import { setImmediate as nextTurn } from "node:timers/promises";
import type { Operation } from "@strongroom/logical";
import { BACKENDS } from "@strongroom/server/testing";
import type { CallOptions } from "@strongroom/system/testing";
import { MemoryCluster, memoryBackups } from "@strongroom/system/testing";
import { Violation } from "../violation.ts";
import { type Answer, answerTo } from "./answer.ts";
import { AuditReader } from "./audit-reader.ts";

/** The tasks that end tokens, in the order in which they wait for each other. */
const SWEEPS = ["lease-tasks", "mount-sweep", "lease-unpark", "lease-expiry", "token-sweep"];
const TURNS_TO_SETTLE = 4;

export class Cluster extends MemoryCluster {
  readonly audit = new AuditReader(this.nodes);

  static start(): Promise<Cluster> {
    return new Cluster({ role: "leader", backends: BACKENDS, backups: memoryBackups }).start();
  }

  /** Sends a request, by default with the root token and for a client that does not wait at a gate. Throws `Violation` for an internal error. */
  async send(operation: Operation, path: string, options: CallOptions = {}): Promise<Answer> {
    const answer = await answerTo(
      this.node.call(operation, path, { headers: { "strongroom-gate": ["refuse"] }, ...options }),
    );
    if (answer.code === "internal") throw new Violation(`${operation} ${path} failed in the server: ${answer.text}`);
    return answer;
  }

  /** Sends further requests to the other node, whose caches have missed the earlier ones. */
  switchNode(): void {
    this.node = this.other;
  }

  /** The other node leads a new term. The commits of work that the last leader began fail from now on. */
  elect(): void {
    this.leader = this.leader === this.node ? this.other : this.node;
    this.store.setLeadership({ leader: true, raftTerm: this.store.raftTerm() + 1 });
  }

  async sweep(): Promise<void> {
    await this.runTasks(...SWEEPS);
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
    await this.runTasks("job-keeper", "scheduler");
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
    return this.node.dependencies.audit.hash(text);
  }
}
