/**
 * A row importer brings one kind of data from the source's snapshot that no API reveals, such as the keys of transit. The
 * settings have come through the API before it runs. `row-importers.ts` lists all importers.
 */

import type { Progress } from "../copy-secrets.ts";
import type { AccessCheck } from "../import/access-check.ts";
import type { Copier } from "../import/copier.ts";
import type { ImportRun, JoinOf } from "../import/import-run.ts";
import type { Item, Stage } from "../import/kind.ts";
import type { PacedApi } from "../paced-api.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";
import type { Tally } from "./tally.ts";

export interface RowImporter {
  /**
   * The rows that it knows, by the type of mount: those that it imports, those that come through the API, and those that
   * need not move. A path with a slash at the end is a folder, and "" is the whole mount. A row that no importer knows is
   * reported as not understood.
   */
  readonly understands: Readonly<Record<string, readonly string[]>>;
  /**
   * Finds the secrets that go with the write of an object. The keys are the type of a mount, and the path of a kind in it.
   * `copy` then counts these objects with `joinedItems`.
   */
  readonly joins?: Readonly<Record<string, Readonly<Record<string, Joiner>>>>;
  /** It runs after this stage of the move. `secrets` follows logins, certificates and KV, and precedes the quotas. */
  readonly after: Exclude<Stage, "last" | "namespace"> | "secrets";
  /**
   * Gets the mounts of its types that `-only` selects, that have arrived here, and that are the same in the snapshot and
   * at the source. It is not called without one. Throws only if a server is unavailable.
   */
  copy(mounts: readonly SnapshotMount[], context: RowContext): Promise<void>;
}

export type Joiner = (
  item: Item,
  mount: SnapshotMount,
  source: Pick<ImportRun, "clusterId" | "record" | "source">,
) => ReturnType<JoinOf>;

export interface RowContext {
  /** Both servers, their objects and the record. A path at either server begins with the `path` of its mount. */
  readonly run: ImportRun;
  /** Knows what became of each object of the source, and the IDs and accessors here. */
  readonly copier: Copier;
  /** Judges whether a login would grant more here. It knows the stages up to the importer's own. */
  readonly accessCheck: AccessCheck;
  /** Calls the root namespace of the destination, whichever namespace is imported into. */
  readonly root: PacedApi;
  readonly snapshot: Snapshot;
  /** True for `-plan`: the importer writes to neither server, and counts as `copied` what it would bring. */
  readonly plans: boolean;
  /** The operator has asked for the root tokens. */
  readonly rootTokens: boolean;
  readonly progress: Progress;
  /** True for a mount of any type that is selected, has arrived here, and is the same in the snapshot and at the source. */
  readonly hasArrived: (mount: SnapshotMount) => boolean;
  /** The paths of the passwords and TOTP secrets that were set here. Undefined if this import keeps them, as a merge does. */
  readonly changedHere: () => ReadonlySet<string> | undefined;
  /** The time at which the source will next rotate each static role, by the role's path. */
  readonly rotations: Map<string, number>;
  /** Returns the mount's lines in the table of the report. */
  readonly tally: (mount: Pick<SnapshotMount, "path">) => Tally;
}

/** Makes the `copy` of a row importer that takes one mount at a time. A row that it cannot read there is a gap. */
export function eachMount(
  what: string,
  copy: (mount: SnapshotMount, context: RowContext, tally: Tally) => Promise<void>,
): RowImporter["copy"] {
  return async (mounts, context) => {
    for (const mount of mounts) {
      const tally = context.tally(mount);
      await tally.attempt(what, mount.path, () => copy(mount, context, tally));
    }
  };
}
