/** The users of a database, through its plugin. A plugin's error says neither why a call has failed, nor what it has changed. */
import {
  DatabasePluginError,
  type PluginCredential,
  type PluginDatabaseConnection,
  type PluginTarget,
  type Wait,
} from "@strongroom/logical";
import { DatabaseError } from "../../database-error.ts";
import type {
  Change,
  ConnectionSettings,
  CreationStatements,
  Database,
  DatabaseUser,
  Login,
  NewUser,
  PluginHost,
} from "../../driver.ts";
import { passwordsInUrl } from "./connection-url.ts";

/** Plugins put values into statements as they are, and split those at semicolons. */
const BREAKS_STATEMENTS = /['"`\\;\p{Cc}]|\{\{/u;
/** A new name may contain a client's text, and stand in a statement without quotes. */
const PLAIN_NAME = /^[\p{L}\p{N}_.@+-]+$/u;

export class PluginDatabase implements Database {
  readonly #settings: ConnectionSettings;
  readonly #host: PluginHost;
  readonly #connection: PluginDatabaseConnection;
  /** True while the password may have ended since the plugin has logged in. */
  #isLoginInDoubt = false;

  constructor(settings: ConnectionSettings, host: PluginHost) {
    this.#settings = settings;
    this.#host = host;
    this.#connection = host.plugins.connect(this.#targetOf(settings, host.logsIn));
  }

  async verify(wait: Wait): Promise<void> {
    await (this.#host.logsIn ? this.logIn(this.#settings, wait) : this.#translated(this.#connection.open(wait)));
  }

  async logIn(login: Pick<Login, "username" | "password">, wait: Wait): Promise<void> {
    const trial = this.#host.plugins.connect(this.#targetOf(login, true));
    await this.#translated(trial.open(wait)).finally(() => trial.close());
  }

  async privilegesOf(): Promise<never> {
    throw this.#refusal("a plugin does not show the privileges of a user");
  }

  async createUser(user: NewUser, { creation, rollback }: CreationStatements, change: Change): Promise<void> {
    const { username, role = "", expiresAtMs = 0 } = user;
    if (!PLAIN_NAME.test(username)) {
      throw this.#refusal("for a plugin, a new name has only letters, digits and _.@+-: change username_template");
    }
    const credential = await this.#credentialOf(user, change);
    const request = { username, role, credential, expiresAtMs, statements: creation, rollback };
    const created = await this.#send(change, () => this.#connection.createUser(request, change));
    if (created !== username) change.rename?.(created);
  }

  async renewUser(
    { username, expiresAtMs = 0 }: DatabaseUser,
    statements: readonly string[],
    wait: Wait,
  ): Promise<void> {
    await this.#send(wait, () => this.#connection.changeExpiry({ username, expiresAtMs, statements }, wait));
  }

  async changeCredential(user: NewUser, statements: readonly string[], change: Change): Promise<void> {
    const { username } = user;
    if (BREAKS_STATEMENTS.test(username)) throw this.#refusal(unsafe("a username"));
    const credential = await this.#credentialOf(user, change);
    try {
      await this.#send(change, () => this.#connection.changeCredential({ username, credential, statements }, change));
    } catch (error) {
      // A database may still finish the change. The connection's own new password is then the only way in, so it is kept.
      const isStatic = username !== this.#settings.username && credential.type === "password";
      if (!isStatic || !isRefusedChange(error)) throw error;
      const isRefused = await this.#isRefused({ username, password: credential.value }, change);
      throw isRefused ? this.#refusal(error.reason) : error;
    }
  }

  /** Returns false, because many plugins answer alike for a user that they have dropped and for one that they did not find. */
  async dropUser(
    { username, mayBeMissing }: DatabaseUser,
    statements: readonly string[],
    change: Change,
  ): Promise<boolean> {
    try {
      await this.#send(change, () => this.#connection.dropUser({ username, statements }, change));
    } catch (error) {
      if (!mayBeMissing || !isRefusedChange(error)) throw error;
      await this.verify(change);
      change.warn?.(
        `the user ${JSON.stringify(username)} was probably never created, and no client has its credential. ` +
          `If it exists, also under a name that the plugin has chosen, drop it by hand: ${error.message}`,
      );
    }
    return false;
  }

  async close(): Promise<void> {
    this.#connection.close();
  }

  /** A plugin that does not know a type ignores it, and would create a user with an empty password. */
  async #credentialOf({ credential: { type, value } }: NewUser, wait: Wait): Promise<PluginCredential> {
    if (type === "password" && BREAKS_STATEMENTS.test(value)) {
      throw this.#refusal(`${unsafe("a password")}: change the password policy`);
    }
    const supported = await this.#translated(this.#connection.open(wait));
    if (type !== "client_certificate" && supported.includes(type)) return { type, value };
    throw this.#refusal(`unsupported credential_type: "${type}" for ${this.#host.plugin.name}`);
  }

  /**
   * Sends a change. Its failure is never reported as a refused login, because the engine would then repeat a change that may
   * have been made. The next change tries a login first.
   */
  async #send<T>(wait: Wait, change: () => Promise<T>): Promise<T> {
    if (this.#isLoginInDoubt) await this.verify(wait);
    this.#isLoginInDoubt = false;
    try {
      return await this.#translated(change());
    } catch (error) {
      if (isRefusedChange(error)) this.#isLoginInDoubt = true;
      throw error;
    }
  }

  /** True if the database refuses this login between two of the connection's own, which rules out an outage. */
  async #isRefused(login: Login, wait: Wait): Promise<boolean> {
    const answerTo = (tried: Login): Promise<string> =>
      this.logIn(tried, wait).then(
        () => "accepted",
        (error: unknown) => (error instanceof DatabaseError && error.loginRefused ? "refused" : "unknown"),
      );
    return (
      (await answerTo(this.#settings)) === "accepted" &&
      (await answerTo(login)) === "refused" &&
      (await answerTo(this.#settings)) === "accepted"
    );
  }

  #translated<T>(call: Promise<T>): Promise<T> {
    return call.catch((cause: unknown) => {
      if (!(cause instanceof DatabasePluginError)) throw cause;
      const loginRefused = cause.failure === "settings-refused";
      const unchanged = loginRefused || cause.failure === "not-sent";
      throw new DatabaseError(this.#settings.name, cause.message, { unchanged, loginRefused, cause });
    });
  }

  #refusal(reason: string): DatabaseError {
    return new DatabaseError(this.#settings.name, reason, { unchanged: true });
  }

  #targetOf({ username, password }: Pick<Login, "username" | "password">, logsIn: boolean): PluginTarget {
    const { plugin, mountUuid, settings, secrets } = this.#host;
    return {
      mountUuid,
      plugin,
      logsIn,
      settings: {
        ...settings,
        ...(username !== "" && { username }),
        ...(password !== "" && { password }),
        // The engine chooses the name, so that the lease has it before the user exists.
        username_template: "{{.DisplayName}}",
      },
      secrets: [password, ...secrets, ...passwordsInUrl(this.#settings.connectionUrl)],
    };
  }
}

function isRefusedChange(error: unknown): error is DatabaseError {
  if (!(error instanceof DatabaseError)) return false;
  return error.cause instanceof DatabasePluginError && error.cause.failure === "change-refused";
}

function unsafe(subject: string): string {
  return `for a plugin, ${subject} must not have quotes, backslashes, semicolons, control characters or {{`;
}
