/** Deletes a secret, and restores it from the trash, with all that belongs to it. */

import {
  type Captures,
  type DeletedRows,
  nameTaken,
  type RequestContext,
  type RestoreContext,
  type TrashRule,
} from "@strongroom/logical";
import type { RestoreStep } from "./belonging.ts";
import { BELONGINGS } from "./belongings.ts";
import { announce } from "./changes.ts";
import { releaseGeneration, reserveGeneration, takeDestroyed, versionPath } from "./generations.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows, storedMetadata } from "./kv-rows.ts";
import { logPlain } from "./logged-secret.ts";
import { deletePlain, readPlain } from "./plain-rows.ts";
import type { VersionMetadata } from "./version-table.ts";

type Deleter = Pick<RequestContext, "storage" | "mount" | "trash">;

/** Restores a secret of a mount without versions. */
export const TRASHED_PLAIN: TrashRule = {
  async restore(context, deleted, captures) {
    const name = nameOf(captures);
    const warnings = await putBack(context, deleted, name);
    context.storage.announce?.([{ name, kind: "put", operation: "write" }], context.nowMs);
    logPlain(context, name, () => ({ operation: "undelete" }));
    return warnings;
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
    const warnings = await putBack(context, deleted, name);
    const stored = storedMetadata(storage, name);
    if (stored !== undefined) {
      applyDestructions(context, name, stored);
      releaseGeneration(storage, name);
    }
    const rows = KvRows.of(context);
    rows.wake(name);
    announce(context, { name, operation: "undelete", before: undefined, after: rows.metadata(name) });
    return warnings;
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
export function deleteSecret(context: Deleter, name: string): void {
  const { storage, trash } = context;
  const rows = KvRows.of(context);
  if (trash === undefined) {
    for (const version of rows.metadata(name)?.versions.versions() ?? []) rows.deleteData(name, version);
  } else {
    const stored = storedMetadata(storage, name);
    if (stored !== undefined) reserveGeneration(storage, name, stored);
    if (readPlain(storage, name) !== undefined) deletePlain(storage, name);
  }
  removeBelongings(context, name);
  rows.deleteMetadata(name);
}

/** Deletes an existing secret of a mount without versions. */
export function deletePlainSecret(context: Deleter, name: string): void {
  deletePlain(context.storage, name);
  removeBelongings(context, name);
}

function removeBelongings(context: Deleter, name: string): void {
  for (const belonging of BELONGINGS) belonging.remove?.(context, name);
}

/** Returns the warnings of what belongs to the secret. */
async function putBack(context: RestoreContext, deleted: DeletedRows, name: string): Promise<readonly string[]> {
  const steps: RestoreStep[] = [];
  for (const belonging of BELONGINGS)
    if (belonging.planRestore) steps.push(await belonging.planRestore(context, deleted, name));
  deleted.putBack((path) => path === `metadata/${name}` || path === `plain/${name}`);
  const warnings: string[] = [];
  for (const step of steps) warnings.push(...(await step()));
  return warnings;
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

function nameOf(captures: Captures): string {
  return captures["path"] ?? "";
}
