/**
 * Hashes passwords on a separate thread, which the first job starts. The queue is limited: a flood of logins is
 * rejected, while the node's other work continues.
 */
import type { Worker } from "node:worker_threads";
import { LogicalError, type PasswordHasher } from "@strongroom/logical";
import { startOwnThread } from "@strongroom/os/release";
import type { Cancel, Timers } from "@strongroom/runtime";
import type { PasswordJob, PasswordResult } from "./password-messages.ts";

export interface PasswordThreadOptions {
  /** Limit for waiting and running jobs; further ones are rejected. */
  readonly maxJobs: number;
  /** The thread ends after this time without a job, which frees its memory. */
  readonly idleMs: number;
}

export const DEFAULT_PASSWORD_THREAD: PasswordThreadOptions = { maxJobs: 64, idleMs: 60_000 };

export class PasswordThread implements PasswordHasher {
  readonly #options: PasswordThreadOptions;
  readonly #timers: Timers;
  readonly #waiting = new Map<number, Omit<PromiseWithResolvers<string | boolean>, "promise">>();
  #thread: Worker | undefined;
  #nextId = 1;
  #closed = false;
  #cancelEnd: Cancel = () => {};

  constructor(options: PasswordThreadOptions, timers: Timers) {
    this.#options = options;
    this.#timers = timers;
  }

  async hash(password: Uint8Array): Promise<string> {
    return String(await this.#run(password, undefined));
  }

  async verify(password: Uint8Array, hash: string): Promise<boolean> {
    return (await this.#run(password, hash)) === true;
  }

  /** Ends the thread; waiting jobs fail. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#fail();
    await this.#end();
  }

  async #end(): Promise<void> {
    this.#cancelEnd();
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
  }

  #run(password: Uint8Array, hash: string | undefined): Promise<string | boolean> {
    if (this.#closed) return Promise.reject(overloaded("this node is shutting down"));
    if (this.#waiting.size >= this.#options.maxJobs) return Promise.reject(overloaded("too many logins at once"));
    const shared = new SharedArrayBuffer(password.length);
    new Uint8Array(shared).set(password);
    const id = this.#nextId++;
    this.#cancelEnd();
    const job: PasswordJob = { id, password: shared, ...(hash === undefined ? {} : { hash }) };
    return new Promise<string | boolean>((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#running().postMessage(job);
    }).finally(() => {
      new Uint8Array(shared).fill(0);
      this.#endWhenIdle();
    });
  }

  #running(): Worker {
    if (this.#thread !== undefined) return this.#thread;
    const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
    const thread = startOwnThread(new URL(`../threads/password-thread.${extension}`, import.meta.url), {
      name: "passwords",
    });
    this.#thread = thread;
    // Does not keep the process alive.
    thread.unref();
    thread.on("message", ({ id, value }: PasswordResult) => {
      this.#waiting.get(id)?.resolve(value);
      this.#waiting.delete(id);
    });
    thread.on("error", () => this.#ended(thread));
    thread.on("exit", () => this.#ended(thread));
    return thread;
  }

  #endWhenIdle(): void {
    this.#cancelEnd();
    if (this.#closed || this.#waiting.size > 0) return;
    this.#cancelEnd = this.#timers.after(this.#options.idleMs, () => void this.#end());
  }

  /** The next job starts a new thread. */
  #ended(thread: Worker): void {
    if (this.#thread !== thread) return;
    this.#thread = undefined;
    this.#fail();
  }

  #fail(): void {
    for (const { reject } of this.#waiting.values()) reject(overloaded("the password thread has stopped"));
    this.#waiting.clear();
  }
}

function overloaded(why: string): LogicalError {
  return new LogicalError("overloaded", `${why}; try again in a moment`);
}
