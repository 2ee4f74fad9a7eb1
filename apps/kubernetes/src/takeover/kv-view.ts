/**
 * Reads KV with the operator's token, in place of the logins of the stores. A read of another engine could issue a
 * credential, so each path must be proven to lie in a KV mount first.
 */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { CallError, type Delivery, type Reader, replyOf } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { BatchedReads } from "./batched-reads.ts";
import { NotSeenError, UnreadError } from "./finding.ts";
import { memberAt } from "./inventory.ts";

interface Mount {
  readonly path: string;
  readonly isKv: boolean;
  readonly isVersioned: boolean;
}

/** The methods throw `UnreadError` if the token may not look or the server is away. */
export class KvView {
  readonly #delivery: Delivery;
  readonly #batches: BatchedReads;
  readonly #mounts: Mount[] = [];
  readonly #answers = new Map<string, Promise<Readonly<Record<string, unknown>> | undefined>>();
  /** A failure that all further requests would have too, so that thousands of them need not wait for it. */
  #outage: UnreadError | undefined;

  /** The delivery must not follow its secrets. */
  constructor(delivery: Delivery) {
    this.#delivery = delivery;
    this.#batches = new BatchedReads(delivery);
  }

  /** A reader that reaches only KV. */
  readonly reader: Reader = {
    secret: async (path, query, options) => {
      const { isVersioned } = await this.#kvMountOf(path);
      const isPlain = isVersioned && query === undefined && options?.exact === true && options.isName === true;
      const batched = isPlain && this.#outage === undefined ? await this.#batches.read(path) : undefined;
      return batched ?? this.#once(path, (reader) => reader.secret(path, query, { ...options, method: "GET" }));
    },
    list: async (path, options) => {
      await this.#kvMountOf(path);
      return this.#once(path, (reader) => reader.list(path, options));
    },
    certificate: () => Promise.reject(new NotSeenError("the check issues no certificate")),
  };

  /** Returns the data at a path that describes the server, such as a role, or undefined if nothing is there. */
  describe(path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    return this.#answers.getOrInsertComputed(path, () => this.#get(path));
  }

  /** Reads a transit key or decrypts with it. Any other request is refused, such as the one that rotates a due key. */
  call(...[request, options]: Parameters<Delivery["call"]>): ReturnType<Delivery["call"]> {
    const isHarmless = request.method === "GET" || request.path.split("/").at(-2) === "decrypt";
    return isHarmless
      ? this.#delivery.call(request, options)
      : Promise.reject(new NotSeenError("the check writes nothing"));
  }

  close(): Promise<void> {
    return this.#delivery.close();
  }

  /** Makes a request, and turns the failures that say nothing about the object into `UnreadError`. */
  async looking<Result>(path: string, request: () => Promise<Result>): Promise<Result> {
    if (this.#outage !== undefined) throw this.#outage;
    try {
      return await request();
    } catch (error) {
      if (error instanceof CallError && error.subcode === "invalid_token") {
        this.#outage = new UnreadError("Strongroom does not accept your token");
        throw this.#outage;
      }
      if (replyOf(error)?.status === 403) throw new UnreadError(`your token may not use ${path}`);
      const status = replyOf(error)?.status ?? 500;
      if (!(error instanceof CallError) || (status < 500 && status !== 429)) throw error;
      const failure = new UnreadError(`Strongroom does not answer: ${asError(error).message}`);
      if (replyOf(error) === undefined || status === 503) this.#outage = failure;
      throw failure;
    }
  }

  /** Makes a read in the way of the controller. */
  #once<Result>(path: string, read: (reader: Reader) => Promise<Result>): Promise<Result> {
    return this.looking(path, async () => {
      const { promise, resolve, reject } = Promise.withResolvers<Result>();
      const subscription = this.#delivery.subscribe({ render: read, deliver: resolve, failed: reject });
      try {
        return await promise;
      } finally {
        await subscription.close();
      }
    });
  }

  async #kvMountOf(path: string): Promise<Mount> {
    const known = (): Mount | undefined => this.#mounts.find((mount) => `${path}/`.startsWith(mount.path));
    if (known() === undefined && !/^(?:sys|auth)\//.test(path)) {
      const found = await this.#get(`sys/internal/ui/mounts/${path}`).catch((error: unknown) =>
        this.#explain(path, error),
      );
      const { path: at, type } = found ?? {};
      const isVersioned = memberAt(found, "options", "version") === "2";
      if (typeof at === "string")
        this.#mounts.push({ path: at, isKv: type === "kv" || type === "generic", isVersioned });
    }
    const mount = known();
    if (mount?.isKv !== true) throw new NotSeenError(`a read of ${path} might issue a credential`);
    return mount;
  }

  /** The server answers alike for a missing mount and a hidden one. Only the list of mounts tells them apart. */
  async #explain(path: string, error: unknown): Promise<never> {
    if (!(error instanceof NotSeenError)) throw error;
    const mounts = await this.describe("sys/mounts").catch(() => undefined);
    const isMissing = mounts !== undefined && !Object.keys(mounts).some((mount) => `${path}/`.startsWith(mount));
    if (isMissing) throw new SetupError(`no secrets engine is mounted at ${path}`);
    throw this.#outage ?? new UnreadError(`your token sees no secrets engine at ${path}`, { cause: error });
  }

  async #get(path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    try {
      const { data } = await this.looking(path, () => this.#delivery.call({ method: "GET", path }));
      return isRecord(data) ? data : undefined;
    } catch (error) {
      const isAbsent = error instanceof CallError && replyOf(error)?.status === 404;
      if (isAbsent && error.code !== "namespace_not_found") return undefined;
      throw error;
    }
  }
}
