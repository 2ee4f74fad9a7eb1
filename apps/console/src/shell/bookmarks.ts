/** Translates the addresses of Vault's console, which begin with `/ui/vault/`, so that bookmarks keep working. */

/** The words after the mount that come before a secret's or a folder's path. */
const KV_VIEWS = ["show", "edit", "list", "versions", "metadata"];
/** The pages below `access/` and their places here. Those that end in a slash take the next segment along. */
const ACCESS: readonly (readonly [string, string])[] = [
  ["identity/entities", "/people/"],
  ["identity/groups", "/people/groups/"],
  ["control-groups", "/approvals/"],
  ["mfa", "/people/mfa"],
  ["namespaces", "/access/namespaces"],
  ["leases", "/engines"],
];

/**
 * Returns the page for what follows `/ui/vault/`, or undefined if there is none. Both are escaped as in a URL, where Vault
 * writes a slash within a name as `%2F`. `isStore` tells whether a mount, such as `secret/`, is a key-value engine.
 */
export function pageOfBookmark(address: string, isStore: (mount: string) => boolean): string | undefined {
  const [area = "", ...rest] = address
    .split("/")
    .filter(Boolean)
    .map((each) => each.replaceAll(/%2F/gi, "/"));
  switch (area) {
    case "":
    case "auth":
    case "dashboard":
      return "/";
    case "init":
    case "unseal":
      return "/ceremony";
    case "storage":
      return "/cluster";
    case "secrets":
    case "secrets-engines":
      return secretPage(rest, isStore);
    case "policies":
      return "/access/policies";
    case "policy":
      return `/access/policies/${rest[1] ?? ""}`;
    case "access":
      return accessPage(rest);
    default:
      return undefined;
  }
}

function secretPage([name, ...rest]: readonly string[], isStore: (mount: string) => boolean): string {
  if (name === undefined) return "/secrets";
  const mount = `${name}/`;
  if (!isStore(mount)) return `/engines/${mount}`;
  const [view = "", ...below] = rest[0] === "kv" ? rest.slice(1) : rest;
  if (view === "list") return `/secrets/${mount}${below.map((folder) => folder.replace(/\/?$/, "/")).join("")}`;
  // Vault's newer consoles put the whole path of a secret before its view: `kv/app%2Fdb/details`.
  if (rest[0] === "kv")
    return `/secrets/${mount}${below.length === 0 && ["create", "configuration"].includes(view) ? "" : view}`;
  return `/secrets/${mount}${KV_VIEWS.includes(view) ? below.join("/") : ""}`;
}

function accessPage(rest: readonly string[]): string {
  const path = `${rest.join("/")}/`;
  const [prefix, page] = ACCESS.find(([each]) => path.startsWith(`${each}/`)) ?? [];
  if (prefix === undefined || page === undefined) return rest.length === 0 ? "/logins" : `/logins/${rest[0]}/`;
  const [id = ""] = path.slice(prefix.length + 1).split("/");
  return page.endsWith("/") && /^[\w-]{20,}$/.test(id) ? page + id : page.replace(/\/$/, "");
}
