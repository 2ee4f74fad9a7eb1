import { readFileSync, statSync } from "node:fs";
import { LocalError } from "../errors.ts";

const SECRET_BYTES_MAX = 1024 * 1024;

/** Throws `LocalError` if `import` is given a file for `kv put`. An export may have any name, but is encrypted with age. */
export function refuseValuesFile(path: string): void {
  if (!/\.(?:env(?:\.\w+)?|json|ya?ml)$/.test(path)) return;
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats?.isFile() || stats.size > SECRET_BYTES_MAX || /age[- ]encrypt/i.test(readFileSync(path, "latin1"))) return;
  throw new LocalError(
    `import reads only the files of strongroom export. Store this one with: strongroom kv put secret/NAME @${path}`,
  );
}
