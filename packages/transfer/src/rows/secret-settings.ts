/** The secrets with which engines and auth methods call other systems: passwords, keys and tokens in their settings. */
import { unescape as percentDecoded } from "node:querystring";
import { type Body, type Item, secretsOf, without } from "../import/kind.ts";
import { differences } from "../import/settings.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { joining, NOT_IN_SNAPSHOT } from "./joins.ts";
import type { Joiner, RowImporter } from "./row-importer.ts";
import { pendingRootPassword } from "./unfinished-rotations.ts";

/** Returns the values of fields by their names in the API. */
type Reading = (row: StoredJson) => Readonly<Record<string, string>>;

interface Settings {
  readonly secrets: Reading;
  /** The settings that say whose secret it is, and where it is sent. The snapshot and the source must agree in them. */
  readonly owner?: Reading;
}

const fields =
  (...names: readonly string[]): Reading =>
  (row) =>
    Object.fromEntries(names.map((name) => [name, row.text(name)]));

const DIRECTORY: Settings = {
  secrets: (row) => ({
    bindpass: row.text("bindpass"),
    client_tls_key: row.text("client_tls_key") || row.text("ClientTLSKey"),
  }),
  owner: fields("url", "binddn"),
};
const AWS: Settings = { secrets: fields("secret_key"), owner: fields("access_key") };
const AZURE: Settings = { secrets: fields("client_secret"), owner: fields("client_id", "tenant_id") };
const OIDC: Settings = { secrets: fields("oidc_client_secret"), owner: fields("oidc_client_id", "oidc_discovery_url") };

const inside = (name: string, { secrets, owner }: Settings): Settings => ({
  secrets: (row) => secrets(row.object(name)),
  owner: (row) => owner?.(row.object(name)) ?? {},
});

/** The auth method keeps the members of Google's file, and not the file. */
const googleFile: Reading = (row) => {
  const members = row.object("credentials");
  return { credentials: members.text("private_key") && JSON.stringify({ type: "service_account", ...members.body }) };
};

/** The key is the type of a mount, and then the path of a row, which is also that of its route. */
const SETTINGS: Readonly<Record<string, Readonly<Record<string, Settings>>>> = {
  aws: { "config/root": AWS },
  azure: { config: AZURE },
  gcp: { config: { secrets: (row) => ({ credentials: row.text("CredentialsRaw") }) } },
  kubernetes: { config: { secrets: fields("service_account_jwt"), owner: fields("kubernetes_host") } },
  ldap: { config: inside("LDAP", DIRECTORY) },
  openldap: { config: inside("LDAP", DIRECTORY) },
  "auth/aws": { "config/client": AWS },
  "auth/azure": { config: AZURE },
  "auth/gcp": { config: { secrets: googleFile } },
  "auth/jwt": { config: OIDC },
  "auth/oidc": { config: OIDC },
  "auth/kerberos": {
    config: { secrets: fields("keytab"), owner: fields("service_account") },
    "config/ldap": DIRECTORY,
  },
  "auth/kubernetes": {
    config: { secrets: fields("token_reviewer_jwt"), owner: (row) => ({ kubernetes_host: row.text("host") }) },
  },
  "auth/ldap": { config: DIRECTORY },
  "auth/okta": {
    config: {
      secrets: (row) => ({ api_token: row.text("token") }),
      owner: (row) => ({ org_name: row.text("organization") }),
    },
  },
  "auth/radius": { config: { secrets: fields("secret"), owner: fields("host") } },
};

/** The members of a connection's details that a read hides, or may hide. */
const CONNECTION_SECRETS = ["password", "private_key", "tls_certificate_key", "pem_bundle", "pem_json"];

const joinConnection: Joiner = (item, mount, { record }) => {
  const row = mount.rows.get(`config/${item.name}`)?.json();
  if (row === undefined) return NOT_IN_SNAPSHOT;
  const details = row.object("connection_details");
  const textOf = (name: string): string => (details.has(name) ? String(details.body[name]) : "");
  const pending = pendingRootPassword(mount, { name: item.name, password: textOf("password") });
  if (item.plugin !== undefined) {
    if (row.text("plugin_name") !== item.body["plugin_name"]) return NOT_IN_SNAPSHOT;
    // Only the plugin knows which of its settings are secret, so all come from the snapshot, and none is compared.
    const settings = without(details.body, ["backend"]);
    return {
      secrets: {
        ...settings,
        plugin_version: item.plugin.version,
        pending_password: pending,
        imported_move: record.move ?? "",
      },
      supersedes: [...Object.keys(settings), "tls"],
    };
  }
  const [url, shownUrl] = [textOf("connection_url"), (item.body["connection_url"] ?? "") as string];
  const [before = "", after] = percentDecoded(shownUrl).split(/:(?:\*{5}|x{5})@/);
  // A read hides a password in the URL, and may encode the rest anew. The stored text is the one that works.
  const plain = percentDecoded(url);
  const isSameUrl =
    after === undefined ? plain === before : plain.startsWith(`${before}:`) && plain.endsWith(`@${after}`);
  const stored = (url !== shownUrl || /password ?= ?'?[^{' ]/.test(url)) && { connection_url: url };
  const owner = Object.fromEntries(["username", "host", "hosts"].map((name) => [name, details.body[name]]));
  if (!isSameUrl || differences(item.body, { ...owner, plugin_name: row.text("plugin_name") }).length > 0)
    return NOT_IN_SNAPSHOT;
  const secrets = Object.fromEntries(CONNECTION_SECRETS.map((name) => [name, textOf(name)]));
  return {
    secrets: { ...needed(item, secrets), ...stored, pending_password: pending },
    supersedes: Object.keys(stored),
  };
};

const joinSettings: Joiner = (item, { type, rows }) => {
  const [settings, row] = [SETTINGS[type]?.[item.kind.path], rows.get(item.kind.path)?.json()];
  // A read may show defaults where nothing is stored.
  if (row === undefined)
    return Object.values(item.body).some((value) => typeof value === "string" && value !== "") &&
      secretsOf(item).length > 0
      ? NOT_IN_SNAPSHOT
      : undefined;
  // Azure's new secret takes the place of the old one a minute after `rotate-root`.
  if (row.text("new_client_secret") !== "") return "the source is replacing it: import again in a few minutes";
  if (differences(item.body, settings?.owner?.(row) ?? {}).length > 0) return NOT_IN_SNAPSHOT;
  return { secrets: needed(item, settings?.secrets(row) ?? {}) };
};

const JOINS: NonNullable<RowImporter["joins"]> = {
  database: { "config/": joinConnection },
  ...Object.fromEntries(
    Object.entries(SETTINGS).map(([type, rows]) => [
      type,
      Object.fromEntries(Object.keys(rows).map((path) => [path, joinSettings])),
    ]),
  ),
};

export const SECRET_SETTINGS: RowImporter = joining("secrets of settings", JOINS);

/** Leaves out the empty secrets, but for those that an earlier import may have filled with a placeholder. */
function needed(item: Item, secrets: Body): Body {
  return Object.fromEntries(
    Object.entries(secrets).filter(([name, value]) => value !== "" || secretsOf(item).includes(name)),
  );
}
