import { KvService } from "@strongroom/proto";
import type { Session } from "../session/session.ts";
import { ifFound } from "../transport/failure.ts";
import { about } from "../transport/subject.ts";
import type {
  CacheOptions,
  CallOptions,
  DeleteOptions,
  GetOptions,
  JsonObject,
  PutOptions,
  Secret,
  SecretMetadata,
  SecretResult,
  SecretVersion,
  SecretWrite,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "../types.ts";
import { jsonBytes, optionalNumber, wholeNumber } from "./arguments.ts";
import type { Consumer } from "./consumer.ts";
import { metadataFrom, resultFrom, secretFrom, versionFrom } from "./convert.ts";
import { FolderSettings, type SettingsOptions } from "./folder-settings.ts";
import { SecretCache } from "./secret-cache.ts";
import { watchSecrets } from "./watch.ts";

/** Versioned secrets in one mount of the KV engine. */
export class Kv {
  readonly #session: Session;
  readonly #mount: string;
  readonly #cache: SecretCache | undefined;
  readonly #consumer: Consumer | undefined;

  /** @internal */
  constructor(session: Session, mount: string, cache: CacheOptions | undefined, consumer?: Consumer) {
    this.#consumer = consumer;
    this.#session = session;
    this.#mount = mount;
    this.#cache =
      cache &&
      new SecretCache(cache, session.context, {
        read: (path, options) => this.#read(path, options),
        watch: (onDisconnect) => watchSecrets(session, { mount, path: "", onDisconnect }),
      });
  }

  /**
   * Reads the newest version, or the requested one. Returns undefined if it never existed, and a result without `data` if
   * it is deleted or destroyed. The type `Data` is not checked.
   *
   * ```ts
   * const secret = await kv.get<{ password: string }>("billing/db");
   * if (secret?.data === undefined) throw new Error("billing/db is missing or deleted");
   * const { password } = secret.data;
   * ```
   */
  async get<Data = JsonObject>(path: string, options: GetOptions = {}): Promise<Secret<Data> | undefined> {
    const cache = options.cache === false || options.version !== undefined ? undefined : this.#cache;
    let secret: Secret | undefined;
    try {
      secret = await (cache?.get(path, options) ?? this.#read(path, options));
    } catch (error) {
      // A wait for the cache's own read can end before that read does.
      throw about({ operation: "read", path: `${this.#mount}/data/${path}` }, error);
    }
    // A look at one version says nothing about the version in use. As in the API, 0 stands for the newest.
    if (!options.version) this.#consumer?.usesSecret(`${this.#mount}/data/${path}`, secret);
    return secret as Secret<Data> | undefined;
  }

  /**
   * Reads the newest versions of up to 1,000 secrets as they were at one moment, in one call and without the cache. Returns
   * a result for each path, in the same order. A path that is denied has an `error`, and does not fail the call.
   *
   * ```ts
   * for (const { path, secret, error } of await kv.getMany(["billing/db", "billing/mail"])) {
   *   if (secret?.data === undefined) throw error ?? new Error(`${path} is missing or deleted`);
   * }
   * ```
   */
  async getMany<Data = JsonObject>(
    paths: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly SecretResult<Data>[]> {
    if (paths.length === 0) return [];
    const request = { mount: this.#mount, paths: [...paths] };
    const { results } = await this.#session.call(KvService.method.getMany, request, options);
    const read = results.map((result) => resultFrom<Data>(this.#mount, result));
    for (const { path, secret, error } of read) {
      if (error === undefined) this.#consumer?.usesSecret(`${this.#mount}/data/${path}`, secret);
    }
    return read;
  }

  /**
   * Writes a new version. `data` is an object for `JSON.stringify`, or the bytes of one JSON object, which are stored
   * unchanged. Throws `CheckAndSetError` if `cas` is not the current version.
   *
   * ```ts
   * const { number } = await kv.put("billing/db", { host: "db1" }, { cas: 0 }); // only if it is new
   * await kv.put("billing/db", { host: "db2" }, { cas: number }); // only if it is unchanged
   * ```
   */
  async put(path: string, data: object | Uint8Array, options: PutOptions = {}): Promise<SecretVersion> {
    const request = {
      mount: this.#mount,
      path,
      data: jsonBytes(data),
      requestId: this.#session.requestId(options),
      cas: optionalNumber(options.cas, "cas"),
    };
    const { version } = await this.#writing([path], this.#session.write(KvService.method.put, request, options));
    return versionFrom(version);
  }

  /**
   * Writes new versions of up to 500 secrets, all or nothing, and returns them in the same order. Throws the error that `put`
   * would throw for the first write that is refused. The versions have no `customMetadata`.
   *
   * ```ts
   * await kv.putMany([
   *   { path: "billing/db", data: { host: "db2" }, cas: 1 },
   *   { path: "billing/replica", data: { host: "db1" }, cas: 0 },
   * ]);
   * ```
   */
  async putMany(writes: readonly SecretWrite[], options: WriteOptions = {}): Promise<readonly SecretVersion[]> {
    if (writes.length === 0) return [];
    const request = {
      mount: this.#mount,
      writes: writes.map(({ path, data, cas }) => ({ path, data: jsonBytes(data), cas: optionalNumber(cas, "cas") })),
      requestId: this.#session.requestId(options),
    };
    const paths = writes.map(({ path }) => path);
    const { versions } = await this.#writing(paths, this.#session.write(KvService.method.putMany, request, options));
    return versions.map(versionFrom);
  }

  /**
   * Lists the names directly below `path`, by default those of the mount. Names of directories end in "/".
   *
   * ```ts
   * const secrets = (await kv.list("billing/")).filter((name) => !name.endsWith("/"));
   * ```
   */
  async list(path = "", options: CallOptions = {}): Promise<readonly string[]> {
    return (await this.#session.call(KvService.method.list, { mount: this.#mount, path }, options)).keys;
  }

  /**
   * Deletes the newest version, or the given ones. They can be undeleted. Deleting an absent version is no error.
   *
   * ```ts
   * await kv.delete("billing/db", { versions: [1, 2] });
   * ```
   */
  async delete(path: string, options: DeleteOptions = {}): Promise<void> {
    const request = {
      mount: this.#mount,
      path,
      versions: (options.versions ?? []).map((version) => wholeNumber(version, "versions")),
      requestId: this.#session.requestId(options),
    };
    await this.#writing([path], this.#session.write(KvService.method.delete, request, options));
  }

  /**
   * Reads the secret's settings, and its versions without their data. Returns undefined if it never existed.
   *
   * ```ts
   * const current = (await kv.metadata("billing/db"))?.currentVersion ?? 0;
   * ```
   */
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
   * let isFirst = true;
   * for await (const event of kv.watch("billing/")) {
   *   if (isFirst || event.type !== "bookmark") await readEverything();
   *   isFirst = false;
   * }
   * ```
   */
  watch<Data = JsonObject>(path = "", options: WatchOptions = {}): AsyncGenerator<WatchEvent<Data>, void> {
    return watchSecrets<Data>(this.#session, { ...options, mount: this.#mount, path, consumer: this.#consumer });
  }

  /**
   * Loads the keys of all secrets in one or more folders, under the names that `strongroom run` gives them, and keeps them
   * current. Throws `SettingsError` if a folder has no secrets, or if its keys cannot become settings. Later failures go to
   * `onError`, and leave the last values.
   *
   * ```ts
   * const settings = await kv.settings(["common/", "billing/"], { override: true });
   * const { DB_USER, DB_PASSWORD } = settings.current;
   * ```
   */
  settings(folders: string | readonly string[], options: SettingsOptions = {}): Promise<FolderSettings> {
    const [session, mount] = [this.#session, this.#mount];
    // The settings report what they use, which is not all that they read.
    const unreported = new Kv(session, mount, undefined);
    return FolderSettings.load(
      {
        mount,
        context: session.context,
        consumer: this.#consumer,
        list: (folder, limits) => unreported.list(folder, limits),
        getMany: (paths, limits) => unreported.getMany(paths, limits),
        watch: (path, signal) => watchSecrets(session, { mount, path, signal, inBackground: true }),
      },
      [folders].flat(),
      options,
    );
  }

  async #read(path: string, options: GetOptions): Promise<Secret | undefined> {
    const request = { mount: this.#mount, path, version: optionalNumber(options.version, "version") };
    const response = await ifFound(this.#session.call(KvService.method.get, request, options));
    return response === undefined ? undefined : secretFrom(response);
  }

  /** Makes the next `get` see this write, which the watch reports only a moment later. */
  async #writing<T>(paths: readonly string[], write: Promise<T>): Promise<T> {
    try {
      const response = await write;
      for (const path of paths) this.#cache?.reload(path, "discard");
      return response;
    } catch (error) {
      for (const path of paths) this.#cache?.reload(path, "keep");
      throw error;
    }
  }
}
