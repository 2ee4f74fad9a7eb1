/** Finds the secrets that reach the maximum age of their mount. It reads them all, so that a write costs nothing more. */
import { type AgeSurvey, formatDuration } from "@strongroom/logical";
import { readableVersion } from "./changes.ts";
import { decodeKeyMetadata, type KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";

const SECRETS_MAX = 100_000;
const ROWS_PER_PAGE = 128;
const METADATA = "metadata/";
const PLAIN = "plain/";

export async function agedSecrets({ storage, nowMs, untilMs, add }: AgeSurvey): Promise<boolean> {
  const rows = KvRows.reader(storage);
  const { maxAgeSeconds } = rows.config();
  if (maxAgeSeconds === 0) return true;
  const detail = `reaches the mount's max_age of ${formatDuration(maxAgeSeconds)}`;
  const examine = (name: string, metadata: KeyMetadata | undefined): void => {
    const version = readableVersion(metadata, nowMs);
    const writtenMs = version === undefined ? undefined : metadata?.versions.get(version)?.createdMs;
    const dueMs = (writtenMs ?? Number.POSITIVE_INFINITY) + maxAgeSeconds * 1000;
    if (dueMs > untilMs || storage.get(ROTATIONS.path(name)) !== undefined) return;
    add({ paths: [`data/${name}`, METADATA + name], dueMs, detail });
  };
  let count = 0;
  for (const folder of [METADATA, PLAIN]) {
    for (let page = await storage.walk(folder, { limit: ROWS_PER_PAGE }); page.length > 0; ) {
      for (const row of page) {
        if (++count > SECRETS_MAX) return false;
        const name = row.path.slice(folder.length);
        if (folder === METADATA) examine(name, decodeKeyMetadata(row.value()));
        // A secret from before the mount had versions has no metadata until it is written.
        else if (storage.get(METADATA + name) === undefined) examine(name, rows.metadata(name));
        await storage.pacer.step();
      }
      page = await storage.walk(folder, { after: page.at(-1)?.storageKey, limit: ROWS_PER_PAGE });
    }
  }
  return true;
}
