/**
 * The users of a MongoDB server, replica set or sharded cluster. Each change is one command, which the server makes completely
 * or not at all. Passwords and removals always wait for a majority, so that a change of primary cannot undo them.
 */
import type { Wait } from "@strongroom/logical";
import type { Document } from "mongodb";
import type { ConnectionSettings, CreationStatements, Database, DatabaseUser, Login, NewUser } from "../../driver.ts";
import { SessionPool } from "../session-pool.ts";
import { ADMIN, type MongoTarget } from "./connection-url.ts";
import { isMissingUser, isNotPrimary, isUnsupportedProbe, mongoError } from "./errors.ts";
import { command, type MongoSession, type MongoSessions } from "./sessions.ts";
import { MAJORITY, readCreation, readWriteConcern, type WriteConcern } from "./statements.ts";

interface UserInfo {
  readonly roles: readonly { readonly role: string; readonly db: string }[];
}

/**
 * A linearizable read makes the primary write an empty entry, and wait until a majority has it. This one reads no collection,
 * so it needs no privilege.
 */
const MAJORITY_PROBE = {
  aggregate: 1,
  pipeline: [{ $documents: [] }],
  cursor: {},
  readConcern: { level: "linearizable" },
  maxTimeMS: 5000,
};

export class MongoDatabase implements Database {
  readonly #settings: ConnectionSettings;
  readonly #target: MongoTarget;
  readonly #sessions: MongoSessions;
  readonly #pool: SessionPool<MongoSession>;

  constructor(settings: ConnectionSettings, target: MongoTarget, sessions: MongoSessions) {
    this.#settings = settings;
    this.#target = target;
    this.#sessions = sessions;
    this.#pool = new SessionPool(sessions, settings);
  }

  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, { changes: false }, (session) => command(session, ADMIN, { connectionStatus: 1 }));
  }

  async logIn(login: Login, wait: Wait): Promise<void> {
    const other = new MongoDatabase(this.#settings, this.#target, this.#sessions.as(login));
    try {
      await other.verify(wait);
    } finally {
      await other.close();
    }
  }

  async privilegesOf({ username }: Omit<Login, "password">, wait: Wait): Promise<readonly string[]> {
    const db = databaseOfUser(this.#target, username);
    const reply = await this.#use(wait, { changes: false }, (session) =>
      command(session, db, { usersInfo: { user: username, db } }),
    );
    const users = reply["users"] as readonly UserInfo[];
    return users.flatMap(({ roles }) => roles.map((role) => `the role ${role.role} on ${role.db}`));
  }

  async requireMajority(wait: Wait): Promise<void> {
    await this.#use(wait, { changes: false }, (session) =>
      command(session, ADMIN, MAJORITY_PROBE).catch((error: unknown) => {
        if (!isUnsupportedProbe(error)) throw error;
      }),
    );
  }

  async createUser({ username, credential }: NewUser, { creation }: CreationStatements, wait: Wait): Promise<void> {
    const { db, roles } = readCreation(creation);
    const writeConcern = readWriteConcern(this.#settings.extra.get("write_concern") ?? "");
    await this.#use(wait, { changes: true }, (session) =>
      change(session, db, { createUser: username, pwd: credential.value, roles }, writeConcern),
    );
  }

  /** Users have no end of their own. */
  async renewUser(): Promise<void> {}

  async changeCredential({ username, credential }: NewUser, _statements: readonly string[], wait: Wait): Promise<void> {
    // Without a majority the primary would take the password, and never confirm it.
    await this.requireMajority(wait);
    await this.#use(wait, { changes: true }, (session) =>
      change(session, databaseOfUser(this.#target, username), { updateUser: username, pwd: credential.value }),
    );
  }

  /** The server refuses the next command of the user's open connections. */
  dropUser({ username, database = ADMIN }: DatabaseUser, _statements: readonly string[], wait: Wait): Promise<boolean> {
    return this.#use(wait, { changes: true }, async (session) => {
      try {
        await change(session, database, { dropUser: username });
        return true;
      } catch (error) {
        if (isMissingUser(error)) return false;
        throw error;
      }
    });
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  async #use<T>(
    { signal }: Wait,
    { changes }: { readonly changes: boolean },
    work: (session: MongoSession) => Promise<T>,
  ): Promise<T> {
    let isSent = false;
    const attempt = (): Promise<T> =>
      this.#pool.use(signal, (session) => {
        isSent = changes;
        return work(session);
      });
    try {
      return await attempt().catch((error: unknown) => {
        if (!isNotPrimary(error)) throw error;
        isSent = false;
        return attempt();
      });
    } catch (error) {
      throw mongoError(this.#settings.name, error, isSent);
    }
  }
}

/** Returns the database of the connection's own user, or of a static role's. */
export function databaseOfUser(target: MongoTarget, username: string): string {
  return username === target.username ? target.authSource : target.database;
}

async function change(
  session: MongoSession,
  database: string,
  body: Document,
  writeConcern: WriteConcern = MAJORITY,
): Promise<void> {
  const { writeConcernError } = await command(session, database, { ...body, writeConcern });
  if (writeConcernError !== undefined) throw Object.assign(new Error("unconfirmed"), { writeConcernError });
}
