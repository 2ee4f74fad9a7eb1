/** Divides what `-only` selects at a server into the places that an export copies, and the objects that it leaves out. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { BatchingSource } from "../batching-source.ts";
import { Failures } from "../failures.ts";
import { inventoryOf } from "../import/inventory.ts";
import { type Body, type Kind, strings, without } from "../import/kind.ts";
import { kindsIn } from "../import/mount-kinds.ts";
import type { Exported } from "../import/plan.ts";
import { otherSettings } from "../import/settings.ts";
import { IDENTITY_KINDS, NAMESPACES, SYSTEM_KINDS, TOKEN_KINDS } from "../import/system-kinds.ts";
import type { LeftOut } from "../items.ts";
import { BUILT_IN, type MountInfo, mountTable } from "../mount-table.ts";
import type { PacedApi } from "../paced-api.ts";
import { POLICIES, Selection } from "../selection.ts";

const EXPORTED_TYPES = ["kv", "generic", "approle", "userpass"];
const NOT_COPIED = "An export does not copy them";
const NOT_LISTED = `${NOT_COPIED}, and this token may not see whether there are any`;
const BUILT_IN_MOUNTS = {
  "sys/": [NAMESPACES, ...SYSTEM_KINDS],
  "identity/": IDENTITY_KINDS,
  "auth/token/": TOKEN_KINDS,
};

/** Throws `RemoteError` as `inventoryOf` does, and `LocalError` if a selected part does not exist. */
export async function readForExport(api: PacedApi, asked: Selection): Promise<Exported> {
  const scope = new ExportScope(api);
  for (const [category, prefix] of [
    ["secret", ""],
    ["auth", "auth/"],
  ] as const) {
    const { table, denied } = await mountTable(api, category);
    if (denied !== undefined && asked.isEverything) scope.unread.reasons.set(denied.path, denied.reason);
    for (const [at, info] of table)
      if (!BUILT_IN.test(info.type) && asked.includes(prefix + at)) await scope.addMount(category, prefix + at, info);
  }
  for (const [mount, kinds] of Object.entries(BUILT_IN_MOUNTS))
    if (asked.includes(mount)) await scope.leaveOut(mount, kinds, "");
  const selection = new Selection([...scope.mounts, ...(asked.includes(POLICIES) ? [POLICIES] : [])], false);
  asked.requireMatches();
  // Identities matter only for the logins that they restrict.
  const hasLogins = scope.mounts.some((path) => path.startsWith("auth/"));
  const from = await inventoryOf(
    api,
    selection,
    (kind) => !kind.isOptional && (hasLogins || !IDENTITY_KINDS.includes(kind)),
  );
  // The rule has no effect in a mount without a limit, so it must not make the mount differ from one at the destination.
  for (const { path } of from.kvMounts.filter(({ maxVersions }) => !maxVersions)) {
    const config = from.items.get(`${path}config`);
    if (config) from.items.set(config.path, { ...config, body: without(config.body, ["greater_max_versions_wins"]) });
  }
  const unread = new Map([...scope.unread.reasons, ...from.unread]);
  return { from, unread, selection, leftOut: scope.leftOut, source: api, secrets: new BatchingSource(api) };
}

class ExportScope {
  readonly mounts: string[] = [];
  readonly leftOut: LeftOut[] = [];
  readonly unread = new Failures();
  readonly #api: PacedApi;

  constructor(api: PacedApi) {
    this.#api = api;
  }

  async addMount(category: "auth" | "secret", path: string, { type, options }: MountInfo): Promise<void> {
    const backend = backendOf(CATALOGUE, { category, type, options: options ?? {} });
    const [isCopied, noun] = [EXPORTED_TYPES.includes(type), category === "auth" ? "auth method" : "engine"];
    const reason = backend
      ? `Strongroom has this ${noun}, but an export does not copy it. An import from this server does`
      : `Strongroom has no such ${noun} built in, and an export cannot read the data of a plugin. A backup or a complete move brings it`;
    if (isCopied) this.mounts.push(path);
    else this.leftOut.push({ what: `${path} (${type})`, names: [], reason });
    const others = backend && kindsIn(backend).filter((kind) => (isCopied ? kind.isOptional : kind.path.endsWith("/")));
    await this.leaveOut(path, others ?? [], ` of ${path}`);
  }

  /** `owner` follows the name of each collection in the report. */
  async leaveOut(mount: string, kinds: readonly Kind[], owner: string): Promise<void> {
    for (const kind of kinds) {
      if (kind.clusterWide && this.#api.inNamespace) continue;
      const isListed = kind.path.endsWith("/") && kind.table === undefined;
      const request = { method: isListed ? "LIST" : "GET", path: mount + kind.path.replace(/\/$/, "") } as const;
      // A server without the feature responds with 400, 404 or 405.
      const accepted = [404, 405, ...(isListed ? [] : [400]), ...(kind.isOptional ? [403] : [])];
      const response = await this.unread.attempt(request.path, () => this.#api.call(request, accepted));
      if (response?.status === 403) this.leftOut.push({ what: kind.what + owner, names: [], reason: NOT_LISTED });
      if (response?.status !== 200) continue;
      const names = this.#namesIn(kind, response.json?.data ?? {}).filter((name) => !kind.builtIn?.includes(name));
      const reason = [NOT_COPIED, adviceFor(kind) ?? []].flat().join(". ");
      if (names.length > 0) this.leftOut.push({ what: kind.what + owner, names, reason });
    }
  }

  /** The names of the objects, or for a single object those of its settings. */
  #namesIn({ path, table, isDefault, byId, stage }: Kind, data: Body): readonly string[] {
    if (table !== undefined) return Object.keys(table(data));
    if (!path.endsWith("/")) return isDefault?.(data, "") ? [] : otherSettings(data, []).toSorted();
    const details = (data["key_info"] ?? {}) as Readonly<Record<string, Body | undefined>>;
    // A namespace also lists the MFA methods of the root, which are not its own.
    const own = strings(data["keys"]).filter(
      (key) => !this.#api.inNamespace || details[key]?.["namespace_id"] !== "root",
    );
    // The name of an alias may be a credential.
    if (byId === undefined || stage === "alias") return own;
    return own.map((key) => (details[key]?.["name"] as string | undefined) || key);
  }
}

function adviceFor(kind: Kind): string | undefined {
  if (kind === NAMESPACES) return "Create each one, and copy it with -remote-namespace and -namespace";
  return kind.restricts || kind.stage === "identity" || kind.stage === "alias"
    ? "Clients may have more access without them"
    : undefined;
}
