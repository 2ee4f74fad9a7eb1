/** Changes some versions of a secret by number: shared by `data/`, `delete/`, `undelete/` and `destroy/`. */
import type { RequestContext } from "@strongroom/logical";
import { announce } from "./changes.ts";
import { isDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { withDeletion } from "./version-deletions.ts";
import type { VersionMetadata } from "./version-table.ts";

type Context = Pick<RequestContext, "storage" | "mount" | "nowMs" | "client">;

interface NamedVersions {
  readonly operation: "data-delete" | "delete" | "undelete" | "destroy";
  readonly key: string;
  readonly numbers: ReadonlySet<number>;
}

/**
 * Calls `change` for each existing version and stores the result, or leaves it unchanged for undefined. An absent
 * secret or version is no error. Returns the changed versions.
 */
export function changeVersions(
  context: Context,
  { operation, key, numbers }: NamedVersions,
  change: (version: VersionMetadata, metadata: KeyMetadata) => VersionMetadata | undefined,
): readonly number[] {
  const rows = KvRows.of(context);
  const metadata = rows.metadata(key);
  if (metadata === undefined) return [];
  const changed = new Map<number, VersionMetadata>();
  for (const number of numbers) {
    const old = metadata.versions.get(number);
    const version = old === undefined ? undefined : change(old, metadata);
    if (version !== undefined) changed.set(number, version);
  }
  if (changed.size === 0) return [];
  const action = operation === "data-delete" ? "delete" : operation;
  const recorded = action === "destroy" ? metadata : withDeletion(context, metadata, action, [...changed.keys()]);
  const after = { ...recorded, versions: metadata.versions.with(changed) };
  rows.putMetadata(key, after);
  announce(context, { name: key, operation, before: metadata, after });
  return [...changed.keys()];
}

/** Marks those of the versions as deleted that can still be read, and returns them. */
export function deleteVersions(context: Context, named: NamedVersions): readonly number[] {
  return changeVersions(context, named, (version) =>
    version.destroyed || isDeleted(version, context.nowMs) ? undefined : { ...version, deletedMs: context.nowMs },
  );
}
