/** Reads the objects of a server, in its namespace and in all below it. Both ends of an import are read in this way. */
import { CATALOGUE, type Catalogue } from "@strongroom/catalogue";
import { isImmutablePolicy } from "@strongroom/policy";
import { forEachAtOnce } from "../at-once.ts";
import { Failures } from "../failures.ts";
import type { KvMount } from "../items.ts";
import { BUILT_IN, mountTable } from "../mount-table.ts";
import type { PacedApi } from "../paced-api.ts";
import { POLICIES, type Selection } from "../selection.ts";
import { type Body, get, type Item, type Kind, type Place, strings } from "./kind.ts";
import { backendOfMount, kindsIn } from "./mount-kinds.ts";
import { withoutOlderNames } from "./settings.ts";
import { AUTH_MOUNTS, IDENTITY_KINDS, MOUNTS, NAMESPACES, POLICY, SYSTEM_KINDS, TOKEN_KINDS } from "./system-kinds.ts";

export interface Inventory {
  /** The key is the path, and the order is that of the tables. */
  readonly items: Map<string, Item>;
  /** The paths that could not be read or listed, with the reasons. */
  readonly unread: ReadonlyMap<string, string>;
  /** The same for what was read only to judge access. */
  readonly unknown: ReadonlyMap<string, string>;
  readonly kvMounts: KvMount[];
  /** The folders and single objects that were selected and read. */
  readonly covered: ReadonlySet<string>;
  /** The folders and single objects that restrict the logins of an auth method, each with its mount. */
  readonly restrictions: ReadonlyMap<string, string>;
  /** A namespace or a table of mounts was not read, so an ID that no object has may still name one. */
  isPartial?: boolean;
}

/** Throws `RemoteError` if the server is unavailable, is not a server of this API, or does not know the token. */
export async function inventoryOf(
  api: PacedApi,
  selection: Selection,
  reads: (kind: Kind) => boolean = () => true,
  catalogue: Catalogue = CATALOGUE,
): Promise<Inventory> {
  const reader = new InventoryReader(api, selection, reads, catalogue);
  await reader.readNamespace("", false);
  return reader.inventory;
}

/** The path that the objects of a mount begin with. */
export function mountPathOf({ kind, namespace, name }: Item): string {
  return `${namespace}${kind === AUTH_MOUNTS ? "auth/" : ""}${name}/`;
}

export function mountItemPath({ path, namespace = "" }: Pick<KvMount, "namespace" | "path">): string {
  return `${namespace}sys/${MOUNTS.path}${path.slice(namespace.length, -1)}`;
}

/** Reads one object. Undefined if it does not exist. */
export async function readItem(api: PacedApi, kind: Kind, place: Place, selected: boolean): Promise<Item | undefined> {
  const { mount, name, path } = place;
  let data: Body | undefined = {};
  if (kind.table !== undefined) {
    const table = kind.table((await get(api, mount + kind.path.slice(0, -1))) ?? {});
    data = table[name] ?? table[`${name}/`];
  } else if (kind.path !== "issuers/" && (kind.obstacle === undefined || kind.body !== undefined)) {
    data = await get(api, path);
  }
  if (data === undefined) return undefined;
  // A namespace also lists the MFA methods of the root, which are not its own.
  if (data["namespace_id"] === "root" && (api.inNamespace || place.namespace !== "")) return undefined;
  const more = await kind.more?.((inMount) => get(api, mount + inMount), name, data);
  return itemOf(kind, place, { ...data, ...more, ...(await kind.inherited?.(api, place, data)) }, selected);
}

export function itemOf(kind: Kind, { namespace, mount, name, path }: Place, data: Body, selected: boolean): Item {
  const id = kind.id === undefined ? undefined : String(data[kind.id]);
  const body = withoutOlderNames(kind.body?.(data) ?? data);
  return { kind, namespace, mount, name, path, id, selected, body, lost: kind.lost?.(data) ?? [] };
}

class InventoryReader {
  readonly #api: PacedApi;
  readonly #selection: Selection;
  readonly #reads: (kind: Kind) => boolean;
  readonly #catalogue: Catalogue;
  readonly #restrictions = new Map<string, string>();
  readonly #unread = new Failures();
  readonly #unknown = new Failures();
  readonly #kvMounts: KvMount[] = [];
  readonly #covered = new Set<string>();
  readonly inventory: Inventory = {
    items: new Map(),
    unread: this.#unread.reasons,
    unknown: this.#unknown.reasons,
    kvMounts: this.#kvMounts,
    covered: this.#covered,
    restrictions: this.#restrictions,
  };

  constructor(api: PacedApi, selection: Selection, reads: (kind: Kind) => boolean, catalogue: Catalogue) {
    this.#reads = reads;
    this.#catalogue = catalogue;
    this.#api = api;
    this.#selection = selection;
  }

  /** `whole`: `-only` names the namespace, or one above it. */
  async readNamespace(namespace: string, whole: boolean): Promise<void> {
    const selects = (place: string): boolean =>
      this.#selection.includes(place === POLICIES && namespace !== "" ? `${namespace}${place}/` : namespace + place) ||
      whole;
    const judgesAccess =
      whole || this.#selection.mayInclude((place) => /(?:^|\/)(?:auth|identity|policies)(?:\/|$)/.test(place));
    await this.#mounts(namespace, MOUNTS, selects, whole);
    if (judgesAccess) await this.#mounts(namespace, AUTH_MOUNTS, selects, whole);
    const builtIn = [
      ["identity/", "identity/", IDENTITY_KINDS],
      [POLICIES, "sys/", [POLICY]],
      ["sys/", "sys/", SYSTEM_KINDS],
    ] as const;
    for (const [place, mount, kinds] of builtIn) {
      const selected = selects(place);
      for (const kind of kinds) {
        const concernsAccess = kind.restricts ?? (place !== "sys/" && kind.stage !== undefined);
        if (selected || (judgesAccess && concernsAccess))
          await this.#kind(kind, { namespace, mount: namespace + mount }, selected);
      }
    }
    await this.#namespaces(namespace, { whole, listed: selects("sys/") });
  }

  async #namespaces(namespace: string, { whole, listed }: { whole: boolean; listed: boolean }): Promise<void> {
    const folder = `${namespace}sys/namespaces`;
    const failures = listed ? this.#unread : new Failures();
    if (listed) this.#covered.add(`${folder}/`);
    for (const key of strings((await failures.attempt(folder, () => get(this.#api, folder, "LIST")))?.["keys"])) {
      const [child, name] = [namespace + key, key.slice(0, -1)];
      const all = this.#selection.includes(child) || whole;
      const enters = all || this.#selection.mayInclude((place) => place.startsWith(child));
      if (!all) this.inventory.isPartial = true;
      if (!enters && !listed) continue;
      await this.#items(NAMESPACES, [{ namespace, mount: `${namespace}sys/`, name, path: `${folder}/${name}` }], true);
      if (enters) await this.#unread.attempt(child, () => this.readNamespace(child, all));
    }
    if (!listed && failures.reasons.size > 0) this.inventory.isPartial = true;
  }

  async #mounts(namespace: string, kind: Kind, selects: (place: string) => boolean, whole: boolean): Promise<void> {
    const isWhole = whole || this.#selection.isEverything;
    const prefix = kind === AUTH_MOUNTS ? "auth/" : "";
    const { table, denied } = await mountTable(this.#api, kind === AUTH_MOUNTS ? "auth" : "secret", namespace);
    if (denied !== undefined) this.inventory.isPartial = true;
    if (denied !== undefined && isWhole) this.#unread.reasons.set(denied.path, denied.reason);
    for (const [at, info] of table) {
      const isToken = prefix !== "" && at === "token/";
      if (BUILT_IN.test(info.type) && !isToken) continue;
      const selected = selects(prefix + at);
      const name = at.slice(0, -1);
      const place = { namespace, mount: `${namespace}sys/`, name, path: `${namespace}sys/${kind.path}${name}` };
      const inherited = selected && this.#reads(kind) ? await kind.inherited?.(this.#api, place, { ...info }) : {};
      const item = itemOf(kind, place, { ...info, ...inherited }, selected);
      this.inventory.items.set(item.path, item);
      if (!selected) continue;
      const [type, mount] = [String(item.body["type"]), mountPathOf(item)];
      const versioned = item.body["version"] === "2";
      const backend = backendOfMount(this.#catalogue, item);
      for (const each of isToken ? TOKEN_KINDS : backend ? kindsIn(backend) : []) {
        if (each.restricts) this.#restrictions.set(mount + each.path, mount);
        await this.#kind(each, { namespace, mount }, true);
      }
      const maxVersions = Number(this.inventory.items.get(`${mount}config`)?.body["max_versions"] ?? 0);
      if (type === "kv") this.#kvMounts.push({ path: mount, versioned, namespace, maxVersions });
    }
    if (denied === undefined && isWhole) this.#covered.add(`${namespace}sys/${kind.path}`);
  }

  async #kind(kind: Kind, at: Pick<Place, "mount" | "namespace">, selected: boolean): Promise<void> {
    if (!this.#reads(kind)) return;
    if (kind.clusterWide && (this.#api.inNamespace || at.namespace !== "")) return;
    const base = at.mount + kind.path;
    const names = kind.path.endsWith("/") ? await this.#names(kind, base, selected) : [""];
    if (selected) this.#covered.add(base);
    const wanted = names.filter((name) => kind !== POLICY || !isImmutablePolicy(name));
    await this.#items(
      kind,
      wanted.map((name) => ({ ...at, name, path: base + name })),
      selected,
    );
  }

  async #names(kind: Kind, folder: string, selected: boolean): Promise<readonly string[]> {
    const path = folder.slice(0, -1);
    const failures = selected && !kind.isOptional ? this.#unread : this.#unknown;
    const data = (await failures.attempt(path, () => get(this.#api, path, kind.table ? "GET" : "LIST"))) ?? {};
    if (kind.table !== undefined) return Object.keys(kind.table(data)).map((name) => name.replace(/\/$/, ""));
    const names: string[] = [];
    for (const key of strings(data["keys"])) {
      const below = key.endsWith("/") ? await this.#names(kind, folder + key, selected) : [""];
      for (const name of below) names.push(key + name);
    }
    return names;
  }

  /** Reads several objects at a time, and adds them in the order of `places`. */
  async #items(kind: Kind, places: readonly Place[], selected: boolean): Promise<void> {
    const failures = selected && !kind.isOptional ? this.#unread : this.#unknown;
    const read = new Map<Place, Item | undefined>();
    await forEachAtOnce(places, async (place) => {
      read.set(place, await failures.attempt(place.path, () => readItem(this.#api, kind, place, selected)));
    });
    for (const place of places) {
      const item = read.get(place);
      if (item !== undefined) this.inventory.items.set(item.path, item);
      // The MFA methods that a namespace lists may be those of the root.
      else if (place.name !== "" && !kind.path.startsWith("mfa/method/") && !failures.reasons.has(place.path)) {
        failures.reasons.set(place.path, "the server lists it, but does not show it");
      }
    }
  }
}
