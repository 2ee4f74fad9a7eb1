/** The other paths of the server as a request's token may use them. */
import type { OtherPaths } from "@strongroom/logical";
import type { Acl } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { CUBBYHOLE_MOUNT } from "../mounts/mount-entry.ts";
import { findMount, type Mounts } from "../mounts/mounts.ts";
import { permissionIn } from "../policies/permission.ts";
import type { Mode } from "../token/token-store.ts";

/** `loadAcl` returns the token's policies. */
export function otherPaths(
  mounts: Mounts,
  tx: Transaction,
  mode: Mode,
  loadAcl: () => Acl,
  recordRead: OtherPaths["recordRead"],
): OtherPaths {
  let loaded: Acl | undefined;
  const acl = (): Acl => {
    loaded ??= loadAcl();
    return loaded;
  };
  return {
    recordRead,
    permission: (path, capability) => permissionIn(acl(), path, capability),
    mountAt(path) {
      const mount = findMount(mounts.table(tx, mode), path);
      if (mount === undefined || mount.entry.type === CUBBYHOLE_MOUNT.type) return undefined;
      return { mount: mount.info, storage: mounts.storage(tx, mount) };
    },
  };
}
