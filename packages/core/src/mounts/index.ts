/** The names of this folder that `@strongroom/system` uses. */

export { withDeadline } from "./engine-deadline.ts";
export { EngineWork } from "./engine-work.ts";
export {
  AUTH_PREFIX,
  CUBBYHOLE_MOUNT,
  decodeMountTable,
  encodeMountTable,
  IDENTITY_MOUNT,
  isAuthMount,
  type MountEntry,
  type MountedPlugin,
  type MountTableState,
  PLAIN_MOUNT,
  SYSTEM_MOUNT,
  TOKEN_MOUNT,
  tokenMountOf,
} from "./mount-entry.ts";
export type { Mount, MountTable, MountView } from "./mount-table.ts";
export { createMountTable, findMount, Mounts } from "./mounts.ts";
export { resolveBelow } from "./resolved-path.ts";
