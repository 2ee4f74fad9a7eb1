/** `static-role/NAME`: an existing entry whose password is rotated on schedule. */

import {
  definePath,
  type EffectContext,
  type EffectResult,
  type Fields,
  type LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  refused,
  rotationBusyError,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { keepExposure } from "../../common/exposures.ts";
import { PAUSED_FIELD, PENDING_PASSWORD_FIELD, requireResumable } from "../../common/paused-role.ts";
import { ACCOUNTS, type AccountName, addAccount, isUntouched, removeAccount, requireAccount } from "../account-row.ts";
import { CONFIG } from "../config-row.ts";
import { listOperation, NAME_FIELD, nameOf } from "../names.ts";
import { identifyAccounts } from "../root-session.ts";
import { rotate } from "../rotation.ts";
import { TRASHED_STATIC_ROLE } from "../trashed-accounts.ts";
import { announceRotation, roleBody, STATIC_ROLES } from "./role-row.ts";

const FIELDS = {
  ...NAME_FIELD,
  username: { type: "string", description: "The account's name. Cannot be changed." },
  dn: { type: "string", description: "The account's entry; by default found by username. Cannot be changed." },
  rotation_period: { type: "duration", description: "Time between rotations, at least 5s." },
  skip_import_rotation: { type: "bool", description: "Keep the existing password for the first period." },
  paused: PAUSED_FIELD,
  pending_password: PENDING_PASSWORD_FIELD,
  password: {
    type: "string",
    secret: true,
    shownBy: false,
    description: "The current password of a paused role's account.",
  },
} as const;

type RoleFields = Fields<typeof FIELDS>;

const MIN_PERIOD_SECONDS = 5;

export const pathStaticRole: PathDefinition = definePath<typeof FIELDS>({
  pattern: "static-role/*name",
  object: { noun: "static role", list: "static-role/*name" },
  trash: TRASHED_STATIC_ROLE,
  form: { required: ["username", "rotation_period"], common: ["dn"] },
  caseless: true,
  emptyIsAbsent: true,
  fields: FIELDS,
  operations: {
    list: listOperation(STATIC_ROLES, "roles"),
    read: STATIC_ROLES.readOperation("Show a static role.", nameOf, (role, _name, storage) =>
      roleBody(requireAccount(storage, role.accountId)),
    ),
    create: {
      summary: "Create a static role and rotate its password.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare: (context, _request, fields) => identifyAccounts(context, [accountOf(fields)]),
      handler: create,
    },
    update: { summary: "Change the rotation period, or begin or end a pause.", handler: update },
    delete: {
      summary: "Delete a static role. The entry keeps its password.",
      handler: (context, _request, fields) => {
        if (context.trash !== undefined) keepExposure(context.trash, nameOf(fields));
        remove(context, nameOf(fields));
        return { kind: "empty" };
      },
    },
  },
  existence: STATIC_ROLES.existence(nameOf),
  synopsis: "Manages the passwords of existing entries.",
  description: "An entry belongs to one static role or library set at most.",
});

function create(context: RequestContext, _request: LogicalRequest, fields: RoleFields): LogicalResponse {
  const { storage, nowMs, prepared } = context;
  const name = nameOf(fields);
  const account = accountOf(fields);
  const accountId = (prepared as ReadonlyMap<string, string> | undefined)?.get(account.username);
  if (accountId === undefined) return NEEDS_PREPARE;
  if (fields.get("pending_password")) throw onlyWhenPaused();
  const paused = fields.get("paused") === true;
  const pause = paused && { paused, password: fields.get("password") ?? "" };
  const skips =
    paused || (fields.get("skip_import_rotation") ?? CONFIG.require(storage).skip_static_role_import_rotation);
  const dueMs = skips ? nowMs + account.periodSeconds * 1000 : nowMs;
  addAccount(storage, accountId, { ...account, ...pause, owner: STATIC_ROLES.path(name), dueMs });
  STATIC_ROLES.write(storage, name, { accountId });
  return skips ? { kind: "empty" } : { kind: "effect", run: (effect) => rotateFirst(effect, { name, accountId }) };
}

/** Takes the role back if the directory rejects the password. */
async function rotateFirst(
  effect: EffectContext,
  { name, accountId }: { readonly name: string; readonly accountId: string },
): Promise<EffectResult> {
  try {
    await rotate(effect, accountId, ({ password }) => password === "");
    return { kind: "empty" };
  } catch (error) {
    await effect.write((storage) => {
      const isSameRole = STATIC_ROLES.read(storage, name)?.accountId === accountId;
      if (isSameRole && isUntouched(ACCOUNTS.read(storage, accountId)))
        remove({ storage, nowMs: effect.nowMs() }, name);
    });
    throw error;
  }
}

function update(context: RequestContext, _request: LogicalRequest, fields: RoleFields): LogicalResponse {
  const { storage, nowMs } = context;
  const { accountId } = STATIC_ROLES.require(storage, nameOf(fields));
  const { paused, pendingPassword, ...account } = requireAccount(storage, accountId);
  if (fields.get("pending_password") && !paused) throw onlyWhenPaused();
  for (const fixed of ["username", "dn"] as const) {
    if (fields.has(fixed) && fields.get(fixed) !== account[fixed])
      throw refused(`cannot update static account ${fixed}`);
  }
  const before = present(account.periodSeconds, "a static role has a period");
  const periodSeconds = checkPeriod(fields.get("rotation_period") ?? before);
  const dueMs = present(account.dueMs, "a static role has a next rotation") + (periodSeconds - before) * 1000;
  const pauses = fields.get("paused") ?? paused === true;
  if (!pauses && !paused) {
    ACCOUNTS.write(storage, accountId, { ...account, periodSeconds, dueMs });
    return { kind: "empty" };
  }
  if (!pauses) requireResumable(context);
  if (account.pending !== undefined) throw rotationBusyError();
  const password = fields.get("password") || account.password;
  const changed = { ...account, password, periodSeconds, dueMs: nowMs + periodSeconds * 1000 };
  // Another password means that the other server has finished its rotation.
  const pending = fields.get("pending_password") ?? (password === account.password ? pendingPassword : undefined);
  const open = pending && (pauses ? { pendingPassword: pending } : { pending: { password: pending, busyUntilMs: 0 } });
  ACCOUNTS.write(storage, accountId, { ...changed, ...(pauses && { paused: true }), ...open });
  if (password !== account.password) announceRotation(storage, account, nowMs);
  return { kind: "empty" };
}

function onlyWhenPaused(): LogicalError {
  return refused("only an existing role that is paused takes pending_password");
}

function remove(context: Pick<RequestContext, "storage" | "nowMs">, name: string): void {
  const role = STATIC_ROLES.read(context.storage, name);
  if (role === undefined) return;
  removeAccount(context, role.accountId);
  STATIC_ROLES.delete(context.storage, name);
  context.storage.announce?.([{ name, kind: "delete", operation: "static-role-delete" }], context.nowMs);
}

function accountOf(fields: RoleFields): AccountName & { readonly periodSeconds: number } {
  const username = fields.get("username");
  if (username === undefined) throw refused("username is a required field to manage a static account");
  return { username, dn: fields.get("dn") ?? "", periodSeconds: checkPeriod(fields.get("rotation_period") ?? 0) };
}

function checkPeriod(seconds: number): number {
  if (seconds < MIN_PERIOD_SECONDS) throw refused(`rotation_period must be ${MIN_PERIOD_SECONDS} seconds or more`);
  return seconds;
}
