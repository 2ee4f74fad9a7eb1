/** `config/rotate-root`: gives the search account a password that only this cluster knows. */
import {
  acceptsOnlyOld,
  type Directory,
  findBindDn,
  PASSWORD_LENGTH,
  SCHEMAS,
  setPassword,
  withDirectory,
} from "@strongroom/ldap";
import {
  boundedWait,
  commaSeparated,
  defaultSettings,
  definePath,
  type EngineTransactions,
  type JobKind,
  OUTSIDE_LIMIT_MS,
  OutsideChange,
  type PublicPart,
  publicAddress,
  type RootCredential,
  type Rotatable,
  type RowReader,
  randomAlphanumeric,
  refused,
  rootRotated,
  rotatePassword,
  rotationBusyError,
  type SettingsOf,
  updatedSettings,
  type Wait,
} from "@strongroom/logical";
import type { ConfigExtension } from "./path-config.ts";
import { CONFIG } from "./rows.ts";
import type { LdapConfig } from "./settings.ts";
import { bindSearchAccount, hasSearchAccount } from "./user-search.ts";

const FIELDS = {
  password_policy: {
    type: "string",
    meaning: "trimmed-lower-case",
    restricts: false,
    description: "The policy for the password that rotate-root gives binddn (default: 64 letters and digits).",
  },
  rotation_url: {
    type: "string",
    secret: publicAddress as PublicPart,
    meaning: (text: string): readonly string[] => commaSeparated(text.toLowerCase()),
    restricts: false,
    description: "The servers at which rotate-root sets the password, if they are not those of url.",
  },
  schema: {
    type: "string",
    meaning: "lower-case",
    default: "openldap",
    restricts: false,
    description: "How rotate-root sets the password: openldap or ad.",
  },
} as const;

/** The fields of `config` that only a rotation uses. */
export const ROTATION_SETTINGS: ConfigExtension = {
  fields: FIELDS,
  shown: rotationOf,
  changed({ before, after, nowMs }, fields) {
    const given = updatedSettings(FIELDS, rotationOf(before), fields);
    const rotation = { ...given, schema: given.schema.toLowerCase() || FIELDS.schema.default };
    // Repeating the current password must not drop a pending one.
    const keepsAccount = hasAccountOf(before, after);
    if (!keepsAccount && (before.pending?.busyUntilMs ?? 0) > nowMs) throw rotationBusyError();
    return { ...after, rotation, pending: keepsAccount ? before.pending : undefined };
  },
};

export const SEARCH_ACCOUNT: RootCredential = {
  path: definePath({
    pattern: "config/rotate-root",
    effect: { class: "root-rotation", also: "config" },
    fields: {},
    operations: {
      update: {
        summary: "Rotate the password of binddn. The new one cannot be read.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: ({ storage }) => {
          rotatable(storage);
          return { kind: "effect", run: (effect) => rotate(effect, () => true).then(() => ({ kind: "empty" })) };
        },
      },
    },
    synopsis: "Rotates the password that the method searches with.",
    description: "Give each mount an account of its own: the old password stops working everywhere.",
  }),
  field: "bindpass",
  check: rotatable,
  rotate,
};

/** Completes a rotation whose node has died. */
export const ROTATION_RECOVERY: JobKind = {
  rows: CONFIG.path,
  subject: () => ({ paths: [CONFIG.path] }),
  plan: (storage) => {
    const pending = CONFIG.read(storage)?.pending;
    return pending && { dueMs: pending.busyUntilMs };
  },
  run: (context) => rotate(context, (storage) => CONFIG.read(storage)?.pending !== undefined),
};

const PASSWORD: Rotatable<LdapConfig> = {
  read: (storage) => CONFIG.read(storage),
  stateOf: ({ pending }) => ({ pending: pending?.password, busyUntilMs: pending?.busyUntilMs ?? 0 }),
  hold: (storage, config, { pending: password, busyUntilMs }) =>
    CONFIG.write(storage, { ...config, pending: password === undefined ? undefined : { password, busyUntilMs } }),
  confirm: (storage, config, { password, nowMs }) => {
    CONFIG.write(storage, { ...config, settings: { ...config.settings, bindpass: password }, pending: undefined });
    rootRotated(storage, { nowMs, oldSecret: config.settings.bindpass });
  },
  set: (config, password, wait) =>
    new OutsideChange(() =>
      asSearchAccount(config, wait, (directory, dn) =>
        setPassword(directory, { schema: rotationOf(config).schema, dn, password }),
      ),
    ),
  accepts: (config, password, wait) =>
    asSearchAccount(config, wait, (directory) => directory.accepts({ dn: config.settings.binddn, password })),
  isLate: ({ settings }, password, wait) =>
    acceptsOnlyOld(settings, { dn: settings.binddn, password, old: settings.bindpass }, wait),
  // The method binds with either password.
  meanwhile: "current",
};

/** A rotation that another request completes meanwhile counts. Throws `LogicalError`. */
async function rotate(context: EngineTransactions, isWanted: (storage: RowReader) => boolean): Promise<void> {
  const seen = await context.read(rotatable);
  // A directory that is down then costs no writes, and leaves no rotation open.
  await asSearchAccount(seen, boundedWait(context.signal), () => Promise.resolve());
  const policy = rotationOf(seen).password_policy;
  await rotatePassword(context, PASSWORD, {
    password: policy ? await context.generatePassword(policy) : randomAlphanumeric(context.entropy, PASSWORD_LENGTH),
    isWanted: (config, storage) => hasAccountOf(config, seen) && isWanted(storage),
  });
}

function asSearchAccount<T>(
  config: LdapConfig,
  wait: Wait,
  work: (directory: Directory, dn: string) => Promise<T>,
): Promise<T> {
  const { settings } = config;
  const { binddn: name, userdn: base } = settings;
  return withDirectory(
    { ...settings, url: rotationOf(config).rotation_url || settings.url },
    wait,
    async (directory) => {
      await bindSearchAccount(directory, config);
      const dn = await findBindDn(directory, { base, name });
      if (dn === undefined)
        throw refused(`unable to rotate root credentials: the directory has no entry for "${name}"`);
      return work(directory, dn);
    },
  );
}

/** Returns the configuration. Throws `LogicalError` if it has no password that can be rotated. */
function rotatable(storage: RowReader): LdapConfig {
  const config = CONFIG.require(storage);
  if (!hasSearchAccount(config.settings)) throw refused("there is nothing to rotate: configure binddn and bindpass");
  // A directory of another kind, such as RACF, still serves logins.
  if (!SCHEMAS.includes(rotationOf(config).schema)) throw refused("only the schemas openldap and ad can be rotated");
  return config;
}

function rotationOf({ rotation }: LdapConfig): SettingsOf<typeof FIELDS> {
  return rotation ?? defaultSettings(FIELDS);
}

function hasAccountOf({ settings: a }: LdapConfig, { settings: b }: LdapConfig): boolean {
  return a.binddn === b.binddn && a.bindpass === b.bindpass;
}
