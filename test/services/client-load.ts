/** Programs that use the client library while a test does something to the cluster. */

import type { Kv } from "@strongroom/client";
import { until } from "@strongroom/runtime/testing";

const PROGRAMS = 6;

/** Programs that repeatedly write one key each and read it back, with a record of failures and unexpected values. */
export class ClientLoad {
  readonly wrong: string[] = [];
  #calls = 0;
  #going = true;
  readonly #running: Promise<void>[];

  constructor(kv: Kv, name: string) {
    this.#running = Array.from({ length: PROGRAMS }, (_, i) => this.#run(kv, `${name}/${i}`));
  }

  get calls(): number {
    return this.#calls;
  }

  /** Waits for enough further calls after everything so far. */
  async more(calls = 10 * PROGRAMS): Promise<void> {
    const target = this.#calls + calls;
    await until(() => this.#calls >= target || this.wrong.length > 0);
  }

  async stop(): Promise<void> {
    this.#going = false;
    await Promise.all(this.#running);
  }

  async #run(kv: Kv, path: string): Promise<void> {
    for (let version = 1; this.#going && this.wrong.length === 0; version++) {
      try {
        const written = await kv.put(path, { version });
        const read = await kv.get<{ readonly version: number }>(path);
        // The version counts the writes that took effect, so a repeated one is visible.
        if (written.number !== version || read?.data?.version !== version || read.version.number !== version)
          this.wrong.push(`${path}: ${version} was written as ${written.number} and read as ${read?.version.number}`);
      } catch (error) {
        this.wrong.push(`${path} ${version}: ${String(error)}`);
      }
      this.#calls += 2;
    }
  }
}
