/** Reads the files and directories of `-config`. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { asError, decodeText } from "@strongroom/runtime";
import { ConfigError } from "./config-error.ts";

/**
 * Reads configuration files. Of a directory it reads the files with an HCL or JSON extension in alphabetical order, as
 * Vault does. Throws `ConfigError` for a path that cannot be read.
 */
export function readConfigFiles(
  paths: readonly string[],
): readonly { readonly name: string; readonly source: string }[] {
  return paths.flatMap((path) => filesOf(path)).map((name) => ({ name, source: read(name) }));
}

function filesOf(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const names = readdirSync(path).filter((name) => /\.(hcl|json)$/.test(name));
  if (names.length === 0)
    throw new ConfigError(`${path} contains no configuration: no file in it ends in .hcl or .json`);
  return names.sort().map((name) => join(path, name));
}

function read(path: string): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    throw new ConfigError(`the configuration file cannot be read: ${asError(cause).message}`);
  }
  try {
    return decodeText(bytes);
  } catch (cause) {
    throw new ConfigError(`${path}: ${asError(cause).message}`);
  }
}
