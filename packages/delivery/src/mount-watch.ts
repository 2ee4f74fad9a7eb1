/** One watch of a mount, shared by all wanted secrets in it. */
import { type JsonObject, linkedController } from "@strongroom/client/http";
import { followStream } from "./follow-stream.ts";
import type { Surroundings } from "./surroundings.ts";

type Listener = () => void;

export class MountWatch {
  /** Resolves when the watch has begun or failed. A read that starts after that misses no change. */
  readonly ready: Promise<void>;
  /** The listeners by the name of their secret or folder. */
  readonly #listeners = new Map<string, Set<Listener>>();
  readonly #stop: AbortController;
  #after: string | undefined;
  #connected = false;

  /** `onGone` is called if the server ends a running watch for good, as it does when the mount is disabled. */
  constructor(around: Surroundings, mount: string, onGone: () => void) {
    const ready = Promise.withResolvers<void>();
    this.ready = ready.promise;
    this.#stop = linkedController(around.stopped);
    void followStream(around, {
      signal: this.#stop.signal,
      request: () => ({
        method: "GET",
        path: `sys/watch/${mount}`,
        query: this.#after === undefined ? {} : { after: this.#after },
      }),
      onMessage: (message) => {
        this.#receive(message);
        ready.resolve();
      },
      onDisconnect: () => {
        this.#connected = false;
        ready.resolve();
      },
      onRefusal: () => {
        if (this.#after === undefined) return;
        this.#after = undefined;
        onGone();
        this.#notifyAll();
      },
    }).then(ready.resolve);
  }

  /** True while no change can go unreported. The server sends a resync if the token's rights change. */
  get isConnected(): boolean {
    return this.#connected;
  }

  get isIdle(): boolean {
    return this.#listeners.size === 0;
  }

  /** Calls `listener` whenever the secret, or one in the folder, may have changed. Returns the function that ends this. */
  listen(name: string, listener: Listener): () => void {
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners.add(listener));
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(name);
    };
  }

  close(): void {
    this.#stop.abort();
  }

  #receive({ type, revision, path }: JsonObject): void {
    const hasGap = this.#after === undefined || type === "resync";
    this.#after = String(revision);
    this.#connected = true;
    if (hasGap) this.#notifyAll();
    if (type !== "change" || typeof path !== "string") return;
    let folder = "";
    for (const segment of path.split("/")) {
      this.#notify(folder);
      folder += `${segment}/`;
    }
    this.#notify(path);
  }

  #notify(name: string): void {
    for (const listener of this.#listeners.get(name) ?? []) listener();
  }

  #notifyAll(): void {
    for (const name of this.#listeners.keys()) this.#notify(name);
  }
}
