/** Reads many KV secrets: in batches, or one by one where the server or the token has none. */
import type { Api } from "./api.ts";

/** The most that `sys/batch-read` takes. */
export const BATCH_READS = 1000;
const REQUESTS_AT_ONCE = 16;
/** Vault and OpenBao do not know the path or deny it. A token with limited uses gets 400, and a long body 413. */
const NO_BATCH = [400, 403, 404, 405, 413];

export interface SecretRead {
  readonly path: string;
  /** 0 stands for the newest. */
  readonly version: number;
}

type Data = Readonly<Record<string, unknown>>;

/** The `data` of the response; undefined if there is no such secret or version. */
export type ReadResult = Data | "denied" | undefined;

interface BatchResult {
  readonly data?: Data | null;
  readonly error?: { readonly code: string };
}

export class SecretReader {
  readonly #api: Pick<Api, "call">;
  readonly #depth: number | undefined;
  #hasBatches = true;

  /** `depth` is for a reader of paths below `subkeys/`. */
  constructor(api: Pick<Api, "call">, { depth }: { readonly depth?: number } = {}) {
    this.#api = api;
    this.#depth = depth;
  }

  /** Returns a result for each of at most `BATCH_READS` reads. Throws `RemoteError`. */
  async read(reads: readonly SecretRead[]): Promise<readonly ReadResult[]> {
    const batch = await this.#batch(reads);
    const results: ReadResult[] = [];
    const pending = reads.entries();
    const work = async (): Promise<void> => {
      for (const [index, read] of pending) {
        const result = batch[index];
        if (result?.error?.code === "permission_denied") results[index] = "denied";
        else if (result !== undefined && result.error === undefined) results[index] = result.data ?? undefined;
        // A single read waits for a quota, has room for a large secret, and words any other error.
        else results[index] = await this.#single(read);
      }
    };
    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, work));
    return results;
  }

  /** Works like `read`, but sends no single reads. Whatever the batch does not return is undefined. */
  async inOneBatch(reads: readonly SecretRead[]): Promise<readonly (Data | undefined)[]> {
    const batch = await this.#batch(reads);
    return reads.map((_, index) => batch[index]?.data ?? undefined);
  }

  async #batch(reads: readonly SecretRead[]): Promise<readonly BatchResult[]> {
    if (!this.#hasBatches || reads.length < 2) return [];
    const versions = reads.some(({ version }) => version !== 0) ? reads.map(({ version }) => version) : undefined;
    const body = JSON.stringify({ paths: reads.map(({ path }) => path), versions, depth: this.#depth });
    const { status, json } = await this.#api.call({ method: "POST", path: "sys/batch-read", body }, NO_BATCH);
    if (NO_BATCH.includes(status)) this.#hasBatches = false;
    return (json?.data?.["results"] ?? []) as readonly BatchResult[];
  }

  async #single({ path, version }: SecretRead): Promise<ReadResult> {
    const query = {
      ...(version !== 0 && { version: String(version) }),
      ...(this.#depth !== undefined && { depth: String(this.#depth) }),
    };
    const { status, json } = await this.#api.call({ method: "GET", path, query }, [403, 404]);
    return status === 403 ? "denied" : (json?.data ?? undefined);
  }
}
