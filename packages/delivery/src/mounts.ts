/** Finds the mount of a path, and from it the request that reads the path and the watch that covers it. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type ApiRequest, isInvalidToken, type JsonObject, replyOf } from "@strongroom/client/http";
import { Slots } from "@strongroom/runtime";
import type { Surroundings } from "./surroundings.ts";
import type { ListOptions, SecretOptions } from "./types.ts";

interface Mount {
  /** The path with a trailing slash. */
  readonly path: string;
  readonly kvVersion: 1 | 2 | undefined;
  /** The prefix of the secrets whose changes the engine announces. */
  readonly watchedPrefix: string | undefined;
}

/** A request, and what is known about its response. */
export interface Wanted {
  readonly request: Pick<ApiRequest, "method" | "path" | "query" | "data">;
  readonly kvVersion?: 1 | 2 | undefined;
  readonly watched?: Watched | undefined;
  readonly once?: boolean | undefined;
  /** Set for the list of a folder of KV whose secrets are all read. `path` is the start of their paths, such as `secret/data/shop/`. */
  readonly folder?: { readonly path: string; readonly hasVersions: boolean } | undefined;
}

interface Watched {
  readonly mount: string;
  /** The name of a secret below the mount, or of a folder with a trailing slash. The mount's own folder is empty. */
  readonly name: string;
  /** False if the watch may miss changes: it reports only secrets whose values the token may read. */
  readonly complete: boolean;
}

const KV_SECTION = /^(?:data|metadata|subkeys)\//;
const BUILT_IN = /^(?:sys|auth|identity|cubbyhole)\//;

export class Mounts {
  readonly #around: Surroundings;
  readonly #known = new Map<string, Mount>();
  /** One lookup runs at a time for each first segment, so that many paths of one mount share it. */
  readonly #lookups = new Slots(1);

  constructor(around: Surroundings) {
    this.#around = around;
  }

  async secret(text: string, parameters: JsonObject | undefined, options: SecretOptions): Promise<Wanted> {
    const { path, query } = splitPath(text, options);
    const mount = await this.#find(path);
    const hasParameters = Object.keys(parameters ?? {}).length > 0;
    const { method = hasParameters && mount?.kvVersion === undefined ? "PUT" : "GET" } = options;
    if (method !== "GET") return { request: { method, path, query, data: parameters ?? {} } };
    for (const [name, value] of Object.entries(parameters ?? {})) query[name] = String(value);
    if (mount === undefined) return { request: { method, path, query } };
    const given = path.slice(mount.path.length);
    const needsData = mount.kvVersion === 2 && !options.exact && (options.isName || !KV_SECTION.test(given));
    const below = needsData ? `data/${given}` : given;
    const request = { method, path: needsData ? mount.path + below : path, query };
    return { request, kvVersion: mount.kvVersion, watched: watchedAt(mount, below) };
  }

  async list(text: string, { readsAll }: ListOptions = {}): Promise<Wanted> {
    const path = withoutEmptySegments(text).replace(/\/?$/, "/");
    const mount = await this.#find(path);
    const request = { method: "GET", path, query: { list: "true" } } as const;
    if (mount?.kvVersion === undefined) return { request };
    const given = path.slice(mount.path.length);
    const name = mount.kvVersion === 2 ? given.replace(/^metadata\//, "") : given;
    const hasVersions = mount.kvVersion === 2;
    return {
      request: hasVersions ? { ...request, path: `${mount.path}metadata/${name}` } : request,
      watched: { mount: mount.path, name, complete: false },
      folder: readsAll ? { path: `${mount.path}${hasVersions ? "data/" : ""}${name}`, hasVersions } : undefined,
    };
  }

  /** Looks up the mount of a path anew. Undefined if the token sees none. */
  async current(path: string): Promise<Mount | undefined> {
    return BUILT_IN.test(path)
      ? undefined
      : this.#lookups.use(this.#around.stopped, () => this.#lookUp(path), path.split("/")[0]);
  }

  /** The next read below the mount looks it up again, since it may have been moved, or given versions. */
  forget(mount: string): void {
    this.#known.delete(mount);
  }

  async #find(path: string): Promise<Mount | undefined> {
    if (BUILT_IN.test(path)) return undefined;
    const lookUp = async (): Promise<Mount | undefined> => this.#recall(path) ?? this.#lookUp(path);
    return this.#recall(path) ?? this.#lookups.use(this.#around.stopped, lookUp, path.split("/")[0]);
  }

  #recall(path: string): Mount | undefined {
    for (const mount of this.#known.values()) if (`${path}/`.startsWith(mount.path)) return mount;
    return undefined;
  }

  /** Undefined if the token sees no mount there. The request for the path itself then reports the reason. */
  async #lookUp(path: string): Promise<Mount | undefined> {
    const { session } = this.#around;
    await session.authenticated();
    try {
      const { body } = await session.call({ method: "GET", path: `sys/internal/ui/mounts/${path}` });
      const mount = mountFrom((body["data"] ?? {}) as JsonObject);
      if (mount === undefined || !`${path}/`.startsWith(mount.path)) return undefined;
      this.#known.set(mount.path, mount);
      return mount;
    } catch (error) {
      const isHidden = [403, 404].includes(replyOf(error)?.status ?? 0);
      if (isHidden && !isInvalidToken(error)) return undefined;
      throw error;
    }
  }
}

/** True if the path names a credential that stays the same from one read to the next, as that of a static role does. */
export function namesStaticCredential(path: string): boolean {
  return CATALOGUE.some(
    ({ type, watchedPrefix }) => type !== "kv" && watchedPrefix && path.includes(`/${watchedPrefix}`),
  );
}

/** A template that joins a folder and a name often doubles the slash. A trailing one stays. */
export function withoutEmptySegments(path: string): string {
  const segments = path.split("/");
  return segments.filter((segment, at) => segment !== "" || at === segments.length - 1).join("/");
}

function splitPath(text: string, { isName }: SecretOptions): { path: string; query: Record<string, string> } {
  const at = isName || !text.includes("?") ? text.length : text.indexOf("?");
  const query = Object.fromEntries(new URLSearchParams(text.slice(at)));
  return { path: withoutEmptySegments(text.slice(0, at)), query };
}

function mountFrom({ path, type, options }: JsonObject): Mount | undefined {
  if (typeof path !== "string" || typeof type !== "string") return undefined;
  const engine = backendOf(CATALOGUE, { category: "secret", type, options: options as JsonObject | null });
  const kvVersion = engine?.type === "kv" ? (engine.options?.["version"] === "2" ? 2 : 1) : undefined;
  return { path, kvVersion, watchedPrefix: engine?.watchedPrefix };
}

function watchedAt({ path: mount, kvVersion, watchedPrefix }: Mount, below: string): Watched | undefined {
  if (watchedPrefix !== undefined && below.startsWith(watchedPrefix)) {
    // Engines other than KV may store a role under another spelling of its name.
    const name = below.slice(watchedPrefix.length);
    return { mount, name, complete: kvVersion !== undefined || name === name.toLowerCase() };
  }
  if (kvVersion !== 2 || !KV_SECTION.test(below)) return undefined;
  return { mount, name: below.replace(KV_SECTION, ""), complete: false };
}
