/** `config` of the ldap method, and `config/ldap` of the kerberos method. */
import { checkConnection, DIRECTORY_CA, OPEN_DIRECTORY, withCaInUse } from "@strongroom/ldap";
import {
  CA_RULE_FIELDS,
  defaultSettings,
  definePath,
  type FieldSchemas,
  type Fields,
  type PathDefinition,
  publicPem,
  type SingleRow,
  updatedSettings,
} from "@strongroom/logical";
import { changedSettings, DEFAULT_TOKEN_SETTINGS, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { checkLdapSettings, LDAP_FIELDS, type LdapConfig, type LdapSettings } from "./settings.ts";

const DEFAULTS: LdapConfig = { settings: defaultSettings(LDAP_FIELDS), token: DEFAULT_TOKEN_SETTINGS };

/** The fields that only one of the two methods has. */
export interface ConfigExtension {
  readonly fields: FieldSchemas;
  shown(config: LdapConfig): Readonly<Record<string, string>>;
  /** Returns the row to store. `after` has the other changes of the request. Throws `LogicalError`. */
  changed(change: { before: LdapConfig; after: LdapConfig; nowMs: number }, fields: Fields): LdapConfig;
}

export function pathLdapConfig(row: SingleRow<LdapConfig>, extension?: ConfigExtension): PathDefinition {
  return definePath({
    pattern: row.path,
    object: { noun: row.path === "config" ? "settings" : "directory settings", grantsLogins: true },
    openSettings: OPEN_DIRECTORY,
    form: {
      common: [
        "url",
        "binddn",
        "bindpass",
        "userdn",
        "userattr",
        "groupdn",
        "starttls",
        "certificate",
        "token_policies",
        "token_ttl",
      ],
    },
    fields: { ...LDAP_FIELDS, ...CA_RULE_FIELDS, ...TOKEN_FIELDS, ...extension?.fields },
    operations: {
      read: {
        summary: "Show the settings, without bindpass and client_tls_key.",
        handler: ({ storage }) => {
          const config = row.read(storage) ?? DEFAULTS;
          const { settings, token } = config;
          const { bindpass: _password, client_tls_key: _key, ...shown } = settings;
          return {
            kind: "data",
            data: {
              ...shown,
              ...DIRECTORY_CA.shown(settings),
              client_tls_cert: publicPem(shown.client_tls_cert) ?? "",
              ...settingsBody(token),
              ...extension?.shown(config),
            },
          };
        },
      },
      update: {
        summary: "Change the settings; omitted ones are kept.",
        handler: async (context, _request, fields) => {
          const { storage, nowMs } = context;
          const before = row.read(storage) ?? DEFAULTS;
          const updated = withoutBlanks(updatedSettings(LDAP_FIELDS, before.settings, fields));
          const given = withCaInUse(fields, { before: before.settings, after: updated });
          // Directories ignore the case of an attribute's name, and Terraform expects it back in lower case.
          const settings = { ...given, userattr: given.userattr.toLowerCase() };
          const warnings = checkConnection(settings).concat(await checkLdapSettings(settings, before.settings));
          const after = { settings, token: changedSettings(before.token, fields) };
          row.write(storage, extension?.changed({ before, after, nowMs }, fields) ?? after);
          return { kind: "empty", warnings };
        },
      },
    },
    synopsis: "Configures the directory and the tokens of its users.",
    description: "The directory is first contacted by a login.",
  });
}

/** An empty string restores the default of a setting that needs a value. */
function withoutBlanks(settings: LdapSettings): LdapSettings {
  const blank = (["userattr", "userfilter", "groupattr", "dereference_aliases"] as const).filter(
    (name) => settings[name] === "",
  );
  return { ...settings, ...Object.fromEntries(blank.map((name) => [name, DEFAULTS.settings[name]])) };
}
