/** The bridge of one mount. Only `sys/bridge` writes its settings, and no path of the mount shows them. */

import { SingleRow } from "../rows/single-row.ts";
import type { RowReader } from "../storage.ts";
import type { OldServerSettings } from "./old-server.ts";

export interface Bridge extends OldServerSettings {
  /** The mount's path in the old server's namespace, with a slash at the end. */
  readonly mount: string;
  /** The old server's cluster ID and the mount's whole path there, as in `imported_from`. */
  readonly source: string;
  /** Tells this bridge from an earlier one of the mount. */
  readonly id: string;
  /** In log time, like the other times. The token is erased after it. */
  readonly untilMs: number;
  /** The end of the last comparison with the old server, whatever its result. */
  readonly attemptedMs: number;
  /** The start of the last comparison that the old server answered. 0: none. */
  readonly syncedMs: number;
  readonly problems: readonly string[];
}

export const BRIDGE: SingleRow<Bridge> = new SingleRow({ path: "bridge", version: 1, cached: true });

export function isOpen({ untilMs, token }: Bridge, nowMs: number): boolean {
  return nowMs < untilMs && token !== "";
}

/** Returns the mount's bridge if it is open and leads to the source that an object was imported from. */
export function bridgeTo(
  { storage, nowMs }: { readonly storage: RowReader; readonly nowMs: number },
  source: string | undefined,
): Bridge | undefined {
  const bridge = source === undefined ? undefined : BRIDGE.read(storage);
  return bridge !== undefined && bridge.source === source && isOpen(bridge, nowMs) ? bridge : undefined;
}
