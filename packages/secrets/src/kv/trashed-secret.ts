/** A secret in the trash, with its rotation, its reference and its marks. */

import {
  type Captures,
  type DeletedRows,
  nameTaken,
  type RequestContext,
  type RestoreContext,
  type TrashRule,
} from "@strongroom/logical";
import { keepExposure, restoreExposure } from "../common/exposures.ts";
import { announce } from "./changes.ts";
import { releaseGeneration, reserveGeneration, takeDestroyed, versionPath } from "./generations.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows, storedMetadata } from "./kv-rows.ts";
import { mirrorOf } from "./links/link-rows.ts";
import { deletePlain, readPlain } from "./plain-rows.ts";
import { checkChains } from "./references/chains.ts";
import { reindex } from "./references/followers.ts";
import { REFERENCES, referenceOf } from "./references/reference-rows.ts";
import type { VersionMetadata } from "./version-table.ts";

/** Restores a secret of a mount without versions. */
export const TRASHED_PLAIN: TrashRule = {
  restore({ storage, nowMs }, deleted, captures) {
    const name = nameOf(captures);
    deleted.putBack();
    restoreExposure(storage, deleted, name);
    storage.announce?.([{ name, kind: "put", operation: "write" }], nowMs);
    return [];
  },
};

/** For a mount with versions, also for a secret that was deleted before it had them. */
export const TRASHED_VERSIONED: TrashRule = {
  noun: "secret",
  createdAt: (captures) => [`data/${nameOf(captures)}`],
  async restore(context, deleted, captures) {
    const { storage } = context;
    const name = nameOf(captures);
    if (KvRows.of(context).metadata(name) !== undefined) throw nameTaken();
    deleted.putBack();
    const stored = storedMetadata(storage, name);
    if (stored !== undefined) {
      applyDestructions(context, name, stored);
      releaseGeneration(storage, name);
    }
    restoreExposure(storage, deleted, name);
    const mirror = mirrorOf(storage, name);
    if (mirror === undefined) await restoreReference(context, deleted, name);
    const rows = KvRows.of(context);
    rows.wake(name);
    announce(context, { name, operation: "undelete", before: undefined, after: rows.metadata(name) });
    if (mirror === undefined) return [];
    const ended = referenceOf(deleted, name) === undefined ? "" : " Its keys no longer follow other secrets.";
    return [`The link ${mirror.name} fills this folder, and may give the secret a new version.${ended}`];
  },
  purge(storage, deleted, captures) {
    const name = nameOf(captures);
    // Without this row it had no versions, and the current metadata is that of another secret.
    const metadata = deleted.paths.includes(`metadata/${name}`) ? storedMetadata(deleted, name) : undefined;
    if (metadata === undefined) return;
    for (const version of metadata.versions.versions()) storage.delete(versionPath(name, metadata.generation, version));
    releaseGeneration(storage, name);
  },
};

/** Deletes an existing secret of a mount with versions. Those stay in place if it goes to the trash. */
export function deleteSecret(context: Pick<RequestContext, "storage" | "mount" | "trash">, name: string): void {
  const { storage, trash } = context;
  const rows = KvRows.of(context);
  if (trash === undefined) {
    for (const version of rows.metadata(name)?.versions.versions() ?? []) rows.deleteData(name, version);
  } else {
    const stored = storedMetadata(storage, name);
    if (stored !== undefined) reserveGeneration(storage, name, stored);
    if (readPlain(storage, name) !== undefined) deletePlain(storage, name);
    keepExposure(trash, name);
  }
  rows.deleteMetadata(name);
}

function applyDestructions(context: RestoreContext, name: string, metadata: KeyMetadata): void {
  const changed = new Map<number, VersionMetadata>();
  for (const number of takeDestroyed(context.storage, name, metadata.generation)) {
    const version = metadata.versions.get(number);
    if (version?.destroyed === false) changed.set(number, { ...version, destroyed: true });
  }
  if (changed.size === 0) return;
  const rows = KvRows.of(context);
  rows.putMetadata(name, { ...metadata, versions: metadata.versions.with(changed) });
  for (const number of changed.keys()) rows.deleteData(name, number);
}

/** The deletion has only marked the reference as ended, and its job may have removed it since. */
async function restoreReference(context: RestoreContext, deleted: DeletedRows, name: string): Promise<void> {
  const { storage, mount } = context;
  const reference = referenceOf(deleted, name);
  if (reference === undefined) return;
  const before = REFERENCES.read(storage, name)?.keys ?? [];
  REFERENCES.write(storage, name, reference);
  await reindex(context, { mountUuid: mount.uuid, name }, { before, after: reference.keys });
  await checkChains(context, name, reference.keys);
}

function nameOf(captures: Captures): string {
  return captures["path"] ?? "";
}
