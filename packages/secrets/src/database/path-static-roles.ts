/** `static-roles` and `static-roles/:name`: existing users whose passwords are rotated. */

import {
  changedTimes,
  claimRotation,
  completeRotation,
  definePath,
  type EffectContext,
  type FieldSchemas,
  type Fields,
  formatTimestamp,
  invalidField,
  type JsonValue,
  type LogicalError,
  type LogicalResponse,
  MIN_ROTATION_SECONDS,
  NEEDS_PREPARE,
  nameTaken,
  noEffect,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type RotationTimes,
  type RowReader,
  refused,
  rotationBusyError,
  type TrashRule,
  withWarnings,
} from "@strongroom/logical";
import { changeExposure, digestOf, isMarked, keepExposure } from "../common/exposures.ts";
import { PAUSED_FIELD, PENDING_PASSWORD_FIELD, requireResumable } from "../common/paused-role.ts";
import { restoreStaticRole } from "../common/trashed-static-role.ts";
import { activeUser, usersOf, withAlternate } from "./alternate-user.ts";
import { accountOf } from "./connection-account.ts";
import { CONNECTIONS, type ConnectionRow, requireAllowed, requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { PASSWORD } from "./credential-config.ts";
import {
  CREDENTIAL_CONFIG,
  CREDENTIAL_TYPE,
  mergeCredential,
  requireSupported,
  shownCredential,
} from "./credential-fields.ts";
import { newPassword, newRsaKey } from "./credentials.ts";
import { driverOf } from "./drivers/index.ts";
import { nameOf, ROLE_NAME } from "./fields.ts";
import { warnAboutUsers } from "./login-check.ts";
import { credentialWarnings, missingCredential } from "./missing-placeholders.ts";
import { addOwner, checkOwners, OWNERS_FOLDER, removeOwner } from "./password-owners.ts";
import { ROLES } from "./role-row.ts";
import { STATIC_ROLES, type StaticRoleRow, sessionsDigest, staticRow, userDigest } from "./static-role-row.ts";
import { staticPassword } from "./static-rotation.ts";

const FIELDS = {
  name: ROLE_NAME,
  username: { type: "string", description: "The user of the database. It cannot be changed later." },
  alternate_username: {
    type: "string",
    description:
      "A second user with the same privileges. Each rotation changes the idle user and then hands that one out, " +
      "so the previous credential stays valid for another period.",
  },
  verify_login: {
    type: "bool",
    description:
      "Whether a node logs in with each new password (default: true). A second user that fails is not handed out; " +
      "with one user, or in a role that does not show this setting, a failure only warns.",
  },
  wait_for_consumers: {
    type: "duration",
    description:
      "How long a scheduled rotation of two users waits while a consumer reports the password that it would change " +
      "(default: 0).",
  },
  db_name: { type: "string", description: "The name of the connection." },
  rotation_period: { type: "duration", description: "The time between two rotations, 5 seconds or more." },
  rotation_schedule: {
    type: "string",
    meaning: "trimmed-lower-case",
    description: "The times of rotations in place of a period, as five fields of cron in UTC, such as 0 0 * * SAT.",
  },
  rotation_window: {
    type: "duration",
    description:
      "How late a scheduled rotation may begin, an hour or more. Later it waits for the next time; 0: no limit.",
  },
  rotation_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that set the {{password}} of {{username}} (default: the database's).",
  },
  password: {
    type: "string",
    secret: true,
    shownBy: false,
    description: "The user's password, if the first rotation is skipped or the role is paused.",
  },
  paused: PAUSED_FIELD,
  pending_password: PENDING_PASSWORD_FIELD,
  skip_import_rotation: {
    type: "bool",
    description:
      "Whether the role begins without a rotation (default: the connection's skip_static_role_import_rotation).",
  },
  credential_type: CREDENTIAL_TYPE,
  credential_config: CREDENTIAL_CONFIG,
  self_managed_password: { ...noEffect("string", "The user of the connection changes all passwords."), secret: true },
} as const satisfies FieldSchemas;

type Given = Fields<typeof FIELDS>;

/** What a request needs that creates a role, or gives it another connection or user. */
interface Prepared {
  readonly owners: string;
  readonly key: string | undefined;
}

const MIN_WINDOW_S = 3600;
const MAX_USERNAME = 1024;

const NEW: StaticRoleRow = {
  connection: "",
  username: "",
  periodSeconds: 0,
  schedule: "",
  windowSeconds: 0,
  statements: [],
  credential: PASSWORD,
  password: "",
  rotatedMs: 0,
  imported: true,
  busyUntilMs: 0,
};

const TRASHED_STATIC_ROLE: TrashRule = {
  ignores: [OWNERS_FOLDER],
  prepare(storage, deleted, { name = "" }) {
    const role = STATIC_ROLES.require(deleted, name);
    return checkOwners(storage, { name, role }, ownedNames(storage, role));
  },
  restore(context, deleted, { name = "" }) {
    const { storage, prepared } = context;
    if ((STATIC_ROLES.read(storage, name) ?? ROLES.read(storage, name)) !== undefined) throw nameTaken();
    const usernames = ownedNames(storage, STATIC_ROLES.require(deleted, name));
    if (!addOwner(context, usernames, prepared as string | undefined)) return NEEDS_PREPARE;
    return restoreStaticRole(context, deleted, name);
  },
};

export function pathStaticRoles(connections: Connections): PathDefinition {
  const write = {
    summary: "Create or change the role. Creating it rotates the password at once, unless that is skipped.",
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: (context: PrepareContext, _request: unknown, fields: Given) => prepare(context, fields),
    preparesOnDemand: true,
    handler: (context: RequestContext, _request: unknown, fields: Given) => save(context, fields, connections),
  } as const;
  return definePath({
    pattern: "static-roles/:name",
    object: { noun: "static role", list: "static-roles" },
    trash: TRASHED_STATIC_ROLE,
    form: { required: ["db_name", "username"], common: ["rotation_period", "rotation_schedule", "alternate_username"] },
    fields: FIELDS,
    existence: STATIC_ROLES.existence(nameOf),
    operations: {
      create: write,
      update: write,
      read: STATIC_ROLES.readOperation("Show the role, without the password.", nameOf, shown),
      delete: {
        summary: "Delete the role. The user keeps its last password.",
        handler: ({ storage, nowMs, trash }, _request, fields) => {
          const name = nameOf(fields);
          const role = STATIC_ROLES.read(storage, name);
          if (role === undefined) return { kind: "empty" };
          for (const username of ownedNames(storage, role)) removeOwner(storage, username);
          if (trash !== undefined) keepExposure(trash, name);
          STATIC_ROLES.delete(storage, name);
          storage.announce?.([{ name, kind: "delete", operation: "static-role-delete" }], nowMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Manages users whose passwords are rotated.",
    description:
      "Each role stands for one or two users that exist in the database. Clients read the password at static-creds/.",
  });
}

export const pathStaticRoleList: PathDefinition = STATIC_ROLES.listPath("static-roles");

async function prepare({ storage }: PrepareContext, fields: Given): Promise<Prepared> {
  const name = nameOf(fields);
  const role = merge(STATIC_ROLES.read(storage, name) ?? NEW, fields);
  const usernames = accountNames(requireConnection(storage, role.connection), role);
  const owners = await checkOwners(storage, { name, role }, usernames);
  return { owners, key: role.credential.type === "rsa_private_key" ? await newRsaKey(role.credential) : undefined };
}

/** The role's users, as the database spells them. */
function accountNames(row: ConnectionRow, role: StaticRoleRow): readonly string[] {
  return usersOf(role).map((username) => accountOf(row, username).username);
}

/** A role owns no user while its connection is missing. */
function ownedNames(storage: RowReader, role: StaticRoleRow): readonly string[] {
  const row = CONNECTIONS.read(storage, role.connection);
  return row === undefined ? [] : accountNames(row, role);
}

function save(context: RequestContext, fields: Given, connections: Connections): LogicalResponse {
  const { storage } = context;
  const name = nameOf(fields);
  const before = STATIC_ROLES.read(storage, name);
  const role = withChecks(merge(before ?? NEW, fields), { fields, isNew: before === undefined });
  const row = requireConnection(storage, role.connection);
  requireAllowed(row, name);
  requireSupported(row, role.credential);
  if (role.alternate !== undefined && driverOf(row).isExternal) {
    throw refused("a plugin does not show whether two users have the same privileges, so it has no alternate_username");
  }
  if (ROLES.read(storage, name) !== undefined) throw namesAreUnique();
  const prepared = context.prepared as Prepared | undefined;
  if (before?.connection !== role.connection || before.alternate?.username !== role.alternate?.username) {
    if (!addOwner(context, accountNames(row, role), prepared?.owners)) return NEEDS_PREPARE;
  }
  if (fields.get("password") && role.credential.type !== "password" && (before === undefined || before.paused)) {
    throw invalidField(`a role with the credential_type ${role.credential.type} has no password`);
  }
  if (fields.get("pending_password") && (before?.paused !== true || role.credential.type !== "password")) {
    throw refused("only an existing role that is paused and has a password takes pending_password");
  }
  const missing = missingCredential(row, role.statements, role.credential.type);
  const warnings = credentialWarnings("rotation_statements", missing);
  if (before !== undefined) {
    const changed = withPause(role, fields, context.nowMs);
    if (before.paused && !changed.paused) requireResumable(context);
    carryExposure(context, name, { before, after: changed });
    STATIC_ROLES.write(storage, name, changed);
    if (changed.password !== before.password) {
      storage.announce?.([{ name, kind: "put", operation: "rotate" }], context.nowMs);
    }
    return withWarnings({ kind: "empty" }, warnings);
  }
  return withWarnings(create(context, fields, connections, { name, role, row }), warnings);
}

/** A password that an offboarded client knows stays marked when the role gains or loses its second user. */
function carryExposure({ storage }: RequestContext, name: string, roles: Record<"before" | "after", StaticRoleRow>) {
  const { username, password, alternate: idle } = roles.before;
  const isKnown = (user: string): boolean =>
    [userDigest(user), sessionsDigest(user)].some((digest) => isMarked(storage, name, digest));
  if (idle && idle.username !== roles.after.alternate?.username && isKnown(idle.username)) {
    throw refused(
      "an offboarded client may know the alternate user's password: first rotate the role twice, or call sys/expiring/dismiss",
    );
  }
  const digestIn = ({ alternate }: StaticRoleRow): string => (alternate ? userDigest(username) : digestOf(password));
  changeExposure(storage, name, digestIn(roles.before), [digestIn(roles.after)]);
}

/** Sets what precedes a rotation: the wait for consumers and the test of the login. Throws `LogicalError`. */
function withChecks(
  { waitsFor: _stale, ...role }: StaticRoleRow,
  { fields, isNew }: { readonly fields: Given; readonly isNew: boolean },
): StaticRoleRow {
  const verifiesLogin = fields.get("verify_login") ?? (isNew || role.verifiesLogin);
  const waitSeconds = (fields.get("wait_for_consumers") ?? role.waitSeconds) || undefined;
  if (waitSeconds !== undefined && role.alternate === undefined) {
    throw invalidField(
      "wait_for_consumers needs an alternate_username: with one user, every consumer has the password",
    );
  }
  return { ...role, waitSeconds, ...(verifiesLogin !== undefined && { verifiesLogin }) };
}

/** Begins or ends the pause of an existing role, and takes the password that a paused role is given. */
function withPause({ paused, pendingPassword, ...role }: StaticRoleRow, fields: Given, nowMs: number): StaticRoleRow {
  const pauses = fields.get("paused") ?? paused === true;
  if (!pauses && !paused) return role;
  if (role.rotation !== undefined) throw rotationBusyError();
  const password = (role.credential.type === "password" && fields.get("password")) || role.password;
  // Another password means that the other server has finished its rotation.
  const pending = fields.get("pending_password") ?? (password === role.password ? pendingPassword : undefined);
  if (pauses) return { ...role, password, paused: true, ...(pending && { pendingPassword: pending }) };
  const rotation = pending && { rotation: { password: pending, creates: false, repeated: true } };
  return { ...role, password, rotatedMs: nowMs, imported: true, ...rotation };
}

/** A name is that of a role or of a static role, never of both. */
export function namesAreUnique(): LogicalError {
  return refused("Role and Static Role names must be unique");
}

function create(
  context: RequestContext,
  fields: Given,
  connections: Connections,
  { name, role, row }: { name: string; role: StaticRoleRow; row: ConnectionRow },
): LogicalResponse {
  const { storage, nowMs } = context;
  const password = fields.get("password") ?? "";
  const skips = fields.get("skip_import_rotation") ?? row.details["skip_static_role_import_rotation"] === true;
  const paused = fields.get("paused") === true;
  const created: StaticRoleRow = { ...role, password, rotatedMs: nowMs, ...(paused && { paused }) };
  if (skips || paused) {
    STATIC_ROLES.write(storage, name, created);
    if (password !== "") storage.announce?.([{ name, kind: "put", operation: "static-role-create" }], nowMs);
    return { kind: "empty" };
  }
  const key = (context.prepared as Prepared | undefined)?.key;
  const secret = role.credential.type === "rsa_private_key" ? key : newPassword(context, row, role.credential);
  if (secret === undefined) return NEEDS_PREPARE;
  const first = { row: created, password: secret };
  const claim = claimRotation(context, staticRow(name, { creates: true }), first);
  return rotationEffect(async (effect, warn) => {
    await completeRotation(effect, staticPassword(effect, { name, connections, warn }), claim);
    await warnAboutUsers(effect, { name, connections, warn });
  });
}

/** Rotates after the commit, and passes the driver's warnings on to the client. */
export function rotationEffect(
  rotate: (effect: EffectContext, warn: (text: string) => void) => Promise<void>,
): LogicalResponse {
  return {
    kind: "effect",
    run: async (effect) => {
      const warnings: string[] = [];
      await rotate(effect, (text) => warnings.push(text));
      return { kind: "empty", ...(warnings.length > 0 && { warnings }) };
    },
  };
}

/** Throws `LogicalError` for settings that contradict each other. */
function merge(before: StaticRoleRow, fields: Given): StaticRoleRow {
  const connection = fields.get("db_name") ?? before.connection;
  if (connection === "") throw invalidField("database name is a required field");
  const username = fields.get("username") ?? before.username;
  if (username === "") throw invalidField("username is a required field to create a static account");
  for (const field of ["username", "alternate_username"] as const) {
    const { length } = fields.get(field) ?? "";
    if (length > MAX_USERNAME) throw invalidField(`${field} is longer than ${MAX_USERNAME} characters`);
  }
  if (before.username !== "" && username !== before.username)
    throw invalidField("cannot update static account username");
  const credential = mergeCredential(before.credential, fields);
  if (credential.type === "client_certificate") {
    throw invalidField("a static role has a password or an rsa_private_key: certificates end by themselves");
  }
  if (before.username !== "" && credential.type !== before.credential.type) {
    throw invalidField("cannot update static account credential_type");
  }
  const role = {
    ...before,
    username,
    connection,
    ...mergeTimes(before, fields),
    statements: fields.get("rotation_statements") ?? before.statements,
    credential,
  };
  return withAlternate(role, fields.get("alternate_username"));
}

function mergeTimes(before: StaticRoleRow, fields: Given): RotationTimes {
  const times = changedTimes(before, {
    periodSeconds: fields.get("rotation_period"),
    schedule: fields.get("rotation_schedule") || undefined,
    windowSeconds: fields.get("rotation_window"),
  });
  if (times.windowSeconds !== 0 && times.windowSeconds < MIN_WINDOW_S) {
    throw invalidField(`rotation_window must be ${MIN_WINDOW_S} seconds or more`);
  }
  if (times.periodSeconds !== 0 || times.schedule !== "") return times;
  throw invalidField(
    fields.has("rotation_period")
      ? `rotation_period must be ${MIN_ROTATION_SECONDS} seconds or more`
      : "rotation_period or rotation_schedule is required to create static accounts",
  );
}

function shown(role: StaticRoleRow): { readonly [name: string]: JsonValue } {
  return {
    username: role.username,
    ...(role.alternate && { alternate_username: role.alternate.username, active_username: activeUser(role) }),
    ...(role.verifiesLogin !== undefined &&
      (role.alternate || !role.verifiesLogin) && { verify_login: role.verifiesLogin }),
    ...(role.waitSeconds !== undefined && { wait_for_consumers: role.waitSeconds }),
    db_name: role.connection,
    rotation_statements: role.statements,
    ...shownCredential(role.credential),
    ...shownTimes(role),
  };
}

/** The settings of the rotation, and the last one. */
export function shownTimes(role: StaticRoleRow): { readonly [name: string]: JsonValue } {
  const { schedule, periodSeconds, windowSeconds, rotatedMs, imported } = role;
  return {
    last_vault_rotation: imported ? null : formatTimestamp(rotatedMs),
    ...(schedule === "" ? { rotation_period: periodSeconds } : { rotation_schedule: schedule }),
    ...(role.paused && { paused: true }),
    ...(windowSeconds === 0 ? {} : { rotation_window: windowSeconds }),
  };
}
