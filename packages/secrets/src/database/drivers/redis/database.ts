/**
 * The users of a Redis or Valkey server. A creation statement is a list of ACL rules; the server takes all of them or none.
 * Other statements have no meaning here.
 */
import { describeNetworkFailure, invalid, type Wait } from "@strongroom/logical";
import type { Redis } from "ioredis";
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
import { unpackTexts } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import { type RedisSessions, replyCode } from "./sessions.ts";

const DEFAULT_RULES = ["~*", "+@read"];

/** The hash of no password. It marks a user whose creation did not reach the ACL file. */
const UNSAVED = "0".repeat(64);
const NOT_SAVED = "the server cannot save its ACL file: make the file and its folder writable, and allow ACL SAVE";
const NOT_ENDED =
  "open sessions of the user go on, because they cannot be ended: allow the user of the connection the command CLIENT KILL";

const ADVICE: ReadonlyMap<string, string> = new Map([
  ["WRONGPASS", "the server refused the username or password of the connection"],
  ["NOPERM", "allow the user of the connection the command ACL"],
  ["READONLY", "the server is a replica: configure the address of the primary"],
  ["LOADING", "the server is still loading its data"],
  ["NOAUTH", "the server asks for a login"],
]);

export class RedisDatabase implements Database {
  readonly #name: string;
  readonly #username: string;
  readonly #sessions: RedisSessions;
  readonly #pool: SessionPool<Redis>;

  constructor(settings: ConnectionSettings, sessions: RedisSessions) {
    this.#name = settings.name;
    this.#username = settings.username;
    this.#sessions = sessions;
    this.#pool = new SessionPool(sessions, settings);
  }

  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, { harmless: true }, (session) => session.call("ACL", "WHOAMI"));
  }

  async logIn(login: Login, { signal }: Wait): Promise<void> {
    const sessions = this.#sessions.as(login);
    try {
      sessions.end(await sessions.open(signal));
    } catch (error) {
      const code = replyCode(error);
      throw this.#error(reasonOf(error, code), { unchanged: true, loginRefused: code === "WRONGPASS" });
    }
  }

  async privilegesOf({ username }: Omit<Login, "password">, wait: Wait): Promise<readonly string[]> {
    const reply = await this.#use(wait, { harmless: true }, (session) => session.call("ACL", "GETUSER", username));
    const entries: readonly unknown[] = Array.isArray(reply) ? reply : [];
    return ["commands", "keys", "channels"].flatMap((name) => {
      const rules = entries.includes(name) ? [entries[entries.indexOf(name) + 1]].flat().join(" ") : "";
      return rules.split(" ").filter((rule) => rule !== "");
    });
  }

  async createUser({ username, credential }: NewUser, { creation }: CreationStatements, change: Change): Promise<void> {
    if (/\s|\0/.test(username)) throw invalid("the username has a blank, which Redis does not allow");
    const given = unpackTexts(creation).flatMap((text) => text.split(/\s+/).filter((rule) => rule !== ""));
    const rules = given.length > 0 ? given : DEFAULT_RULES;
    await this.#use(change, { harmless: false }, async (session) => {
      await session.call("ACL", "SETUSER", username, "reset", "on", `>${credential.value}`, ...rules);
      if (!(await this.#saveOrWarn(session, change))) await session.call("ACL", "SETUSER", username, `#${UNSAVED}`);
    });
  }

  /** Users have no end of their own. */
  async renewUser(): Promise<void> {}

  async changeCredential(
    { username, credential }: NewUser,
    _statements: readonly string[],
    change: Change,
  ): Promise<void> {
    await this.#use(change, { harmless: true }, async (session) => {
      // SETUSER would create the user.
      if ((await session.call("ACL", "GETUSER", username)) === null) {
        throw this.#error("the user does not exist", { unchanged: true });
      }
      // After its next restart the server would have a password that the engine has forgotten.
      if (username === this.#username && !(await save(session))) throw this.#error(NOT_SAVED, { unchanged: true });
    });
    await this.#use(change, { harmless: false }, async (session) => {
      await session.call("ACL", "SETUSER", username, "resetpass", `>${credential.value}`);
      await this.#saveOrWarn(session, change);
    });
  }

  dropUser({ username }: DatabaseUser, _statements: readonly string[], wait: Wait): Promise<boolean> {
    return this.#use(wait, { harmless: false }, async (session) => {
      const user = await session.call("ACL", "GETUSER", username).catch(() => null);
      const existed = (await session.call("ACL", "DELUSER", username)) !== 0;
      const mayBeInFile = user !== null && !JSON.stringify(user).includes(UNSAVED);
      if ((await save(session)) || !mayBeInFile) return existed;
      // A restart would bring the user back. This one cannot log in, and makes the next attempt insist on the file too.
      await session.call("ACL", "SETUSER", username, "reset");
      throw this.#error(`the user is locked out until the server restarts, but ${NOT_SAVED}`, { unchanged: false });
    });
  }

  async endSessions({ username }: DatabaseUser, change: Change): Promise<void> {
    await this.#use(change, { harmless: true }, (session) =>
      session.call("CLIENT", "KILL", "USER", username).catch((error: unknown) => {
        if (replyCode(error) !== "NOPERM") throw error;
        change.warn?.(`database connection "${this.#name}": ${NOT_ENDED}`);
      }),
    );
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  async #saveOrWarn(session: Redis, { warn }: Change): Promise<boolean> {
    const isSaved = await save(session);
    if (!isSaved)
      warn?.(`database connection "${this.#name}": the change is lost at the next restart, because ${NOT_SAVED}`);
    return isSaved;
  }

  async #use<T>(
    { signal }: Wait,
    { harmless }: { readonly harmless: boolean },
    work: (session: Redis) => Promise<T>,
  ): Promise<T> {
    let begun = false;
    try {
      return await this.#pool.use(signal, (session) => {
        begun = true;
        return work(session);
      });
    } catch (error) {
      if (error instanceof DatabaseError) throw error;
      const code = replyCode(error);
      const unchanged = harmless || !begun || code !== "";
      if (signal.aborted) throw this.#error(describeNetworkFailure(signal.reason), { unchanged });
      throw this.#error(reasonOf(error, code), { unchanged, loginRefused: code === "WRONGPASS" });
    }
  }

  #error(reason: string, options: { readonly unchanged: boolean; readonly loginRefused?: boolean }): DatabaseError {
    return new DatabaseError(this.#name, reason, options);
  }
}

/** Saves the users for the next start of the server. False if that fails, unless the server has no ACL file. */
async function save(session: Redis): Promise<boolean> {
  try {
    await session.call("ACL", "SAVE");
    return true;
  } catch (error) {
    if (replyCode(error) === "") throw error;
    return /not configured to use an ACL file/.test((error as Error).message);
  }
}

function reasonOf(error: unknown, code: string): string {
  if (code === "") return describeNetworkFailure(error);
  const { message } = error as Error;
  // The server quotes the rule, which may be a password, and then gives one of its fixed reasons.
  const rule = /^ERR Error in ACL SETUSER modifier '.*': ([\w ,.()'*-]+)$/s.exec(message)?.[1];
  if (rule !== undefined) return `the server refused an ACL rule of the creation statements: ${rule}`;
  return ADVICE.get(code) ?? `the server answered ${code}`;
}
