/** Sends many writes in one request, as long as the server takes that. The caller sends the others one by one. */
import { type Api, RemoteError } from "@strongroom/client/commands";
import { isClosedNamespace } from "./failures.ts";

/** The number of writes that commands put into one request. */
export const BATCH_WRITES = 100;

/** Vault and OpenBao respond with one of the first three. A rate limit may never admit a batch. */
const ENDS_BATCHES: ReadonlySet<number> = new Set([403, 404, 405, 429]);

export interface Written {
  readonly data: Readonly<Record<string, unknown>> | null;
  readonly warnings?: readonly string[];
}

export class BatchWriter {
  readonly #api: Pick<Api, "call">;
  #isUseful = true;

  constructor(api: Pick<Api, "call">) {
    this.#api = api;
  }

  /**
   * Writes the bodies, given by path, and returns the results in their order. Returns undefined if the server has refused
   * the batch and written nothing: single writes then show which of them it refuses, and why.
   */
  write(writes: ReadonlyMap<string, object>): Promise<readonly Written[] | undefined> {
    return this.#send("sys/batch-write", writes.size, { writes: Object.fromEntries(writes) });
  }

  /** Works like `write`, for secrets of a loaded snapshot. `paths` maps each target to its source. */
  recover(
    snapshot: { readonly id: string; readonly mode: string },
    paths: ReadonlyMap<string, string>,
  ): Promise<readonly Written[] | undefined> {
    const fields = { snapshot_id: snapshot.id, mode: snapshot.mode, paths: Object.fromEntries(paths) };
    return this.#send("sys/batch-recover", paths.size, fields);
  }

  async #send(path: string, count: number, fields: object): Promise<readonly Written[] | undefined> {
    if (!this.#isUseful || count < 2) return undefined;
    const body = JSON.stringify(fields);
    try {
      const { json } = await this.#api.call({ method: "PUT", path, body, isPaced: true });
      return json?.data?.["results"] as readonly Written[] | undefined;
    } catch (error) {
      if (!(error instanceof RemoteError)) throw error;
      if ((error.status < 400 || error.status >= 500) && !isClosedNamespace(error)) throw error;
      if (ENDS_BATCHES.has(error.status)) this.#isUseful = false;
      return undefined;
    }
  }
}
