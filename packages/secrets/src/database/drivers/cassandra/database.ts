/** The users of a Cassandra cluster. It has no transactions, so a partial creation is undone by further statements. */
import { setTimeout as sleep } from "node:timers/promises";
import { LogicalError, refused, type Wait } from "@strongroom/logical";
import { DatabaseError, type Progress } from "../../database-error.ts";
import type { ConnectionSettings, CreationStatements, Database, DatabaseUser, Login, NewUser } from "../../driver.ts";
import { CQL } from "../../sql-regions.ts";
import { fillStatement, readStatements, statementValues } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import {
  cassandraError,
  isLoginRefused,
  isMissingRole,
  isRefused,
  isTooSoon,
  isUnauthorized,
  isWrongPassword,
} from "./errors.ts";
import { type CassandraSession, type CassandraSessions, query } from "./sessions.ts";

const CREATE = "CREATE ROLE '{{username}}' WITH LOGIN = true AND PASSWORD = '{{password}}'";
const CHANGE_PASSWORD = "ALTER ROLE '{{username}}' WITH PASSWORD = '{{password}}'";
const LOCK_OUT = "ALTER ROLE '{{username}}' WITH LOGIN = false";
const DROP = "DROP ROLE '{{username}}'";
const LIST_ROLES = "LIST ROLES OF '{{username}}'";
const LIST_PERMISSIONS = "LIST ALL PERMISSIONS OF '{{username}}'";

/** A node caches a password for 2 seconds by default (`credentials_validity`). */
const CACHED_PASSWORD_MS = 3000;
const PAUSE_MS = 250;

export class CassandraDatabase implements Database {
  readonly #name: string;
  readonly #sessions: CassandraSessions;
  readonly #pool: SessionPool<CassandraSession>;

  constructor(settings: ConnectionSettings, sessions: CassandraSessions) {
    this.#name = settings.name;
    this.#sessions = sessions;
    this.#pool = new SessionPool(sessions, settings);
  }

  /** The pool has logged in or asked the server before it hands out a session. */
  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, { unchanged: true }, () => Promise.resolve());
  }

  async logIn(login: Login, { signal }: Wait): Promise<void> {
    await this.#logIn(login, signal).catch((error: unknown) => {
      throw cassandraError(this.#name, error, true);
    });
  }

  privilegesOf(user: Omit<Login, "password">, wait: Wait): Promise<readonly string[]> {
    return this.#use(wait, { unchanged: true }, async (session) => {
      const roles = await query(session, fill(LIST_ROLES, user));
      const permissions = await query(session, fill(LIST_PERMISSIONS, user));
      return [
        ...roles.flatMap((row) => (row["role"] === user.username ? [] : [`the role ${row["role"]}`])),
        ...(roles.some((row) => row["super"] === true) ? ["SUPERUSER"] : []),
        ...permissions.map((row) => `${row["permission"]} on ${row["resource"]}`),
      ];
    });
  }

  async createUser(user: NewUser, { creation, rollback }: CreationStatements, wait: Wait): Promise<void> {
    // The server puts a new role's name into statements of its own without quoting it, however well ours does.
    if (user.username.includes("'")) throw refused("the username has an apostrophe, which is not safe in Cassandra");
    const [statements, undo] = [prepare(creation, user, [CREATE]), prepare(rollback, user, [DROP])];
    const progress = { unchanged: true };
    await this.#use(wait, progress, async (session) => {
      try {
        await runAll(session, statements, progress, wait);
      } catch (error) {
        // The lease stays, so its revocation removes what a failed rollback leaves.
        if (!progress.unchanged) await remove(session, user, undo).catch(() => undefined);
        throw error;
      }
    });
  }

  async renewUser(user: DatabaseUser, given: readonly string[], wait: Wait): Promise<void> {
    await this.#change(prepare(given, user, []), wait);
  }

  /** Returns when the server has forgotten the old password, so that a client can use the new one at once. */
  async changeCredential(user: NewUser, given: readonly string[], wait: Wait): Promise<void> {
    const login = { username: user.username, password: user.credential.value };
    await this.#change(prepare(given, user, [CHANGE_PASSWORD]), wait).catch(async (error: unknown) => {
      // Otherwise the login that finds out the outcome would meet the cache.
      if (error instanceof DatabaseError && error.outcome === "unknown") await this.#awaitPassword(login, wait);
      throw error;
    });
    await this.#awaitPassword(login, wait);
  }

  /** Open connections of the user stay, and lose their permissions when the nodes' caches expire. */
  dropUser(user: DatabaseUser, given: readonly string[], wait: Wait): Promise<boolean> {
    // A revocation can always be repeated.
    return this.#use(wait, { unchanged: true }, async (session) => {
      const existed = await exists(session, user);
      try {
        await remove(session, user, prepare(given, user, existed ? [DROP] : []));
      } catch (error) {
        await query(session, fill(LOCK_OUT, user)).catch(() => undefined);
        throw error;
      }
      return existed;
    });
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  /** Logs in until the server's cache has the new password, or would have it by now. */
  async #awaitPassword(login: Login, wait: Wait): Promise<void> {
    for (let waitedMs = 0; waitedMs < CACHED_PASSWORD_MS && !wait.signal.aborted; waitedMs += PAUSE_MS) {
      const signal = AbortSignal.any([wait.signal, AbortSignal.timeout(CACHED_PASSWORD_MS)]);
      // A refusal for another reason, as of a role that may not log in, does not pass with time.
      const isSettled = await this.#logIn(login, signal).then(
        () => true,
        (error: unknown) => isLoginRefused(error) && !isWrongPassword(error),
      );
      if (isSettled) return;
      await sleep(PAUSE_MS);
    }
  }

  async #logIn(login: Login, signal: AbortSignal): Promise<void> {
    const sessions = this.#sessions.as(login);
    sessions.end(await sessions.open(signal));
  }

  async #change(statements: readonly string[], wait: Wait): Promise<void> {
    const progress = { unchanged: true };
    if (statements.length > 0)
      await this.#use(wait, progress, (session) => runAll(session, statements, progress, wait));
  }

  /** Throws `DatabaseError`, and `LogicalError` for statements that cannot be filled. */
  async #use<T>({ signal }: Wait, progress: Progress, work: (session: CassandraSession) => Promise<T>): Promise<T> {
    try {
      return await this.#pool.use(signal, work);
    } catch (error) {
      throw error instanceof LogicalError ? error : cassandraError(this.#name, error, progress.unchanged);
    }
  }
}

function prepare(given: readonly string[], user: DatabaseUser, fallback: readonly string[]): readonly string[] {
  return readStatements(given, CQL, ...fallback).map((statement) => fill(statement, user));
}

function fill(statement: string, user: DatabaseUser): string {
  return fillStatement(statement, statementValues(user), CQL);
}

async function runAll(
  session: CassandraSession,
  statements: readonly string[],
  progress: Progress,
  { signal }: Wait,
): Promise<void> {
  for (const [i, statement] of statements.entries()) {
    for (;;) {
      progress.unchanged = false;
      try {
        await query(session, statement);
        break;
      } catch (error) {
        progress.unchanged = i === 0 && isRefused(error);
        if (!isTooSoon(error)) throw error;
        await sleep(PAUSE_MS, undefined, { signal });
      }
    }
  }
}

/** Runs all statements, also when the user is missing for some. */
async function remove(session: CassandraSession, user: DatabaseUser, statements: readonly string[]): Promise<void> {
  for (const statement of statements) {
    try {
      await query(session, statement);
    } catch (error) {
      const mayBeMissing = isMissingRole(error) || isUnauthorized(error);
      if (!mayBeMissing || (await exists(session, user))) throw error;
    }
  }
}

/** The server looks for the role before it checks the right to list it, so this needs no permission. */
async function exists(session: CassandraSession, user: DatabaseUser): Promise<boolean> {
  try {
    await query(session, fill(LIST_ROLES, user));
    return true;
  } catch (error) {
    if (isMissingRole(error) || isUnauthorized(error)) return isUnauthorized(error);
    throw error;
  }
}
