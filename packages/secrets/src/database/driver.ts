/**
 * What the engine needs of a kind of database. A new kind is one folder below `drivers/`, an entry in `drivers/index.ts`
 * and a run of the contract tests in `testing/driver-contract.ts`.
 */

import type {
  DatabasePlugins,
  FieldSchemas,
  Mend,
  OpenSetting,
  PluginSettings,
  RegisteredPlugin,
  Wait,
} from "@strongroom/logical";
import type { CaUse, Entropy } from "@strongroom/runtime";

/** The settings of `config/:name` that concern the database. */
export interface ConnectionSettings {
  /** The name of the connection, for error messages. */
  readonly name: string;
  /** With `{{username}}` and `{{password}}` as the client wrote them. */
  readonly connectionUrl: string;
  readonly username: string;
  readonly password: string;
  /** Inserts username and password without percent-encoding. */
  readonly disableEscaping: boolean;
  readonly maxOpenConnections: number;
  readonly maxIdleConnections: number;
  /** 0: unlimited. */
  readonly maxConnectionLifetimeSeconds: number;
  readonly tls: TlsSettings | undefined;
  /** Whether the mount may act as the node's system user, as a Unix socket lets it. */
  readonly mayUseNodeCredentials?: boolean;
  /** Further fields of `config/:name` that the driver lists in `fields`. */
  readonly extra: ReadonlyMap<string, string>;
  /** The settings that only a plugin of the catalog understands. */
  readonly forwarded?: PluginSettings | undefined;
}

/** What the driver for the catalog's plugins needs besides the settings. */
export interface PluginHost {
  readonly plugins: DatabasePlugins;
  readonly plugin: RegisteredPlugin;
  readonly mountUuid: string;
  /** All that the plugin gets besides the login, and the texts in it that may be secret. */
  readonly settings: PluginSettings;
  readonly secrets: readonly string[];
  /** False if the plugin is not to try the connection's login, because its trial may need rights that the user lacks. */
  readonly logsIn: boolean;
}

interface TlsSettings {
  readonly ca?: string;
  readonly certificate?: string;
  readonly privateKey?: string;
  readonly serverName?: string;
  readonly skipVerify?: boolean;
}

export type CredentialType = "password" | "rsa_private_key" | "client_certificate";

export interface Credential {
  readonly type: CredentialType;
  /** The password, or the public key in PEM. "" for a certificate: its common name is the username. */
  readonly value: string;
}

/** A database user as statements see it. */
export interface DatabaseUser {
  readonly username: string;
  /** `{{expiration}}`. Undefined for a user without an end. */
  readonly expiresAtMs?: number;
  /** The result of the driver's `databaseOf` when the user was created. */
  readonly database?: string | undefined;
  readonly credential?: Credential;
  /** The name of the role that the user is created for. */
  readonly role?: string;
  /** True if the creation of the user has failed, and dropping it has been tried for some time. */
  readonly mayBeMissing?: boolean;
}

/** A user with the credential that it is to get. */
export type NewUser = DatabaseUser & { readonly credential: Credential };

export type CreationStatements = Readonly<Record<"creation" | "rollback", readonly string[]>>;

/** A user of a server, in one spelling. Two accounts with the same name and a common server have one password. */
export interface Account {
  /** The addresses of the server and of its standbys. */
  readonly servers: readonly string[];
  readonly username: string;
}

export interface Login {
  readonly username: string;
  readonly password: string;
  /** The other user of a role with two. The login needs no access that this one lacks too. */
  readonly peer?: string | undefined;
  /** The database that holds the user, as `databaseOf` returns it. */
  readonly database?: string;
}

/** Bounds a change, and receives what the client should know about one that has succeeded. */
export interface Change extends Wait {
  readonly warn?: (text: string) => void;
  /** True if the user's sessions are ended after the change. A driver may then end those that would block it. */
  readonly endsSessions?: boolean;
  /** Receives the name of a new user, if a plugin has chosen another than the given one. */
  readonly rename?: (username: string) => void;
}

/** A kind of database. */
export interface DatabaseDriver {
  /** `plugin_name` in `config/:name`, such as `postgresql-database-plugin`. */
  readonly plugins: readonly string[];
  readonly credentialTypes: readonly CredentialType[];
  /** False if the driver sends the name and the password itself, whatever the statements say. */
  readonly fillsPlaceholders?: false;
  /** Set for the driver of the catalog's plugins. It cannot tell why a call has failed, and shows no privileges. */
  readonly isExternal?: true;
  /** The default of `username_template`. */
  readonly usernameTemplate: string;
  /** Further fields of `config/:name`. */
  readonly fields: FieldSchemas;
  /** Throws `LogicalError` for settings that can never work. Does not connect. */
  check(settings: ConnectionSettings): void;
  /** Returns the change without which the connection would not use a CA. Absent if a CA always turns TLS on. Throws as `check`. */
  caNeeds?(settings: ConnectionSettings): string | undefined;
  /** What mends the cases of `caNeeds`, by the read of a connection with this driver. */
  readonly caMends?: readonly Mend[];
  /** What mends the driver's own ways to accept any certificate. */
  readonly verificationMends?: readonly Required<Pick<Mend, "when" | "set">>[];
  /** The driver's other open settings. */
  readonly openSettings?: readonly OpenSetting[];
  /** Works like `caNeeds`, for the other settings that promise TLS, such as the name of the server. */
  otherTlsUse?(settings: ConnectionSettings): CaUse;
  /** Returns the fields that keep the behaviour which these settings had in 0.7.0. Throws as `check`. */
  earlierDetails?(settings: ConnectionSettings): Readonly<Record<string, boolean>>;
  /** Returns the account with this name, by default the one that the connection logs in as. Throws as `check`. */
  accountOf(settings: ConnectionSettings, username?: string): Account;
  /** Where each database has its own users: returns the one in which the statements create theirs. Throws `LogicalError`. */
  databaseOf?(creation: readonly string[]): string;
  /** Hides the passwords that are written out in a `connection_url` that has passed `check`. */
  redact(connectionUrl: string): string;
  /** Whether a password is written out in it. By default, that is so if `redact` changes it. */
  hasPassword?(connectionUrl: string): boolean;
  /** Loads the client library. Connections are opened when they are needed. */
  open(settings: ConnectionSettings, entropy: Entropy, host?: PluginHost): Promise<Database>;
}

/**
 * The connections of one worker to one database. Statements are those of the role, with placeholders; an empty list means
 * the driver's default. Values are quoted for the place where they stand. Methods throw `DatabaseError`.
 */
export interface Database extends DatabaseReader {
  /** Creates the user completely or not at all. `rollback` undoes a partial creation where there are no transactions. */
  createUser(user: NewUser, statements: CreationStatements, change: Change): Promise<void>;
  renewUser(user: DatabaseUser, statements: readonly string[], wait: Wait): Promise<void>;
  changeCredential(user: NewUser, statements: readonly string[], change: Change): Promise<void>;
  /** Returns false if the user did not exist. If the user cannot be removed, it is at least locked out. Warns of sessions that stay. */
  dropUser(user: DatabaseUser, statements: readonly string[], change: Change): Promise<boolean>;
  /**
   * Ends what a user's earlier credential still opens: its sessions on this server, and a second password. Warns of what it
   * cannot end. Absent if the database has no command for that.
   */
  endSessions?(user: DatabaseUser, change: Change): Promise<void>;
  close(): Promise<void>;
}

/** The part of `Database` that changes no user. */
export interface DatabaseReader {
  /** Whether the settings work: connects, and runs a harmless statement. */
  verify(wait: Wait): Promise<void>;
  /** Logs in as another user than the connection's, on a session that is closed afterwards. */
  logIn(login: Login, wait: Wait): Promise<void>;
  /** Describes each privilege of a user in a text that names neither it nor its peer. */
  privilegesOf(user: Omit<Login, "password">, wait: Wait): Promise<readonly string[]>;
  /** Where a new primary can undo changes: resolves when all earlier ones are safe from that, and a new one could be. */
  requireMajority?(wait: Wait): Promise<void>;
}
