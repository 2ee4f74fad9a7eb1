/** Says when no program may run for a mount. A plugin may act by its own timers, so refusing its calls would not be enough. */
import { beforeCutOver } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { isHeld, isTestCopy } from "../background/hold.ts";
import { stateOfImport } from "../common/import-row.ts";
import type { Namespace } from "../common/namespace.ts";
import { findRehearsal, isRehearsed } from "../common/rehearsal-row.ts";
import type { BarrierViews } from "../common/system-scope.ts";
import type { MountedPlugin } from "../mounts/mount-entry.ts";

/** Returns the reason, or undefined if the plugin may run. */
export function pluginObstacle(views: BarrierViews, tx: Transaction, { move }: MountedPlugin): string | undefined {
  const restored = restoreObstacle(tx);
  if (restored !== undefined) return restored;
  if (move === undefined) return undefined;
  const state = stateOfImport(views, tx, move);
  if (state === "open") return beforeCutOver("runs the plugin of this mount");
  return state === undefined ? "this mount came with a move that was abandoned: disable it" : undefined;
}

/** Works like `pluginObstacle`, for the database plugins of a namespace. `views` is the identity store. */
export function databasePluginObstacle(
  views: Parameters<typeof findRehearsal>[0],
  tx: Transaction,
  namespace: Namespace,
): string | undefined {
  if (isRehearsed(findRehearsal(views, tx), namespace)) return beforeCutOver("runs the plugin of this connection");
  return restoreObstacle(tx);
}

function restoreObstacle(tx: Transaction): string | undefined {
  if (isHeld(tx)) return "this restored cluster runs no plugin until an operator runs operator raft hold release";
  if (isTestCopy(tx)) return "a test copy runs no plugin, which could replace a credential that the original uses";
  return undefined;
}
