/** Finds the accounts of a user, and ends what a new password or a removal leaves open: sessions and second passwords. */
import type { DatabaseUser } from "../../driver.ts";
import { fillStatement, statementValues } from "../../statements.ts";
import { serverErrorOf } from "./errors.ts";
import type { MysqlSession } from "./sessions.ts";

const SYNTAX_ERROR = 1064;
const UNKNOWN_SESSION = 1094;
const LACKS_PRIVILEGE = 1227;
/** Without `PROCESS`, the list of sessions silently has only one's own. This table needs the same privilege, and says so. */
const NEEDS_PROCESS = "SELECT COUNT(*) FROM information_schema.INNODB_TRX";
const SESSIONS = "SELECT ID FROM information_schema.PROCESSLIST WHERE BINARY USER = '{{name}}'";
const UNSEEN = "open sessions of the user may go on, because they cannot be seen: grant the connection's user PROCESS";
const NOT_ENDED =
  "open sessions of the user go on, because they cannot be ended: grant the connection's user CONNECTION_ADMIN or SUPER";
const NOT_DISCARDED =
  "a second password of the user stays valid, if it has one: grant the connection's user CREATE USER, and SELECT on mysql.user";

export function withValues({ dialect }: MysqlSession, user: DatabaseUser, statement: string): string {
  return fillStatement(statement, statementValues(user), dialect);
}

/** Returns each `'name'@'host'` of the user, or undefined if the connection's user may not read them. */
export async function accountsOf(session: MysqlSession, user: DatabaseUser): Promise<readonly string[] | undefined> {
  const withHost = (host: unknown) => new Map([...statementValues(user), ["host", String(host)]]);
  try {
    const rows = await session.query(withValues(session, user, "SELECT Host FROM mysql.user WHERE User = '{{name}}'"));
    return rows.map(([host]) => fillStatement("'{{name}}'@'{{host}}'", withHost(host), session.dialect));
  } catch (error) {
    if (serverErrorOf(error) === 0) throw error;
    return undefined;
  }
}

/**
 * The host of the account that the session uses, quoted. MariaDB 10.11 accepts `ALTER USER CURRENT_USER()` with a password, and
 * does not change it.
 */
export async function ownHost(session: MysqlSession): Promise<string> {
  const [[account] = []] = await session.query("SELECT CURRENT_USER()");
  const host = String(account).slice(String(account).lastIndexOf("@") + 1);
  return fillStatement("'{{host}}'", new Map([["host", host]]), session.dialect);
}

/** The server lets open sessions go on after a new password, and after the user is dropped. Returns a warning if some may. */
export async function endSessions(session: MysqlSession, user: DatabaseUser): Promise<string | undefined> {
  const rows = await session.query(withValues(session, user, SESSIONS)).catch(unlessLost);
  if (rows === undefined) return UNSEEN;
  if (rows.length === 0) return (await refusalOf(session, NEEDS_PROCESS)) === LACKS_PRIVILEGE ? UNSEEN : undefined;
  let warning: string | undefined;
  for (const [id] of rows) {
    if (![0, UNKNOWN_SESSION].includes(await refusalOf(session, `KILL ${Number(id)}`))) warning = NOT_ENDED;
  }
  return warning;
}

/**
 * Discards the password that `RETAIN CURRENT PASSWORD` has left. Returns a warning if the server refuses. MariaDB, and MySQL
 * before 8.0.14, have neither such a password nor this syntax.
 */
export async function discardOldPassword(session: MysqlSession, account: string): Promise<string | undefined> {
  const refusal = await refusalOf(session, `ALTER USER ${account} DISCARD OLD PASSWORD`);
  return refusal === 0 || refusal === SYNTAX_ERROR ? undefined : NOT_DISCARDED;
}

/** Ignores an error that the server reports. */
export function unlessLost(error: unknown): undefined {
  if (serverErrorOf(error) === 0) throw error;
  return undefined;
}

/** Runs a statement, and returns the number of the server's error, or 0. */
function refusalOf(session: MysqlSession, statement: string): Promise<number> {
  return session.query(statement).then(
    () => 0,
    (error: unknown) => unlessLost(error) ?? serverErrorOf(error),
  );
}
