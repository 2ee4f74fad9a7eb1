/** New directories that only this user can read, in memory where the system has a file system for that. */
import { randomBytes } from "node:crypto";
import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";
import { createPrivateDirectory } from "./private-files.ts";

export interface DirectoryPlace {
  /** If set, the directory is in memory where that is possible. This environment may name the user's place for it. */
  readonly inMemory?: NodeJS.ProcessEnv | undefined;
}

const IN_MEMORY: ReadonlySet<number> = new Set([0x01021994 /* tmpfs */, 0x858458f6 /* ramfs */]);

/** Returns the path. Throws errors of the file system. */
export function temporaryDirectory(prefix: string, { inMemory }: DirectoryPlace = {}): string {
  const create = (parent: string): string => {
    const path = join(parent, prefix + randomBytes(6).toString("hex"));
    createPrivateDirectory(path);
    return path;
  };
  const preferred = inMemory && SYSTEM === "linux" ? [inMemory["XDG_RUNTIME_DIR"] ?? "", "/dev/shm"] : [];
  for (const parent of preferred.filter(isInMemory)) {
    const path = orUndefined(() => create(parent));
    if (path !== undefined) return path;
  }
  return create(tmpdir());
}

function isInMemory(path: string): boolean {
  return orUndefined(() => IN_MEMORY.has(statfsSync(path).type)) ?? false;
}
