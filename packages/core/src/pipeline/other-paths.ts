/** The other paths of the server as a request's token may use them. */

import type { OtherPaths } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import type { CoreServices } from "../endpoint/services.ts";
import { recordMove } from "../history/move-rows.ts";
import { CUBBYHOLE_MOUNT } from "../mounts/mount-entry.ts";
import { findMount } from "../mounts/mounts.ts";
import { permissionIn, shows } from "../policies/permission.ts";
import { type AclSource, planShareMove } from "../shares/moved-shares.ts";
import type { Mode } from "../token/token-store.ts";
import type { RequestState } from "./request-state.ts";

/** `loadAcl` returns the token's policies. */
export function otherPaths(
  services: Pick<CoreServices, "dependencies" | "identities" | "mounts" | "policies" | "shares">,
  tx: Transaction,
  mode: Mode,
  loadAcl: AclSource,
  state: Pick<RequestState, "approval" | "isRehearsal" | "grounds"> & {
    readonly trail: Pick<RequestState["trail"], "read">;
  },
): OtherPaths {
  const { mounts } = services;
  let loaded: CompiledAcl | undefined;
  const acl = (): CompiledAcl => {
    loaded ??= loadAcl();
    return loaded;
  };
  return {
    recordRead: (path) => (state.isRehearsal ? undefined : state.trail.read(path)),
    recordMove: (move, nowMs) => recordMove(services.identities.rows, tx, move, nowMs),
    mountWith: (uuid) => mounts.finder(tx)(uuid),
    permission(path, capability, when) {
      const permission = permissionIn(acl(), path, capability, when === "unapproved" ? undefined : state.approval);
      if (permission === "always") state.grounds?.permissions.push([path, capability]);
      return permission;
    },
    shows: (folder, entry) => shows(acl(), folder, entry),
    async planShareMove(move) {
      const finish = await planShareMove(services, tx, loadAcl, move);
      // A secret that arrives at the destination after its list counts as written after the move.
      services.dependencies.barrier.answeredList(tx);
      return finish;
    },
    mountAt(path) {
      const mount = findMount(mounts.table(tx, mode), path);
      if (mount === undefined || mount.entry.type === CUBBYHOLE_MOUNT.type) return undefined;
      return { mount: mount.info, storage: mounts.storage(tx, mount) };
    },
  };
}
