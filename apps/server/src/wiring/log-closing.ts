/** Archives the rest of the log before a node stops or is sealed. Worker 0 runs the shippers. */
import type { ClusterClient } from "@strongroom/cluster";
import type { ClusterView, Core } from "@strongroom/core";
import { NO_BYTES, sleep, type Timers } from "@strongroom/runtime";

interface LogClosingParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve">;
  readonly view: Pick<ClusterView, "status">;
  readonly timers: Pick<Timers, "after">;
  readonly nodeId: number;
  /** The index of this worker. */
  readonly index: number;
}

const METHOD = "log.finish";
/** A store that is away must not hold up a stop or a seal for long. */
const LIMIT_MS = 3_000;

export class LogClosing {
  readonly #parts: LogClosingParts;
  readonly #core: Core;

  constructor(parts: LogClosingParts, core: Core) {
    this.#parts = parts;
    this.#core = core;
    if (parts.index !== 0) return;
    parts.cluster.serve(METHOD, async (_payload, caller) => {
      if (caller.nodeId === parts.nodeId) await this.#finish({ endsWrites: true });
      return NO_BYTES;
    });
  }

  /** Works in any worker. The seal must have been announced, so that no write follows. Never rejects. */
  async beforeSeal(): Promise<void> {
    const { cluster, nodeId } = this.#parts;
    await cluster.call(nodeId, METHOD, NO_BYTES, { timeoutMs: LIMIT_MS }).catch(() => {});
  }

  /** Call it in worker 0, once it writes nothing more. `othersEnded` says the same of the other workers. Never rejects. */
  async atClose({ othersEnded, isStop }: { othersEnded: Promise<void> | undefined; isStop: boolean }): Promise<void> {
    await othersEnded;
    await this.#finish({ endsWrites: isStop });
  }

  /** Any other member may go on writing, so only a cluster's only member closes its timeline. */
  async #finish({ endsWrites }: { readonly endsWrites: boolean }): Promise<void> {
    const { view, timers } = this.#parts;
    const finish = async (): Promise<void> => {
      const { members } = await view.status();
      await this.#core.finishArchives({ closes: endsWrites && members.length === 1 });
    };
    const done = new AbortController();
    await Promise.race([finish().catch(() => {}), sleep(timers, LIMIT_MS, done.signal)]);
    done.abort();
  }
}
