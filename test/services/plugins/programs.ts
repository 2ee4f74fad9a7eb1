/** The programs of `test/programs/plugins.sh`, in a plugin directory of a test's own. */

import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { copyFile, mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

type Program =
  | "test-plugin"
  | "vault-plugin-auth-jwt"
  | "vault-plugin-database-redis"
  | "vault-plugin-secrets-openldap";

interface JournalEntry {
  readonly pid: number;
  /** Such as `start`, `tick` or `revoke NAME`. */
  readonly event: string;
}

/**
 * Copies programs into `directory`, which it creates, and returns the SHA-256 of each. They are copies, so a test may
 * damage or remove them, and Vault refuses a link that leaves the directory.
 */
export async function installPlugins<Name extends Program>(
  directory: string,
  ...programs: Name[]
): Promise<Record<Name, string>> {
  const { stdout } = await promisify(execFile)(join(import.meta.dirname, "../../programs/plugins.sh"));
  await mkdir(directory, { recursive: true, mode: 0o755 });
  const hashes = {} as Record<Name, string>;
  for (const program of programs) {
    const file = join(directory, program);
    await copyFile(join(stdout.trim(), program), file);
    hashes[program] = hash("sha256", await readFile(file));
  }
  return hashes;
}

/** Reads what `test-plugin -journal=FILE` has done so far. */
export function readJournal(file: string): JournalEntry[] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => ({ pid: Number.parseInt(line, 10), event: line.slice(line.indexOf(" ") + 1) }));
}
