/** `config` and `config/:name`: the connections to databases. */

import { isDeepStrictEqual } from "node:util";
import {
  boundedWait,
  CA_RULE_FIELDS,
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  nameTaken,
  noEffect,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  rotationBusyError,
  type TrashRule,
  warningsOf,
  withWarnings,
} from "@strongroom/logical";
import { makeUsername, sampleInput } from "../common/username-template.ts";
import { accountOf, hasPasswordInUrl, RETIRED } from "./connection-account.ts";
import { DATABASE_CA, withCaInUse } from "./connection-ca.ts";
import { CLOUD_SQL_ONLY, DETAIL_FIELDS, mergeDetails, shownDetails } from "./connection-fields.ts";
import { CONNECTION_FORM } from "./connection-form.ts";
import { chosenPlugin, isPluginSetting, mergePlugin, shownPluginSettings } from "./connection-plugin.ts";
import {
  CONNECTIONS,
  type ConnectionRow,
  checkConnection,
  detailsOf,
  NEW_CONNECTION,
  settingsOf,
  writeConnection,
} from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { driverOf, PLUGINS } from "./drivers/index.ts";
import { CONNECTION_NAME, nameOf } from "./fields.ts";
import { OPEN_CONNECTIONS } from "./open-connections.ts";
import { addOwner, checkOwners, OWNERS_FOLDER, removeOwner } from "./password-owners.ts";

const FIELDS = {
  ...DETAIL_FIELDS,
  ...CA_RULE_FIELDS,
  name: CONNECTION_NAME,
  plugin_name: {
    type: "string",
    choices: PLUGINS,
    description: "The kind of database, such as postgresql-database-plugin, or a database plugin of the catalog.",
  },
  plugin_version: {
    type: "string",
    description: "The version of a plugin of the catalog (default: the one without a version, else the newest).",
  },
  verify_connection: {
    type: "bool",
    description: "Whether the settings are stored only if a login with them works.",
    default: true,
  },
  allowed_roles: {
    type: "comma-string-slice",
    description: "The roles that may use the connection. * stands for any characters.",
  },
  root_rotation_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that change the password of username.",
  },
  password_policy: {
    type: "string",
    meaning: "trimmed-lower-case",
    description: "The password policy for new passwords (default: 20 letters, digits and hyphens).",
  },
  password: {
    type: "string",
    secret: true,
    shownBy: "username",
    size: "medium",
    description: "The password of username. It is never shown.",
  },
  pending_password: {
    type: "string",
    secret: true,
    shownBy: false,
    size: "medium",
    description: "The password of a rotation that another server has not finished. It is tried if password is refused.",
  },
  imported_move: {
    type: "string",
    // It is kept only for a plugin.
    secret: false,
    description:
      "The ID of the move until whose cut-over the plugin does not run, set by `strongroom import -complete`.",
  },
  service_account_json: { ...noEffect("string", CLOUD_SQL_ONLY), secret: true, size: "medium" },
} as const satisfies FieldSchemas;

type Given = Fields<typeof FIELDS>;

interface Write {
  readonly fields: Given;
  /** It has the settings of a plugin. */
  readonly body: LogicalRequest["body"];
}

/** What the settings were checked against. */
interface Prepared {
  readonly revision: string;
  /** Absent if the connection keeps its account. */
  readonly owners?: string;
}

const PASSWORD_IN_URL =
  "connection_url contains a password. Write {{password}} there and give it in the field password, so that it can be rotated.";

/** It returns with its password, which a rotation may have made the only copy. */
const TRASHED_CONNECTION: TrashRule = {
  ignores: [OWNERS_FOLDER],
  prepare(storage, deleted, { name = "" }) {
    const connection = CONNECTIONS.require(deleted, name);
    return checkOwners(storage, { name, connection }, [accountOf(connection).username]);
  },
  restore(context, deleted, { name = "" }) {
    if (CONNECTIONS.read(context.storage, name) !== undefined) throw nameTaken();
    const { username } = accountOf(CONNECTIONS.require(deleted, name));
    if (!addOwner(context, [username], context.prepared as string | undefined)) return NEEDS_PREPARE;
    deleted.putBack();
    return [];
  },
};

export function pathConfig(connections: Connections): PathDefinition {
  const write = {
    summary: "Configure the connection. Fields that are not given keep their values.",
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: (context: PrepareContext, { body }: LogicalRequest, fields: Given) =>
      verify(context, { fields, body }, connections),
    handler: (context: RequestContext, { body }: LogicalRequest, fields: Given) => configure(context, { fields, body }),
  };
  return definePath({
    pattern: "config/:name",
    object: { noun: "connection", list: "config" },
    openSettings: OPEN_CONNECTIONS,
    trash: TRASHED_CONNECTION,
    form: CONNECTION_FORM,
    fields: FIELDS,
    forwardedInput: (storage, body, fields) =>
      chosenPlugin(storage, CONNECTIONS.read(storage, nameOf(fields)) ?? NEW_CONNECTION, body) && isPluginSetting,
    existence: CONNECTIONS.existence(nameOf),
    operations: {
      create: write,
      update: write,
      read: CONNECTIONS.readOperation("Show the connection's settings, without passwords and keys.", nameOf, shown),
      delete: {
        summary: "Delete the connection. Its settings are kept, hidden, until its last lease is revoked.",
        handler: (context, _request, fields) => remove(context, nameOf(fields)),
      },
    },
    synopsis: "Configures a connection to a database.",
    description: "The user of the connection must be allowed to create and drop users.",
  });
}

export const pathConfigList: PathDefinition = CONNECTIONS.listPath("config");

/** The settings after the request. Throws `LogicalError` if they are refused. */
function merge(
  { storage, mount, nowMs }: Pick<PrepareContext, "storage" | "mount" | "nowMs">,
  { fields, body }: Write,
): ConnectionRow {
  const name = nameOf(fields);
  const old = CONNECTIONS.read(storage, name) ?? NEW_CONNECTION;
  const { rotation, ...kept } = old;
  const replacesPassword = (fields.get("password") ?? old.password) !== old.password;
  if (replacesPassword && (rotation?.busyUntilMs ?? 0) > nowMs) throw rotationBusyError();
  const pending = fields.get("pending_password");
  // The pending password of a rotation here may be the only copy of the one that works.
  if (pending && !replacesPassword && rotation !== undefined && !rotation.isImported) throw rotationBusyError();
  const requested: ConnectionRow = {
    // A new password replaces both of a rotation that was interrupted. Repeating the current one must not drop the other.
    ...(replacesPassword || (pending === "" && rotation?.isImported) ? kept : old),
    ...(pending && { rotation: { password: pending, busyUntilMs: 0, isImported: true } }),
    plugin: fields.get("plugin_name") ?? old.plugin,
    pluginVersion: fields.get("plugin_version") ?? old.pluginVersion,
    ...mergePlugin(storage, { old, body, declared: fields.schemas }),
    allowedRoles: fields.get("allowed_roles") ?? old.allowedRoles,
    rootRotationStatements: fields.get("root_rotation_statements") ?? old.rootRotationStatements,
    passwordPolicy: fields.get("password_policy") ?? old.passwordPolicy,
    details: mergeDetails(detailsOf(old), fields as unknown as Fields),
    hasCurrentDefaults: true,
    password: fields.get("password") ?? old.password,
    unverified: !fields.get("verify_connection"),
  };
  const after = withCaInUse(fields, { before: old, after: requested });
  checkConnection({ name, row: after, mount });
  return after;
}

async function verify(context: PrepareContext, write: Write, connections: Connections): Promise<Prepared> {
  const { storage } = context;
  const { fields } = write;
  const name = nameOf(fields);
  const before = CONNECTIONS.read(storage, name);
  const row = merge(context, write);
  const account = accountOf(row);
  const keepsAccount = before !== undefined && isDeepStrictEqual(accountOf(before), account);
  const owners = !keepsAccount && { owners: await checkOwners(storage, { name, connection: row }, [account.username]) };
  if (fields.get("verify_connection")) {
    try {
      await connections.findPassword(context, { name, row }, boundedWait(context.signal));
    } catch (error) {
      if (!(error instanceof LogicalError)) throw error;
      throw new LogicalError("invalid_request", `error verifying connection: ${error.message}`);
    }
  }
  return { revision: row.revision, ...owners };
}

function configure(context: RequestContext, write: Write): LogicalResponse {
  const name = nameOf(write.fields);
  const row = merge(context, write);
  const template = String(row.details["username_template"] ?? "");
  if (template !== "") makeUsername(template, sampleInput(context));
  const prepared = context.prepared as Prepared | undefined;
  if (prepared?.revision !== row.revision) return NEEDS_PREPARE;
  if (prepared.owners !== undefined && !addOwner(context, [accountOf(row).username], prepared.owners))
    return NEEDS_PREPARE;
  RETIRED.replace(context, () => writeConnection(context, name, row), name);
  const check = () => driverOf(row).check(settingsOf({ name, row, mount: context.mount }));
  const hasPassword = hasPasswordInUrl(row);
  return withWarnings({ kind: "empty" }, warningsOf("Connections", check).concat(hasPassword ? PASSWORD_IN_URL : []));
}

function remove(context: RequestContext, name: string): LogicalResponse {
  const { storage } = context;
  const row = CONNECTIONS.read(storage, name);
  if (row === undefined) return { kind: "empty" };
  removeOwner(storage, accountOf(row).username);
  RETIRED.replace(context, () => CONNECTIONS.delete(storage, name), name);
  return { kind: "empty" };
}

function shown(row: ConnectionRow) {
  const forwarded = row.forwarded && shownPluginSettings(row.forwarded);
  return {
    plugin_name: row.plugin,
    plugin_version: row.pluginVersion,
    connection_details: { ...shownDetails(row), ...forwarded?.shown },
    ...(forwarded?.hidden.length && { hidden_details: forwarded.hidden }),
    ...DATABASE_CA.shown(row),
    allowed_roles: row.allowedRoles,
    root_credentials_rotate_statements: row.rootRotationStatements,
    password_policy: row.passwordPolicy,
    verify_connection: row.unverified !== true,
  };
}
