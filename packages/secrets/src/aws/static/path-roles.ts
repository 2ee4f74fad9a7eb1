/** `static-roles` and `static-roles/:name`: existing IAM users whose access keys are rotated. */

import {
  definePath,
  type EffectResult,
  type FieldSchemas,
  type Fields,
  invalidField,
  type LogicalResponse,
  NEEDS_PREPARE,
  nameTaken,
  noEffect,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type RowReader,
  readBack,
  refusedField,
  unsupported,
} from "@strongroom/logical";
import { keepExposure } from "../../common/exposures.ts";
import { addressNameOf } from "../../common/name-field.ts";
import { PAUSED_FIELD, requireResumable } from "../../common/paused-role.ts";
import { restoreStaticRole } from "../../common/trashed-static-role.ts";
import {
  busyError,
  connectionOf,
  createKey,
  deleteRole,
  requireUser,
  type UserKeys,
  withClaim,
} from "./key-rotation.ts";
import { addRole, removeRole, roleOfUser, STATIC_ROLES, type StaticRoleRow } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  username: { type: "string", description: "The IAM user. It cannot be changed later." },
  rotation_period: { type: "duration", description: "The time between two rotations, a minute or more." },
  paused: {
    ...PAUSED_FIELD,
    description:
      "Whether the role leaves the user's keys alone, and accepts one. When the pause ends, a period begins.",
  },
  access_key: {
    type: "string",
    secret: true,
    shownBy: false,
    description: "The ID of the key that a paused role hands out.",
  },
  secret_key: { type: "string", secret: true, shownBy: false, description: "The secret of access_key." },
  ...readBack({
    // Ignoring it would rotate the keys of a namesake in the wrong account.
    assume_role_arn: unsupported("string", "Give each account a mount of its own."),
    assume_role_session_name: noEffect("string", "No role is assumed."),
    external_id: noEffect("string", "No role is assumed."),
  }),
} as const satisfies FieldSchemas;

type Given = Fields<typeof FIELDS>;

/** The user of a role that begins to rotate, and the stored row that the request has seen. */
interface Prepared {
  readonly user: UserKeys;
  readonly before: string;
}

const MIN_PERIOD_S = 60;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Create or change the role. Creating it gives the user a new key, and deletes the older of two.",
  longestMs: OUTSIDE_LIMIT_MS,
  preparesOnDemand: true,
  async prepare({ storage, mount, nowMs, signal }, _request, fields): Promise<Prepared> {
    const [before, role] = merge({ storage, nowMs }, fields);
    return {
      user: await requireUser(connectionOf(storage, mount), role, signal),
      before: JSON.stringify(before ?? null),
    };
  },
  handler: (context, _request, fields) => save(context, fields),
};

export const pathStaticRoles: PathDefinition = definePath({
  pattern: "static-roles/:name",
  object: { noun: "static role", list: "static-roles", computed: ["id"] },
  trash: {
    except: "Unless the role is paused, its keys are deleted at AWS.",
    restore(context, deleted, { name = "" }) {
      const { username } = STATIC_ROLES.require(deleted, name);
      const owner = roleOfUser(context.storage, username);
      if (owner !== undefined) throw nameTaken(`the user ${username}, whose keys the static role "${owner}" rotates,`);
      return restoreStaticRole(context, deleted, name);
    },
  },
  form: { required: ["username", "rotation_period"] },
  fields: FIELDS,
  operations: {
    update: write,
    read: STATIC_ROLES.readOperation("Show the role, without its key.", addressNameOf, shown),
    delete: {
      summary: "Delete the role, and the keys that it has handed out unless it is paused. The user stays.",
      longestMs: OUTSIDE_LIMIT_MS,
      handler: ({ storage, trash }, _request, fields) => {
        const name = addressNameOf(fields);
        const role = STATIC_ROLES.read(storage, name);
        if (trash !== undefined) keepExposure(trash, name);
        if (role?.paused) removeRole(storage, name, role);
        if (role === undefined || role.paused) return { kind: "empty" };
        return { kind: "effect", run: (effect) => deleteRole(effect, name).then(() => ({ kind: "empty" })) };
      },
    },
  },
  synopsis: "Manages IAM users whose access keys are rotated.",
  description: "The role takes over both keys of its user. Clients read the current one at static-creds/.",
});

export const pathStaticRoleList: PathDefinition = STATIC_ROLES.listPath("static-roles");

function save(context: RequestContext, fields: Given): LogicalResponse {
  const { storage, nowMs } = context;
  const name = addressNameOf(fields);
  const [before, role] = merge(context, fields);
  const store = (row: StaticRoleRow): EffectResult => {
    if (before === undefined) addRole(storage, name, row);
    else STATIC_ROLES.write(storage, name, row);
    return { kind: "data", data: shown(row, name) };
  };
  if (role.paused && (role.claim?.busyUntilMs ?? 0) > nowMs) throw busyError();
  if (role.paused || (before !== undefined && !before.paused)) return store(role);
  if (before !== undefined) requireResumable(context);
  const prepared = context.prepared as Prepared | undefined;
  if (prepared?.before !== JSON.stringify(before ?? null)) return NEEDS_PREPARE;
  const { user } = prepared;
  // Vault deletes the key together with its role, which an operator may have done before the cut-over.
  if (role.key !== undefined && user.keys.includes(role.key.accessKey))
    return store({ ...role, userId: user.userId, sinceMs: nowMs });
  const claimed = { name, role: withClaim({ ...role, key: undefined }, user, nowMs), user, earlier: role.claim };
  const response = store(claimed.role);
  return {
    kind: "effect",
    run: (effect) => createKey(effect, claimed, { isNew: before === undefined }).then(() => response),
  };
}

/** Returns the stored role, and the role after the request. Throws `LogicalError`. */
function merge(
  { storage, nowMs }: { readonly storage: RowReader; readonly nowMs: number },
  fields: Given,
): readonly [before: StaticRoleRow | undefined, after: StaticRoleRow] {
  const before = STATIC_ROLES.read(storage, addressNameOf(fields));
  const username = fields.get("username") ?? before?.username ?? "";
  if (!/^[\w+=,.@-]{1,64}$/.test(username)) throw refusedField("username must be the name of an IAM user");
  if (before !== undefined && username !== before.username) throw refusedField("username cannot be changed");
  const periodSeconds = fields.get("rotation_period") ?? before?.periodSeconds ?? 0;
  if (periodSeconds < MIN_PERIOD_S) throw refusedField(`rotation_period must be ${MIN_PERIOD_S} seconds or more`);
  const paused = (fields.get("paused") ?? before?.paused) || undefined;
  const role = { userId: "", sinceMs: nowMs, ...before, username, periodSeconds, paused };
  const [accessKey = "", secretKey = ""] = [fields.get("access_key"), fields.get("secret_key")];
  if ((accessKey === "") !== (secretKey === "")) throw invalidField("access_key and secret_key must be given together");
  if (accessKey === "") return [before, role];
  if (!paused && !before?.paused) throw refusedField("only a paused role takes an access_key");
  const { key: old } = role;
  if (accessKey === old?.accessKey) return [before, { ...role, key: { ...old, secretKey } }];
  const previous = old && { accessKey: old.accessKey, issuedMs: old.issuedMs };
  // An interrupted attempt must not take the given key for one that it has lost.
  const claim = role.claim && { ...role.claim, knownKeys: [...role.claim.knownKeys, accessKey] };
  return [before, { ...role, key: { accessKey, secretKey, issuedMs: nowMs }, previous, claim }];
}

function shown({ userId, username, periodSeconds, paused }: StaticRoleRow, name: string) {
  return { id: userId, name, username, rotation_period: periodSeconds, ...(paused && { paused }) };
}
