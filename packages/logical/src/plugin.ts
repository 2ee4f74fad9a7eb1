/** The entries of the catalog of plugins, as the core, the database engine and the host of plugins see them. */

export const PLUGIN_TYPES = ["auth", "database", "secret"] as const;

export type PluginType = (typeof PLUGIN_TYPES)[number];

/** One registered version of a plugin. */
export interface PluginEntry {
  readonly type: PluginType;
  readonly name: string;
  /** Such as `v1.0.0`. Empty for an entry that was registered without a version. */
  readonly version: string;
  /** The name of the program's file in each node's `plugin_directory`. */
  readonly command: string;
  readonly args: readonly string[];
  /** Each is `NAME=value`. The values are secret. */
  readonly env: readonly string[];
  /** The program's hash, in lower-case hex. */
  readonly sha256: string;
}

/** The entry that a mount or a connection must run now. */
export interface RegisteredPlugin extends PluginEntry {
  /** True if a pin has chosen the version. */
  readonly isPinned: boolean;
  /**
   * Names this entry between two reloads, and holds no secret. A process that was started under another revision is outdated:
   * end it, and start the plugin again.
   */
  readonly revision: string;
}

/**
 * Finds a plugin in the transaction's catalog. A pin overrides `version`, which is empty for the entry without a version. With neither,
 * the result is that entry, or else the newest one. Returns undefined if there is no such entry. The transaction conflicts with a
 * change of the plugin.
 */
export type FindPlugin = (type: PluginType, name: string, version?: string) => RegisteredPlugin | undefined;

/** An object of an engine that runs a database plugin. */
export interface PluginUse {
  readonly name: string;
  readonly version: string;
  /** The object's path below the mount, such as `config/orders`. */
  readonly usedBy: string;
}

/** True if the catalog can have a plugin of this name. */
export function isPluginName(name: string): boolean {
  return /^[A-Za-z0-9_][\w.-]{0,127}$/.test(name);
}
