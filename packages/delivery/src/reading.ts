/** The reader of one render. It records what the consumer reads, and returns one version of each source throughout. */
import { type HeldSecret, type JsonObject, ResponseError, replyOf } from "@strongroom/client/http";
import { assert, trimAround } from "@strongroom/runtime";
import type { Part, PartedReader } from "./consumer.ts";
import type { Versions } from "./difference.ts";
import { hasValues, namesIn } from "./folder.ts";
import type { Version } from "./issuer.ts";
import type { Keep, Named } from "./kept-names.ts";
import { type Wanted, withoutEmptySegments } from "./mounts.ts";
import { isPartOfState, type State } from "./one-state.ts";
import { reportsOf } from "./reports.ts";
import type { Start } from "./rollout/start.ts";
import type { Source } from "./source.ts";
import type { Sources, Want } from "./sources.ts";
import type { Certificate, ListOptions, Secret, SecretOptions } from "./types.ts";

interface ReadingParts {
  readonly sources: Sources;
  readonly scope: string | undefined;
  readonly join: (want: Want) => Source;
  /** Returns the version that the target must keep, whatever the source has now. */
  readonly kept: (source: Source) => Version | undefined;
  /** The versions to take in place of the newest ones, because they are those of one moment. */
  readonly pinned?: State | undefined;
  readonly keep: Keep;
  /** Returns the start of a rollout, if that chooses among the versions of KV secrets. */
  readonly start: () => Start | undefined;
  /** Called with each version before the consumer gets it. */
  readonly onRead: (version: Version) => void;
}

export class Reading implements PartedReader, Part {
  /** The version that the render and its parts have read from each source, or undefined if the source failed. */
  readonly seen: Map<Source, Version | undefined>;
  readonly #parts: ReadingParts;
  /** Shared with the parts. */
  readonly #render: {
    isOver: boolean;
    readonly state: Map<Source, Version>;
    /** The folders that were listed with `keeps`, each with its mount. */
    readonly keptFolders: Set<string>;
  };
  readonly #children: Reading[] = [];
  /** The sources that were read through this reader. */
  readonly #own = new Set<Source>();
  #fallback: Versions | undefined;

  constructor(parts: ReadingParts, whole?: Reading) {
    this.#parts = parts;
    this.#render = whole === undefined ? { isOver: false, state: new Map(), keptFolders: new Set() } : whole.#render;
    this.seen = whole?.seen ?? new Map();
  }

  get keep(): Keep {
    return this.#parts.keep;
  }

  /** The KV secrets and lists that were read as the newest. A version that a rollout holds back is not among them. */
  get state(): State {
    return this.#render.state;
  }

  /** What the value is made of. If a part has fallen back, its version of a source counts. */
  get versions(): Versions {
    const fresh = [this, ...this.#children.filter((child) => child.#fallback === undefined)];
    const sources = fresh.flatMap((reading) => [...reading.#own]).filter((source) => this.seen.has(source));
    return new Map([...sources.map((source) => [source, this.seen.get(source)] as const), ...this.fallbacks]);
  }

  /** The versions to which parts have fallen back. */
  get fallbacks(): Versions {
    return new Map(this.#children.flatMap((child) => [...(child.#fallback ?? [])]));
  }

  /** False if a part has fallen back. */
  get isComplete(): boolean {
    return this.#children.every((child) => child.#fallback === undefined);
  }

  get reports(): readonly HeldSecret[] {
    return reportsOf(this.versions);
  }

  part(): Part {
    const child = new Reading(this.#parts, this);
    this.#children.push(child);
    return child;
  }

  fallBack(versions: Versions): void {
    this.#fallback = versions;
  }

  async secret(path: string, parameters?: JsonObject, options: SecretOptions = {}): Promise<Secret | undefined> {
    const wanted = await this.#parts.sources.mounts.secret(path, parameters, options);
    const secret = await this.#proven({ ...wanted, once: options.once && wanted.watched === undefined }, options);
    return this.#orLast(wanted, secret);
  }

  async list(path: string, options: ListOptions = {}): Promise<readonly string[]> {
    const wanted = await this.#parts.sources.mounts.list(path, options);
    const names = namesIn(await this.#proven(wanted, options));
    if (options.keeps !== true || wanted.watched === undefined) return names;
    const folder = wanted.watched.mount + wanted.watched.name;
    const fresh = names.map((name): [string, Named] => [name, { value: name, secret: { path: folder } }]);
    this.#render.keptFolders.add(folder);
    return [...this.keep(`names in ${folder}`, new Map(fresh)).keys()].sort();
  }

  async certificate(path: string, data: JsonObject, existing?: Certificate | null): Promise<Certificate> {
    const request = { method: "PUT", path: trimAround(withoutEmptySegments(path), "/"), data } as const;
    const { certificate } = await this.#read(
      { request, certificate: { existing: existing ?? undefined } },
      existing === null,
    );
    if (certificate === undefined) throw new ResponseError(`${path} returned no certificate`);
    return certificate;
  }

  /** Reads that are still running then hold nothing. */
  end(): void {
    this.#render.isOver = true;
  }

  /** Returns the last version of a secret that has vanished from a folder which keeps its names. */
  #orLast({ watched, request }: Wanted, secret: Secret | undefined): Secret | undefined {
    if (watched === undefined) return secret;
    const path = watched.mount + watched.name;
    const folder = path.slice(0, path.lastIndexOf("/") + 1);
    if (!this.#render.keptFolders.has(folder)) return secret;
    const name = path.slice(folder.length);
    const fresh = new Map<string, Named<Secret>>();
    if (secret !== undefined) fresh.set(name, { value: secret, secret: { path: folder, report: secret.report } });
    return this.keep(`response to ${JSON.stringify([request.path, request.query])}`, fresh).get(name)?.value;
  }

  /** Reads a secret. With `kvVersion`, it counts as missing only if the path fits its mount. */
  async #proven(want: Omit<Want, "scope">, { kvVersion }: SecretOptions): Promise<Secret | undefined> {
    const { path } = want.request;
    const checkMount = async (): Promise<void> => {
      if (kvVersion === undefined) return;
      const mount = await this.#parts.sources.mounts.current(path);
      // Other engines have paths like those of version 1, and so has version 2 below data/.
      const isSpelledOut =
        mount?.kvVersion === 2 && want.request.query?.["list"] === undefined && path.startsWith(`${mount.path}data/`);
      if (mount === undefined || (mount.kvVersion ?? 1) === kvVersion || isSpelledOut) return;
      const actual = mount.kvVersion === undefined ? "is no KV engine" : `has KV version ${mount.kvVersion}`;
      throw new ResponseError(`the mount ${mount.path} ${actual}, but the path is for version ${kvVersion}`);
    };
    const { secret } = await this.#read(want).catch(async (error: unknown) => {
      if (replyOf(error)?.status === 404) await checkMount();
      throw error;
    });
    if (secret === undefined) await checkMount();
    return secret;
  }

  async #read(want: Omit<Want, "scope">, needsResponse = false): Promise<Version> {
    const { scope, join, kept, pinned, onRead } = this.#parts;
    assert(!this.#render.isOver, "a reader is used only during its render");
    const source = join({ ...want, scope });
    this.#own.add(source);
    const keptVersion = kept(source);
    if (keptVersion !== undefined) this.seen.set(source, keptVersion);
    for (;;) {
      const earlier = this.seen.get(source);
      if (earlier !== undefined) return earlier;
      await (needsResponse ? source.replaceExisting() : source.load()).catch((error: unknown) => {
        if (!this.seen.has(source)) this.seen.set(source, undefined);
        throw error;
      });
      // A credential is taken and held in one step, so that it cannot be retired in between.
      const newest = pinned?.get(source) ?? source.version;
      const choice = newest && this.#choose(source, newest);
      const version = choice === undefined ? newest : await choice;
      if (version === undefined || this.seen.get(source) !== undefined) continue;
      this.seen.set(source, version);
      if (this.#render.isOver) continue;
      if (version === newest && isPartOfState(source.wanted)) this.#render.state.set(source, version);
      onRead(version);
    }
  }

  /** Returns the choice of a rollout, or undefined if there is none to make. */
  #choose(source: Source, newest: Version): Promise<Version> | undefined {
    const { folder } = source.wanted;
    if (folder?.hasVersions === true)
      return this.#parts.start()?.chooseNames(source, newest, () => this.#presentNames(folder.path, newest));
    return newest.secret?.kvVersion === 2 ? this.#parts.start()?.choose(source, newest) : undefined;
  }

  /** A deleted secret is still listed. One that cannot be read counts as present, and fails when the consumer reads it. */
  async #presentNames(folder: string, list: Version): Promise<readonly string[]> {
    const { sources, scope, join } = this.#parts;
    const isPresent = async (name: string): Promise<boolean> => {
      const wanted = await sources.mounts.secret(folder + name, undefined, { exact: true, isName: true });
      assert(!this.#render.isOver, "a reader is used only during its render");
      const source = join({ ...wanted, scope });
      await source.load();
      return hasValues(source.version?.secret);
    };
    const names = namesIn(list.secret).filter((name) => !name.endsWith("/"));
    const found = await Promise.all(names.map((name) => isPresent(name).catch(() => true)));
    return names.filter((_, i) => found[i]);
  }
}
