/** Opens and closes sessions with a MySQL or MariaDB server. */

import { connect, type Socket } from "node:net";
import { networkFailureOf } from "@strongroom/logical";
import { clientIdentity, trustAnchors } from "@strongroom/network/tls";
import type { Connection, SslOptions } from "mysql2";
import type { ConnectionSettings, Login } from "../../driver.ts";
import { MYSQL, type SqlDialect } from "../../sql-regions.ts";
import type { SessionKind } from "../session-pool.ts";
import { type MysqlTarget, readConnectionUrl } from "./connection-url.ts";

type Library = typeof import("mysql2");

export class MysqlSession {
  readonly #connection: Connection;
  readonly #socket: Socket;
  /** How the server reads quotes in this session. */
  dialect: SqlDialect = MYSQL;

  constructor(connection: Connection, socket: Socket) {
    this.#connection = connection;
    this.#socket = socket;
    // An error without a listener would end the process. Whatever was asked rejects with it.
    connection.on("error", () => undefined);
  }

  /** The rows, as lists of columns. */
  query(sql: string): Promise<readonly (readonly unknown[])[]> {
    return new Promise((resolve, reject) => {
      this.#connection.query({ sql, rowsAsArray: true }, (error, rows) => {
        if (error === null) resolve(Array.isArray(rows) ? (rows as unknown[][]) : []);
        else reject(error);
      });
    });
  }

  end(): void {
    this.#connection.end(() => this.#socket.destroy());
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

export class MysqlSessions implements SessionKind<MysqlSession> {
  readonly #library: Library;
  readonly #target: MysqlTarget;
  readonly #settings: ConnectionSettings;

  constructor(library: Library, settings: ConnectionSettings, target: MysqlTarget = readConnectionUrl(settings)) {
    this.#library = library;
    this.#settings = settings;
    this.#target = target;
  }

  /** Returns the sessions of another user, which may lack the connection's database and the right to set its variables. */
  as({ username: user, password }: Login): MysqlSessions {
    const target = { ...this.#target, user, password, database: "", variables: new Map() };
    return new MysqlSessions(this.#library, this.#settings, target);
  }

  async open(signal: AbortSignal): Promise<MysqlSession> {
    const mode = tlsMode(this.#settings, this.#target);
    const ssl = tlsOptions(this.#settings, mode);
    try {
      return await this.#open(signal, ssl);
    } catch (error) {
      // The server may also have TLS that is too old.
      const mayBePlain = mode === "preferred" && ["no-tls", "untrusted"].includes(networkFailureOf(error) ?? "");
      if (!mayBePlain) throw error;
      return this.#open(signal, undefined);
    }
  }

  async isAlive(session: MysqlSession): Promise<boolean> {
    return session.query("DO 0").then(
      () => true,
      () => false,
    );
  }

  end(session: MysqlSession): void {
    session.end();
  }

  destroy(session: MysqlSession): void {
    session.destroy();
  }

  async #open(signal: AbortSignal, ssl: SslOptions | undefined): Promise<MysqlSession> {
    signal.throwIfAborted();
    const { host, port, socketPath, user, password, database, cleartextPasswords, variables } = this.#target;
    const name = this.#settings.tls?.serverName ?? host;
    const socket = socketPath === "" ? connect({ host, port, noDelay: true, keepAlive: true }) : connect(socketPath);
    // Node compares the certificate with this name. Without it, an IP address counts as localhost.
    Object.assign(socket, { _host: name });
    const abort = (): void => {
      socket.destroy();
    };
    signal.addEventListener("abort", abort, { once: true });
    try {
      const connection = this.#library.createConnection({
        stream: socket,
        host: name,
        user,
        password,
        database,
        flags: ["-LOCAL_FILES"],
        enableCleartextPlugin: cleartextPasswords,
        // Without TLS, the password is at least encrypted for the key that the server sends.
        allowPublicKeyRetrieval: true,
        ...(ssl === undefined ? {} : { ssl }),
      });
      const session = new MysqlSession(connection, socket);
      await new Promise<void>((resolve, reject) => {
        connection.connect((error) => (error === null ? resolve() : reject(error)));
      });
      const settings = [...variables].map(([variable, value]) => `${variable} = ${value}`);
      if (settings.length > 0) await session.query(`SET ${settings.join(", ")}`);
      const [[mode] = []] = await session.query("SELECT @@SESSION.sql_mode");
      session.dialect = dialectOf(String(mode));
      return session;
    } catch (error) {
      socket.destroy();
      throw signal.aborted ? signal.reason : error;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }
}

function dialectOf(sqlMode: string): SqlDialect {
  const modes = new Set(sqlMode.split(","));
  const escapes = !modes.has("NO_BACKSLASH_ESCAPES");
  return { ...MYSQL, singleQuotesEscape: escapes, doubleQuotesEscape: escapes && !modes.has("ANSI_QUOTES") };
}

/** Without a choice in the URL, settings for TLS are a choice, and else TLS is used if the server offers it. */
function tlsMode({ tls, extra }: ConnectionSettings, target: MysqlTarget): Exclude<MysqlTarget["tls"], ""> {
  const isConfigured = tls !== undefined || (extra.get("tls_certificate_key") ?? "") !== "";
  if (isConfigured && (target.tls === "" || target.tls === "false")) return "true";
  return target.tls === "" ? "preferred" : target.tls;
}

/** Undefined for a connection without TLS. */
function tlsOptions({ tls, extra }: ConnectionSettings, mode: MysqlTarget["tls"]): SslOptions | undefined {
  if (mode === "false") return undefined;
  const pair = extra.get("tls_certificate_key") ?? "";
  const verifies = mode === "true" && tls?.skipVerify !== true;
  return {
    rejectUnauthorized: verifies,
    verifyIdentity: verifies,
    ...(verifies && { ca: trustAnchors(tls?.ca) }),
    ...(pair === "" ? {} : clientIdentity(pair, pair)),
  };
}
