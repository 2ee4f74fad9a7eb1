/**
 * Where the rows of a plugin lie in its mount. A plugin's key may have empty segments, which a row's path may not, so each
 * segment gets a mark in front. That keeps the order of keys.
 */

/** The folder of a plugin's rows. The server keeps its own rows of the mount beside it. */
export const PLUGIN_ROWS = "plugin/";

const MARK = "_";

export function pluginRowPath(key: string): string {
  return PLUGIN_ROWS + MARK + key.replaceAll("/", `/${MARK}`);
}

/** Returns the folder with the children of `prefix`, which is empty or names a folder. */
export function pluginFolderPath(prefix: string): string {
  return prefix === "" ? PLUGIN_ROWS : `${pluginRowPath(prefix.replace(/\/$/, ""))}/`;
}

/** Returns the name under which a folder lists a plugin's key. */
export function markedChild(name: string): string {
  return MARK + name;
}

export function unmarkedChild(name: string): string {
  return name.slice(MARK.length);
}

/** The inverse of `pluginRowPath`. */
export function pluginKeyOf(path: string): string {
  return path.slice(PLUGIN_ROWS.length).split("/").map(unmarkedChild).join("/");
}
