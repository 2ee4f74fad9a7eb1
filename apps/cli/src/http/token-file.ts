/**
 * The token that `login` stores for later commands, like Vault's tool: `~/.vault-token`, readable only by its owner.
 */

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { MODE } from "@strongroom/os";
import { replaceFile, writeTarget } from "@strongroom/os/files";
import { decodeText, orUndefined } from "@strongroom/runtime";
import { attempt } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { fromEnvironment } from "../input/environment.ts";

/** A variable takes precedence over the file. */
export function tokenInUse(environment: Context["environment"]): string | undefined {
  return fromEnvironment(environment, "TOKEN") ?? storedToken(environment);
}

function storedToken(environment: Context["environment"]): string | undefined {
  return orUndefined(() => decodeText(readFileSync(fileOf(environment))).trim()) || undefined;
}

/**
 * Stores the token. Replaces a file atomically and follows links; writes into a device in its place, such as /dev/null.
 * Throws `LocalError`.
 */
export function storeToken(environment: Context["environment"], token: string): void {
  const file = fileOf(environment);
  const store = (): void => {
    const { kind, path } = writeTarget(file);
    if (kind === "file") replaceFile(path, token, MODE.private);
    else writeFileSync(path, token, { flag: "r+" });
  };
  attempt(`Cannot store the token in ${file}`, store, ". Use -no-store and VAULT_TOKEN.");
}

/** Removes the stored token, if there is one. Follows links, and leaves a device in its place. Throws `LocalError`. */
export function removeToken(environment: Context["environment"]): void {
  const file = fileOf(environment);
  const remove = (): void => {
    const { kind, path } = writeTarget(file);
    if (kind === "file") rmSync(path, { force: true });
  };
  attempt(`Cannot remove ${file}`, remove, ".");
}

function fileOf(environment: Context["environment"]): string {
  return join(environment["HOME"] ?? homedir(), ".vault-token");
}
