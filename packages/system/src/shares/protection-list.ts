/** The protections in the response to a list of `sys/shares`. */
import type { JsonMembers } from "@strongroom/core/request";
import { pathOfFolder, protectionAt, type SharedFolder } from "@strongroom/core/shares";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import { writerBody } from "./direct-writers.ts";
import type { Scope } from "./share-holders.ts";

/** Returns those of a folder, and of the folders above and below it. Without the member, a client does not use `sys/protections`. */
export async function protectionList(scope: Scope, place: SharedFolder | undefined): Promise<JsonMembers> {
  const { services, tx } = scope;
  if (place === undefined || clusterVersionOf(tx) < VERSION_OF.protections) return {};
  const protections: JsonMembers[] = [];
  for (const folder of services.shares.factors(tx, place.mount).keys()) {
    await tx.pacer.step();
    const isRelated = folder.startsWith(place.folder) || place.folder.startsWith(folder);
    const protection = isRelated && protectionAt(services, tx, { ...place, folder });
    if (!protection) continue;
    const direct = (protection.direct?.writers ?? []).map((writer) => writerBody(scope, writer));
    protections.push({ folder: pathOfFolder(protection), approvals: protection.factor.approvals, direct });
  }
  return { protections };
}
