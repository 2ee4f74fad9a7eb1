/** Stand-ins for the threads of a node. They answer as the real ones do, unless a test has them fail. */
import { EventEmitter } from "node:events";
import { getHeapStatistics } from "node:v8";
import type { Worker } from "node:worker_threads";
import { nodeTimers } from "@strongroom/runtime/node";
import type { startThread, ThreadName } from "../node/start-thread.ts";
import type {
  FromReplicaThread,
  FromWorkerThread,
  ToReplicaThread,
  ToWorkerThread,
  WorkerThreadData,
} from "../node/thread-messages.ts";

type Said = FromReplicaThread | FromWorkerThread;

class ScriptedThread extends EventEmitter {
  /** Its kind and its number among those, such as `worker 2`. */
  readonly label: string;
  /** The replica's thread has only `settings` and the buffers of keys and log. */
  readonly data: WorkerThreadData;
  readonly heard: (ToReplicaThread | ToWorkerThread)[] = [];
  /** The answers to messages, by type. Null is silence. */
  readonly answers: Record<string, Said | null> = {
    close: { type: "closed" },
    "report-damage": { type: "nothing-to-heal" },
  };
  hasEnded = false;
  readonly #events: string[];

  constructor(label: string, data: unknown, events: string[]) {
    super();
    this.label = label;
    this.data = data as WorkerThreadData;
    this.#events = events;
  }

  say(message: Said): void {
    nodeTimers.immediate(() => this.hasEnded || this.emit("message", message));
  }

  postMessage(message: ToReplicaThread | ToWorkerThread): void {
    this.heard.push(message);
    if (message.type === "close") this.#events.push(`close ${this.label}`);
    const answer = this.answers[message.type];
    if (answer) this.say(answer);
    if (message.type === "metrics" && answer !== null) this.say({ ...message, snapshot: { families: [] } });
  }

  async getHeapStatistics(): Promise<ReturnType<typeof getHeapStatistics>> {
    return getHeapStatistics();
  }

  async terminate(): Promise<void> {
    if (this.hasEnded) return;
    this.hasEnded = true;
    await new Promise<void>((resolve) => nodeTimers.immediate(resolve));
    this.#events.push(`end ${this.label}`);
    this.emit("exit");
  }
}

export class ScriptedThreads {
  /** The starts, the requests to close and the ends, in order. */
  readonly events: string[] = [];
  /** By label. A script takes the place of the message `ready`. */
  readonly scripts: Record<string, (thread: ScriptedThread) => void> = {};
  readonly #threads = new Map<string, ScriptedThread>();

  /** V8's flags would also hold for the other tests of this process. */
  readonly tune = (): void => {};

  readonly start: typeof startThread = (name: ThreadName, data) => {
    const kind = name.replace("-thread", "");
    const label = `${kind} ${1 + [...this.#threads.keys()].filter((other) => other.startsWith(kind)).length}`;
    const thread = new ScriptedThread(label, data, this.events);
    this.#threads.set(label, thread);
    this.events.push(`start ${label}`);
    (this.scripts[label] ?? (() => thread.say({ type: "ready" })))(thread);
    return thread as unknown as Worker;
  };

  get running(): string[] {
    return [...this.#threads.values()].filter(({ hasEnded }) => !hasEnded).map(({ label }) => label);
  }

  get(label: string): ScriptedThread {
    const thread = this.#threads.get(label);
    if (thread === undefined) throw new Error(`${label} has not started`);
    return thread;
  }
}
