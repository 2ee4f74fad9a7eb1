/** Finds the secrets that reach the maximum age of their mount. It reads them all, so that a write costs nothing more. */
import { type AgeSurvey, formatDuration } from "@strongroom/logical";
import { readableVersion } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows, walkSecrets } from "./kv-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";

const SECRETS_MAX = 100_000;

export async function agedSecrets({ storage, nowMs, untilMs, add }: AgeSurvey): Promise<boolean> {
  const rows = KvRows.reader(storage);
  const { maxAgeSeconds } = rows.config();
  if (maxAgeSeconds === 0) return true;
  const detail = `reaches the mount's max_age of ${formatDuration(maxAgeSeconds)}`;
  const examine = (name: string, metadata: KeyMetadata): void => {
    const version = readableVersion(metadata, nowMs);
    const writtenMs = version === undefined ? undefined : metadata.versions.get(version)?.createdMs;
    const dueMs = (writtenMs ?? Number.POSITIVE_INFINITY) + maxAgeSeconds * 1000;
    if (dueMs > untilMs || storage.get(ROTATIONS.path(name)) !== undefined) return;
    add({ paths: [`data/${name}`, `metadata/${name}`], dueMs, detail });
  };
  let count = 0;
  return await walkSecrets(storage, "", (name, metadata) => {
    if (++count > SECRETS_MAX) return false;
    examine(name, metadata);
    return true;
  });
}
