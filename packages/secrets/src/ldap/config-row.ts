/** The row `config`. The password of `binddn` is in the root account, where it is rotated like any other. */
import { CONNECTION_FIELDS, SCHEMAS } from "@strongroom/ldap";
import { type SettingsOf, SingleRow } from "@strongroom/logical";

const ENGINE_FIELDS = {
  binddn: { type: "string", default: "", description: "The account that manages the others." },
  upndomain: { type: "string", default: "", description: "Bind as binddn@upndomain if binddn is a plain name." },
  userdn: { type: "string", default: "", description: "The entry below which accounts are searched for." },
  userattr: {
    type: "string",
    default: "",
    description: "The attribute with an account's name (default: cn, or userPrincipalName for the schema ad).",
  },
  schema: {
    type: "string",
    choices: SCHEMAS as readonly string[],
    default: "openldap",
    description: "How passwords are set: openldap or ad.",
  },
  password_policy: {
    type: "string",
    meaning: "trimmed-lower-case",
    default: "",
    description: "The policy for new passwords.",
  },
  length: {
    type: "int",
    default: 0,
    description: "The length of new passwords without a policy, which have letters and digits (0: 64).",
  },
  skip_static_role_import_rotation: {
    type: "bool",
    default: false,
    description: "The default of skip_import_rotation.",
  },
} as const;

export const CONFIG_FIELDS: typeof CONNECTION_FIELDS & typeof ENGINE_FIELDS = {
  ...CONNECTION_FIELDS,
  ...ENGINE_FIELDS,
};

export type ConfigRow = SettingsOf<typeof CONFIG_FIELDS>;

export const CONFIG: SingleRow<ConfigRow> = new SingleRow({
  path: "config",
  format: 1,
  cached: true,
  missing: "missing LDAP configuration: write config first",
});

export function userAttribute({ userattr, schema }: ConfigRow): string {
  return userattr || (schema === "ad" ? "userPrincipalName" : "cn");
}
