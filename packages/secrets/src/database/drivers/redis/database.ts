/**
 * The users of a Redis or Valkey server. A creation statement is a list of ACL rules; the server takes all of them or none.
 * Other statements have no meaning here.
 */
import { describeNetworkFailure, LogicalError, type Wait } from "@strongroom/logical";
import type { Redis } from "ioredis";
import { DatabaseError } from "../../database-error.ts";
import type { ConnectionSettings, Credential, Database, DatabaseUser } from "../../driver.ts";
import { unpackTexts } from "../../statements.ts";
import { SessionPool } from "../session-pool.ts";
import { type RedisSessions, replyCode } from "./sessions.ts";

type NewUser = DatabaseUser & { readonly credential: Credential };

const DEFAULT_RULES = ["~*", "+@read"];

const ADVICE: ReadonlyMap<string, string> = new Map([
  ["WRONGPASS", "the server refused the username or password of the connection"],
  ["NOPERM", "allow the user of the connection the command ACL"],
  ["READONLY", "the server is a replica: configure the address of the primary"],
  ["LOADING", "the server is still loading its data"],
  ["NOAUTH", "the server asks for a login"],
]);

export class RedisDatabase implements Database {
  readonly #name: string;
  readonly #pool: SessionPool<Redis>;

  constructor(settings: ConnectionSettings, sessions: RedisSessions) {
    this.#name = settings.name;
    this.#pool = new SessionPool(sessions, {
      maxOpen: settings.maxOpenConnections,
      maxIdle: settings.maxIdleConnections,
      maxLifetimeSeconds: settings.maxConnectionLifetimeSeconds,
    });
  }

  async verify(wait: Wait): Promise<void> {
    await this.#use(wait, { harmless: true }, (session) => session.call("ACL", "WHOAMI"));
  }

  async createUser(
    { username, credential }: NewUser,
    { creation }: { readonly creation: readonly string[] },
    wait: Wait,
  ): Promise<void> {
    if (/\s|\0/.test(username)) {
      throw new LogicalError("invalid_request", "the username has a blank, which Redis does not allow");
    }
    const given = unpackTexts(creation).flatMap((text) => text.split(/\s+/).filter((rule) => rule !== ""));
    const rules = given.length > 0 ? given : DEFAULT_RULES;
    await this.#change(wait, ["SETUSER", username, "reset", "on", `>${credential.value}`, ...rules]);
  }

  /** Users have no end of their own. */
  async renewUser(): Promise<void> {}

  async changeCredential({ username, credential }: NewUser, _statements: readonly string[], wait: Wait): Promise<void> {
    await this.#use(wait, { harmless: true }, async (session) => {
      // SETUSER would create the user.
      if ((await session.call("ACL", "GETUSER", username)) !== null) return;
      throw this.#error("the user does not exist", { unchanged: true });
    });
    await this.#change(wait, ["SETUSER", username, "resetpass", `>${credential.value}`]);
  }

  async dropUser({ username }: DatabaseUser, _statements: readonly string[], wait: Wait): Promise<void> {
    await this.#change(wait, ["DELUSER", username]);
  }

  async close(): Promise<void> {
    this.#pool.close();
  }

  async #change(wait: Wait, command: readonly string[]): Promise<void> {
    await this.#use(wait, { harmless: false }, async (session) => {
      await session.call("ACL", ...command);
      // Without this the change is lost when the server restarts. Servers without an ACL file refuse it.
      await session.call("ACL", "SAVE").catch((error: unknown) => {
        if (replyCode(error) === "") throw error;
      });
    });
  }

  async #use(
    { signal }: Wait,
    { harmless }: { readonly harmless: boolean },
    work: (session: Redis) => Promise<unknown>,
  ): Promise<void> {
    let begun = false;
    try {
      await this.#pool.use(signal, (session) => {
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

function reasonOf(error: unknown, code: string): string {
  if (code === "") return describeNetworkFailure(error);
  const { message } = error as Error;
  // The server quotes the rule, which may be a password, and then gives one of its fixed reasons.
  const rule = /^ERR Error in ACL SETUSER modifier '.*': ([\w ,.()'*-]+)$/s.exec(message)?.[1];
  if (rule !== undefined) return `the server refused an ACL rule of the creation statements: ${rule}`;
  return ADVICE.get(code) ?? `the server answered ${code}`;
}
