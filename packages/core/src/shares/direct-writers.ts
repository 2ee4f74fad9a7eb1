/** The row with those who write a protected folder without approval. It goes with the folder's last approver. */
import { JsonRow } from "@strongroom/logical";
import type { ShareHolder } from "@strongroom/policy";
import type { Owned } from "../common/namespace.ts";

/** A policy belongs to the namespace that it names: the folder's, or one above it. A person or a group belongs to the folder's. */
export interface DirectWriter extends ShareHolder, Owned {
  /** For a policy: its incarnation. A later policy of that name does not write directly. */
  readonly incarnation?: number | undefined;
}

export interface DirectWriters {
  readonly writers: readonly DirectWriter[];
  /** Set while the writers are those that the migration has named. */
  readonly isUnreviewed?: true | undefined;
}

export const DIRECT_WRITERS_ROW: JsonRow<DirectWriters> = new JsonRow("the direct writers of a folder", { version: 1 });

/** No shared folder has a `*` in its name. */
export function directWritersPath(mountUuid: string, folder: string): string {
  return `share-direct/${mountUuid}/${folder}*`;
}
