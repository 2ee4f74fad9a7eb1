/**
 * What the holder of a membership with an end has set up with it, such as a user, a policy or a secret ID. These outlast
 * the membership, so `sys/expiring` lists them from its end on. The rows are in the identity store of the group's namespace.
 */
import { createHash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import { expiringRows, JsonRow, type MembershipBound, type Operation } from "@strongroom/logical";
import { folderPages } from "../common/pages.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";

export interface TimedChange {
  readonly bound: MembershipBound;
  /** Names that outlast the group and the entity. */
  readonly groupName: string;
  readonly entityName: string;
  /** The path of the changed object, relative to the namespace of the group. */
  readonly path: string;
  readonly operation: Operation;
  /** The accessor of the credential that was made; empty for other changes. */
  readonly accessor: string;
  readonly timeMs: number;
}

const FOLDER = "member-change/";
const ROW = new JsonRow<TimedChange>("a change of a timed member", { version: 1 });
const LISTED_MS = 30 * 86_400_000;
const ROWS_PER_PAGE = 256;

export const TIMED_CHANGE_JOBS: CoreJobKind = expiringRows(
  FOLDER,
  (_name, row) => ROW.decode(row).bound.endMs + LISTED_MS,
);

/** Replaces the row of an earlier change of the same object in the same membership. */
export function recordTimedChange(view: BarrierView, change: TimedChange): void {
  const { bound, path, accessor } = change;
  const key = JSON.stringify([bound.groupId, bound.grant, path, accessor]);
  ROW.write(view, FOLDER + createHash("sha256").update(key).digest("hex").slice(0, 32), change);
}

/** Yields each change with the path of its row. */
export async function* timedChanges(view: BarrierView): AsyncGenerator<readonly [string, TimedChange]> {
  for await (const page of folderPages(view, FOLDER, ROWS_PER_PAGE)) {
    for (const row of page) {
      yield [row.path, ROW.decode(row.value())];
      await view.pacer.step();
    }
  }
}
