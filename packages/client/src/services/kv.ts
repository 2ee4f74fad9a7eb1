/** Versioned secrets in one mount of the KV engine. */
import { KvService } from "@strongroom/proto";
import type { Session } from "../session/session.ts";
import { ifFound } from "../transport/failure.ts";
import type {
  CacheOptions,
  CallOptions,
  DeleteOptions,
  GetOptions,
  JsonObject,
  PutOptions,
  Secret,
  SecretMetadata,
  SecretVersion,
  WatchEvent,
  WatchOptions,
} from "../types.ts";
import { jsonBytes, wholeNumber } from "./arguments.ts";
import { metadataFrom, secretFrom, versionFrom } from "./convert.ts";
import { SecretCache } from "./secret-cache.ts";
import { watchSecrets } from "./watch.ts";

export class Kv {
  readonly #session: Session;
  readonly #mount: string;
  readonly #cache: SecretCache | undefined;

  /** @internal */
  constructor(session: Session, mount: string, cache: CacheOptions | undefined) {
    this.#session = session;
    this.#mount = mount;
    this.#cache =
      cache &&
      new SecretCache(cache, session.context, {
        read: (path, options) => this.#read(path, options),
        watch: (onDisconnect) => watchSecrets(session, { mount, path: "", onDisconnect }),
      });
  }

  /** The newest version, or the requested one; undefined if it never existed. The type `Data` is not checked. */
  async get<Data = JsonObject>(path: string, options: GetOptions = {}): Promise<Secret<Data> | undefined> {
    const cache = options.cache === false || options.version !== undefined ? undefined : this.#cache;
    return (await (cache?.get(path, options) ?? this.#read(path, options))) as Secret<Data> | undefined;
  }

  /**
   * Writes a new version. `data` is an object for `JSON.stringify`, or the bytes of one JSON object, which are stored
   * unchanged.
   */
  async put(path: string, data: object | Uint8Array, options: PutOptions = {}): Promise<SecretVersion> {
    const request = {
      mount: this.#mount,
      path,
      data: jsonBytes(data),
      requestId: this.#session.requestId(options),
      ...(options.cas === undefined ? {} : { cas: wholeNumber(options.cas, "cas") }),
    };
    const { version } = await this.#writing(path, this.#session.write(KvService.method.put, request, options));
    return versionFrom(version);
  }

  /** The names directly below `path`, by default those of the mount. Names of directories end in "/". */
  async list(path = "", options: CallOptions = {}): Promise<readonly string[]> {
    return (await this.#session.call(KvService.method.list, { mount: this.#mount, path }, options)).keys;
  }

  /** Deletes the newest version, or the given ones. They can be undeleted. Deleting an absent version is no error. */
  async delete(path: string, options: DeleteOptions = {}): Promise<void> {
    const request = {
      mount: this.#mount,
      path,
      versions: (options.versions ?? []).map((version) => wholeNumber(version, "versions")),
      requestId: this.#session.requestId(options),
    };
    await this.#writing(path, this.#session.write(KvService.method.delete, request, options));
  }

  /** The secret's settings, and its versions without their data; undefined for a secret that never existed. */
  async metadata(path: string, options: CallOptions = {}): Promise<SecretMetadata | undefined> {
    const request = { mount: this.#mount, path };
    const response = await ifFound(this.#session.call(KvService.method.getMetadata, request, options));
    return response === undefined ? undefined : metadataFrom(response);
  }

  /**
   * Yields the changes of the secret `path` and of all secrets below it, in order and once each, across reconnects. The
   * first event is a bookmark or a resync. Ends when the client is closed.
   *
   * ```ts
   * for await (const event of kv.watch("billing/")) {
   *   if (event.type !== "bookmark") await reload();
   * }
   * ```
   */
  watch<Data = JsonObject>(path = "", options: WatchOptions = {}): AsyncGenerator<WatchEvent<Data>, void> {
    return watchSecrets<Data>(this.#session, { ...options, mount: this.#mount, path });
  }

  async #read(path: string, options: GetOptions): Promise<Secret | undefined> {
    const request = {
      mount: this.#mount,
      path,
      ...(options.version === undefined ? {} : { version: wholeNumber(options.version, "version") }),
    };
    const response = await ifFound(this.#session.call(KvService.method.get, request, options));
    return response === undefined ? undefined : secretFrom(response);
  }

  /** Makes the next `get` see this write, which the watch reports only a moment later. */
  async #writing<T>(path: string, write: Promise<T>): Promise<T> {
    try {
      const response = await write;
      this.#cache?.reload(path, "discard");
      return response;
    } catch (error) {
      this.#cache?.reload(path, "keep");
      throw error;
    }
  }
}
