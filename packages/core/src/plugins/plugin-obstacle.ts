/** Says when no program may run for a mount. A plugin may act by its own timers, so refusing its calls would not be enough. */
import { beforeCutOver } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { isHeld, isTestCopy } from "../background/hold.ts";
import { stateOfImport } from "../common/import-row.ts";
import type { Namespace } from "../common/namespace.ts";
import { findRehearsal, isRehearsed } from "../common/rehearsal-row.ts";
import type { BarrierViews } from "../common/system-scope.ts";
import type { MountedPlugin } from "../mounts/mount-entry.ts";

const REMOVAL = { mount: "disable", connection: "delete" } as const;

/** Returns the reason, or undefined if the plugin may run. */
export function pluginObstacle(views: BarrierViews, tx: Transaction, { move }: MountedPlugin): string | undefined {
  return restoreObstacle(tx) ?? moveObstacle(views, tx, move, "mount");
}

/** Works like `pluginObstacle`, for a connection of the database engine. In a rehearsal, one that was made here waits too. */
export function databasePluginObstacle(
  { keys, identityRows }: { readonly keys: BarrierViews; readonly identityRows: Parameters<typeof findRehearsal>[0] },
  tx: Transaction,
  { namespace, move }: { readonly namespace: Namespace; readonly move: string | undefined },
): string | undefined {
  if (isRehearsed(findRehearsal(identityRows, tx), namespace))
    return beforeCutOver("runs the plugin of this connection");
  return restoreObstacle(tx) ?? moveObstacle(keys, tx, move, "connection");
}

function moveObstacle(
  views: BarrierViews,
  tx: Transaction,
  move: string | undefined,
  noun: keyof typeof REMOVAL,
): string | undefined {
  if (move === undefined) return undefined;
  const state = stateOfImport(views, tx, move);
  if (state === "open") return beforeCutOver(`runs the plugin of this ${noun}`);
  return state === undefined ? `this ${noun} came with a move that was abandoned: ${REMOVAL[noun]} it` : undefined;
}

function restoreObstacle(tx: Transaction): string | undefined {
  if (isHeld(tx)) return "this restored cluster runs no plugin until an operator runs operator raft hold release";
  if (isTestCopy(tx)) return "a test copy runs no plugin, which could replace a credential that the original uses";
  return undefined;
}
