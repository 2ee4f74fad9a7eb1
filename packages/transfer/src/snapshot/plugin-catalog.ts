/** Reads the source's catalog of plugins, which has only those that an operator has registered. */
import type { PluginType } from "@strongroom/logical";
import type { Snapshot } from "./snapshot.ts";

export const CATALOG_ROWS = "plugin-catalog/";

export interface RegisteredProgram {
  /** "" for a registration without one. */
  readonly version: string;
  readonly sha256: string;
  readonly command: string;
  readonly args: readonly string[];
  /** The names of its variables. Their values may be secret. */
  readonly variables: readonly string[];
}

interface Wanted {
  readonly type: PluginType;
  readonly name: string;
  /** The version that the mount or the connection has stored. A pin overrides it. */
  readonly version: string;
}

/** Returns undefined for a plugin that is built into the source. Throws `RowError`. */
export function registeredProgram({ root }: Snapshot, wanted: Wanted): RegisteredProgram | undefined {
  const catalog = root.folder(`core/${CATALOG_ROWS}`);
  const path = `${wanted.type}/${wanted.name}`;
  const version = catalog.get(`pinned/${path}`)?.json().text("version") ?? wanted.version;
  const entry = catalog.get(version === "" ? path : `${path}/${version}`)?.json();
  if (entry === undefined) return undefined;
  return {
    version,
    sha256: entry.bytes("sha256").toString("hex"),
    command: entry.text("command"),
    args: entry.texts("args"),
    variables: entry.texts("env").map((variable) => variable.split("=", 1).join()),
  };
}
