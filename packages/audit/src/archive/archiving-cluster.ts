/** What the archive needs to know of its cluster. */
import type { Mark } from "./mark.ts";
import type { ArchiveStore } from "./objects.ts";
import type { PresentMember } from "./seen-members.ts";

/** The place of one or more backup schedules. */
export interface ScheduleStore {
  readonly schedule: string;
  /** The same object for as long as the schedule's destination stays the same. */
  readonly store: ArchiveStore;
  /** False if the schedule archives no log. Its store may still have records of earlier times. */
  readonly takesRecords: boolean;
}

export interface ClusterState extends Pick<Mark, "clusterId" | "restoredMs" | "isCopy"> {
  readonly isTestCopy: boolean;
  readonly stores: readonly ScheduleStore[];
}

export interface ArchivingCluster {
  /** Undefined while the node is sealed. */
  state(): ClusterState | undefined;
  members(): Promise<readonly PresentMember[]>;
  /** Returns for a former member's id the time at which it was gone. */
  departures(): Promise<(id: string) => number>;
  logTimeMs(): number;
}
