/** The row with the tasks of a restore (docs/formats/snapshot.md). It outlives the hold. */
import type { BarrierView } from "@strongroom/barrier";
import { ROOT_NAMESPACE, scopesOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { JsonRow, refused } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import {
  CLUSTER_KEY,
  decodeHold,
  decodeRestores,
  HOLD_KEY,
  OLD_MEMBERS_KEY,
  OLD_NAMES_KEY,
  RESTORES_KEY,
  type Transaction,
} from "@strongroom/storage";
import { emptyList, listAfter, type TaskList, withDone } from "./task-list.ts";

export interface Restore {
  readonly list: TaskList;
  readonly isHeld: boolean;
  /**
   * False if the list came with a backup whose restore left no record, which was possible before cluster version 11. Its times
   * are then those of an earlier restore.
   */
  readonly isLatest: boolean;
  /** The ids of the nodes that were members at the backup, if the restore has recorded them. */
  readonly members: readonly string[] | undefined;
  /** Their names by id, if the restore has recorded them. */
  readonly memberNames: Readonly<Record<string, string>> | undefined;
}

/** A row from before cluster version 10 has only the required members. */
type StoredList = Pick<TaskList, "restoredMs" | "reconciledMs" | "tasks" | "unlisted" | "done"> &
  Partial<TaskList> & {
    /** The index at which the cluster began. Each restore changes it. */
    readonly beganAt?: number;
  };

type Services = Pick<CoreServices, "namespaceKeys">;

const PATH = "core/hold-tasks";
const ROW = new JsonRow<StoredList>("the tasks of a hold", { version: 1 });

/** Returns undefined unless the cluster, or one that it descends from, has recorded a restore. */
export function findRestore(services: Services, tx: Transaction): Restore | undefined {
  const [held, recorded] = [tx.get(HOLD_KEY), ofLastRestore(tx, RESTORES_KEY)];
  const restores = recorded ? decodeRestores(recorded) : [];
  // Before cluster version 11, only the hold recorded a restore.
  const hold = held && decodeHold(held.value);
  if (hold && !restores.some(({ restoredMs }) => restoredMs === hold.restoredMs)) restores.unshift(hold);
  const stored = ROW.read(viewOf(services, tx), PATH);
  const position = restores.findIndex(({ restoredMs }) => restoredMs === stored?.restoredMs);
  let list: TaskList | undefined = stored && {
    ...emptyList({ snapshotMs: 0, restoredMs: 0 }),
    ...stored,
    ...restores[position],
  };
  if (list && stored?.closed === undefined) list = withDone(list, list.done);
  for (const later of restores.slice(position + 1)) list = list ? listAfter(list, later) : emptyList(later);
  if (list === undefined) return undefined;
  const [ids, names] = [ofLastRestore(tx, OLD_MEMBERS_KEY), ofLastRestore(tx, OLD_NAMES_KEY)];
  const memberNames = names && (JSON.parse(fromUtf8(names)) as Record<string, string>);
  const isLatest = restores.length > 0 || stored?.beganAt === beginningOf(tx);
  return { list, isHeld: held !== undefined, isLatest, members: ids && fromUtf8(ids).split(","), memberNames };
}

/** Throws `LogicalError` unless the cluster has recorded its last restore. */
export function requireLatestRestore(services: Services, tx: Transaction): Restore {
  const restore = findRestore(services, tx);
  if (restore?.isLatest !== true) throw refused("this cluster has no record of a restore");
  return restore;
}

export function writeRestore(services: Services, tx: Transaction, { list, isLatest }: Restore): void {
  ROW.write(viewOf(services, tx), PATH, { ...list, ...(isLatest && { beganAt: beginningOf(tx) }) });
}

/** A restore from before cluster version 11 has copied these rows, which then describe another restore. */
function ofLastRestore(tx: Transaction, key: Uint8Array): Uint8Array | undefined {
  const row = tx.get(key);
  return row && row.revision.index >= beginningOf(tx) ? row.value : undefined;
}

function beginningOf(tx: Transaction): number {
  return tx.peek(CLUSTER_KEY)?.revision.index ?? 0;
}

function viewOf({ namespaceKeys }: Services, tx: Transaction): BarrierView {
  return namespaceKeys.view(tx, scopesOf(ROOT_NAMESPACE).system);
}
