/** Finds what a server with Vault's API has: what a transfer copies, what it leaves out, and what cannot be read. */

import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { scan } from "@strongroom/client/commands";
import { DEFAULT_POLICY, isImmutablePolicy } from "@strongroom/policy";
import { isEditedDefault } from "./default-policy.ts";
import { Failures } from "./failures.ts";
import { type Entry, type KvMount, kvPath, type LeftOut, type Outline } from "./items.ts";
import { BUILT_IN, type MountInfo, mountTable } from "./mount-table.ts";
import type { Kind } from "./move/kind.ts";
import { kindsIn } from "./move/mount-kinds.ts";
import { otherSettings } from "./move/settings.ts";
import { IDENTITY_KINDS, NAMESPACES, SYSTEM_KINDS, TOKEN_KINDS } from "./move/system-kinds.ts";
import type { PacedApi } from "./paced-api.ts";
import { policySettings } from "./policy-settings.ts";
import { POLICIES, type Selection } from "./selection.ts";

type Body = Readonly<Record<string, unknown>>;

const NOT_COPIED = "An export does not copy them";
const NOT_LISTED = `${NOT_COPIED}, and this token may not see whether there are any`;
const BUILT_IN_MOUNTS = {
  "sys/": [NAMESPACES, ...SYSTEM_KINDS],
  "identity/": IDENTITY_KINDS,
  "auth/token/": TOKEN_KINDS,
};

/**
 * Lists the selected contents of a server. Throws `RemoteError` if the server is unavailable, is not a server of this
 * API, or does not know the token.
 */
export function outlineOf(api: PacedApi, selection: Selection): Promise<Outline> {
  return new OutlineReader(api, selection).read();
}

/** The names of all secrets in a mount. A folder that cannot be listed is added to `unread`. */
export async function secretNames(api: PacedApi, mount: KvMount, unread: Failures): Promise<readonly string[]> {
  const all = await scannedNames(api, mount);
  if (all !== undefined) return all;
  const found = await scan(api, kvPath(mount, "metadata", ""), {
    attempt: (folder, list) => unread.attempt(mount.path + folder, list),
  });
  return (found.body.data?.["keys"] ?? []) as readonly string[];
}

/** The names of all secrets in a mount, from one request. Undefined if the server or the token cannot scan. */
export async function scannedNames(api: PacedApi, mount: KvMount): Promise<readonly string[] | undefined> {
  const { status, json } = await api.send({
    method: "GET",
    path: kvPath(mount, "metadata", ""),
    query: { scan: "true" },
  });
  const keys = json?.data?.["keys"];
  return status === 200 && Array.isArray(keys) ? keys.map(String).sort() : undefined;
}

class OutlineReader {
  readonly #api: PacedApi;
  readonly #selection: Selection;
  readonly #entries: Entry[] = [];
  readonly #mounts: Outline["mounts"][number][] = [];
  readonly #leftOut: LeftOut[] = [];
  readonly #unread = new Failures();

  constructor(api: PacedApi, selection: Selection) {
    this.#api = api;
    this.#selection = selection;
  }

  async read(): Promise<Outline> {
    for (const [path, info] of await this.#mountTable("secret")) {
      if (info.type === "kv" || info.type === "generic") await this.#kvEngine(path, info);
      else await this.#otherMount(path, info, "engine");
    }
    for (const [path, info] of await this.#mountTable("auth")) {
      if (info.type === "approle" || info.type === "userpass") await this.#authMethod(path, info);
      else await this.#otherMount(path, info, "auth method");
    }
    if (this.#selection.includes(POLICIES)) await this.#policies();
    for (const [mount, collections] of Object.entries(BUILT_IN_MOUNTS)) {
      if (this.#selection.includes(mount)) await this.#collections(mount, collections, "");
    }
    const unread = this.#unread.reasons;
    return { entries: this.#entries, mounts: this.#mounts, leftOut: this.#leftOut, unread, notExported: [] };
  }

  /** The selected mounts, without the built-in ones. */
  async #mountTable(category: "auth" | "secret"): Promise<(readonly [path: string, info: MountInfo])[]> {
    const prefix = category === "auth" ? "auth/" : "";
    const isHere = (place: string): boolean =>
      place !== POLICIES && place.startsWith("auth/") === (category === "auth");
    if (!this.#selection.mayInclude(isHere)) return [];
    const { table, denied } = await mountTable(this.#api, category);
    if (denied !== undefined && this.#selection.isEverything) this.#unread.reasons.set(denied.path, denied.reason);
    return table
      .filter(([at, { type }]) => !BUILT_IN.test(type) && this.#selection.includes(prefix + at))
      .map(([at, info]) => [prefix + at, info]);
  }

  async #kvEngine(path: string, info: MountInfo): Promise<void> {
    const mount: KvMount = { path, versioned: info.options?.["version"] === "2" };
    const body = mountBody({ ...info, type: "kv" });
    this.#entries.push({ kind: "mount", path: `sys/mounts/${path.slice(0, -1)}`, body });
    if (mount.versioned) {
      await this.#entry("KV settings", `${path}config`, ({ max_versions, cas_required, delete_version_after }) => ({
        max_versions,
        cas_required,
        delete_version_after,
      }));
    }
    this.#mounts.push({ mount, names: await secretNames(this.#api, mount, this.#unread) });
    const backend = backendOf(CATALOGUE, { category: "secret", type: "kv", options: info.options ?? {} });
    const others = (backend ? kindsIn(backend) : []).filter(({ isOptional }) => isOptional);
    await this.#collections(path, others, ` of ${path}`);
  }

  async #authMethod(mount: string, info: MountInfo): Promise<void> {
    this.#entries.push({ kind: "auth method", path: `sys/${mount.slice(0, -1)}`, body: mountBody(info) });
    if (info.type === "userpass") {
      for (const name of await this.#keys(`${mount}users`)) await this.#entry("user", `${mount}users/${name}`);
      return;
    }
    for (const name of await this.#keys(`${mount}role`)) {
      const path = `${mount}role/${name}`;
      const read = await this.#entry("role", path, roleBody);
      if (read) await this.#entry("role ID", `${path}/role-id`);
    }
  }

  async #policies(folder = "sys/policies/acl/"): Promise<void> {
    for (const name of await this.#keys(folder)) {
      const path = folder + name;
      if (name.endsWith("/")) await this.#policies(path);
      else await this.#policy(path, path.split("/").slice(3).join("/"));
    }
  }

  async #policy(path: string, name: string): Promise<void> {
    if (isImmutablePolicy(name)) return;
    const data = (await this.#unread.attempt(path, () => this.#data(path))) ?? {};
    const { policy } = data;
    if (typeof policy !== "string" || (name === DEFAULT_POLICY && !isEditedDefault(policy))) return;
    this.#entries.push({ kind: "policy", path, body: { policy, ...policySettings(data) } });
  }

  async #otherMount(path: string, { type }: MountInfo, kind: "auth method" | "engine"): Promise<void> {
    const backend = backendOf(CATALOGUE, { category: kind === "engine" ? "secret" : "auth", type });
    const reason =
      backend === undefined
        ? `Strongroom has no ${kind} of this type`
        : `Strongroom has this ${kind}, but an export does not copy it. An import from this server does`;
    this.#leftOut.push({ what: `${path} (${type})`, names: [], reason });
    const listed = (backend ? kindsIn(backend) : []).filter((each) => each.path.endsWith("/"));
    await this.#collections(path, listed, ` of ${path}`);
  }

  /** `owner` follows the name of each collection in the report. */
  async #collections(mount: string, kinds: readonly Kind[], owner: string): Promise<void> {
    for (const kind of kinds) {
      if (kind.clusterWide && this.#api.inNamespace) continue;
      const isListed = kind.path.endsWith("/") && kind.table === undefined;
      const request = { method: isListed ? "LIST" : "GET", path: mount + kind.path.replace(/\/$/, "") } as const;
      // A server without the feature responds with 400, 404 or 405.
      const accepted = [404, 405, ...(isListed ? [] : [400]), ...(kind.isOptional ? [403] : [])];
      const response = await this.#unread.attempt(request.path, () => this.#api.call(request, accepted));
      if (response?.status === 403) this.#leftOut.push({ what: kind.what + owner, names: [], reason: NOT_LISTED });
      if (response?.status !== 200) continue;
      const names = this.#namesIn(kind, response.json?.data ?? {}).filter((name) => !kind.builtIn?.includes(name));
      const reason = [NOT_COPIED, adviceFor(kind) ?? []].flat().join(". ");
      if (names.length > 0) this.#leftOut.push({ what: kind.what + owner, names, reason });
    }
  }

  /** The names of the objects, or for a single object those of its settings. */
  #namesIn({ path, table, isDefault, byId, stage }: Kind, data: Body): readonly string[] {
    if (table !== undefined) return Object.keys(table(data));
    if (!path.endsWith("/")) return isDefault?.(data, "") ? [] : otherSettings(data, []).toSorted();
    const details = (data["key_info"] ?? {}) as Readonly<Record<string, Body | undefined>>;
    // A namespace also lists the MFA methods of the root, which are not its own.
    const own = keysIn(data).filter((key) => !this.#api.inNamespace || details[key]?.["namespace_id"] !== "root");
    // The name of an alias may be a credential.
    if (byId === undefined || stage === "alias") return own;
    return own.map((key) => (details[key]?.["name"] as string | undefined) || key);
  }

  /** Returns false if the entry could not be read. */
  async #entry(kind: Entry["kind"], path: string, bodyOf = (data: Body): Body => data): Promise<boolean> {
    const data = await this.#unread.attempt(path, () => this.#data(path));
    if (data !== undefined) this.#entries.push({ kind, path, body: bodyOf(data) });
    return data !== undefined;
  }

  async #keys(folder: string): Promise<readonly string[]> {
    const path = folder.replace(/\/$/, "");
    const response = await this.#unread.attempt(path, () => this.#api.call({ method: "LIST", path }, [404]));
    return keysIn(response?.json?.data ?? {});
  }

  async #data(path: string): Promise<Body> {
    return (await this.#api.call({ method: "GET", path })).json?.data ?? {};
  }
}

function adviceFor(kind: Kind): string | undefined {
  if (kind === NAMESPACES) return "Create each one, and copy it with -remote-namespace and -namespace";
  return kind.restricts || kind.stage === "identity" || kind.stage === "alias"
    ? "Clients may have more access without them"
    : undefined;
}

function keysIn({ keys }: Body): readonly string[] {
  return Array.isArray(keys) ? keys.map(String) : [];
}

function roleBody(data: Body): Body {
  const { local_secret_ids: _, ...body } = data;
  return body;
}

function mountBody({ type, description, options, config }: MountInfo): Body {
  const seconds = (value: unknown): string => `${Number(value ?? 0)}s`;
  const ttls = {
    default_lease_ttl: seconds(config["default_lease_ttl"]),
    max_lease_ttl: seconds(config["max_lease_ttl"]),
  };
  return { type, description, options: options ?? {}, config: { ...config, ...ttls } };
}
