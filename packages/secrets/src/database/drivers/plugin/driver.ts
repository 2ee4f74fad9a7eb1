/** Every database that a plugin of the catalog serves. The plugin alone understands its settings and statements. */
import { hash } from "node:crypto";
import { present } from "@strongroom/runtime";
import type { ConnectionSettings, DatabaseDriver } from "../../driver.ts";
import { passwordsInUrl, redactConnectionUrl } from "./connection-url.ts";
import { PluginDatabase } from "./database.ts";

const ADDRESS_FIELDS = ["url", "host", "hosts", "port"];

export const pluginDriver: DatabaseDriver = {
  plugins: [],
  // The plugin itself says whether it takes a key.
  credentialTypes: ["password", "rsa_private_key"],
  fillsPlaceholders: false,
  isExternal: true,
  // 30 characters in lower case, without a hyphen, are a name in every database, whether or not a statement quotes it.
  usernameTemplate:
    '{{ printf "v_%s_%s" (.RoleName | truncate 8) (random 19) | replace "-" "_" | replace "." "_" | lowercase }}',
  fields: {},
  check() {},
  accountOf: (settings, username = settings.username) => ({ servers: [serverOf(settings)], username }),
  redact: redactConnectionUrl,
  hasPassword: (url) => passwordsInUrl(url).length > 0,
  open: async (settings, _entropy, host) => new PluginDatabase(settings, present(host, "a plugin has a host")),
};

/** Stands for the server. If no setting is known to be an address, any of them may be one. */
function serverOf({ connectionUrl, extra, forwarded = {} }: ConnectionSettings): string {
  const all = { ...Object.fromEntries(ADDRESS_FIELDS.map((name) => [name, extra.get(name)])), ...forwarded };
  const given = Object.entries(all).filter(([, value]) => value !== undefined);
  const addresses = given.filter(([name]) => ADDRESS_FIELDS.includes(name));
  const telling = connectionUrl === "" && addresses.length === 0 ? given : addresses;
  // A command sends a port as a text, and Terraform as a number.
  const texts = telling.map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`);
  return hash("sha256", JSON.stringify([connectionUrl, texts.toSorted()]));
}
