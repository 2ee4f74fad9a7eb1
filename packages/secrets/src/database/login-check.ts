/** Tries the credential that a rotation has set, as an application would. */
import { boundedWait, type EngineTransactions, type Wait } from "@strongroom/logical";
import { activeUser } from "./alternate-user.ts";
import type { Connections } from "./connections.ts";
import { DatabaseError, isLoginRefused } from "./database-error.ts";
import type { DatabaseReader, Login } from "./driver.ts";
import { rotatedUser, STATIC_ROLES, type StaticRoleRow } from "./static-role-row.ts";

export interface RotationParts {
  readonly name: string;
  readonly connections: Connections;
  readonly warn: (text: string) => void;
  /** True if the user's sessions are ended after the rotation. */
  readonly endsSessions?: boolean | undefined;
}

const PRIVILEGES_SHOWN = 3;

/** Throws `DatabaseError`, and records it in the role, if the idle user must not be handed out with this password. */
export async function requireLogin(
  context: EngineTransactions,
  { name, connections }: RotationParts,
  { role, password, wait }: { readonly role: StaticRoleRow; readonly password: string; readonly wait: Wait },
): Promise<void> {
  if (!isTestedFirst(role)) return;
  const login = { username: rotatedUser(role), password, peer: activeUser(role) };
  const failure = await connections.readNamed(context, role.connection, (db) => loginFailure(db, login, wait));
  if (failure === undefined) return;
  const loginError = `${failure}, so it is not handed out. Repair the user, or set verify_login=false`;
  await context.write((storage) => {
    const now = STATIC_ROLES.read(storage, name);
    if (now?.rotation?.password === password) STATIC_ROLES.write(storage, name, { ...now, loginError });
  });
  // Nothing in use has changed, and no client has the new password.
  throw new DatabaseError(role.connection, loginError, { unchanged: true });
}

/**
 * Returns the index of the first password that logs in. Undefined if none does, or if the role is not to be tried. Throws
 * `DatabaseError` if the database cannot be asked.
 */
export async function firstAccepted(
  context: EngineTransactions,
  { connections }: RotationParts,
  { role, passwords, wait }: { readonly role: StaticRoleRow; readonly passwords: string[]; readonly wait: Wait },
): Promise<number | undefined> {
  // The rotation of a role with two users changes the one that clients do not get.
  if (role.alternate || role.verifiesLogin === false || role.credential.type !== "password") return undefined;
  return connections.readNamed(context, role.connection, async (database) => {
    const works = (tried: string): Promise<boolean> =>
      database.logIn({ username: role.username, password: tried }, wait).then(
        () => true,
        (error: unknown) => (isLoginRefused(error) ? false : Promise.reject(error)),
      );
    for (const [index, password] of passwords.entries()) if (password !== "" && (await works(password))) return index;
    return undefined;
  });
}

/** Warns if the user that a rotation has handed out cannot log in, or has other privileges than the idle one. */
export async function warnAboutUsers(
  context: EngineTransactions,
  { name, connections, warn }: RotationParts,
): Promise<void> {
  const read = (): Promise<StaticRoleRow | undefined> => context.read((storage) => STATIC_ROLES.read(storage, name));
  const role = await read();
  if (role === undefined || role.rotation !== undefined) return;
  const wait = boundedWait(context.signal);
  const login = { username: activeUser(role), password: role.password, peer: role.alternate && rotatedUser(role) };
  const isTested = role.verifiesLogin !== false && role.credential.type === "password" && !isTestedFirst(role);
  const findings = await connections.readNamed(context, role.connection, async (database) => [
    isTested ? await loginFailure(database, login, wait) : undefined,
    await difference(database, login, wait),
  ]);
  if (findings.every((text) => text === undefined)) return;
  // The next rotation may have changed the password meanwhile.
  const now = await read();
  if (now?.password !== role.password || now.rotation !== undefined) return;
  for (const text of findings) if (text !== undefined) warn(`static role ${name}: ${text}`);
}

function isTestedFirst({ alternate, verifiesLogin, credential }: StaticRoleRow): boolean {
  return alternate !== undefined && verifiesLogin === true && credential.type === "password";
}

async function loginFailure(database: DatabaseReader, login: Login, wait: Wait): Promise<string | undefined> {
  try {
    await database.logIn(login, wait);
    return undefined;
  } catch (error) {
    if (!(error instanceof DatabaseError)) throw error;
    // A driver words a refused login as one of the connection's own user.
    const reason = error.reason.replace(" of the connection", "");
    return `the user ${JSON.stringify(login.username)} cannot log in from this node with its new password (${reason})`;
  }
}

/** Undefined also if the connection's user may not read privileges. */
async function difference(
  database: DatabaseReader,
  { username, peer }: Login,
  wait: Wait,
): Promise<string | undefined> {
  if (peer === undefined) return undefined;
  try {
    const own = new Set(await database.privilegesOf({ username, peer }, wait));
    const other = new Set(await database.privilegesOf({ username: peer, peer: username }, wait));
    const lacking = [
      ...[...other].filter((text) => !own.has(text)).map((text) => `${JSON.stringify(username)} lacks ${text}`),
      ...[...own].filter((text) => !other.has(text)).map((text) => `${JSON.stringify(peer)} lacks ${text}`),
    ];
    if (lacking.length === 0) return undefined;
    const more = lacking.length > PRIVILEGES_SHOWN ? `, and ${lacking.length - PRIVILEGES_SHOWN} more` : "";
    return `the privileges of its users differ: ${lacking.slice(0, PRIVILEGES_SHOWN).join(", ")}${more}`;
  } catch (error) {
    if (error instanceof DatabaseError) return undefined;
    throw error;
  }
}
