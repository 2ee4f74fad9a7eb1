/** Changes some versions of a secret by number: shared by `delete/`, `undelete/` and `destroy/`. */
import type { RequestContext } from "@strongroom/logical";
import { announce } from "./changes.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { withDeletion } from "./version-deletions.ts";
import type { VersionMetadata } from "./version-table.ts";

interface NamedVersions {
  readonly operation: "delete" | "undelete" | "destroy";
  readonly key: string;
  readonly numbers: ReadonlySet<number>;
}

/**
 * Calls `change` for each existing version and stores the result, or leaves it unchanged for undefined. An absent
 * secret or version is no error. Returns the changed versions.
 */
export function changeVersions(
  context: Pick<RequestContext, "storage" | "mount" | "nowMs" | "client" | "clusterVersion">,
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
  const recorded = operation === "destroy" ? metadata : withDeletion(context, metadata, operation, [...changed.keys()]);
  const after = { ...recorded, versions: metadata.versions.with(changed) };
  rows.putMetadata(key, after);
  announce(context, { name: key, operation, before: metadata, after });
  return [...changed.keys()];
}
