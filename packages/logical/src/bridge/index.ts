/** The bridge to an old server. It is an entry point of its own, so that importing the contract loads no TLS. */

export type { BridgeHooks, BridgeSync, ImportedObject, OldServerReply, OldServerRule } from "../bridge-hooks.ts";
export { countCheck } from "./bridge-metrics.ts";
export { BRIDGE, type Bridge, bridgeTo, isOpen } from "./bridge-row.ts";
export {
  asOffboarded,
  IMPORTED_FROM,
  importedFrom,
  isOffboarded,
  OFFBOARDED,
  withoutOffboardedMark,
} from "./imported-from.ts";
export { IMPORTED_ID, importedId, isImportableId } from "./imported-id.ts";
export {
  OldServer,
  OldServerError,
  type OldServerSettings,
  oldServerAddress,
  revocationPath,
  unexpected,
} from "./old-server.ts";
export { bridged, syncBridge } from "./sync.ts";
