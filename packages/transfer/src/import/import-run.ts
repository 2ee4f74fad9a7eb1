import type { Catalogue } from "@strongroom/catalogue";
import type { PacedApi } from "../paced-api.ts";
import type { Rights } from "../rights.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Administrators } from "./administrators.ts";
import type { Gaps } from "./gaps.ts";
import type { Inventory } from "./inventory.ts";
import type { Body, Item, Kind } from "./kind.ts";
import type { ImportRecord } from "./record.ts";

/** The two servers of one import, their objects, and its options. */
export interface ImportRun {
  readonly source: PacedApi;
  readonly target: PacedApi;
  readonly catalogue: Catalogue;
  readonly from: Inventory;
  /** Follows the writes. */
  readonly to: Inventory;
  readonly record: ImportRecord;
  readonly gaps: Gaps;
  readonly administrators: Administrators;
  /** Writes change only `to` and `record`, which are copies then. */
  readonly plans: boolean;
  /** Present in a plan that checks the rights at the destination. */
  readonly rights?: Rights | undefined;
  /** The objects come from an export. They replace nothing, and the destination keeps neither a record nor gaps. */
  readonly addsOnly: boolean;
  readonly replace: boolean;
  /** Applies the source's deletions. */
  readonly deletes: boolean;
  /** This run was asked to keep IDs, so an earlier copy with another ID counts as different. */
  readonly keepIds: boolean;
  /** The ID of the source's cluster. */
  readonly clusterId: string;
  /** The source's opened snapshot, in a complete move. It has only mounts that are the same at the running source. */
  readonly snapshot?: Snapshot | undefined;
  /** The IDs of the entities and the paths of the roles that were offboarded here during the move. */
  readonly offboarded: ReadonlySet<string>;
  /** Finds the secrets of an object in that snapshot. */
  readonly joinOf?: JoinOf | undefined;
}

/** What the source's snapshot adds to the write of an object. It lifts the obstacle of the object's kind. */
export interface Join {
  /** Further fields of the write. */
  readonly secrets: Body;
  /** The settings that a read mangles. `secrets` has them, and they are not compared. */
  readonly supersedes?: readonly string[];
  /** Takes the place of the kind's own write, and of `secrets`, which then only show a change at the source. */
  readonly write?: Kind["write"];
  readonly check?: Kind["check"];
  /** Tells whether the object here may take the secrets. By default the import must have written its last ones. */
  readonly fits?: (found: Item, isImported: boolean) => boolean;
}

/** Returns undefined for an object without such secrets, and a clause if the snapshot has another object. May throw `RowError`. */
export type JoinOf = (item: Item) => Join | string | undefined;
