/** The response to a list of `sys/shares`. */
import { findMount } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { byEnd, pathOfFolder, type Share, type SharedFolder, whyUnshareable } from "@strongroom/core/shares";
import { formatTimestamp } from "@strongroom/logical";
import { type CurrentHolder, currentHolder, type Scope } from "./share-holders.ts";

/** `path` has its mount. Undefined if no engine with folders serves it. */
export function folderAt({ services, tx }: Scope, path: string): SharedFolder | undefined {
  const whole = path.replace(/\/?$/, "/");
  const mount = findMount(services.mounts.table(tx, "write"), whole);
  return mount?.backend.watchable && { mount, folder: whole.slice(mount.entry.path.length) };
}

/** Returns the top folder of each mount whose path begins with `start`. */
export function foldersBelow(scope: Scope, start: string): readonly SharedFolder[] {
  const { mounts } = scope.services.mounts.table(scope.tx, "read").state;
  return mounts.flatMap(({ path }) => (path.startsWith(start) && folderAt(scope, path)) || []);
}

/** Returns the path of a share below `sys/shares/`. */
export function keyOfShare(mount: SharedFolder["mount"], { folder, role }: Share, holder: CurrentHolder): string {
  return `${pathOfFolder({ mount, folder })}${role}:${holder.key}`;
}

/** Returns the shares below a path by the rest of their own, and as `enclosing` those of the folders around it. */
export async function shareList(scope: Scope, path: string): Promise<JsonMembers> {
  const { services, tx } = scope;
  const start = path === "" ? "" : path.replace(/\/?$/, "/");
  const place = folderAt(scope, start);
  const places = place ? [place] : foldersBelow(scope, start);
  const [below, enclosing] = [new Map<string, JsonMembers>(), new Map<string, JsonMembers>()];
  for (const { mount, folder } of places) {
    // After a merge, an entity can have one role twice. The later end counts.
    for (const share of (await services.shares.reaching(tx, { mount, folder })).toSorted(byEnd)) {
      await tx.pacer.step();
      const holder = currentHolder(scope, share.holder);
      // A deleted approver still protects its folder, and an application that has ended can still be taken back.
      if (holder.state === "deleted" && share.role !== "approver" && holder.kind !== "policy") continue;
      const key = keyOfShare(mount, share, holder);
      const body = shareBody(scope, mount, share, holder);
      if (key.startsWith(start)) below.set(key.slice(start.length), body);
      else enclosing.set(key, body);
    }
  }
  const refusal = (place && whyUnshareable(place)) ?? "";
  return { keys: [...below.keys()].sort(), key_info: below, enclosing: [...enclosing.values()], refusal };
}

/** `expiration` is the share's own end, and `end_time` also counts those of its policy and of its giver's access. */
export function shareBody(
  { services, tx }: Scope,
  mount: SharedFolder["mount"],
  share: Share,
  holder: CurrentHolder,
): JsonMembers {
  const { folder, role, endMs, endText = "", origin } = share;
  const lastMs = services.shares.endOf(tx, share);
  return {
    folder: pathOfFolder({ mount, folder }),
    role,
    holder: holderBody(holder),
    expiration: endMs === undefined ? "" : Date.parse(endText) === endMs ? endText : formatTimestamp(endMs),
    end_time: lastMs === Infinity ? "" : formatTimestamp(lastMs),
    created_by: origin?.creator?.displayName ?? "",
  };
}

export function holderBody({ kind, id, name, label, state }: CurrentHolder): JsonMembers {
  return { kind, id, name, state, ...(label && { label }) };
}
