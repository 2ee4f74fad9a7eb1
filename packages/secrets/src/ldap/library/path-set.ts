/** `library/NAME`: creates, shows and deletes sets of accounts. */

import {
  definePath,
  type EffectContext,
  type EffectResult,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  type LogicalStorage,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  refused,
  rotationBusyError,
  updatedSettings,
} from "@strongroom/logical";
import { ACCOUNTS, addAccount, isUntouched, removeAccount, requireAccount } from "../account-row.ts";
import { listOperation, NAME_FIELD, nameOf } from "../names.ts";
import { identifyAccounts } from "../root-session.ts";
import { rotate } from "../rotation.ts";
import { TRASHED_ACCOUNTS } from "../trashed-accounts.ts";
import { membersOf, SET_FIELDS, SETS } from "./set-row.ts";

const FIELDS = {
  ...NAME_FIELD,
  service_account_names: { type: "comma-string-slice", description: "Existing accounts, by their userattr." },
  ...SET_FIELDS,
  paused: {
    type: "bool",
    description: "Whether another server still lends the accounts, so that this one neither lends nor rotates them.",
  },
  passwords: {
    type: "kv-pairs",
    secret: true,
    shownBy: false,
    description: "The current passwords of a paused set's accounts, by their names.",
  },
} as const;

type SetFields = Fields<typeof FIELDS>;

/** A check-out reads all accounts of its set. */
const MAX_ACCOUNTS = 256;

export const pathSet: PathDefinition = definePath<typeof FIELDS>({
  pattern: "library/*name",
  object: { noun: "library set", list: "library/*name" },
  trash: TRASHED_ACCOUNTS,
  caseless: true,
  fields: FIELDS,
  operations: {
    list: listOperation(SETS, "library sets"),
    read: SETS.readOperation("Show a set.", nameOf, (set, _name, storage) => {
      const accounts = membersOf(storage, set).map(({ account }) => account);
      const pause = accounts.some(({ paused }) => paused) && { paused: true };
      return { ...set.settings, service_account_names: accounts.map(({ username }) => username), ...pause };
    }),
    create: { summary: "Create a set and rotate its passwords.", longestMs: OUTSIDE_LIMIT_MS, prepare, handler: write },
    update: {
      summary: "Change a set; omitted settings are kept.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare,
      handler: write,
    },
    delete: {
      summary: "Delete a set whose accounts are all checked in.",
      handler: (context, _request, fields) => {
        removeMembers(context, nameOf(fields), () => true);
        return { kind: "empty" };
      },
    },
  },
  existence: SETS.existence(nameOf),
  synopsis: "Manages sets of accounts that clients check out.",
  description: "An entry belongs to one static role or library set at most.",
});

/** The usernames after the request, each with its id if it is a member already. */
function wantedMembers(storage: RowReader, fields: SetFields): ReadonlyMap<string, string | undefined> {
  const name = nameOf(fields);
  if (name.startsWith("manage/")) throw refused('the folder "manage" is reserved');
  const ids = new Map(membersOf(storage, SETS.read(storage, name)).map(({ id, account }) => [account.username, id]));
  const usernames = fields.get("service_account_names") ?? [...ids.keys()];
  if (usernames.length === 0) throw refused('"service_account_names" must be provided');
  if (usernames.length > MAX_ACCOUNTS) throw refused(`a set has at most ${MAX_ACCOUNTS} accounts`);
  return new Map(usernames.map((username) => [username, ids.get(username)]));
}

function prepare(context: PrepareContext, _request: LogicalRequest, fields: SetFields): Promise<unknown> {
  const wanted = [...wantedMembers(context.storage, fields)];
  const added = wanted.flatMap(([username, id]) => (id === undefined ? [{ username, dn: "" }] : []));
  return identifyAccounts(context, added);
}

function write(context: RequestContext, _request: LogicalRequest, fields: SetFields): LogicalResponse {
  const { storage, nowMs } = context;
  const name = nameOf(fields);
  const settings = updatedSettings(SET_FIELDS, SETS.read(storage, name)?.settings, fields);
  if (settings.max_ttl !== 0 && settings.ttl > settings.max_ttl) throw refused("max_ttl may not be less than ttl");
  const wanted = wantedMembers(storage, fields);
  const kept = new Set(wanted.values());
  const wasPaused = membersOf(storage, SETS.read(storage, name)).some(({ account }) => account.paused);
  const pauses = fields.get("paused") ?? wasPaused;
  if (!pauses && fields.get("passwords")?.size) throw refused("only a paused set takes passwords");
  removeMembers(context, name, (id) => !kept.has(id));
  const accountIds: string[] = [];
  for (const [username, known] of wanted) {
    const id = known ?? (context.prepared as ReadonlyMap<string, string>).get(username);
    if (id === undefined) return NEEDS_PREPARE;
    if (known === undefined) addAccount(storage, id, { username, dn: "", owner: SETS.path(name), dueMs: nowMs });
    accountIds.push(id);
  }
  SETS.write(storage, name, { settings, accountIds });
  if (pauses || wasPaused) for (const id of accountIds) setPause(storage, id, { pauses, fields });
  if (pauses) return { kind: "empty" };
  const added = accountIds.filter((id) => !kept.has(id));
  return { kind: "effect", run: (effect) => rotateAdded(effect, name, added) };
}

/** An account without a password stays due, so it gets one when the pause ends. */
function setPause(
  storage: LogicalStorage,
  id: string,
  { pauses, fields }: { pauses: boolean; fields: SetFields },
): void {
  const { paused: _before, dueMs, ...account } = requireAccount(storage, id);
  if (pauses && account.pending !== undefined) throw rotationBusyError();
  const password = fields.get("passwords")?.get(account.username) || account.password;
  const due = password === "" && dueMs !== undefined && { dueMs };
  ACCOUNTS.write(storage, id, { ...account, password, ...due, ...(pauses && { paused: true }) });
}

/** After a failure the set keeps those new accounts whose password has changed, since it has the only copy. */
async function rotateAdded(effect: EffectContext, name: string, ids: readonly string[]): Promise<EffectResult> {
  try {
    for (const id of ids) await rotate(effect, id, ({ password }) => password === "");
    return { kind: "empty" };
  } catch (error) {
    await effect.write((storage) => {
      const isLeft = (id: string): boolean => ids.includes(id) && isUntouched(ACCOUNTS.read(storage, id));
      removeMembers({ storage, nowMs: effect.nowMs() }, name, isLeft);
    });
    throw error;
  }
}

/** A set without accounts is deleted. */
function removeMembers(
  context: Pick<RequestContext, "storage" | "nowMs">,
  name: string,
  leaves: (id: string) => boolean,
): void {
  const { storage } = context;
  const set = SETS.read(storage, name);
  if (set === undefined) return;
  const { leaving = [], staying } = Object.groupBy(set.accountIds, (id) => (leaves(id) ? "leaving" : "staying"));
  for (const id of leaving) removeAccount(context, id);
  if (staying === undefined) SETS.delete(storage, name);
  else SETS.write(storage, name, { ...set, accountIds: staying });
}
