/**
 * The users of a MySQL or MariaDB server. Their statements commit by themselves, so a partial creation is undone by further
 * statements. Each change holds a lock for its user: a revocation waits for the end of a creation that was abandoned.
 */
import { createHash } from "node:crypto";
import { invalid, LogicalError, type Wait } from "@strongroom/logical";
import { DatabaseError, type Progress } from "../../database-error.ts";
import type {
  Change,
  ConnectionSettings,
  CreationStatements,
  Database,
  DatabaseUser,
  Login,
  NewUser,
} from "../../driver.ts";
import { readStatements } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import { accountsOf, discardOldPassword, endSessions, ownHost, unlessLost, withValues } from "./accounts.ts";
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

  async renewUser(user: DatabaseUser, given: readonly string[], wait: Wait): Promise<void> {
    const progress = { unchanged: true };
    await this.#use(wait, progress, async (session) => {
      const statements = prepare(session, user, given);
      if (statements.length > 0) await this.#locked(session, user, () => runAll(session, statements, progress));
    });
  }

  async changeCredential(user: NewUser, given: readonly string[], change: Change): Promise<void> {
    const isOwn = user.username === readConnectionUrl(this.#settings).user;
    const progress = { unchanged: true };
    await this.#use(change, progress, async (session) => {
      const account = `'{{username}}'@${isOwn ? await ownHost(session) : "'%'"}`;
      const own = prepare(session, user, given);
      const statements = prepare(session, user, given, `ALTER USER ${account} IDENTIFIED BY '{{password}}'`);
      await this.#locked(session, user, async () => {
        await runAll(session, statements, progress);
        // A role's own statements may keep the previous password on purpose.
        if (own.length === 0) this.#warn(change, await discardOldPassword(session, withValues(session, user, account)));
      });
    });
  }

  dropUser(user: DatabaseUser, statements: readonly string[], change: Change): Promise<boolean> {
    // A revocation can always be repeated.
    return this.#use(change, { unchanged: true }, (session) =>
      this.#locked(session, user, async () => {
        const accounts = await accountsOf(session, user);
        try {
          await this.#remove(session, user, prepare(session, user, statements), accounts);
        } catch (error) {
          for (const account of accounts ?? [])
            await session.query(`ALTER USER ${account} ACCOUNT LOCK`).catch(unlessLost);
          this.#warn(change, await endSessions(session, user));
          throw error;
        }
        // The role's own statements may keep the user for its next lease.
        if (!(await accountsOf(session, user))?.length) this.#warn(change, await endSessions(session, user));
        return accounts?.length !== 0;
      }),
    );
  }

  endSessions(user: DatabaseUser, change: Change): Promise<void> {
    return this.#use(change, { unchanged: true }, async (session) => {
      // First, or a client could log in again with the second password.
      for (const account of (await accountsOf(session, user)) ?? [withValues(session, user, "'{{name}}'@'%'")])
        this.#warn(change, await discardOldPassword(session, account));
      this.#warn(change, await endSessions(session, user));
    });
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  #warn({ warn }: Change, text: string | undefined): void {
    if (text !== undefined) warn?.(`database connection "${this.#settings.name}": ${text}`);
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
    const rows = await session.query(`SELECT GET_LOCK('strongroom/${name}', ${LOCK_SECONDS})`).catch(unlessLost);
    const taken = rows?.[0]?.[0];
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
