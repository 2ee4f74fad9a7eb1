/** The KV folders that a membership of a group opens, so that a client can check them after a removal. */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { Group } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { pathOfFolder, type SharedFolder, valuesRoute, whyUnshareable } from "@strongroom/core/shares";
import type { PathRule, ShareHolder } from "@strongroom/policy";
import type { Scope } from "../shares/share-holders.ts";
import { folderAt } from "../shares/share-list.ts";

/** Counts the shares and policies of the groups above it too. A folder inside another is left out. */
export async function groupFolders(
  services: Scope["services"],
  { transaction: tx, others }: SystemContext,
  group: Group,
): Promise<JsonMembers> {
  const { direct, inherited } = services.identities.groups.ofEntity(tx, { groupIds: [group.id] });
  const groups = [...direct, ...inherited];
  const policies = [...new Set(groups.flatMap((each) => each.policies))].sort();
  const holders: readonly Pick<ShareHolder, "kind" | "id">[] = [
    ...groups.map(({ id }) => ({ kind: "group", id }) as const),
    ...policies.map((id) => ({ kind: "policy", id }) as const),
  ];
  const places: SharedFolder[] = [];
  for (const holder of holders) {
    await tx.pacer.step();
    for (const { mountUuid, folder, role } of services.shares.of(tx, holder)) {
      const mount = services.mounts.all(tx, "read").enabled(mountUuid);
      if (mount !== undefined && role !== "approver") places.push({ mount, folder });
    }
    const rules = holder.kind === "policy" ? services.policies.get(tx, holder.id)?.rules : undefined;
    places.push(...(rules ?? []).flatMap((rule) => folderOfRule({ services, tx }, rule) ?? []));
  }
  const listed: SharedFolder[] = [];
  const unlisted = new Set<string>();
  for (const place of places.sort((a, b) => (pathOfFolder(a) < pathOfFolder(b) ? -1 : 1))) {
    await tx.pacer.step();
    const [path, last] = [pathOfFolder(place), listed.at(-1)];
    if (last !== undefined && path.startsWith(pathOfFolder(last))) continue;
    if (others?.permission(`sys/shares/${path}`, "list") === "always") listed.push(place);
    else unlisted.add(path);
  }
  const folders = listed.map((place) => ({
    path: pathOfFolder(place),
    mount: place.mount.entry.path,
    has_versions: valuesRoute(place)?.pattern !== "*path",
  }));
  return { folders, unlisted_folders: unlisted.size, policies };
}

/** Returns the folder if the rule lets its holders read all values of one, as `secret/data/shop/*` does. */
function folderOfRule(scope: Scope, { pattern, capabilities }: PathRule): SharedFolder | undefined {
  const found = capabilities.has("read") && pattern.endsWith("/*") ? folderAt(scope, pattern.slice(0, -1)) : undefined;
  if (found === undefined) return undefined;
  const section = found.mount.backend.watchable?.dataPrefix ?? "";
  const start = (section === "" ? [""] : [section, "+/"]).find((each) => found.folder.startsWith(each));
  if (start === undefined && found.folder !== "") return undefined;
  const place = { mount: found.mount, folder: found.folder.slice(start?.length) };
  return whyUnshareable(place) === undefined ? place : undefined;
}
