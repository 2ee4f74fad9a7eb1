/** `config` and `rotate-root`: the directory, and the account with which the engine manages it. */
import { checkAttributeName, checkConnection, DIRECTORY_CA, OPEN_DIRECTORY, withCaInUse } from "@strongroom/ldap";
import {
  boundedWait,
  CA_RULE_FIELDS,
  checkChoice,
  definePath,
  type Fields,
  formatTimestamp,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  noEffect,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  publicPem,
  type RequestContext,
  type RootCredential,
  readBack,
  refused,
  updatedSettings,
  withWarnings,
} from "@strongroom/logical";
import { ACCOUNTS, accountId, ROOT, removeAccount, requireAccount } from "./account-row.ts";
import { CONFIG, CONFIG_FIELDS, type ConfigRow, userAttribute } from "./config-row.ts";
import { asRoot, findRootDn, RETIRED } from "./root-session.ts";
import { rotate, rotateIfUp } from "./rotation.ts";
import { TRASHED_ACCOUNTS } from "./trashed-accounts.ts";

const LOGINS_ONLY = "Only the auth method uses it.";

const FIELDS = {
  ...CONFIG_FIELDS,
  ...CA_RULE_FIELDS,
  bindpass: { type: "string", secret: true, shownBy: "binddn", description: "The password of binddn." },
  ...readBack({
    anonymous_group_search: noEffect("bool", LOGINS_ONLY),
    case_sensitive_names: noEffect("bool", LOGINS_ONLY),
    deny_null_bind: noEffect("bool", LOGINS_ONLY, true),
    discoverdn: noEffect("bool", LOGINS_ONLY),
    enable_samaccountname_login: noEffect("bool", LOGINS_ONLY),
    groupattr: noEffect("string", LOGINS_ONLY, "cn"),
    groupdn: noEffect("string", LOGINS_ONLY),
    groupfilter: noEffect(
      "string",
      LOGINS_ONLY,
      "(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))",
    ),
    use_pre111_group_cn_behavior: noEffect("bool", LOGINS_ONLY),
    use_token_groups: noEffect("bool", LOGINS_ONLY),
    userfilter: noEffect("string", LOGINS_ONLY, "({{.UserAttr}}={{.Username}})"),
    username_as_alias: noEffect("bool", LOGINS_ONLY),
    credential_type: noEffect("string", "Only RACF has password phrases, and there is no schema for it.", "password"),
  }),
  ttl: noEffect("duration", "Roles and library sets have their own lifetimes."),
  max_ttl: noEffect("duration", "Roles and library sets have their own lifetimes."),
} as const;
const LENGTH = { min: 8, max: 256 } as const;

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  openSettings: OPEN_DIRECTORY,
  trash: TRASHED_ACCOUNTS,
  form: { required: ["binddn", "bindpass"], common: ["url", "userdn", "schema", "starttls", "certificate"] },
  fields: FIELDS,
  operations: {
    read: CONFIG.readOperation("Show the settings, without bindpass and client_tls_key.", (config, storage) => {
      const { client_tls_key: _key, ...shown } = config;
      const { rotatedMs } = requireAccount(storage, ROOT);
      const rotation = rotatedMs !== undefined && { last_bind_password_rotation: formatTimestamp(rotatedMs) };
      const client_tls_cert = publicPem(shown.client_tls_cert) ?? "";
      return { ...shown, ...DIRECTORY_CA.shown(config), client_tls_cert, userattr: userAttribute(config), ...rotation };
    }),
    create: {
      summary: "Configure the directory.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare: findBindEntry,
      handler: write,
    },
    update: {
      summary: "Change the settings; omitted ones are kept.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare: findBindEntry,
      handler: write,
    },
    delete: {
      summary: "Delete the settings. They are kept, hidden, until the last lease is revoked.",
      handler: (context) => {
        RETIRED.replace(context, () => {
          removeAccount(context, ROOT);
          context.storage.delete("config");
        });
        return { kind: "empty" };
      },
    },
  },
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  synopsis: "Configures the directory.",
  description: "The directory is first contacted for a role, a set or a rotation.",
});

const pathRotateRoot: PathDefinition = definePath({
  pattern: "rotate-root",
  effect: { class: "root-rotation", also: "config" },
  fields: {},
  operations: {
    update: {
      summary: "Rotate the password of binddn. The new one cannot be read.",
      longestMs: OUTSIDE_LIMIT_MS,
      handler: () => ({ kind: "effect", run: (effect) => rotate(effect, ROOT).then(() => ({ kind: "empty" })) }),
    },
  },
  synopsis: "Rotates the password that the engine binds with.",
  description: "Give each mount an account of its own: the old password stops working everywhere.",
});

export const ROOT_PASSWORD: RootCredential = {
  path: pathRotateRoot,
  field: "bindpass",
  check: (storage) => CONFIG.require(storage),
  rotate: (context, isDue) => rotateIfUp(context, ROOT, (_account, storage) => isDue(storage)),
};

/** Returns the entry of a new binddn as the directory spells it, if roles or sets exist and the directory answers. */
async function findBindEntry(
  { storage, signal }: PrepareContext,
  _request: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): Promise<string | undefined> {
  const before = CONFIG.read(storage);
  const config = changed(before, fields);
  check(config);
  const password = fields.get("bindpass");
  if (!password || config.binddn === before?.binddn) return undefined;
  if ((await storage.list(ACCOUNTS.folder, { limit: 2 })).every((id) => id === ROOT)) return undefined;
  const login = { config, passwords: [password] };
  return asRoot({ login, read: async (body) => body(storage) }, boundedWait(signal), findRootDn).catch(
    (error: unknown) => {
      if (error instanceof LogicalError) return undefined;
      throw error;
    },
  );
}

function write(context: RequestContext, _request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage } = context;
  const config = changed(CONFIG.read(storage), fields);
  const warnings = check(config);
  const root = ACCOUNTS.read(storage, ROOT);
  const current = root?.username === config.binddn ? root.password : "";
  const password = fields.get("bindpass") || current;
  if (password === "") throw refused("bindpass is required");
  const entry = (context.prepared as string | undefined) ?? config.binddn;
  const owner = current === "" ? ACCOUNTS.read(storage, accountId(entry))?.owner : undefined;
  if (owner !== undefined) throw refused(`binddn is managed by ${owner}: delete that first, or use another account`);
  RETIRED.replace(context, () => {
    // Repeating the current password must not drop a pending one.
    if (password !== current) {
      removeAccount(context, ROOT);
      ACCOUNTS.write(storage, ROOT, { owner: "config", username: config.binddn, dn: "", password, lastPassword: "" });
    }
    CONFIG.write(storage, config);
  });
  return withWarnings({ kind: "empty" }, warnings);
}

function changed(before: ConfigRow | undefined, fields: Fields<typeof FIELDS>): ConfigRow {
  return withCaInUse(fields, { before, after: updatedSettings(CONFIG_FIELDS, before, fields) });
}

function check(config: ConfigRow): readonly string[] {
  const { binddn, userattr, length, password_policy: policy } = config;
  if (binddn === "") throw refused("binddn is required");
  checkChoice(config, "schema", FIELDS.schema.choices);
  if (userattr !== "") checkAttributeName(config, "userattr");
  if (length !== 0 && policy !== "") throw refused("cannot set both 'password_policy' and 'length'");
  if (length !== 0 && (length < LENGTH.min || length > LENGTH.max))
    throw refused(`length must be from ${LENGTH.min} to ${LENGTH.max}`);
  return checkConnection(config);
}
