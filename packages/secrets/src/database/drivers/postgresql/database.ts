/**
 * The users of a PostgreSQL server. Each change is one transaction. Creations and removals hold an advisory lock, for two
 * reasons: PostgreSQL fails concurrent grants on the same table, and a revocation must wait for the end of a creation that was
 * abandoned, so that it cannot miss its user. The lockout of a user does without the lock, so it waits for no other change.
 */
import { invalid, type Wait } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Client } from "pg";
import { DatabaseError } from "../../database-error.ts";
import type {
  Change,
  ConnectionSettings,
  CreationStatements,
  Database,
  DatabaseUser,
  Login,
  NewUser,
} from "../../driver.ts";
import { POSTGRESQL } from "../../sql-regions.ts";
import { fillStatement, readStatements, statementValues } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import { isConcurrent, isRolledBack, isStaleSession, PostgresqlError } from "./errors.ts";
import { MAY_CONNECT, PRIVILEGES } from "./privileges.ts";
import { DISOWN, DROP, END_SESSIONS, findRole, LOCKOUT, REVOKE_GRANTED, type Role } from "./removal.ts";
import { scramVerifier } from "./scram.ts";
import type { PostgresqlSessions } from "./sessions.ts";

/** The other statements of a transaction. */
type Around = Record<"after" | "before", readonly string[]>;

const RENEWAL = `ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`;
const ROTATION = `ALTER ROLE "{{username}}" WITH PASSWORD '{{password}}'`;
/** A role's own statements that match are meant to end the login. Others may keep the user for its next lease. */
const ENDS_LOGIN = /\b(?:DROP\s+(?:ROLE|USER)|NOLOGIN)\b/i;

/** The server truncates longer names without an error. */
export const MAX_NAME_BYTES = 63;
const BEGIN = `BEGIN;
SET LOCAL standard_conforming_strings = on;
SET LOCAL lock_timeout = 20000`;
/** Its key is "Stro" in ASCII, and 1. */
const LOCK = "SELECT pg_advisory_xact_lock(1400140399, 1)";
const MAX_ATTEMPTS = 3;
const INSUFFICIENT_PRIVILEGE = "42501";
const UNDEFINED_OBJECT = "42704";
/** The server only warns of a grant that the account may not pass on, and commits the rest. */
const PRIVILEGE_NOT_GRANTED = "01007";
const NOT_GRANTED =
  "the user did not get all privileges of the statements: the connection's account needs them WITH GRANT OPTION";
const NOT_ENDED =
  "open sessions of the user go on, because they cannot be ended: grant the user to the connection's account WITH ADMIN OPTION";

export class PostgresqlDatabase implements Database {
  readonly #settings: ConnectionSettings;
  readonly #sessions: PostgresqlSessions;
  readonly #pool: SessionPool<Client>;
  readonly #entropy: Entropy;

  constructor(settings: ConnectionSettings, sessions: PostgresqlSessions, entropy: Entropy) {
    this.#settings = settings;
    this.#sessions = sessions;
    this.#pool = new SessionPool(sessions, settings);
    this.#entropy = entropy;
  }

  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, (session) => session.query("SELECT 1"));
  }

  async logIn({ username: user, password, peer }: Login, wait: Wait): Promise<void> {
    // The options of the connection's own sessions may need its privileges.
    const sessions = this.#sessions.with({ user, password, options: "" });
    try {
      sessions.end(await sessions.open(wait.signal));
    } catch (thrown) {
      const error = new PostgresqlError(thrown, {
        connection: this.#settings.name,
        unchanged: true,
        secrets: [password],
      });
      if (error.sqlState !== INSUFFICIENT_PRIVILEGE) throw error;
      // The server has accepted the login. Applications may use another database than the connection does.
      if (peer === undefined) return;
      const { rows } = await this.#use(wait, (session) => session.query<{ may: boolean }>(MAY_CONNECT, [peer]));
      if (rows[0]?.may === true) throw error;
    }
  }

  async privilegesOf({ username, peer = "" }: Omit<Login, "password">, wait: Wait): Promise<readonly string[]> {
    const { rows } = await this.#use(wait, (session) => session.query<{ text: string }>(PRIVILEGES, [username, peer]));
    return rows.map(({ text }) => text);
  }

  async createUser(user: NewUser, { creation }: CreationStatements, change: Change): Promise<void> {
    if (Buffer.byteLength(user.username) > MAX_NAME_BYTES) {
      throw invalid(`the username is longer than ${MAX_NAME_BYTES} bytes: shorten it in username_template`);
    }
    const statements = readStatements(creation, POSTGRESQL);
    if (statements.length === 0) throw invalid("empty creation statements");
    await this.#change(await this.#encoded(user), statements, change);
  }

  async renewUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<void> {
    await this.#alter(user, readStatements(statements, POSTGRESQL, RENEWAL), wait);
  }

  async changeCredential(user: NewUser, statements: readonly string[], change: Change): Promise<void> {
    // A session can hold a lock on its own role. A failure is left to the call after the change, which warns of it.
    if (change.endsSessions)
      await this.endSessions({ username: user.username }, { ...change, warn: () => undefined }).catch(() => undefined);
    await this.#alter(await this.#encoded(user), readStatements(statements, POSTGRESQL, ROTATION), change);
  }

  async dropUser(user: DatabaseUser, statements: readonly string[], wait: Change): Promise<boolean> {
    const own = readStatements(statements, POSTGRESQL);
    if (own.length > 0) return this.#dropBy(own, user, wait);
    const role =
      (await this.#lockOut(user, wait)) ??
      // A creation that was abandoned may still commit.
      (await this.#change(user, [], wait).then(() => this.#lockOut(user, wait)));
    if (role === undefined) return false;
    const { borrow, giveBack, databases } = role;
    for (const name of databases) await this.#disownIn(name, user, { before: borrow, after: giveBack }, wait);
    // A session that was still logging in at the lockout has appeared by now.
    const around = { before: [...borrow, END_SESSIONS], after: [DROP] };
    await this.#disown(user, around, wait).catch(this.#unlessGone(user, wait));
    return true;
  }

  async endSessions(user: DatabaseUser, change: Change): Promise<void> {
    const role = await this.#use(change, (session) => findRole(session, user.username));
    await this.#endSessionsOf(user, role, change).catch((error: unknown) => {
      if (!isUnprivileged(error)) throw error;
    });
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  /** Runs the role's own statements. The lockout around them may fail: they can have privileges that it lacks. */
  async #dropBy(statements: readonly string[], user: DatabaseUser, wait: Change): Promise<boolean> {
    const existed = await this.#exists(user, wait);
    const locksFirst = statements.some((statement) => ENDS_LOGIN.test(statement));
    const lockOut = (): Promise<unknown> => this.#lockOut(user, wait).catch(() => undefined);
    if (locksFirst) await lockOut();
    try {
      await this.#change(user, statements, wait).catch(this.#unlessGone(user, wait));
      return existed;
    } catch (error) {
      if (!locksFirst) await lockOut();
      throw error;
    }
  }

  /** Forbids new logins and ends the open sessions, each whether or not the other works. Undefined without such a user. */
  async #lockOut(user: DatabaseUser, wait: Change): Promise<Role | undefined> {
    for (let attempt = 1; ; attempt++) {
      const failure = await this.#transaction(user, [...LOCKOUT, "COMMIT"], wait).catch((error: Error) => error);
      if (failure instanceof PostgresqlError && failure.sqlState === UNDEFINED_OBJECT) return undefined;
      if (failure instanceof PostgresqlError && (failure.sqlState === "" || failure.loginRefused)) throw failure;
      const role = await this.#use(wait, (session) => findRole(session, user.username));
      await this.#endSessionsOf(user, role, wait);
      if (failure === undefined) return role;
      if (!role?.hasSessions || attempt === MAX_ATTEMPTS) throw failure;
    }
  }

  /** Warns before it throws for a missing privilege, because some callers go on. */
  async #endSessionsOf(user: DatabaseUser, role: Role | undefined, change: Change): Promise<void> {
    if (!role?.hasSessions) return;
    try {
      await this.#transaction(user, [...role.borrow, END_SESSIONS, "ROLLBACK"], change);
    } catch (error) {
      if (isUnprivileged(error)) change.warn?.(`database connection "${this.#settings.name}": ${NOT_ENDED}`);
      throw error;
    }
  }

  /** Returns a handler that ignores the error of a statement for a user that does not exist. */
  #unlessGone(user: DatabaseUser, wait: Wait): (error: unknown) => Promise<void> {
    return async (error) => {
      const undefinedObject = error instanceof PostgresqlError && error.sqlState === UNDEFINED_OBJECT;
      if (!undefinedObject || (await this.#exists(user, wait))) throw error;
    };
  }

  /** True also if the server cannot tell: other databases with this protocol may lack `pg_roles`. */
  async #exists({ username }: DatabaseUser, wait: Wait): Promise<boolean> {
    const find = (session: Client) => session.query("SELECT 1 FROM pg_roles WHERE rolname = $1", [username]);
    try {
      return (await this.#use(wait, find)).rows.length > 0;
    } catch (error) {
      if (error instanceof PostgresqlError && error.sqlState.startsWith("42")) return true;
      throw error;
    }
  }

  /** Runs all statements or none. */
  #change(user: DatabaseUser, statements: readonly string[], wait: Change): Promise<void> {
    return this.#transaction(user, [LOCK, ...statements, "COMMIT"], wait);
  }

  /** As `#change`, but takes the lock only for grants: a role that is blocked must not hold up all others. */
  #alter(user: DatabaseUser, statements: readonly string[], wait: Change): Promise<void> {
    const grants = statements.some((statement) => /\b(?:GRANT|REVOKE)\b/i.test(statement));
    return grants ? this.#change(user, statements, wait) : this.#transaction(user, [...statements, "COMMIT"], wait);
  }

  /** Takes over the user's objects and revokes its privileges. The second attempt needs PL/pgSQL, which a server may forbid. */
  async #disown(user: DatabaseUser, { before, after }: Around, wait: Wait): Promise<void> {
    try {
      await this.#change(user, [...before, ...DISOWN, ...after], wait);
    } catch (error) {
      if (!isUnprivileged(error)) throw error;
      await this.#change(user, [...before, ...REVOKE_GRANTED, ...DISOWN, ...after], wait);
    }
  }

  /** As `#disown`, in another database of the server, on a session that is closed afterwards. */
  async #disownIn(name: string, user: DatabaseUser, around: Around, wait: Wait): Promise<void> {
    const other = new PostgresqlDatabase(this.#settings, this.#sessions.with({ database: name }), this.#entropy);
    try {
      await other.#disown(user, around, wait);
    } catch (error) {
      if (!(error instanceof PostgresqlError)) throw error;
      const reason = `the user is locked out, but has objects or privileges in the database ${JSON.stringify(name)}`;
      throw new DatabaseError(this.#settings.name, `${reason}: ${error.reason}`, { unchanged: false });
    } finally {
      await other.close();
    }
  }

  /** The last statement ends the transaction. */
  async #transaction(user: DatabaseUser, statements: readonly string[], wait: Change): Promise<undefined> {
    const values = statementValues(user);
    // In one message, so that a lock is held for no round trip. The line break ends a comment.
    const change = statements.map((statement) => fillStatement(statement, values, POSTGRESQL)).join("\n;\n");
    const work = async (session: Client, begin: () => void): Promise<undefined> => {
      await session.query(BEGIN);
      wait.signal.throwIfAborted();
      begin();
      const notices = new Set<string | undefined>();
      const record = ({ code }: { readonly code: string | undefined }): void => void notices.add(code);
      session.on("notice", record);
      await session.query(change).finally(() => session.off("notice", record));
      if (notices.has(PRIVILEGE_NOT_GRANTED))
        wait.warn?.(`database connection "${this.#settings.name}": ${NOT_GRANTED}`);
    };
    return this.#use(wait, work, user.credential?.value);
  }

  /** Repeats `work` where that is safe and may help. `work` calls `begin` before it sends a change. */
  async #use<T>(wait: Wait, work: (session: Client, begin: () => void) => Promise<T>, secret = ""): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      let begun = false;
      const begin = (): void => {
        begun = true;
      };
      try {
        return await this.#pool.use(wait.signal, (session) => work(session, begin));
      } catch (error) {
        const unchanged = !begun || isRolledBack(error);
        // The other idle sessions lead to the same server.
        if (isStaleSession(error)) this.#pool.endIdle();
        const mayRetry = unchanged && (isStaleSession(error) || isConcurrent(error));
        if (mayRetry && attempt < MAX_ATTEMPTS && !wait.signal.aborted) continue;
        const { name, password } = this.#settings;
        throw new PostgresqlError(error, { connection: name, unchanged, secrets: [password, secret] });
      }
    }
  }

  async #encoded(user: NewUser): Promise<NewUser> {
    const isHashed = this.#settings.extra.get("password_authentication") === "scram-sha-256";
    if (!isHashed || user.credential.type !== "password") return user;
    const value = await scramVerifier(user.credential.value, this.#entropy);
    return { ...user, credential: { ...user.credential, value } };
  }
}

function isUnprivileged(error: unknown): boolean {
  return error instanceof PostgresqlError && error.sqlState === INSUFFICIENT_PRIVILEGE;
}
