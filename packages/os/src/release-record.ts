/** `lib/release.json`, which says what an installation is. A clone has none. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface ReleaseRecord {
  readonly version: string;
  readonly commit: string;
  /** The name of the pack in `lib`. It has a hash of the contents, so a copy of another release never overwrites that file. */
  readonly pack: string;
}

export const RELEASE_RECORD = "release.json";

/** Returns undefined if the folder has no record that can be read. */
export function readReleaseRecord(lib: string): ReleaseRecord | undefined {
  try {
    const { version, commit, pack } = JSON.parse(readFileSync(join(lib, RELEASE_RECORD), "utf8")) as ReleaseRecord;
    return [version, commit, pack].every((text) => typeof text === "string") ? { version, commit, pack } : undefined;
  } catch {
    return undefined;
  }
}
