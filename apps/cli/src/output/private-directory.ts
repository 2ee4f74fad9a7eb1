/** A new directory that only this user can read, in memory where the system has a file system for that. */
import { mkdtempSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orUndefined } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";

const IN_MEMORY: ReadonlySet<number> = new Set([0x01021994 /* tmpfs */, 0x858458f6 /* ramfs */]);

/** Throws `LocalError`. */
export function privateDirectory(
  environment: Context["environment"],
  prefix: string,
  { inMemory }: { readonly inMemory: boolean },
): string {
  const preferred = inMemory ? [environment["XDG_RUNTIME_DIR"] ?? "", "/dev/shm"].filter(isInMemory) : [];
  for (const parent of [...preferred, tmpdir()]) {
    try {
      return mkdtempSync(join(parent, prefix));
    } catch {
      // The next one may be writable.
    }
  }
  throw new LocalError(`Cannot create a directory in ${tmpdir()}.`);
}

function isInMemory(path: string): boolean {
  return orUndefined(() => IN_MEMORY.has(statfsSync(path).type)) ?? false;
}
