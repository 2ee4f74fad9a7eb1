/**
 * Calls between nodes, on behalf of workers: forwards a worker's calls to the transport, and other nodes' calls to the
 * worker that serves the method. The replica itself is not involved.
 *
 * The path of a call: `ClusterClient` in a worker, this file, `ControlClient` of the transport; then on the other node
 * `ControlServer`, this file, and the worker with the handler. Requests to the replica itself go to `control.ts`.
 */
import type { NodeId } from "@strongroom/raft";
import { asError } from "@strongroom/runtime";
import { ClusterRequestError } from "../port/cluster-client.ts";
import type { CallOutcome, ReplicaToWorker, WorkerToReplica } from "../port/messages.ts";
import { type Caller, PeerCallError, type PeerTransport } from "../transport/transport.ts";

type Post = (worker: number, message: ReplicaToWorker) => void;

interface Served {
  readonly worker: number;
  readonly resolve: (payload: Uint8Array) => void;
  readonly reject: (error: Error) => void;
}

export class ControlPlane {
  readonly #self: NodeId;
  readonly #transport: PeerTransport;
  readonly #post: Post;
  /** Workers by the method that they serve, the latest last. */
  readonly #servers = new Map<string, number[]>();
  readonly #pending = new Map<number, Served>();
  #nextId = 1;

  constructor(self: NodeId, transport: PeerTransport, post: Post) {
    this.#self = self;
    this.#transport = transport;
    this.#post = post;
  }

  call(worker: number, message: Extract<WorkerToReplica, { type: "call" }>): void {
    const { id, to, method, payload, timeoutMs, isFrequent } = message;
    const target = typeof to === "number" ? (to as NodeId) : to;
    // A worker can call its own node: another worker answers, without a connection.
    const answered =
      target === this.#self
        ? this.#serveCall(method, payload, { nodeId: this.#self, remoteAddress: "" })
        : this.#transport.call(target, method, payload, { timeoutMs, isFrequent });
    answered.then(
      (answer) =>
        this.#post(worker, { type: "call-reply", id, outcome: { ok: true, payload: new Uint8Array(answer) } }),
      (error: unknown) => this.#post(worker, { type: "call-reply", id, outcome: failure(error) }),
    );
  }

  serve(worker: number, method: string): void {
    const workers = this.#servers.get(method);
    if (workers === undefined) {
      this.#servers.set(method, [worker]);
      this.#transport.serve(method, (payload, caller) => this.#serveCall(method, payload, caller));
    } else {
      workers.push(worker);
    }
  }

  served(id: number, outcome: CallOutcome): void {
    const served = this.#pending.get(id);
    this.#pending.delete(id);
    if (outcome.ok) served?.resolve(outcome.payload);
    else served?.reject(new ClusterRequestError(outcome.code, outcome.message));
  }

  /** Removes a worker; its unanswered calls fail. */
  detach(worker: number): void {
    for (const [method, workers] of this.#servers)
      this.#servers.set(
        method,
        workers.filter((other) => other !== worker),
      );
    for (const [id, served] of this.#pending) {
      if (served.worker !== worker) continue;
      this.#pending.delete(id);
      served.reject(new ClusterRequestError("unavailable", "the worker that served the call has stopped; try again"));
    }
  }

  #serveCall(method: string, payload: Uint8Array, caller: Caller): Promise<Uint8Array> {
    const worker = this.#servers.get(method)?.at(-1);
    if (worker === undefined) {
      return Promise.reject(
        new ClusterRequestError("unserved", `no worker of this node serves ${method} at the moment; try again`),
      );
    }
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { worker, resolve, reject });
      this.#post(worker, {
        type: "serve-call",
        id,
        method,
        payload,
        callerNodeId: caller.nodeId,
        remoteAddress: caller.remoteAddress,
      });
    });
  }
}

function failure(thrown: unknown): CallOutcome {
  if (thrown instanceof ClusterRequestError) return { ok: false, code: thrown.code, message: thrown.message };
  if (thrown instanceof PeerCallError)
    return { ok: false, code: thrown.remoteCode ?? thrown.code, message: thrown.message };
  return { ok: false, code: "unavailable", message: asError(thrown).message };
}
