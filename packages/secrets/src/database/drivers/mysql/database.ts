/**
 * The users of a MySQL or MariaDB server. Their statements commit by themselves, so a partial creation is undone by further
 * statements. Each change holds a lock for its user: a revocation waits for the end of a creation that was abandoned.
 */
import { createHash } from "node:crypto";
import { invalid, LogicalError, type Wait } from "@strongroom/logical";
import { DatabaseError, type Progress } from "../../database-error.ts";
import type { ConnectionSettings, CreationStatements, Database, DatabaseUser, Login, NewUser } from "../../driver.ts";
import { fillStatement, readStatements, statementValues } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import { readConnectionUrl } from "./connection-url.ts";
import { isReadOnly, isRefused, MysqlError, serverErrorOf } from "./errors.ts";
import type { MysqlSession, MysqlSessions } from "./sessions.ts";

const NO_SELECT = "cannot find out whether the user still exists: grant the connection's user SELECT on mysql.user";
const LOCK_SECONDS = 20;
/** Errors of statements for a user that does not exist. */
const MISSING_USER: ReadonlySet<number> = new Set([1133, 1141, 1147, 1269, 1396, 3162]);

export class MysqlDatabase implements Database {
  readonly #settings: ConnectionSettings;
  readonly #sessions: MysqlSessions;
  readonly #pool: SessionPool<MysqlSession>;

  constructor(settings: ConnectionSettings, sessions: MysqlSessions) {
    this.#settings = settings;
    this.#sessions = sessions;
    this.#pool = new SessionPool(sessions, settings);
  }

  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, { unchanged: true }, (session) => session.query("SELECT 1"));
  }

  async logIn(login: Login, wait: Wait): Promise<void> {
    const other = new MysqlDatabase(this.#settings, this.#sessions.as(login));
    try {
      await other.verify(wait);
    } finally {
      await other.close();
    }
  }

  privilegesOf(user: Omit<Login, "password">, wait: Wait): Promise<readonly string[]> {
    return this.#use(wait, { unchanged: true }, async (session) => {
      const grants: string[] = [];
      for (const account of (await accountsOf(session, user)) ?? []) {
        // The rest of a line names the user, and in MariaDB the hash of its password.
        for (const [line] of await session.query(`SHOW GRANTS FOR ${account}`))
          grants.push(...String(line).split(/ (?:TO|FOR) /, 1));
      }
      return grants;
    });
  }

  async createUser(user: NewUser, { creation, rollback }: CreationStatements, wait: Wait): Promise<void> {
    const progress = { unchanged: true };
    await this.#use(wait, progress, async (session) => {
      const statements = prepare(session, user, creation);
      if (statements.length === 0) throw invalid("empty creation statements");
      const undo = prepare(session, user, rollback);
      await this.#locked(session, user, async () => {
        try {
          await runAll(session, statements, progress);
        } catch (error) {
          if (!progress.unchanged && serverErrorOf(error) > 0) {
            await this.#remove(session, user, undo, await accountsOf(session, user));
            // The default drops the user, but nothing else that the statements may have made.
            progress.unchanged = rollback.length > 0;
          }
          throw error;
        }
      });
    });
  }

  async renewUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<void> {
    await this.#change(user, wait, async (session) => prepare(session, user, statements));
  }

  async changeCredential(user: NewUser, statements: readonly string[], wait: Wait): Promise<void> {
    const isOwn = user.username === readConnectionUrl(this.#settings).user;
    await this.#change(user, wait, async (session) => {
      const host = isOwn ? await ownHost(session) : "'%'";
      return prepare(session, user, statements, `ALTER USER '{{username}}'@${host} IDENTIFIED BY '{{password}}'`);
    });
  }

  dropUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<boolean> {
    // A revocation can always be repeated.
    return this.#use(wait, { unchanged: true }, (session) =>
      this.#locked(session, user, async () => {
        const accounts = await accountsOf(session, user);
        try {
          await this.#remove(session, user, prepare(session, user, statements), accounts);
        } catch (error) {
          for (const account of accounts ?? []) await session.query(`ALTER USER ${account} ACCOUNT LOCK`).catch(noRows);
          await endSessions(session, user);
          throw error;
        }
        // The role's own statements may keep the user for its next lease.
        if (!(await accountsOf(session, user))?.length) await endSessions(session, user);
        return accounts?.length !== 0;
      }),
    );
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  async #change(
    user: DatabaseUser,
    wait: Wait,
    statementsFor: (session: MysqlSession) => Promise<readonly string[]>,
  ): Promise<void> {
    const progress = { unchanged: true };
    await this.#use(wait, progress, async (session) => {
      const statements = await statementsFor(session);
      if (statements.length > 0) await this.#locked(session, user, () => runAll(session, statements, progress));
    });
  }

  /** Throws `DatabaseError`, and `LogicalError` for statements that cannot be filled. */
  async #use<T>(wait: Wait, progress: Progress, work: (session: MysqlSession) => Promise<T>): Promise<T> {
    try {
      return await this.#pool.use(wait.signal, work).catch((error: unknown) => {
        if (!isReadOnly(error)) throw error;
        // After a switchover the open sessions lead to a replica, and the address to the new primary.
        this.#pool.endIdle();
        if (!progress.unchanged) throw error;
        return this.#pool.use(wait.signal, work);
      });
    } catch (error) {
      if (wait.signal.aborted) throw new MysqlError(wait.signal.reason, this.#settings.name, progress);
      throw error instanceof LogicalError ? error : new MysqlError(error, this.#settings.name, progress);
    }
  }

  /** The server frees the lock at the end of the session, so also when `work` throws. */
  async #locked<T>(session: MysqlSession, user: DatabaseUser, work: () => Promise<T>): Promise<T> {
    const name = createHash("sha256").update(user.username).digest("hex").slice(0, 40);
    // Some clusters forbid these locks.
    const [[taken] = []] = await session.query(`SELECT GET_LOCK('strongroom/${name}', ${LOCK_SECONDS})`).catch(noRows);
    if (taken === 0) throw this.#error("another change to the same user has not ended yet", { unchanged: true });
    const result = await work();
    if (taken === 1) await session.query(`DO RELEASE_LOCK('strongroom/${name}')`);
    return result;
  }

  /** Runs all statements, also when the user is missing for some. Without statements it drops the user's accounts. */
  async #remove(
    session: MysqlSession,
    user: DatabaseUser,
    statements: readonly string[],
    accounts: readonly string[] | undefined,
  ): Promise<void> {
    // A replica may not know the user yet, and refuses the statement.
    const dropped = accounts?.length ? accounts.join(", ") : withValues(session, user, "'{{name}}'@'%'");
    for (const statement of statements.length > 0 ? statements : [`DROP USER ${dropped}`]) {
      try {
        await session.query(statement);
      } catch (error) {
        if (!MISSING_USER.has(serverErrorOf(error))) throw error;
        const left = await accountsOf(session, user);
        if (left === undefined) throw this.#error(NO_SELECT, { unchanged: false });
        if (left.length > 0) throw error;
      }
    }
  }

  #error(reason: string, { unchanged }: Progress): DatabaseError {
    return new DatabaseError(this.#settings.name, reason, { unchanged });
  }
}

function prepare(session: MysqlSession, user: DatabaseUser, given: readonly string[], ...fallback: string[]): string[] {
  return readStatements(given, session.dialect, ...fallback).map((statement) => withValues(session, user, statement));
}

function withValues({ dialect }: MysqlSession, user: DatabaseUser, statement: string): string {
  return fillStatement(statement, statementValues(user), dialect);
}

/** Returns each `'name'@'host'` of the user, or undefined if the connection's user may not read them. */
async function accountsOf(session: MysqlSession, user: DatabaseUser): Promise<readonly string[] | undefined> {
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
async function ownHost(session: MysqlSession): Promise<string> {
  const [[account] = []] = await session.query("SELECT CURRENT_USER()");
  const host = String(account).slice(String(account).lastIndexOf("@") + 1);
  return fillStatement("'{{host}}'", new Map([["host", host]]), session.dialect);
}

/** Undoes changes to tables if a statement fails. Those to users stay. */
async function runAll(session: MysqlSession, statements: readonly string[], progress: Progress): Promise<void> {
  await session.query("START TRANSACTION");
  for (const [i, statement] of statements.entries()) {
    progress.unchanged = false;
    try {
      await session.query(statement);
    } catch (error) {
      progress.unchanged = i === 0 && isRefused(error);
      throw error;
    }
  }
  await session.query("COMMIT");
}

/** The server lets open sessions of a dropped user go on. Without the privilege to end them, they do. */
async function endSessions(session: MysqlSession, user: DatabaseUser): Promise<void> {
  const sessions = "SELECT ID FROM information_schema.PROCESSLIST WHERE BINARY USER = '{{name}}'";
  for (const [id] of await session.query(withValues(session, user, sessions)).catch(noRows)) {
    await session.query(`KILL ${Number(id)}`).catch(noRows);
  }
}

/** Ignores an error that the server reports. */
function noRows(error: unknown): readonly (readonly unknown[])[] {
  if (serverErrorOf(error) === 0) throw error;
  return [];
}
