/** Names of files that differ between the systems. */
import { sep } from "node:path";
import { SYSTEM } from "./name.ts";

export const STANDARD_INPUT_PATH = "/dev/stdin";

/** Returns the same text for all names of one file. The usual file systems of macOS and Windows ignore case. */
export function fileKey(name: string): string {
  return SYSTEM === "linux" ? name : name.toUpperCase();
}

/** Returns a relative path as git spells it on every system. */
export function portablePath(path: string): string {
  return path.replaceAll(sep, "/");
}

/** The default `plugin_directory` of a server. Only root can put a program there, and an upgrade leaves it alone. */
export const PLUGIN_DIRECTORY = "/usr/local/libexec/strongroom";
