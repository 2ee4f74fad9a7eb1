/**
 * The users of a PostgreSQL server. Each change is one transaction under an advisory lock, for two reasons: PostgreSQL fails
 * concurrent grants on the same table, and a revocation must wait for the end of a creation that was abandoned, so that it
 * cannot miss its user.
 */
import { LogicalError, type Wait } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { ConnectionSettings, Credential, Database, DatabaseUser } from "../../driver.ts";
import { POSTGRESQL } from "../../sql-regions.ts";
import { fillStatement, readStatements, statementValues } from "../../statements.ts";
import { isConcurrent, isDisconnected, isRolledBack, PostgresqlError } from "./errors.ts";
import { scramVerifier } from "./scram.ts";
import type { Sessions } from "./sessions.ts";

type NewUser = DatabaseUser & { readonly credential: Credential };

const RENEWAL = [`ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`];
const ROTATION = [`ALTER ROLE "{{username}}" WITH PASSWORD '{{password}}'`];
/** Access ends first, in a transaction of its own, so that no new session begins while the open ones are closed. */
const LOCKOUT = [`ALTER ROLE "{{name}}" NOLOGIN`, `GRANT "{{name}}" TO CURRENT_USER`];
const SESSIONS = ["SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{{name}}'"];
/** What the user has made stays, and belongs to the user of the connection. */
const REMOVAL = [`REASSIGN OWNED BY "{{name}}" TO CURRENT_USER`, `DROP OWNED BY "{{name}}"`, `DROP ROLE "{{name}}"`];

/** The server truncates longer names without an error. */
const MAX_NAME_BYTES = 63;
const BEGIN = `BEGIN;
SET LOCAL standard_conforming_strings = on;
SET LOCAL lock_timeout = 20000`;
/** Its key is "Stro" in ASCII, and 1. */
const LOCK = "SELECT pg_advisory_xact_lock(1400140399, 1)";
const MAX_ATTEMPTS = 3;
const UNDEFINED_OBJECT = "42704";

export class PostgresqlDatabase implements Database {
  readonly #settings: ConnectionSettings;
  readonly #sessions: Sessions;
  readonly #entropy: Entropy;

  constructor(settings: ConnectionSettings, sessions: Sessions, entropy: Entropy) {
    this.#settings = settings;
    this.#sessions = sessions;
    this.#entropy = entropy;
  }

  async verify(wait: Wait): Promise<void> {
    try {
      await this.#sessions.use(wait, (session) => session.query("SELECT 1"));
    } catch (error) {
      throw this.#failure(error, { unchanged: true });
    }
  }

  async createUser(user: NewUser, { creation }: { readonly creation: readonly string[] }, wait: Wait): Promise<void> {
    if (Buffer.byteLength(user.username) > MAX_NAME_BYTES) {
      throw new LogicalError(
        "invalid_request",
        `the username is longer than ${MAX_NAME_BYTES} bytes: shorten it in username_template`,
      );
    }
    const statements = readStatements(creation, POSTGRESQL);
    if (statements.length === 0) throw new LogicalError("invalid_request", "empty creation statements");
    await this.#transaction(await this.#encoded(user), statements, wait);
  }

  async renewUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<void> {
    await this.#transaction(user, orDefault(statements, RENEWAL), wait);
  }

  async changeCredential(user: NewUser, statements: readonly string[], wait: Wait): Promise<void> {
    await this.#transaction(await this.#encoded(user), orDefault(statements, ROTATION), wait);
  }

  async dropUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<void> {
    const own = readStatements(statements, POSTGRESQL);
    const steps = own.length > 0 ? [own] : [LOCKOUT, SESSIONS, REMOVAL];
    for (const step of steps) {
      try {
        await this.#transaction(user, step, wait);
      } catch (error) {
        const undefinedObject = error instanceof PostgresqlError && error.sqlState === UNDEFINED_OBJECT;
        if (undefinedObject && !(await this.#exists(user, wait))) return;
        throw error;
      }
    }
  }

  close(): Promise<void> {
    return this.#sessions.close();
  }

  /** Runs all statements or none. */
  async #transaction(
    user: DatabaseUser & { readonly credential?: Credential },
    statements: readonly string[],
    wait: Wait,
  ): Promise<void> {
    const values = statementValues(user);
    const filled = statements.map((statement) => fillStatement(statement, values, POSTGRESQL));
    // In one message, so that the lock is held for no round trip. The line break ends a comment.
    const change = [LOCK, ...filled, "COMMIT"].join("\n;\n");
    for (let attempt = 1; ; attempt++) {
      let begun = false;
      try {
        await this.#sessions.use(wait, async (session) => {
          await session.query(BEGIN);
          wait.signal.throwIfAborted();
          begun = true;
          await session.query(change);
        });
        return;
      } catch (error) {
        // A session that was idle may have been closed by the server.
        const mayRetry = begun ? isConcurrent(error) : isDisconnected(error);
        if (mayRetry && attempt < MAX_ATTEMPTS && !wait.signal.aborted) continue;
        throw this.#failure(error, { unchanged: !begun || isRolledBack(error), secret: user.credential?.value });
      }
    }
  }

  async #exists({ username }: DatabaseUser, wait: Wait): Promise<boolean> {
    try {
      const found = await this.#sessions.use(wait, (session) =>
        session.query("SELECT 1 FROM pg_roles WHERE rolname = $1", [username]),
      );
      return found.rows.length > 0;
    } catch (error) {
      throw this.#failure(error, { unchanged: true });
    }
  }

  async #encoded(user: NewUser): Promise<NewUser> {
    const isHashed = this.#settings.extra.get("password_authentication") === "scram-sha-256";
    if (!isHashed || user.credential.type !== "password") return user;
    const value = await scramVerifier(user.credential.value, this.#entropy);
    return { ...user, credential: { ...user.credential, value } };
  }

  #failure(
    error: unknown,
    { unchanged, secret }: { unchanged: boolean; secret?: string | undefined },
  ): PostgresqlError {
    const secrets = [this.#settings.password, ...(secret === undefined ? [] : [secret])];
    return new PostgresqlError(error, { connection: this.#settings.name, unchanged, secrets });
  }
}

function orDefault(given: readonly string[], fallback: readonly string[]): readonly string[] {
  const statements = readStatements(given, POSTGRESQL);
  return statements.length > 0 ? statements : fallback;
}
