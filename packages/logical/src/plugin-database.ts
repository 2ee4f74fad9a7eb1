/** The contract between the database engine and the host of database plugins. Each worker runs its own processes. */
import type { Wait } from "@strongroom/network";
import { LogicalError } from "@strongroom/runtime";
import type { RegisteredPlugin } from "./plugin.ts";

export type PluginSetting = string | number | boolean | null | PluginSetting[] | PluginSettings;

export type PluginSettings = { [name: string]: PluginSetting };

export interface DatabasePlugins {
  /** Starts nothing: the first call does. Mounts share no process. */
  connect(target: PluginTarget): PluginDatabaseConnection;
  /** Ends the processes of a mount as soon as their calls are answered. */
  release(mountUuid: string): void;
}

export interface PluginTarget {
  readonly mountUuid: string;
  readonly plugin: RegisteredPlugin;
  readonly settings: PluginSettings;
  /** The texts in `settings` that no error and no log may show. */
  readonly secrets: readonly string[];
  /** Whether the plugin logs in when it gets the settings. */
  readonly logsIn: boolean;
}

/** One set of settings in a plugin. They are given again to each new process. Methods throw `DatabasePluginError`. */
export interface PluginDatabaseConnection {
  /** Gives the plugin the settings, unless it has them. Returns the types of credentials that it supports. */
  open(wait: Wait): Promise<readonly string[]>;
  /** Returns the name of the user. A plugin that follows no `username_template` chooses another than the wanted one. */
  createUser(user: PluginUser & PluginCreation, wait: Wait): Promise<string>;
  changeCredential(user: PluginUser & { readonly credential: PluginCredential }, wait: Wait): Promise<void>;
  changeExpiry(user: PluginUser & { readonly expiresAtMs: number }, wait: Wait): Promise<void>;
  dropUser(user: PluginUser, wait: Wait): Promise<void>;
  close(): void;
}

export interface PluginUser {
  readonly username: string;
  /** The statements keep their placeholders, which the plugin fills. */
  readonly statements: readonly string[];
}

export interface PluginCredential {
  readonly type: "password" | "rsa_private_key";
  /** The password, or the public key in PEM. */
  readonly value: string;
}

export interface PluginCreation {
  readonly role: string;
  readonly credential: PluginCredential;
  readonly expiresAtMs: number;
  readonly rollback: readonly string[];
}

/** A plugin gives every error the same status, so only the step that has failed is known. */
export type DatabasePluginFailure =
  /** No change was sent. */
  | "not-sent"
  /** The plugin has answered the settings with an error, which may be a refused login or an outage. No change was sent. */
  | "settings-refused"
  /** The plugin has answered a change with an error. It may have made the change. */
  | "change-refused"
  | "unanswered";

export class DatabasePluginError extends LogicalError {
  readonly failure: DatabasePluginFailure;

  constructor(failure: DatabasePluginFailure, { message, retryAfterMs }: LogicalError) {
    super("external_error", message, retryAfterMs === undefined ? {} : { retryAfterMs });
    this.failure = failure;
  }
}
