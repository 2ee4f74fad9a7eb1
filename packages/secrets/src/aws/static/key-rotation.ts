/**
 * Changes the access keys of a static role's user. AWS generates a key, so it cannot be stored in advance. A node looks at
 * the user's keys, claims the role, and only deletes keys that it has seen before its claim. Wherever it dies, the key that
 * clients get stays valid, and the next attempt deletes a key whose secret was lost.
 */
import { type AwsConnection, ignoreMissing } from "@strongroom/cloud/aws";
import {
  awaitAccessKey,
  boundedWork,
  connectionFor,
  createAccessKey,
  deleteAccessKeys,
  readIam,
  WORK_MS,
} from "@strongroom/cloud/engines";
import {
  type EngineTransactions,
  type JobKind,
  LogicalError,
  type LogicalStorage,
  type MountInfo,
  type OutsideChange,
  type RowReader,
  refused,
  WAIT_LIMIT_MS,
} from "@strongroom/logical";
import { storedConnection } from "../config-rows.ts";
import { issuedKeys, type KeyClaim, removeRole, rotationDueMs, STATIC_ROLES, type StaticRoleRow } from "./role-row.ts";

/** What AWS has said about a role's user. */
export interface UserKeys {
  readonly connection: AwsConnection;
  readonly userId: string;
  /** The IDs of its keys, the oldest first. */
  readonly keys: readonly string[];
}

/** A role whose claim is committed. */
interface Claimed {
  readonly name: string;
  readonly role: StaticRoleRow & { readonly claim: KeyClaim };
  readonly user: UserKeys;
  /** The claim of an interrupted attempt. */
  readonly earlier?: KeyClaim | undefined;
}

/** The limit of IAM for one user. */
const MAX_KEYS = 2;
const CLAIM_MS = WORK_MS + WAIT_LIMIT_MS;

export const staticRoleJob: JobKind = {
  rows: STATIC_ROLES.folder,
  limitMs: CLAIM_MS,
  subject: (_storage, name) => ({
    paths: [`static-roles/${name}`, `static-creds/${name}`],
    rotatedAt: `rotate-role/${name}`,
  }),
  plan(storage, name) {
    const role = STATIC_ROLES.read(storage, name);
    const dueMs = role === undefined ? Infinity : rotationDueMs(role);
    return dueMs === Infinity ? undefined : { dueMs };
  },
  run: (context, name) =>
    context.audited({ actor: "rotation", operation: "update", path: `rotate-role/${name}` }, () =>
      rotateKey(context, name, (role) => rotationDueMs(role) <= context.nowMs()),
    ),
};

/** Gives the role a new key, if it is wanted. A rotation that another request completes meanwhile counts. Throws `LogicalError`. */
export async function rotateKey(
  context: EngineTransactions,
  name: string,
  isWanted: (role: StaticRoleRow) => boolean,
): Promise<void> {
  const [seen, connection] = await readRole(context, name);
  if (seen === undefined || !isWanted(seen)) return;
  const user = await requireUser(connection, seen, context.signal);
  const claimed = await context.write((storage) => {
    const role = STATIC_ROLES.read(storage, name);
    if (role === undefined || role.key?.accessKey !== seen.key?.accessKey || !isWanted(role)) return undefined;
    return claimAgain({ storage, nowMs: context.nowMs() }, name, { role, seen, user });
  });
  if (claimed !== undefined) await createKey(context, claimed);
}

/** Makes room for a key, creates it, and stores it when it works. A new role that AWS refuses is removed. Throws `LogicalError`. */
export async function createKey(
  context: EngineTransactions,
  claimed: Claimed,
  { isNew = false }: { readonly isNew?: boolean } = {},
): Promise<void> {
  const { name, role, user, earlier } = claimed;
  const work = boundedWork(context);
  // The current key stays, so that clients have a period to get the next one.
  const known = user.keys.filter((id) => role.claim.knownKeys.includes(id));
  const kept = known.toSorted((a, b) => Number(a === role.key?.accessKey) - Number(b === role.key?.accessKey));
  const surplus = user.keys.filter((id) => !kept.slice(1 - MAX_KEYS).includes(id));
  const release = () =>
    whileClaimed(context, claimed, (storage, current) =>
      isNew ? removeRole(storage, name, current) : STATIC_ROLES.write(storage, name, { ...current, claim: earlier }),
    );
  // The role is about to forget its previous key. So that one ends, even if a listing lacks it or shows no other.
  const forgotten = issuedKeys(role).filter((id) => id !== role.key?.accessKey && !surplus.includes(id));
  await deleteKeys(claimed, [...surplus, ...forgotten], work.signal).orRepeated(release);
  const { accessKey, secretKey } = await createAccessKey(user.connection, work.signal, role.username).orUndone(release);
  await awaitAccessKey(work, { ...user.connection, accessKey, secretKey });
  const isStored = await whileClaimed(context, claimed, (storage, { key: old, ...current }) => {
    const nowMs = context.nowMs();
    const previous = old && { accessKey: old.accessKey, issuedMs: old.issuedMs };
    const key = { accessKey, secretKey, issuedMs: nowMs };
    STATIC_ROLES.write(storage, name, { ...current, key, previous, sinceMs: nowMs, claim: undefined });
  });
  if (isStored) return;
  await deleteKeys(claimed, [accessKey], context.signal).orRepeated();
  throw refused("the role was changed during the rotation");
}

/** Deletes the keys that a role has issued, and then the role. If it is interrupted, the role stays and gets a new key. */
export async function deleteRole(context: EngineTransactions, name: string): Promise<void> {
  const [seen, connection] = await readRole(context, name);
  if (seen === undefined) return;
  if (seen.paused) throw busyError();
  const found = await findUser(connection, seen.username, context.signal);
  // The keys of a deleted user have ended with it.
  const user = found !== undefined && isUserOf(seen, found) ? found : { connection, userId: seen.userId, keys: [] };
  const claimed = await context.write((storage) => {
    const role = STATIC_ROLES.read(storage, name);
    return role && claimAgain({ storage, nowMs: context.nowMs() }, name, { role, seen, user });
  });
  if (claimed === undefined) return;
  const { role, earlier } = claimed;
  // A listing may be stale, so the issued keys are deleted by their IDs.
  const issued = found === undefined || found === user ? issuedKeys(role) : [];
  const own = [...new Set([...issued, ...user.keys.filter((id) => !role.claim.knownKeys.includes(id))])];
  // The current key is last, so that a refusal leaves a role that works.
  const order = own.toSorted((a, b) => Number(a === role.key?.accessKey) - Number(b === role.key?.accessKey));
  await deleteKeys(claimed, order, context.signal).orRepeated(() =>
    whileClaimed(context, claimed, (storage, now) => STATIC_ROLES.write(storage, name, { ...now, claim: earlier })),
  );
  if (!(await whileClaimed(context, claimed, (storage, current) => removeRole(storage, name, current))))
    throw busyError();
}

/** Returns the role with a claim that begins now. */
export function withClaim(role: StaticRoleRow, user: UserKeys, nowMs: number): Claimed["role"] {
  // A stale listing may lack the current key, which the next attempt must not take for a lost one.
  const knownKeys = role.claim?.knownKeys ?? [...new Set([...user.keys, ...issuedKeys(role)])];
  const claim = { knownKeys, busyUntilMs: nowMs + CLAIM_MS };
  return { ...role, userId: user.userId, claim };
}

/** Asks AWS about the role's user. Throws `LogicalError` if it is missing, or is not the one that the role was made for. */
export async function requireUser(
  connection: AwsConnection,
  role: StaticRoleRow,
  signal: AbortSignal | undefined,
): Promise<UserKeys> {
  const user = await findUser(connection, role.username, signal);
  if (user === undefined) throw refused(`AWS has no user ${role.username}`);
  if (!isUserOf(role, user))
    throw refused(`${role.username} is another user now: delete the role, and create it again`);
  if (user.isEngine) throw refused(`${role.username} is the engine's own user: use config/rotate-root`);
  return user;
}

export function connectionOf(storage: RowReader, mount: MountInfo): AwsConnection {
  return connectionFor(mount, storedConnection(storage));
}

export function busyError(): LogicalError {
  return new LogicalError("overloaded", "the role's keys are being changed: try again in a minute", {
    fromState: true,
  });
}

function findUser(
  connection: AwsConnection,
  UserName: string,
  signal: AbortSignal | undefined,
): Promise<(UserKeys & { readonly isEngine: boolean }) | undefined> {
  return readIam(connection, signal, async (iam) => {
    const userId = (await ignoreMissing(iam.getUser({ UserName })))?.User?.UserId;
    if (userId === undefined) return undefined;
    const { AccessKeyMetadata: listed = [] } = await iam.listAccessKeys({ UserName });
    const keys = listed
      .toSorted((a, b) => Number(a.CreateDate) - Number(b.CreateDate))
      .flatMap(({ AccessKeyId }) => AccessKeyId ?? []);
    // The node's own credentials count too.
    return { connection, userId, keys, isEngine: keys.includes((await iam.config.credentials()).accessKeyId) };
  });
}

function isUserOf({ userId }: StaticRoleRow, user: UserKeys): boolean {
  return userId === "" || userId === user.userId;
}

function readRole(context: EngineTransactions, name: string): Promise<[StaticRoleRow | undefined, AwsConnection]> {
  return context.read((storage) => [STATIC_ROLES.read(storage, name), connectionOf(storage, context.mount)]);
}

/** Claims an existing role. Throws `LogicalError` if another node works on its keys, or has done so since `seen`. */
function claimAgain(
  { storage, nowMs }: { readonly storage: LogicalStorage; readonly nowMs: number },
  name: string,
  { role, seen, user }: { readonly role: StaticRoleRow; readonly seen: StaticRoleRow; readonly user: UserKeys },
): Claimed {
  const stateOf = ({ username, key, claim, paused }: StaticRoleRow): string =>
    [username, key?.accessKey, claim?.busyUntilMs, paused].join();
  if ((role.claim?.busyUntilMs ?? 0) > nowMs || stateOf(role) !== stateOf(seen)) throw busyError();
  const claimed = { name, role: withClaim(role, user, nowMs), user, earlier: role.claim };
  STATIC_ROLES.write(storage, name, claimed.role);
  return claimed;
}

/** Runs `change`, unless another node has taken the claim over. Returns whether it has run. */
function whileClaimed(
  context: EngineTransactions,
  { name, role }: Claimed,
  change: (storage: LogicalStorage, current: StaticRoleRow) => void,
): Promise<boolean> {
  return context.write((storage) => {
    const current = STATIC_ROLES.read(storage, name);
    if (current?.claim?.busyUntilMs !== role.claim.busyUntilMs) return false;
    change(storage, current);
    return true;
  });
}

function deleteKeys({ role, user }: Claimed, ids: readonly string[], signal: AbortSignal): OutsideChange<void> {
  return deleteAccessKeys(user.connection, signal, { userName: role.username, ids });
}
